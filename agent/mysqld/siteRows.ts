/** Reads `porpoise.site`, which records the changes of the writable cluster (agent/replicaCluster/writer.ts). */
import { WRITER_CHANGE, type WriterHistoryRow } from "../../api/wire/site";
import type { SqlRow } from "./connections/session";

export const SELECT_SITE_ROWS_SQL =
  "SELECT epoch epoch, writer writer, former former, how how, gtids gtids, note note FROM porpoise.site";

export const parseSiteRow = ({ epoch, writer, former, how, gtids, note }: SqlRow): WriterHistoryRow => ({
  epoch: Number(epoch),
  writer: String(writer),
  former: String(former),
  ...((how === WRITER_CHANGE.forcedPromotion || how === WRITER_CHANGE.rejoin) && {
    how,
    gtids: String(gtids),
    note: String(note),
  }),
  ...(how === WRITER_CHANGE.switchover && gtids !== "" && { gtids: String(gtids) }),
});

export const filterByCluster = (
  rows: readonly WriterHistoryRow[],
  ids: readonly string[],
): readonly WriterHistoryRow[] =>
  rows.filter(({ writer, former }) => ids.includes(writer) || ids.includes(former));

/** Returns the latest row about this cluster. `ids` are its current ID and those from before any recovery. */
export function findLatestSiteRow(
  rows: readonly WriterHistoryRow[],
  ids: readonly string[],
): WriterHistoryRow | undefined {
  return filterByCluster(rows, ids).reduce<WriterHistoryRow | undefined>(
    (last, row) => (last && last.epoch >= row.epoch ? last : row),
    undefined,
  );
}
