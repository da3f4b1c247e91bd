/**
 * Reads the part of the leader's binary log in which a recovered replica's data ends, which is normally one
 * file. SHOW BINLOG EVENTS sends no row contents, and handles encrypted and compressed logs.
 */
import { quoteString } from "../../../../api/mysql/quote";
import {
  containsGtidSet,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  type GtidSet,
} from "../../../../api/mysql/gtid";
import { getMysqlErrorNumber, type SqlRow } from "../../../mysqld/connections/session";
import { areHarmlessStatements } from "../../../binlog/harmlessStatements";
import { HistoryComparison, type HistoryVerdict, type LoggedTransaction } from "./historyComparison";

/** Runs a statement on the leader. Ending the iteration early may close the connection. */
export type StreamRows = (sql: string) => AsyncIterable<SqlRow>;

/** "Error when executing command SHOW BINLOG EVENTS: Could not find target log". */
const ER_ERROR_WHEN_EXECUTING_COMMAND = 1220;

/** @throws the connection's or the server's error */
export async function compareWithLeaderHistory(
  query: StreamRows,
  recovered: GtidSet,
): Promise<HistoryVerdict> {
  const oldest = await readRow(query, "SHOW BINLOG EVENTS LIMIT 1");
  // On a cloned server, this includes transactions that no file's header lists.
  const purged = parseGtidSet(String((await readRow(query, "SELECT @@GLOBAL.gtid_purged gtids"))?.["gtids"]));
  if (!containsGtidSet(recovered, purged) || containsGtidSet(purged, recovered))
    return { isSound: false, reason: "the primary no longer has the binary logs that it needs" };
  const start = await findFirstFileToRead(query, String(oldest?.["Log_name"]), { recovered, purged });
  const comparison = new HistoryComparison(subtractGtidSet(recovered, start.previousGtids));
  let { file } = start;
  while (!comparison.isFinished && (await readPreviousGtids(query, file)) !== undefined) {
    const events = query(`SHOW BINLOG EVENTS IN ${quoteString(file)}`);
    for await (const transaction of groupIntoTransactions(events)) {
      comparison.add(transaction);
      if (comparison.isFinished) break;
    }
    file = getLaterFileName(file, 1);
  }
  return comparison.verdict;
}

/**
 * Finds the last file before which the replica lacks nothing. The replication account cannot list the files,
 * so this is an exponential search over their numbers.
 */
async function findFirstFileToRead(
  query: StreamRows,
  oldest: string,
  { recovered, purged }: { readonly recovered: GtidSet; readonly purged: GtidSet },
): Promise<{ readonly file: string; readonly previousGtids: GtidSet }> {
  let found = { file: oldest, previousGtids: purged };
  for (let step = 1; step >= 1;) {
    const file = getLaterFileName(found.file, step);
    const previous = await readPreviousGtids(query, file);
    // The last recovered transaction must itself be read, because its kind matters.
    const isEarlier =
      previous !== undefined &&
      containsGtidSet(recovered, previous) &&
      !containsGtidSet(unionGtidSets(purged, previous), recovered);
    if (isEarlier) found = { file, previousGtids: unionGtidSets(purged, previous) };
    step = isEarlier ? 2 * step : Math.floor(step / 2);
  }
  return found;
}

const getLaterFileName = (file: string, step: number): string =>
  file.replace(/\d+$/, (digits) => String(Number(digits) + step).padStart(digits.length, "0"));

/** Returns undefined if the file does not exist. */
async function readPreviousGtids(query: StreamRows, file: string): Promise<GtidSet | undefined> {
  try {
    const row = await readRow(query, `SHOW BINLOG EVENTS IN ${quoteString(file)} LIMIT 1, 1`);
    return row && parseGtidSet(String(row["Info"]));
  } catch (error) {
    if (getMysqlErrorNumber(error) === ER_ERROR_WHEN_EXECUTING_COMMAND) return undefined;
    throw error;
  }
}

async function readRow(query: StreamRows, sql: string): Promise<SqlRow | undefined> {
  let first: SqlRow | undefined;
  for await (const row of query(sql)) first ??= row;
  return first;
}

/** Any event that is not listed here counts as a row change. */
const EVENTS_WITHOUT_ROWS: ReadonlySet<string> = new Set(["Query", "Rotate", "Stop"]);

/** Statement texts may contain password hashes, so they never leave this function. */
async function* groupIntoTransactions(events: AsyncIterable<SqlRow>): AsyncGenerator<LoggedTransaction> {
  let current: LoggedTransaction | undefined;
  for await (const event of events) {
    const [type, info] = [String(event["Event_type"]), String(event["Info"])];
    if (type.startsWith("Gtid")) {
      if (current !== undefined) yield current;
      current = { gtid: info.split("'")[1] ?? "", kind: "harmless" };
    } else if (current !== undefined) current = { ...current, kind: addEvent(current.kind, type, info) };
  }
  if (current !== undefined) yield current;
}

function addEvent(kind: LoggedTransaction["kind"], type: string, info: string): LoggedTransaction["kind"] {
  if (kind === "xa" || (type === "Query" && info.startsWith("XA "))) return "xa";
  if (!EVENTS_WITHOUT_ROWS.has(type)) return "rows";
  if (kind !== "harmless" || type !== "Query" || info === "BEGIN" || info === "COMMIT") return kind;
  return areHarmlessStatements([info.replace(/^use (`[^`]*`)+; /, "")]) ? kind : "statement";
}
