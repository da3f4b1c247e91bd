/**
 * Rolls back row changes in one transaction, newest first. mysqld applies the inverted row events as a
 * replica would.
 */
import { open } from "node:fs/promises";
import { eventHeader, HEADER_BYTES, MAGIC } from "../../../api/mysql/binlog";
import type { LogKeys } from "../../binlog/encrypted";
import { openWindow, type Window } from "../../binlog/scan";
import type { Session } from "../../mysqld/session";
import type { Change } from "./extra";
import { turned } from "./turn";

/** The amount of binary log per round trip. */
const BATCH = { bytes: 256 * 1024, events: 200 };
/** Applies to each batch. It is long because a table without a key must be scanned. */
const LIMIT_MS = 600_000;

/**
 * A session reconnects automatically and would then autocommit each statement. The check fails on any other
 * connection.
 */
const SAME = { mark: "PREPARE same_connection FROM 'DO 0'", check: "EXECUTE same_connection" };

/** After a format description event, mysqld expects the GTID to come from the binary log. */
const OWN_GTID = "SET SESSION gtid_next='AUTOMATIC'";

/**
 * Must be the last statement of its batch, because after row events mysqld fails to signal that more results
 * follow.
 */
const binlog = (...events: readonly Buffer[]): string =>
  `BINLOG '${Buffer.concat(events).toString("base64")}'`;

/**
 * `first` is a statement to commit in the same transaction.
 * @throws RollbackImpossibleError or the server's error, in which case nothing is committed.
 */
export async function applyUndo(
  session: Session,
  changes: readonly Change[],
  { first, keys }: { readonly first: string; readonly keys: LogKeys | undefined },
): Promise<void> {
  try {
    const [oldest] = changes;
    if (oldest) await session.query(await inLog(oldest.file, keys, description), LIMIT_MS);
    await session.batch([OWN_GTID, SAME.mark, "BEGIN", first], LIMIT_MS);
    for (const batch of batchesOf(changes)) {
      const statement = await inLog(batch[0].file, keys, (log) => opposites(log, batch));
      await session.batch([SAME.check, statement], LIMIT_MS);
    }
    await session.batch([SAME.check, "COMMIT"], LIMIT_MS);
  } finally {
    // Closing the connection rolls back uncommitted work and clears the session state that BINLOG has set.
    session.abort(new Error("the rollback has ended"));
  }
}

type Batch = [Change, ...Change[]];

/** Yields the changes newest first, in batches that lie close together in one file. */
function* batchesOf(changes: readonly Change[]): Generator<Batch> {
  let batch: Batch | undefined;
  for (const change of [...changes].reverse()) {
    const isNear = batch?.[0].file === change.file && batch[0].to - change.from <= BATCH.bytes;
    if (batch && isNear && batch.length < BATCH.events) {
      batch.push(change);
      continue;
    }
    if (batch) yield batch;
    batch = [change];
  }
  if (batch) yield batch;
}

async function opposites(log: Window, batch: Batch): Promise<string> {
  const { from: start } = batch.at(-1) ?? batch[0];
  const bytes = await log.read(start - log.base, batch[0].to - start);
  return binlog(
    ...batch.flatMap(({ from, to, map }) => [map, turned(bytes.subarray(from - start, to - start), map)]),
  );
}

/** mysqld needs a format description before any other event. */
async function description(log: Window): Promise<string> {
  const { length } = eventHeader(await log.read(MAGIC.length, HEADER_BYTES));
  return binlog(await log.read(MAGIC.length, length));
}

async function inLog<T>(
  file: string,
  keys: LogKeys | undefined,
  work: (log: Window) => Promise<T>,
): Promise<T> {
  const handle = await open(file, "r");
  try {
    return await work(await openWindow(handle, file, keys));
  } finally {
    await handle.close();
  }
}
