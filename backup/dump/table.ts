/** Reads a table definition from which another server can create an identical table. */
import { escape, escapeId } from "mysql2";
import type { Mysqld } from "../copy/mysqld";
import type { Column } from "./literals";
import { portable } from "./portable";

export interface Table {
  /** The CREATE TABLE statement. */
  readonly definition: string;
  /** The columns that are not generated. */
  readonly columns: readonly Column[];
}

type Ask = Mysqld["query"];

/** Results are read as bytes, because as text MySQL loses four-byte characters in expressions. */
const SESSION =
  "SET SESSION character_set_results=binary, time_zone='+00:00', sql_mode='', sql_quote_show_create=ON";

const columnsOf = (db: string, name: string): string =>
  `SELECT column_name name, data_type type, column_type full, character_set_name charset FROM information_schema.columns
   WHERE table_schema = ${escape(db)} AND table_name = ${escape(name)} AND generation_expression = '' ORDER BY ordinal_position`;

/** Needs a dedicated session. @throws Error if the server does not report the table accurately */
export async function readTable(ask: Ask, db: string, name: string): Promise<Table> {
  await ask(SESSION);
  const columns = (await ask(columnsOf(db, name))).map(({ name: column, type, full, charset }): Column => ({
    name: String(column),
    type: String(type),
    fullType: String(full),
    charset: charset === null ? undefined : String(charset),
  }));
  const database = escapeId(db, true);
  const at = `${database}.${escapeId(name, true)}`;
  const [row] = await ask(`SHOW CREATE TABLE ${at}`);
  let definition = String(row?.["Create Table"]);
  for (const column of columns.filter(isUnsure)) {
    const before = `  ${escapeId(column.name, true)} ${column.fullType}`;
    if (!definition.includes(before))
      throw new Error(
        `cannot dump table ${db}.${name}: SHOW CREATE TABLE and information_schema disagree on the ENUM or SET values of column ${column.name}`,
      );
    const members = await membersOf(ask, column, { at, own: `${database}.porpoise_members` });
    const list = members.map((member) => escape(member)).join(",");
    definition = definition.replace(before, () => `  ${escapeId(column.name, true)} ${column.type}(${list})`);
  }
  return { definition: portable(definition), columns };
}

/** MySQL prints four-byte characters in ENUM and SET members as `?`. */
const isUnsure = ({ type, fullType }: Column): boolean =>
  (type === "enum" || type === "set") && fullType.includes("?");

const MEMBER = /'(?:[^'\\]|''|\\.)*'/gs;

/** Recovers the exact members by inserting each one by its index and reading it back. */
async function membersOf(
  ask: Ask,
  { name, type, fullType }: Column,
  { at, own }: { readonly at: string; /** The name for a temporary table. */ readonly own: string },
): Promise<string[]> {
  const column = escapeId(name, true);
  const count = fullType.match(MEMBER)?.length ?? 0;
  await ask(`CREATE TEMPORARY TABLE ${own} AS SELECT ${column} FROM ${at} WHERE FALSE`);
  try {
    const members: string[] = [];
    for (let number = 1; number <= count; number += 1) {
      await ask(`INSERT INTO ${own} VALUES (${type === "enum" ? number : 2n ** BigInt(number - 1)})`);
      const [row] = await ask(`SELECT HEX(CONVERT(${column} USING utf8mb4)) text FROM ${own}`);
      members.push(Buffer.from(String(row?.["text"]), "hex").toString());
      await ask(`DELETE FROM ${own}`);
    }
    return members;
  } finally {
    await ask(`DROP TEMPORARY TABLE ${own}`);
  }
}
