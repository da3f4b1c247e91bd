/** Translates the constructs in MariaDB's DDL that have one obvious equivalent in MySQL. Pure. */
import { translateMariadbCollations } from "../../api/mysql/mariadbCollations";
import { SqlTokenCursor } from "../../api/mysql/sqlTokens";

const LARGE_TYPES = ["", "TINY", "MEDIUM", "LONG"].flatMap((size) => [`${size}TEXT`, `${size}BLOB`]);

/** MySQL accepts a default for a TEXT or BLOB column only in parentheses. */
function parenthesiseTextDefaults(sql: string): string {
  const cursor = new SqlTokenCursor(sql);
  if (!cursor.accept("CREATE", "ALTER") || !cursor.accept("TABLE")) return sql;
  let [translated, copiedEnd] = ["", 0];
  while (cursor.skipPast(...LARGE_TYPES)) {
    // Only column attributes may follow. Anything else means that `text` was the name of a column.
    cursor.skipAny(...LARGE_TYPES, "NOT", "NULL", "BINARY");
    while (cursor.accept("CHARACTER", "CHARSET", "COLLATE", "COMMENT")) {
      cursor.accept("SET");
      cursor.take();
      cursor.skipAny("NOT", "NULL");
    }
    const value = cursor.accept("DEFAULT") && cursor.take();
    if (value?.kind !== "string") continue;
    translated += `${sql.slice(copiedEnd, value.start)}(${value.text})`;
    copiedEnd = value.end;
  }
  return translated + sql.slice(copiedEnd);
}

export const translateMariadbStatement = (sql: string): string =>
  parenthesiseTextDefaults(translateMariadbCollations(sql));
