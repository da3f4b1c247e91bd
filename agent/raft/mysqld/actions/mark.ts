/**
 * Commits a marker transaction. A member that has it has everything before it in the primary's binary log.
 */
import { buildSemiSyncNudgeSql } from "../../../mysqld/sql";
import type { MysqldActionHandler } from "./context";

/** No nudge uses this row. */
const MARK_SLOT = 100;

export const commitMarkerTransaction: MysqldActionHandler<"mark"> = async (
  context,
  { forMember, marker },
) => {
  // A voter may have to be removed before the barrier can be acknowledged. offline_mode and read_only stay
  // on.
  if (!context.server.hasBarrierStarted) await context.query("SET GLOBAL super_read_only=OFF");
  await context.batch([
    `SET SESSION gtid_next='${marker}'`,
    buildSemiSyncNudgeSql(MARK_SLOT),
    "SET SESSION gtid_next='AUTOMATIC'",
  ]);
  return { type: "marked", term: context.term, marker, to: forMember };
};
