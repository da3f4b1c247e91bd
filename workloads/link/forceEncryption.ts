/**
 * Makes replicated DDL create encrypted databases, tablespaces and tables. The applier would otherwise follow the
 * source: it takes `default_table_encryption` from the event, and may ignore the cluster's policy. Pure.
 */
import { BINLOG_EVENT, EVENT_HEADER_BYTES, parseBinlogEventHeader } from "../../api/mysql/binlog";
import { EVENT_CHECKSUM_BYTES, findQueryTextOffset, readQueryDatabase } from "../../api/mysql/events";
import { SqlTokenCursor, unquoteSqlName, type SqlToken } from "../../api/mysql/sqlTokens";
import { replaceEventTail } from "./events";

const VARIABLES_LENGTH_OFFSET = EVENT_HEADER_BYTES + 11;
const VARIABLES_OFFSET = EVENT_HEADER_BYTES + 13;
const VARIABLE = { sqlMode: 1, timeZone: 5, catalog: 6, invoker: 11, databases: 12, encryption: 20 };
/** The size of the other status variables, by code. */
const FIXED_BYTES: Readonly<Record<number, number>> = {
  0: 4,
  1: 8,
  3: 4,
  4: 6,
  7: 2,
  8: 2,
  9: 8,
  10: 4,
  13: 3,
  16: 1,
  17: 8,
  18: 2,
  19: 1,
  20: 1,
};
/** Replaces the number of databases if the event does not list them. */
const TOO_MANY_DATABASES = 254;
const NO_BACKSLASH_ESCAPES = 1 << 20;

/** Returns undefined for an unknown variable, at which mysqld stops reading too. */
function findVariableEnd(event: Buffer, code: number, start: number): number | undefined {
  const skipText = (at: number): number => at + 1 + event.readUInt8(at);
  if (code === VARIABLE.timeZone || code === VARIABLE.catalog) return skipText(start);
  if (code === VARIABLE.invoker) return skipText(skipText(start));
  if (code !== VARIABLE.databases) return FIXED_BYTES[code] && start + FIXED_BYTES[code];
  let end = start + 1;
  for (let left = event.readUInt8(start) % TOO_MANY_DATABASES; left > 0; left -= 1)
    end = event.indexOf(0, end) + 1;
  return end;
}

/** Returns the offset of a status variable's value, or undefined if the event lacks it. */
function findVariable(event: Buffer, wanted: number): number | undefined {
  const end = VARIABLES_OFFSET + event.readUInt16LE(VARIABLES_LENGTH_OFFSET);
  for (let at: number | undefined = VARIABLES_OFFSET; at !== undefined && at < end;) {
    const code = event.readUInt8(at);
    if (code === wanted) return at + 1;
    at = findVariableEnd(event, code, at + 1);
  }
  return undefined;
}

/** Yields the options of a definition that bear on encryption, each with its value. */
function* listEncryptionOptions(cursor: SqlTokenCursor): Generator<readonly [string, SqlToken]> {
  // In parentheses and in a query, the same words can be the names of columns.
  for (let depth = 0; cursor.current && !cursor.accept("SELECT");) {
    const word = cursor.take()?.text.toUpperCase();
    if (word === "(") depth += 1;
    if (word === ")") depth -= 1;
    if (depth > 0 || (word !== "ENCRYPTION" && word !== "TABLESPACE")) continue;
    cursor.accept("=");
    if (cursor.current) yield [word, cursor.current];
  }
}

/** MySQL cannot encrypt the system tablespace. */
function findEncryptedValue(option: string, value: SqlToken): string | undefined {
  const text = unquoteSqlName(value);
  if (option === "TABLESPACE") return text === "innodb_system" ? "innodb_file_per_table" : undefined;
  return value.kind === "string" && /^n?$/i.test(text) ? "'Y'" : undefined;
}

const openCursor = (sql: string, hasBackslashEscapes: boolean): SqlTokenCursor =>
  new SqlTokenCursor(hasBackslashEscapes ? sql : sql.replaceAll("\\", "?"));

export function replacePlainTextClauses(sql: string, hasBackslashEscapes = true): string {
  const cursor = openCursor(sql, hasBackslashEscapes);
  if (!cursor.accept("CREATE", "ALTER") || !cursor.accept("TABLE", "DATABASE", "SCHEMA", "TABLESPACE"))
    return sql;
  let [result, copiedEnd] = ["", 0];
  for (const [option, value] of listEncryptionOptions(cursor)) {
    const replacement = findEncryptedValue(option, value);
    if (replacement === undefined) continue;
    result += sql.slice(copiedEnd, value.start) + replacement;
    copiedEnd = value.end;
  }
  return result + sql.slice(copiedEnd);
}

