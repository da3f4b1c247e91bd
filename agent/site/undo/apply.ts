/**
 * Takes changes back, the last first, in one transaction: mysqld applies their opposites as a replica would.
 */
import { open } from "node:fs/promises";
import { eventHeader, HEADER_BYTES, MAGIC } from "../../../api/mysql/binlog";
import type { LogKeys } from "../../binlog/encrypted";
import { openWindow, type Window } from "../../binlog/scan";
import type { Session } from "../../mysqld/session";
import type { Change } from "./extra";
import { turned } from "./turn";

/** Of the log, for one round trip. */
const BATCH = { bytes: 256 * 1024, events: 200 };
/** For each; a table without a key is searched. */
const LIMIT_MS = 600_000;

/**
 * A session connects anew by itself, and would commit each statement there: this fails on another connection.
 */
const SAME = { mark: "PREPARE same_connection FROM 'DO 0'", check: "EXECUTE same_connection" };

/** Behind a format description mysqld expects the GTID of a log. */
const OWN_GTID = "SET SESSION gtid_next='AUTOMATIC'";

/** The last of its round trip: after rows mysqld forgets to say that more answers follow. */
const binlog = (...events: readonly Buffer[]): string =>
  `BINLOG '${Buffer.concat(events).toString("base64")}'`;

/** `first`: a statement that is committed with it. @throws NotUndone, the server's error: then nothing is */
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
    // Rolls back what is not committed, and ends what BINLOG has set in the session.
    session.abort(new Error("the undo is over"));
  }
}

type Batch = [Change, ...Change[]];

/** The last first, and so within each; each is near together in one file. */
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

/** mysqld reads no event without. */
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
