/**
 * Decides which of two replicating clusters may accept writes: the one that the latest row of `porpoise.site`
 * names. The row is replicated data, so a cluster that has applied it has also applied every earlier commit.
 *
 * A cluster that no row names is independent, whatever the rows record about others. It may have been
 * restored from a backup of one of them.
 */

import { WRITER_CHANGE, type DemotionNotice, type WriterHistoryRow } from "../../api/wire/site";
import { filterByCluster, findLatestSiteRow } from "../mysqld/siteRows";

export type { WriterHistoryRow } from "../../api/wire/site";

export function isWriterCluster(rows: readonly WriterHistoryRow[], ids: readonly string[]): boolean {
  const last = findLatestSiteRow(rows, ids);
  return last === undefined || ids.includes(last.writer);
}

/** Returns the third cluster that has replaced the writer which this cluster follows, if there is one. */
export function findReplacementWriterCluster(
  rows: readonly WriterHistoryRow[],
  ids: readonly string[],
): string | undefined {
  const own = findLatestSiteRow(rows, ids);
  if (own === undefined || ids.includes(own.writer)) return undefined;
  const latest = findLatestSiteRow(rows, [own.writer]);
  return latest && latest.epoch > own.epoch && latest.writer !== own.writer ? latest.writer : undefined;
}

/** Makes `to` the writer. Epochs always increase, whichever cluster wrote the last row. */
export const buildSiteSwitchoverRow = (
  rows: readonly WriterHistoryRow[],
  from: string,
  to: string,
): WriterHistoryRow => ({ epoch: getHighestSiteEpoch(rows) + 1, writer: to, former: from });

export const findLatestSiteRowByKind = (
  how: WriterHistoryRow["how"],
  rows: readonly WriterHistoryRow[],
  ids: readonly string[],
) =>
  findLatestSiteRow(
    rows.filter((row) => row.how === how),
    ids,
  );

/**
 * Returns the forced promotion after which this cluster has not rejoined yet, if there is one. The cluster
 * may have unreplicated transactions until it applies the other cluster's row, and a row of its own ends that
 * state only if it has a later epoch. `reported` comes from the controller.
 */
export function findPendingSiteDemotion(
  rows: readonly WriterHistoryRow[],
  ids: readonly string[],
  reported?: DemotionNotice,
): DemotionNotice | undefined {
  const undone = findLatestSiteRowByKind(WRITER_CHANGE.rejoin, rows, ids);
  const demotion = pickLatestDemotion(reported, undone && ids.includes(undone.former) ? undone : undefined);
  if (demotion === undefined) return undefined;
  const endsDemotion = ({ epoch, how }: WriterHistoryRow): boolean =>
    epoch > demotion.epoch || (epoch === demotion.epoch && how === WRITER_CHANGE.forcedPromotion);
  return filterByCluster(rows, ids).some(endsDemotion)
    ? undefined
    : { epoch: demotion.epoch, writer: demotion.writer };
}

export const pickLatestDemotion = (
  a: DemotionNotice | undefined,
  b: DemotionNotice | undefined,
): DemotionNotice | undefined => (a === undefined || (b !== undefined && b.epoch > a.epoch) ? b : a);

/** Returns a message instead of a row if this cluster cannot be promoted in `epoch`. */
export function buildForcedPromotionRow(
  rows: readonly WriterHistoryRow[],
  ids: readonly string[],
  { epoch, demotionNotice }: { readonly epoch: number; readonly demotionNotice?: DemotionNotice | undefined },
): WriterHistoryRow | string {
  const [own = ""] = ids;
  const last = findLatestSiteRow(rows, ids);
  const named = findPendingSiteDemotion(rows, ids, demotionNotice) ?? last;
  if (named === undefined) return "the cluster has never replicated from another cluster";
  const isOwn = ids.includes(named.writer);
  if (named.epoch > epoch || (named.epoch === epoch && !isOwn))
    return `another promotion has taken place in the meantime (epoch ${named.epoch})`;
  return {
    epoch,
    writer: own,
    former: isOwn ? (last?.former ?? "") : named.writer,
    how: WRITER_CHANGE.forcedPromotion,
  };
}

/** Includes rows about other clusters. */
export const getHighestSiteEpoch = (rows: readonly WriterHistoryRow[]): number =>
  Math.max(0, ...rows.map(({ epoch }) => epoch));
