/**
 * Checks that every acknowledged row is on every instance and that all instances are identical (I1, I10).
 * Each instance is read directly, over TLS at its pod's address.
 */
import { formatCount } from "../../../utils/formatCount";
import { resourceNames } from "../../../api/kinds/names";
import { readApplicationCredentials } from "./access";
import { readInstancePods, type ClusterRef } from "../cluster/read";
import { formatWriterRowKey, type InstanceDataSnapshot } from "./member";
import type { WriteLogEntry } from "./outage";
import { getClientHost } from "./host";
import { waitFor } from "../waits";
import { checkRows } from "./rowChecker";

/** The rows that the clients wrote in one run. */
export interface WriterRunLog {
  readonly run: string;
  readonly entries: readonly WriteLogEntry[];
}

export interface DataConsistencyReport {
  readonly instances: number;
  readonly tables: number;
  readonly acknowledged: number;
  /** The number of commits of unknown outcome. Each must be on all instances or on none. */
  readonly unknownCommits: number;
  /** Acknowledged rows that at least one instance lacks. */
  readonly lost: readonly string[];
  /** How instances differ from the first. */
  readonly divergent: readonly string[];
}

/** Compares the instances with each other and with the acknowledged commits. */
export function evaluateDataConsistency(
  snapshots: readonly InstanceDataSnapshot[],
  written: readonly WriterRunLog[],
): DataConsistencyReport {
  const entries = written.flatMap(({ run, entries: own }) => own.map((entry) => ({ ...entry, run })));
  const acknowledged = entries
    .filter(({ outcome }) => outcome === "ok")
    .map(({ run, writer, seq }) => formatWriterRowKey(run, writer, seq));
  const [first] = snapshots;
  const findings = snapshots.map((one) => ({ ...one, ...checkRows(one, { acknowledged }, first) }));
  return {
    instances: snapshots.length,
    tables: Object.keys(first?.checksums ?? {}).length,
    acknowledged: acknowledged.length,
    unknownCommits: entries.length - acknowledged.length,
    lost: findings.flatMap(({ instance, lost }) => lost.map((row) => `${row} on ${instance}`)),
    divergent: findings.flatMap(({ instance, executedGtids, divergences }) => {
      const texts = divergences.map((one) =>
        one.kind === "checksum"
          ? `${one.table} has checksum ${one.actual} instead of ${one.expected}`
          : `gtid_executed ${executedGtids} instead of ${first?.executedGtids}`,
      );
      const text = [...new Set(texts)].join("; ");
      return text === "" ? [] : [`${instance} differs from ${first?.instance}: ${text}`];
    }),
  };
}

/** Also requires at least one instance and one acknowledged row, so that an empty check cannot pass. */
export const isDataConsistent = ({
  lost,
  divergent,
  acknowledged,
  instances,
}: DataConsistencyReport): boolean =>
  lost.length === 0 && divergent.length === 0 && acknowledged > 0 && instances > 0;

/** Summarises the report in one sentence, with the first examples of any problems. */
export function formatConsistencyReport(report: DataConsistencyReport): string {
  const { lost, divergent, acknowledged, instances, tables } = report;
  if (acknowledged === 0) return "no write was acknowledged, so there is nothing to check";
  if (isDataConsistent(report)) {
    return `${acknowledged} acknowledged rows are on all ${instances} instances; the GTID sets and the checksums of ${formatCount(tables, "table")} match`;
  }
  const examples = [...lost.slice(0, 3), ...divergent.slice(0, 3)].join("; ");
  return `${formatCount(lost.length, "acknowledged row")} missing, ${formatCount(divergent.length, "instance")} diverged: ${examples}`;
}

/**
 * Checks a cluster after the last write, giving replicas `deadlineMs` to catch up. If the data is still
 * inconsistent then, the report is returned rather than thrown.
 */
export async function checkDataConsistency(
  ref: ClusterRef,
  written: readonly WriterRunLog[],
  { deadlineMs = 30_000, instances = 3 } = {},
): Promise<DataConsistencyReport> {
  let last: DataConsistencyReport | undefined;
  await waitFor("identical data on all instances", { deadlineMs, intervalMs: 500 }, async () => {
    // A witness holds no data.
    const pods = (await readInstancePods(ref)).filter(
      ({ instance }) => instance !== resourceNames.witness(ref.name),
    );
    if (pods.length !== instances) return `${pods.length} of ${instances} pods exist`;
    const runs = written.map(({ run }) => run);
    const access = await readApplicationCredentials(ref);
    const snapshots = await Promise.all(
      pods.map(({ instance, ip = "" }) => getClientHost().readInstanceData(access, { instance, ip, runs })),
    );
    last = evaluateDataConsistency(snapshots, written);
    return isDataConsistent(last) ? { value: last } : formatConsistencyReport(last);
  }).catch((cause: unknown) => {
    if (!last) throw cause;
  });
  if (!last) throw new Error("the consistency check produced no report"); // Unreachable.
  return last;
}
