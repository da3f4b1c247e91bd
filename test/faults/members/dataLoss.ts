/** A cluster with `topology: async` may lose commits, but no more than its events report. */
import { countGtids, parseGtidSet } from "../../../api/mysql/gtid";
import type { FaultTestCluster } from "./cluster";
import type { AcknowledgedWrites, MemberDataSnapshot } from "./verdict";

export interface AcknowledgedWriteLosses {
  /** The surviving IDs, which must still be verified. */
  readonly survivingWrites: readonly AcknowledgedWrites[];
  readonly lostCount: number;
}

/** Removes the IDs that are missing on the primary, whose snapshot comes first. Pure. */
export function excludeLostWrites(
  [primary]: readonly MemberDataSnapshot[],
  acknowledged: readonly AcknowledgedWrites[],
): AcknowledgedWriteLosses {
  const survivingWrites = acknowledged.map(({ incident, writer, seqs }) => ({
    incident,
    writer,
    seqs: seqs.filter((seq) => primary?.ids.has(`${incident}/${writer}/${seq}`)),
  }));
  const count = (list: readonly AcknowledgedWrites[]): number =>
    list.reduce((sum, { seqs }) => sum + seqs.length, 0);
  return { survivingWrites, lostCount: count(acknowledged) - count(survivingWrites) };
}

/** Counts the transactions that events have reported as discarded so far. */
export const countDiscardedTransactions = (cluster: FaultTestCluster): number =>
  cluster
    .events()
    .filter((line) => /"(TransactionsDiscarded|Rewound)"/.test(line))
    .flatMap((line) => line.match(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(:\d+(-\d+)?)+/g) ?? [])
    .reduce((sum, set) => sum + countGtids(parseGtidSet(set)), 0);
