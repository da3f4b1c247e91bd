/** Injects a failure into the primary and measures the failover. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { POD_PATHS } from "../../../api/wire/paths";
import { CliError } from "../../plugin/framework/errors";
import { buildKubectlConnectionFlags, captureKubectlOutput } from "../../plugin/framework/kubectl";
import type { CommandInvocation } from "../../plugin/framework/command";
import { QUICKSTART_NAMESPACE } from "./checks";
import { parseAcknowledgedRows, computeWriteDowntimeMs, type AcknowledgedRow } from "./clients";

/** Uses the Node.js that every MySQL pod has, because the image may not include `kill`. */
const KILL_MYSQLD_SCRIPT = `const fs = require("node:fs");
for (const pid of fs.readdirSync("/proc").filter((name) => /^[0-9]+$/.test(name)))
  try { if (fs.readFileSync("/proc/" + pid + "/comm", "utf8").trim() === "mysqld") process.kill(Number(pid), "SIGKILL"); } catch {}`;

const RECOVERY_TIMEOUT_MS = 180_000;

export interface FailoverMeasurement {
  readonly from: string;
  readonly to: string;
  readonly downtimeMs: number;
  readonly recoveryMs: number;
}

type Fault = (call: CommandInvocation, pod: string) => Promise<void>;

/** Simulates a crash through `kubectl exec`. */
export const killMysqldInPod: Fault = async (call, pod) => {
  const command = ["exec", pod, "-c", "mysql", "--", `${POD_PATHS.bin}/node`, "-e", KILL_MYSQLD_SCRIPT];
  const flags = await buildKubectlConnectionFlags(call);
  const { code, err } = await captureKubectlOutput(
    call.world,
    [...flags, "-n", QUICKSTART_NAMESPACE, ...command],
    "",
  );
  if (code !== 0) throw new CliError(`failed to kill mysqld in pod ${pod}: ${err.trim()}`);
};

export const deletePrimaryPod: Fault = async ({ connect }, name) => {
  const { api } = await connect();
  await api.delete({ apiVersion: "v1", kind: "Pod", namespace: QUICKSTART_NAMESPACE, name });
};

interface FailoverProbes {
  readonly getCluster: () => Promise<MySQLCluster>;
  /** What the writers have printed so far. */
  readonly readWriterLog: () => Promise<readonly string[]>;
}

/** @throws CliError if the cluster does not become Ready again in time */
export async function measureFailover(
  call: CommandInvocation,
  fault: Fault,
  { getCluster: cluster, readWriterLog: written }: FailoverProbes,
): Promise<FailoverMeasurement> {
  const { world } = call;
  const { primary = "", term = 0 } = (await cluster()).status ?? {};
  const before = parseAcknowledgedRows(await written()).length;
  const sinceMs = world.nowMs();
  await fault(call, resourceNames.pod(primary));
  for (;;) {
    await world.pause(500);
    const { status = {} } = await cluster();
    const rows: readonly AcknowledgedRow[] = parseAcknowledgedRows(await written());
    const hasNewPrimary = (status.term ?? 0) > term && status.primary !== undefined;
    if (hasNewPrimary && status.phase === "Ready" && rows.length > before + 10)
      return {
        from: primary,
        to: status.primary,
        downtimeMs: computeWriteDowntimeMs(rows, before),
        recoveryMs: world.nowMs() - sinceMs,
      };
    if (world.signal.aborted || world.nowMs() - sinceMs > RECOVERY_TIMEOUT_MS)
      throw new CliError(
        `the cluster did not recover within ${RECOVERY_TIMEOUT_MS / 1_000} s of losing ${primary}; see kubectl porpoise status shop -n ${QUICKSTART_NAMESPACE}`,
      );
  }
}
