/**
 * Lets a crashed primary rejoin without a clone: truncates the transactions that the new primary is missing
 * from the binary log, starts mysqld and verifies the result (mysql.md, Rewinding).
 *
 * This is safe only if mysqld has not been started since the crash. If InnoDB had already committed some of
 * those transactions, their GTIDs remain, and mysqld stays fenced until it is cloned.
 */
import { join } from "node:path";
import { formatGtidSet, parseGtidSet, subtractGtidSet } from "../../../../api/mysql/gtid";
import { truncateBinlogTail } from "../../../binlog/truncateTail";
import type { BinlogKeyLookup } from "../../../../lib/keyring/encryptedLog";
import { findErrantTail, type BinlogTail } from "../../../binlog/tail";
import {
  assertDataDirectoryPresent,
  bootMysqld,
  resetServerUuid,
  readSavedServerUuid,
} from "../../../mysqld/lifecycle/boot";
import type { MysqldServer } from "../../../mysqld/server";
import { repairGtidsIfReset } from "../gtidReset";
import type { MysqldActionHandler } from "./context";
import { buildMysqldReadyEvent } from "./start";

export const rewindCrashedPrimary: MysqldActionHandler<"rewind"> = async (
  { server, term },
  { electedSet },
) => {
  if ((await server.readProcessState()).pid !== undefined)
    throw new Error("cannot rewind the binary log while mysqld is running");
  await server.waitUntilExited();
  await assertDataDirectoryPresent(server);
  const { datadir } = server.options.paths;
  const keys = await server.keyring?.loadBinlogKeys();
  const tail = await findErrantTail(join(datadir, "binlog.index"), parseGtidSet(electedSet), keys);
  if (tail.kind === "impossible") {
    server.options.log("the binary log cannot be rewound", { reason: tail.reason, errant: tail.errantGtids });
    return { type: "rewound", term, result: "impossible", errant: tail.errantGtids };
  }
  const cut =
    tail.kind === "truncate"
      ? { errant: tail.errantGtids, savedCopyMessage: await truncateTail(tail, server, keys) }
      : { errant: "" };
  await server.withoutExitReports(() => bootMysqld(server));
  await repairGtidsIfReset(server, "rewind", (await server.readGtidSets(server.session("rewind"))).executed);
  const sets = await server.readGtidSets(server.session("rewind"));
  const committed = subtractElectedSet(sets.executed, electedSet);
  if (committed !== "")
    return [
      await buildMysqldReadyEvent(server),
      { type: "rewound", term, result: "committed", errant: committed },
    ];
  const relayed = subtractElectedSet(sets.retrieved, electedSet);
  if (relayed !== "") {
    // The member crashed with unapplied transactions in its relay log, which truncating the binary log does
    // not remove.
    await server.withoutExitReports(() => server.kill());
    return { type: "rewound", term, result: "impossible", errant: relayed };
  }
  return [{ type: "rewound", term, result: "ok", ...cut }, await buildMysqldReadyEvent(server)];
};

async function truncateTail(
  tail: Extract<BinlogTail, { kind: "truncate" }>,
  { options }: MysqldServer,
  keys: BinlogKeyLookup | undefined,
): Promise<string> {
  const { datadir, discardedDirectory } = options.paths;
  const destination = {
    directory: discardedDirectory,
    serverUuid: await readSavedServerUuid(datadir),
    discardedAt: new Date(),
    keys,
  };
  const kept = await truncateBinlogTail(tail, destination);
  options.log("removed unacknowledged transactions from the binary log", { errant: tail.errantGtids, kept });
  await resetServerUuid(datadir); // Otherwise it would give a discarded GTID to another transaction.
  return kept;
}

/** Returns the transactions in `set` that the primary did not have when it was elected. */
function subtractElectedSet(set: string, electedSet: string): string {
  return formatGtidSet(subtractGtidSet(parseGtidSet(set), parseGtidSet(electedSet)));
}
