/**
 * mysqldump knows the order in which a database's objects must be created and the session settings they need,
 * so it writes a skeleton without rows. Table definitions and rows are read directly from the server and
 * inserted into it.
 */
import { lines } from "./lines";
import { portable } from "./portable";
import type { Table } from "./table";

export interface Inside {
  /** @throws Error naming the table */
  table(db: string, name: string): Promise<Table>;
  rows(db: string, name: string, table: Table): AsyncIterable<Buffer>;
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
export async function* filled(frame: AsyncIterable<Buffer>, inside: Inside): AsyncGenerator<Buffer> {
  let db = "";
  let last: { readonly name: string; readonly table: Table } | undefined;
  let isProgram = false;
  const source = lines(frame);
  for await (const bytes of source) {
    // Stored programs may contain arbitrary bytes.
    const line = bytes.toString("latin1", 0, bytes.length - 1);
    const delimiter = DELIMITER.exec(line)?.[1];
    if (delimiter !== undefined) isProgram = delimiter !== ";";
    if (isProgram || line === CONDITION) {
      if (isProgram) yield bytes;
      continue;
    }
    db = nameIn(line, USE) ?? db;
    const made = nameIn(line, CREATE);
    if (made === undefined) yield Buffer.from(`${plain(line)}\n`, "latin1");
    else {
      last = { name: made, table: await inside.table(db, made) };
      yield Buffer.from(`${last.table.definition};\n`);
      await skipStatement(source);
    }
    if (last !== undefined && nameIn(line, FILL) === last.name) yield* inside.rows(db, last.name, last.table);
  }
}

const plain = (line: string): string =>
  (line.startsWith("CREATE DATABASE ") ? portable(line) : line).replace(MODE, "$1,ALLOW_INVALID_DATES");

function nameIn(line: string, pattern: RegExp): string | undefined {
  const [, name] = pattern.exec(line) ?? [];
  return name && Buffer.from(name.replaceAll("``", "`"), "latin1").toString();
}

async function skipStatement(source: AsyncGenerator<Buffer>): Promise<void> {
  for (;;) {
    const { value, done } = await source.next();
    if (done === true || value.subarray(-2).toString() === ";\n") return;
  }
}
