/**
 * Checks that every acknowledged row is on every instance and that all instances are identical (I1, I10).
 * Each instance is read directly, over TLS at its pod's address.
 */
import { formatCount } from "../../lib/formatCount";
import { containsGtid, parseGtidSet } from "../../api/mysql/gtid";
import { names } from "../../api/kinds/names";
import { appAccess } from "./access";
import { readPods, type ClusterRef } from "../cluster/read";
import { rowKey, type DataCopy } from "./member";
import type { Entry } from "./outage";
import { clientHost } from "./host";
import { waitFor } from "../waits";

/** The rows that the clients wrote in one run. */
export interface Written {
  readonly run: string;
  readonly entries: readonly Entry[];
}

export interface Verdict {
  readonly instances: number;
  readonly tables: number;
  readonly acknowledged: number;
  /** The number of commits of unknown outcome. Each must be on all instances or on none. */
  readonly unknown: number;
  /** Acknowledged rows that at least one instance lacks. */
  readonly lost: readonly string[];
  /** How instances differ from the first. */
  readonly divergent: readonly string[];
}

/** Compares the instances with each other and with the acknowledged commits. */
export function judge(copies: readonly DataCopy[], written: readonly Written[]): Verdict {
  const entries = written.flatMap(({ run, entries: own }) => own.map((entry) => ({ ...entry, run })));
  const acknowledged = entries.filter(({ outcome }) => outcome === "ok");
  const lost = acknowledged
    .map(({ run, writer, seq }) => rowKey(run, writer, seq))
    .flatMap((row) =>
      copies.filter(({ rows }) => !rows.has(row)).map(({ instance }) => `${row} on ${instance}`),
    );
  return {
    instances: copies.length,
    tables: Object.keys(copies[0]?.checksums ?? {}).length,
    acknowledged: acknowledged.length,
    unknown: entries.length - acknowledged.length,
    lost,
    divergent: copies.slice(1).flatMap((copy) => difference(copies[0] ?? copy, copy)),
  };
}

function difference(first: DataCopy, other: DataCopy): string[] {
  const found: string[] = [];
  if (!sameSet(first.executed, other.executed)) {
    found.push(`gtid_executed ${other.executed} instead of ${first.executed}`);
  }
  for (const table of new Set([...Object.keys(first.checksums), ...Object.keys(other.checksums)])) {
    const [a, b] = [first.checksums[table], other.checksums[table]];
    if (a !== b) found.push(`${table} has checksum ${b ?? "none"} instead of ${a ?? "none"}`);
  }
  return found.length === 0 ? [] : [`${other.instance} differs from ${first.instance}: ${found.join("; ")}`];
}

function sameSet(a: string, b: string): boolean {
  const [left, right] = [parseGtidSet(a), parseGtidSet(b)];
  return containsGtid(left, right) && containsGtid(right, left);
}

/** Also requires at least one instance and one acknowledged row, so that an empty check cannot pass. */
export const isGood = ({ lost, divergent, acknowledged, instances }: Verdict): boolean =>
  lost.length === 0 && divergent.length === 0 && acknowledged > 0 && instances > 0;

/** Summarises the report in one sentence, with the first examples of any problems. */
export function verdictText(verdict: Verdict): string {
  const { lost, divergent, acknowledged, instances, tables } = verdict;
  if (acknowledged === 0) return "no write was acknowledged, so there is nothing to check";
  if (isGood(verdict)) {
    return `${acknowledged} acknowledged rows are on all ${instances} instances; the GTID sets and the checksums of ${formatCount(tables, "table")} match`;
  }
  const examples = [...lost.slice(0, 3), ...divergent.slice(0, 3)].join("; ");
  return `${formatCount(lost.length, "acknowledged row")} missing, ${formatCount(divergent.length, "instance")} diverged: ${examples}`;
}

/**
 * Checks a cluster after the last write, giving replicas `deadlineMs` to catch up. If the data is still
 * inconsistent then, the report is returned rather than thrown.
 */
export async function verdict(
  ref: ClusterRef,
  written: readonly Written[],
  { deadlineMs = 30_000, instances = 3 } = {},
): Promise<Verdict> {
  let last: Verdict | undefined;
  await waitFor("identical data on all instances", { deadlineMs, everyMs: 500 }, async () => {
    // A witness holds no data.
    const pods = (await readPods(ref)).filter(({ instance }) => instance !== names.witness(ref.name));
    if (pods.length !== instances) return `${pods.length} of ${instances} pods exist`;
    const runs = written.map(({ run }) => run);
    const access = await appAccess(ref);
    const copies = await Promise.all(
      pods.map(({ instance, ip = "" }) => clientHost().readCopy(access, { instance, ip, runs })),
    );
    last = judge(copies, written);
    return isGood(last) ? { value: last } : verdictText(last);
  }).catch((cause: unknown) => {
    if (!last) throw cause;
  });
  if (!last) throw new Error("the consistency check produced no report"); // Unreachable.
  return last;
}
