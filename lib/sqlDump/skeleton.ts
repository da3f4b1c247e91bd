/**
 * mysqldump knows the order in which a database's objects must be created and the session settings they need,
 * so it writes a skeleton without rows. Table definitions and rows are read directly from the server and
 * inserted into it.
 */
import { splitByteLines } from "./lines";
import { stripServerSpecificClauses } from "./portable";
import { DEFAULT_ROW_SETTINGS, formatRowSettingsLine } from "./rowSettings";
import type { DumpedTable } from "./table";

export interface DumpTableReader<Rows = Buffer> {
  /** @throws Error naming the table */
  table(db: string, name: string): Promise<DumpedTable>;
  rows(db: string, name: string, table: DumpedTable): AsyncIterable<Rows> | Iterable<Rows>;
  /** Receives everything except the rows. */
  readonly onSchema?: ((bytes: Buffer) => void) | undefined;
}

const NAME = "`((?:[^`]|``)+)`";
const USE = new RegExp(`^USE ${NAME};$`);
const CREATE = new RegExp(`^CREATE TABLE ${NAME} \\($`);
const FILL = new RegExp(`^/\\*!40000 ALTER TABLE ${NAME} DISABLE KEYS \\*/;$`);
const DELIMITER = /^DELIMITER (.+)$/;
/** A row or a column default may contain an invalid date. */
const MODE = /^(\/\*!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE='NO_AUTO_VALUE_ON_ZERO)(?=' \*\/;$)/;
/** The comment that mysqldump writes for the condition that keeps rows out of the skeleton. */
const CONDITION = "-- WHERE:  FALSE";

/** @param skeleton mysqldump's output without rows */
export async function* fillDumpSkeleton<Rows = Buffer>(
  skeleton: AsyncIterable<Buffer>,
  reader: DumpTableReader<Rows>,
): AsyncGenerator<Buffer | Rows> {
  let db = "";
  let last: { readonly name: string; readonly table: DumpedTable } | undefined;
  let isProgram = false;
  const source = splitByteLines(skeleton);
  const toSchema = (bytes: Buffer): Buffer => {
    reader.onSchema?.(bytes);
    return bytes;
  };
  for await (const bytes of source) {
    // Stored programs may contain arbitrary bytes.
    const line = bytes.toString("latin1", 0, bytes.length - 1);
    const delimiter = DELIMITER.exec(line)?.[1];
    if (delimiter !== undefined) isProgram = delimiter !== ";";
    if (isProgram || line === CONDITION) {
      if (isProgram) yield toSchema(bytes);
      continue;
    }
    db = extractName(line, USE) ?? db;
    const createdTable = extractName(line, CREATE);
    if (createdTable === undefined) yield* copyLine(line, last?.table).map(toSchema);
    else {
      last = { name: createdTable, table: await reader.table(db, createdTable) };
      yield toSchema(Buffer.from(`${last.table.definition};\n`));
      await skipStatement(source);
    }
    if (last !== undefined && extractName(line, FILL) === last.name)
      yield* reader.rows(db, last.name, last.table);
  }
}

/** The settings precede the lock, because MySQL resolves a table's expressions when it opens the table. */
function* copyLine(line: string, { rowSettings }: Partial<DumpedTable> = {}): Generator<Buffer> {
  if (rowSettings && line.startsWith("LOCK TABLES ")) yield formatRowSettingsLine(rowSettings);
  yield Buffer.from(`${normaliseLine(line)}\n`, "latin1");
  if (rowSettings && line === "UNLOCK TABLES;") yield formatRowSettingsLine(DEFAULT_ROW_SETTINGS);
}

const normaliseLine = (line: string): string =>
  (line.startsWith("CREATE DATABASE ") ? stripServerSpecificClauses(line) : line).replace(
    MODE,
    "$1,ALLOW_INVALID_DATES",
  );

function extractName(line: string, pattern: RegExp): string | undefined {
  const [, name] = pattern.exec(line) ?? [];
  return name && Buffer.from(name.replaceAll("``", "`"), "latin1").toString();
}

async function skipStatement(source: AsyncGenerator<Buffer>): Promise<void> {
  for (;;) {
    const { value, done } = await source.next();
    if (done === true || value.subarray(-2).toString() === ";\n") return;
  }
}
