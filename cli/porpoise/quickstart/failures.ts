/** Injects a failure into the primary and measures the failover. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { names } from "../../../api/kinds/names";
import { POD_PATHS } from "../../../api/wire/paths";
import { Failure } from "../../plugin/frame/failure";
import { connectionFlags, readKubectl } from "../../plugin/frame/kubectl";
import type { Call } from "../../plugin/frame/verb";
import { NAMESPACE } from "./checks";
import { acknowledgedIn, longestSilenceMs, type Acknowledged } from "./clients";

/** Uses the Node.js that every MySQL pod has, because the image may not include `kill`. */
const KILL = `const fs = require("node:fs");
for (const pid of fs.readdirSync("/proc").filter((name) => /^[0-9]+$/.test(name)))
  try { if (fs.readFileSync("/proc/" + pid + "/comm", "utf8").trim() === "mysqld") process.kill(Number(pid), "SIGKILL"); } catch {}`;

const WHOLE_MS = 180_000;

export interface Failed {
  readonly from: string;
  readonly to: string;
  readonly downtimeMs: number;
  readonly recoveryMs: number;
}

type Fault = (call: Call, pod: string) => Promise<void>;

/** Simulates a crash through `kubectl exec`. */
export const mysqldKilled: Fault = async (call, pod) => {
  const command = ["exec", pod, "-c", "mysql", "--", `${POD_PATHS.bin}/node`, "-e", KILL];
  const flags = await connectionFlags(call);
  const { code, err } = await readKubectl(call.world, [...flags, "-n", NAMESPACE, ...command], "");
  if (code !== 0) throw new Failure(`failed to kill mysqld in pod ${pod}: ${err.trim()}`);
};

export const podDeleted: Fault = async ({ connect }, name) => {
  const { api } = await connect();
  await api.delete({ apiVersion: "v1", kind: "Pod", namespace: NAMESPACE, name });
};

interface Watched {
  readonly cluster: () => Promise<MySQLCluster>;
  /** What the writers have printed so far. */
  readonly written: () => Promise<readonly string[]>;
}

/** @throws CliError if the cluster does not become Ready again in time */
export async function failOver(call: Call, fault: Fault, { cluster, written }: Watched): Promise<Failed> {
  const { world } = call;
  const { primary = "", term = 0 } = (await cluster()).status ?? {};
  const before = acknowledgedIn(await written()).length;
  const sinceMs = world.nowMs();
  await fault(call, names.pod(primary));
  for (;;) {
    await world.pause(500);
    const { status = {} } = await cluster();
    const rows: readonly Acknowledged[] = acknowledgedIn(await written());
    const isAnother = (status.term ?? 0) > term && status.primary !== undefined;
    if (isAnother && status.phase === "Ready" && rows.length > before + 10)
      return {
        from: primary,
        to: status.primary,
        downtimeMs: longestSilenceMs(rows, before),
        recoveryMs: world.nowMs() - sinceMs,
      };
    if (world.signal.aborted || world.nowMs() - sinceMs > WHOLE_MS)
      throw new Failure(
        `the cluster did not recover within ${WHOLE_MS / 1_000} s of losing ${primary}; see kubectl porpoise status shop -n ${NAMESPACE}`,
      );
  }
}
