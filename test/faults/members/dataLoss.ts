/** A cluster with `topology: async` may lose commits, but no more than its events report. */
import { countGtids, parseGtidSet } from "../../../api/mysql/gtid";
import type { FaultTestCluster } from "./cluster";
import type { AcknowledgedWrites } from "./verdict";
import { checkRows, type RowSnapshot } from "../../kit/clients/rowChecker";

/** Removes the IDs that are missing on the primary. The surviving ones must still be verified. Pure. */
export function excludeLostWrites(
  primary: RowSnapshot,
  writes: readonly AcknowledgedWrites[],
): { survivingWrites: readonly AcknowledgedWrites[]; lostCount: number } {
  const lost = new Set(checkRows(primary, { acknowledged: writes.flatMap(({ ids }) => ids) }).lost);
  const survivingWrites = writes.map(({ incident, ids }) => ({
    incident,
    ids: ids.filter((id) => !lost.has(id)),
  }));
  return { survivingWrites, lostCount: lost.size };
}

/** Counts the transactions that events have reported as discarded so far. */
export const countDiscardedTransactions = (cluster: FaultTestCluster): number =>
  cluster
    .events()
    .filter((line) => /"(TransactionsDiscarded|Rewound)"/.test(line))
    .flatMap((line) => line.match(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(:\d+(-\d+)?)+/g) ?? [])
    .reduce((sum, set) => sum + countGtids(parseGtidSet(set)), 0);
