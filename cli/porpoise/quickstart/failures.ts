/** Injects a failure into the primary and measures the failover. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { POD_PATHS } from "../../../api/wire/paths";
import { getConditionMessage } from "../../plugin/actions/progress";
import { CliError } from "../../plugin/framework/errors";
import type { CommandInvocation } from "../../plugin/framework/command";
import { parseAcknowledgedRows, computeWriteDowntimeMs, type AcknowledgedRow } from "./clients";
import { execInMysqlContainer, type PodName } from "./pods";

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

type Fault = (call: CommandInvocation, pod: PodName) => Promise<void>;

/** Simulates a crash through `kubectl exec`. */
export const killMysqldInPod: Fault = async (call, pod) => {
  await execInMysqlContainer(call, pod, [`${POD_PATHS.bin}/node`, "-e", KILL_MYSQLD_SCRIPT]);
};

export const deletePrimaryPod: Fault = async ({ connect }, pod) => {
  const { api } = await connect();
  await api.delete({ apiVersion: "v1", kind: "Pod", ...pod });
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
  const { host } = call;
  const { metadata, status: { primary = "", term = 0 } = {} } = await cluster();
  const before = parseAcknowledgedRows(await written()).length;
  const sinceMs = host.nowMs();
  await fault(call, { namespace: metadata.namespace, name: resourceNames.pod(primary) });
  for (;;) {
    await host.pause(500);
    const { status = {} } = await cluster();
    const rows: readonly AcknowledgedRow[] = parseAcknowledgedRows(await written());
    const hasNewPrimary = (status.term ?? 0) > term && status.primary !== undefined;
    if (hasNewPrimary && status.phase === "Ready" && rows.length > before + 10)
      return {
        from: primary,
        to: status.primary,
        downtimeMs: computeWriteDowntimeMs(rows, before),
        recoveryMs: host.nowMs() - sinceMs,
      };
    if (host.signal.aborted || host.nowMs() - sinceMs > RECOVERY_TIMEOUT_MS)
      throw new CliError(
        `the cluster did not recover within ${RECOVERY_TIMEOUT_MS / 1_000} s of losing ${primary}. Its status is: ${getConditionMessage(status, "Ready")}`,
      );
  }
}
