/** A row written on request: a member that holds it holds all before it in the leader's binary log. */
import { nudge } from "../../mysqld/sql";
import type { Handler } from "./context";

/** A slot no nudge uses. */
const MARK_SLOT = 100;

export const mark: Handler<"mark"> = async (context, { to, marker }) => {
  // A voter may have to be removed before the barrier can be acknowledged. offline_mode and read_only stay.
  if (!context.server.barrierBegun) await context.query("SET GLOBAL super_read_only=OFF");
  await context.batch([
    `SET SESSION gtid_next='${marker}'`,
    nudge(MARK_SLOT),
    "SET SESSION gtid_next='AUTOMATIC'",
  ]);
  return { type: "marked", term: context.term, marker, to };
};
