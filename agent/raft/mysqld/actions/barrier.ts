/** The first transaction of a term, under the GTID `<cluster id>:<term>` (protocol.md, Promotion). */
import { containsGtidSet, parseGtidSet } from "../../../../api/mysql/gtid";
import { stripGtidWhitespace } from "../../../mysqld/server";
import { buildTermBarrierSql as barrierRow } from "../../../mysqld/sql";
import type { MysqldActionHandler } from "./context";

export const commitTermBarrier: MysqldActionHandler<"barrier"> = async (context, { clusterId }) => {
  const { server, term } = context;
  if (server.requiredAcks < 0)
    throw new Error(
      "cannot commit the term's first transaction: this member has not been prepared as primary",
    );
  const gtid = `${clusterId}:${term}`;
  server.hasBarrierStarted = true;
  const [[row] = []] = await context.batch([
    "SELECT @@global.gtid_executed executed",
    "SET GLOBAL super_read_only=OFF", // read_only and offline_mode stay on: only the agent can write.
    `SET SESSION gtid_next='${gtid}'`,
    barrierRow(term, server.options.memberId),
    "SET SESSION gtid_next='AUTOMATIC'",
  ]);
  // MySQL silently skips a GTID that it has executed, so a second attempt would prove nothing.
  if (containsGtidSet(parseGtidSet(stripGtidWhitespace(row?.["executed"])), parseGtidSet(gtid)))
    throw new Error(
      `the term's first transaction (${gtid}) has already been executed and cannot be repeated`,
    );
  return { type: "barrierAcked", term };
};
