/**
 * Rolls back row changes in one transaction, newest first. mysqld applies the inverted row events as a
 * replica would.
 */
import { open } from "node:fs/promises";
import { parseBinlogEventHeader, EVENT_HEADER_BYTES, BINLOG_MAGIC } from "../../../api/mysql/binlog";
import type { BinlogKeyLookup } from "../../../lib/keyring/encryptedLog";
import { openBinlogReader, type BinlogFileReader } from "../../binlog/scan";
import type { MysqlSession } from "../../mysqld/connections/session";
import type { RowChangeEvent } from "./rollbackPlan";
import { RollbackImpossibleError, invertRowEvent } from "./invertRowEvent";
import { buildUserDataSessionSql } from "../../mysqld/connections/connect";
import { readMappedTable } from "../../../api/mysql/events";
import { quoteQualifiedName } from "../../../api/mysql/quote";
import { analyseExpressions } from "../../../lib/sqlDump/expressions";

/** The amount of binary log per round trip. */
const BATCH = { bytes: 256 * 1024, events: 200 };
/** Applies to each batch. It is long because a table without a key must be scanned. */
const BATCH_TIMEOUT_MS = 600_000;

/**
 * A session reconnects automatically and would then autocommit each statement. The check fails on any other
 * connection.
 */
const CONNECTION_GUARD = { mark: "PREPARE same_connection FROM 'DO 0'", check: "EXECUTE same_connection" };

/** After a format description event, mysqld expects the GTID to come from the binary log. */
const RESET_GTID_NEXT_SQL = "SET SESSION gtid_next='AUTOMATIC'";

/**
 * Without the version of the events, mysqld guesses from their number of columns whether they include a generated
 * invisible primary key. The hidden column of a functional index makes that guess wrong (measured on 8.4.2).
 */
const SET_EVENT_VERSION_SQL = `SET SESSION immediate_server_version=${[10_000, 100, 1]
  .map((factor, at) => `${factor} * CAST(REGEXP_SUBSTR(@@version, '[0-9]+', 1, ${at + 1}) AS UNSIGNED)`)
  .join(" + ")}`;

/**
 * Must be the last statement of its batch, because after row events mysqld fails to signal that more results
 * follow.
 */
const buildBinlogStatement = (...events: readonly Buffer[]): string =>
  `BINLOG '${Buffer.concat(events).toString("base64")}'`;

/**
 * `initialStatement` is a statement to commit in the same transaction.
 * @throws RollbackImpossibleError or the server's error, in which case nothing is committed.
 */
export async function rollBackRowChanges(
  session: MysqlSession,
  changes: readonly RowChangeEvent[],
  {
    initialStatement,
    keys,
  }: { readonly initialStatement: string; readonly keys: BinlogKeyLookup | undefined },
): Promise<void> {
  try {
    await assertSessionIndependent(session, changes);
    const [oldest] = changes;
    if (oldest)
      await session.query(await withBinlog(oldest.file, keys, readFormatDescription), BATCH_TIMEOUT_MS);
    await session.batch(
      [
        RESET_GTID_NEXT_SQL,
        SET_EVENT_VERSION_SQL,
        CONNECTION_GUARD.mark,
        buildUserDataSessionSql(),
        "BEGIN",
        initialStatement,
      ],
      BATCH_TIMEOUT_MS,
    );
    for (const batch of batchInReverse(changes)) {
      const statement = await withBinlog(batch[0].file, keys, (log) => buildInverseStatement(log, batch));
      await session.batch([CONNECTION_GUARD.check, statement], BATCH_TIMEOUT_MS);
    }
    await session.batch([CONNECTION_GUARD.check, "COMMIT"], BATCH_TIMEOUT_MS);
  } finally {
    // Closing the connection rolls back uncommitted work and clears the session state that BINLOG has set.
    session.abort(new Error("the rollback has ended"));
  }
}

/**
 * mysqld evaluates expressions again when it applies a row, and the binary log does not say under which settings
 * the earlier row was written. Other settings would change generated values and corrupt their indexes (ADR 106).
 * @throws RollbackImpossibleError
 */
async function assertSessionIndependent(
  session: MysqlSession,
  changes: readonly RowChangeEvent[],
): Promise<void> {
  const mapped = [...new Set(changes.map(({ tableMap }) => tableMap))].map(readMappedTable);
  for (const table of new Set(mapped.map(({ db, name }) => quoteQualifiedName(db, name)))) {
    const { "Create Table": definition } = await session.row(`SHOW CREATE TABLE ${table}`, BATCH_TIMEOUT_MS);
    const element = analyseExpressions(String(definition)).sessionDependent.find(
      ({ kind }) => kind !== "virtual",
    );
    if (element)
      throw new RollbackImpossibleError(
        `${element.name} of table ${table} depends on session settings such as the time zone`,
      );
  }
}

type Batch = [RowChangeEvent, ...RowChangeEvent[]];

/** Yields the changes newest first, in batches that lie close together in one file. */
function* batchInReverse(changes: readonly RowChangeEvent[]): Generator<Batch> {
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

async function buildInverseStatement(log: BinlogFileReader, batch: Batch): Promise<string> {
  const { from: start } = batch.at(-1) ?? batch[0];
  const bytes = await log.read(start - log.baseOffset, batch[0].to - start);
  return buildBinlogStatement(
    ...batch.flatMap(({ from, to, tableMap }) => [
      tableMap,
      invertRowEvent(bytes.subarray(from - start, to - start), tableMap),
    ]),
  );
}

/** mysqld needs a format description before any other event. */
async function readFormatDescription(log: BinlogFileReader): Promise<string> {
  const { length } = parseBinlogEventHeader(await log.read(BINLOG_MAGIC.length, EVENT_HEADER_BYTES));
  return buildBinlogStatement(await log.read(BINLOG_MAGIC.length, length));
}

async function withBinlog<T>(
  file: string,
  keys: BinlogKeyLookup | undefined,
  work: (log: BinlogFileReader) => Promise<T>,
): Promise<T> {
  const handle = await open(file, "r");
  try {
    return await work(await openBinlogReader(handle, file, keys));
  } finally {
    await handle.close();
  }
}
