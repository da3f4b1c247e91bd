/**
 * Lets a crashed primary rejoin without a clone: truncates the transactions that the new primary is missing
 * from the binary log, starts mysqld and verifies the result (mysql.md, Rewinding).
 *
 * This is safe only if mysqld has not been started since the crash. If InnoDB had already committed some of
 * those transactions, their GTIDs remain, and mysqld stays fenced until it is cloned.
 */
import { join } from "node:path";
import { formatGtidSet, parseGtidSet, subtractGtid } from "../../../api/mysql/gtid";
import { cutTail } from "../../binlog/cutTail";
import type { LogKeys } from "../../binlog/encrypted";
import { findTail, type Tail } from "../../binlog/tail";
import { assertData, boot, forgetUuid, lastUuid } from "../../mysqld/boot";
import type { Server } from "../../mysqld/server";
import type { Handler } from "./context";
import { ready } from "./start";

export const rewind: Handler<"rewind"> = async ({ server, term }, { electedSet }) => {
  if ((await server.state()).pid !== undefined)
    throw new Error("cannot rewind the binary log while mysqld is running");
  await server.gone();
  await assertData(server);
  const { datadir } = server.options.paths;
  const keys = await server.keyring?.logKeys();
  const tail = await findTail(join(datadir, "binlog.index"), parseGtidSet(electedSet), keys);
  if (tail.kind === "impossible") {
    server.options.log("the binary log cannot be rewound", { reason: tail.reason, errant: tail.errant });
    return { type: "rewound", term, result: "impossible", errant: tail.errant };
  }
  const cut =
    tail.kind === "cut" ? { errant: tail.errant, kept: await cutOff(tail, server, keys) } : { errant: "" };
  await server.withoutExitReports(() => boot(server));
  const sets = await server.sets(server.session("rewind"));
  const committed = beyond(sets.executed, electedSet);
  if (committed !== "")
    return [await ready(server), { type: "rewound", term, result: "committed", errant: committed }];
  const relayed = beyond(sets.retrieved, electedSet);
  if (relayed !== "") {
    // The member crashed with unapplied transactions in its relay log, which truncating the binary log does
    // not remove.
    await server.withoutExitReports(() => server.kill());
    return { type: "rewound", term, result: "impossible", errant: relayed };
  }
  return [{ type: "rewound", term, result: "ok", ...cut }, await ready(server)];
};

async function cutOff(
  tail: Extract<Tail, { kind: "cut" }>,
  { options }: Server,
  keys: LogKeys | undefined,
): Promise<string> {
  const { datadir, discarded } = options.paths;
  const place = { directory: discarded, serverUuid: await lastUuid(datadir), at: new Date(), keys };
  const kept = await cutTail(tail, place);
  options.log("removed unacknowledged transactions from the binary log", { errant: tail.errant, kept });
  await forgetUuid(datadir); // Otherwise it would give a discarded GTID to another transaction.
  return kept;
}

/** Returns the transactions in `set` that the primary did not have when it was elected. */
function beyond(set: string, electedSet: string): string {
  return formatGtidSet(subtractGtid(parseGtidSet(set), parseGtidSet(electedSet)));
}
