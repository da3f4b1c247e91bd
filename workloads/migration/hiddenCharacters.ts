/**
 * SHOW CREATE TABLE prints each four-byte character of an ENUM or SET member as `?`. MySQL 5.7 and MariaDB do
 * the same in default values. This module recovers the members where it can, without writing to the source.
 */
import { quoteIdentifier, quoteString } from "../../api/mysql/quote";
import type { DumpedColumn } from "../../lib/sqlDump/literals";
import { ENUM_MEMBER_PATTERN, mayHaveLostCharacters } from "../../lib/sqlDump/table";
import { getMysqlErrno, type ExternalServerSession } from "./server";

const FOUR_BYTE_CHARSET = /^(utf8mb4|utf16|utf32|gb18030)/;
const DEFAULT_WITH_QUESTION_MARK = / DEFAULT '(?:[^'\\?]|''|\\.)*\?/;

/** A table definition is held with one character per byte. */
const toByteString = (text: string): string => Buffer.from(text).toString("latin1");

/** Returns the corrected definition, and the columns in which a `?` may still stand for another character. */
export async function recoverHiddenCharacters(
  server: ExternalServerSession,
  quotedTable: string,
  columns: readonly DumpedColumn[],
  definition: string,
): Promise<{ readonly definition: string; readonly uncertainColumns: readonly string[] }> {
  const hidesDefaults = server.isMysql57OrMariadb;
  const uncertainColumns: string[] = [];
  const lines = definition.split("\n");
  for (const [at, line] of lines.entries()) {
    if (!line.includes("?")) continue;
    const column = columns.find((one) => line.startsWith(formatColumnStart(one, one.type)));
    if (!column || !FOUR_BYTE_CHARSET.test(column.charset ?? "")) continue;
    const type = mayHaveLostCharacters(column)
      ? await readExactType(server, quotedTable, column)
      : column.fullType;
    if (type !== undefined)
      lines[at] = line.replace(formatColumnStart(column, column.fullType), () =>
        formatColumnStart(column, type),
      );
    if (type === undefined || (hidesDefaults && DEFAULT_WITH_QUESTION_MARK.test(line)))
      uncertainColumns.push(`${quotedTable}.${quoteIdentifier(column.name)}`);
  }
  return { definition: lines.join("\n"), uncertainColumns };
}

const formatColumnStart = ({ name }: DumpedColumn, type: string): string =>
  toByteString(`  ${quoteIdentifier(name)} ${type}`);

/**
 * A recursive query stores its rows in the type of its first part, which turns a member's number into its
 * text. Returns undefined for MySQL 5.7, which has no such queries, and for 8.0, which returns the number.
 */
async function readExactType(
  server: ExternalServerSession,
  quotedTable: string,
  { name, type, fullType }: DumpedColumn,
): Promise<string | undefined> {
  const members: string[] = fullType.match(ENUM_MEMBER_PATTERN) ?? [];
  for (const [at, shown] of members.entries()) {
    if (!shown.includes("?")) continue;
    const sql = `WITH RECURSIVE m (n, v) AS (SELECT 0, t.${quoteIdentifier(name)} FROM (SELECT 1) d LEFT JOIN ${quotedTable} t ON FALSE UNION ALL SELECT 1, ${type === "enum" ? at + 1 : 2n ** BigInt(at)} FROM m WHERE n = 0) SELECT CONVERT(v USING utf8mb4) text FROM m WHERE n = 1`;
    const [row] = await server.queryTextRows(sql).catch((error: unknown) => {
      if (getMysqlErrno(error) === undefined) throw error;
      return [];
    });
    const text = row?.["text"] ?? "";
    if (!/[?\u{10000}-\u{10FFFF}]/u.test(text)) return undefined;
    members[at] = quoteString(text);
  }
  return `${type}(${members.join(",")})`;
}