/** Consumes CREATE TABLE and the table's name. Returns undefined for any other statement. */
function readNewTableDatabase(cursor: SqlTokenCursor, defaultDatabase: string): string | undefined {
  if (!cursor.accept("CREATE") || !cursor.accept("TABLE")) return undefined;
  cursor.skipAny("IF", "NOT", "EXISTS");
  const first = cursor.take();
  return first && cursor.accept(".") && cursor.take() ? unquoteSqlName(first) : defaultDatabase;
}

/**
 * A new table follows its database's default, which MySQL keeps at 'N' for `mysql`. `database` is the statement's
 * default database. A table that is created with LIKE follows its model, and the CSV log tables cannot be encrypted.
 */
export function encryptNewMysqlTable(sql: string, database: string, hasBackslashEscapes = true): string {
  const cursor = openCursor(sql, hasBackslashEscapes);
  const owner = readNewTableDatabase(cursor, database);
  if (owner?.toLowerCase() !== "mysql" || !cursor.accept("(") || cursor.accept("LIKE")) return sql;
  for (let depth = 1; depth > 0 && cursor.current;) {
    const text = cursor.take()?.text;
    if (text === "(") depth += 1;
    if (text === ")") depth -= 1;
  }
  const end = cursor.consumedEnd;
  cursor.skipPast("ENGINE");
  cursor.accept("=");
  return cursor.accept("CSV") ? sql : `${sql.slice(0, end)} ENCRYPTION='Y' ${sql.slice(end)}`;
}

/** Returns the event itself if it needs no change. */
export function forceEncryption(queryEvent: Buffer): Buffer {
  const offset = findQueryTextOffset(queryEvent);
  const sql = queryEvent.toString("latin1", offset, queryEvent.length - EVENT_CHECKSUM_BYTES);
  if (sql === "BEGIN") return queryEvent;
  const modeAt = findVariable(queryEvent, VARIABLE.sqlMode);
  const mode = modeAt === undefined ? 0 : queryEvent.readUInt32LE(modeAt);
  const hasEscapes = (mode & NO_BACKSLASH_ESCAPES) === 0;
  const text = encryptNewMysqlTable(
    replacePlainTextClauses(sql, hasEscapes),
    readQueryDatabase(queryEvent),
    hasEscapes,
  );
  // Without this variable, as from MySQL 5.7 and MariaDB, the cluster's own default applies.
  const defaultAt = findVariable(queryEvent, VARIABLE.encryption);
  if (text === sql && defaultAt === undefined) return queryEvent;
  const changed = Buffer.from(queryEvent);
  if (defaultAt !== undefined) changed.writeUInt8(1, defaultAt);
  return replaceEventTail(changed, offset, Buffer.from(text, "latin1"));
}

/** Applies `forceEncryption` to a stream of events. MySQL never compresses a transaction with DDL. */
export class EncryptingEventFilter {
  /** The incomplete header or query event. Other events pass as they arrive. */
  private held: Buffer[] = [];
  private part: "header" | "query" | "other" = "header";
  private bytesLeft = EVENT_HEADER_BYTES;
  /** How much longer the events have become. */
  addedBytes = 0;

  /** `bytes` may be split at any point. */
  filter(bytes: Buffer): Buffer {
    const out: Buffer[] = [];
    for (let rest = bytes; rest.length > 0;) {
      const taken = rest.subarray(0, this.bytesLeft);
      rest = rest.subarray(taken.length);
      this.bytesLeft -= taken.length;
      (this.part === "other" ? out : this.held).push(taken);
      while (this.bytesLeft === 0) out.push(...this.endPart());
    }
    return Buffer.concat(out);
  }

  private endPart(): readonly Buffer[] {
    if (this.part === "header") {
      const { type, length } = parseBinlogEventHeader(Buffer.concat(this.held));
      this.part = type === BINLOG_EVENT.query ? "query" : "other";
      this.bytesLeft = length - EVENT_HEADER_BYTES;
      return this.part === "other" ? this.held.splice(0) : [];
    }
    [this.part, this.bytesLeft] = ["header", EVENT_HEADER_BYTES];
    if (this.held.length === 0) return [];
    const original = Buffer.concat(this.held.splice(0));
    const event = forceEncryption(original);
    this.addedBytes += event.length - original.length;
    return [event];
  }
}
