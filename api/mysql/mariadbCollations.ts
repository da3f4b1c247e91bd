/**
 * Maps MariaDB's language-neutral Unicode 14 collations, its defaults since 11.5, to MySQL's closest ones.
 * Dump imports use the same mapping (examples/import.sed). Pure.
 */
import { tokeniseSql, unquoteSqlName } from "./sqlTokens";

const AI_CI = { name: "utf8mb4_0900_ai_ci", id: 255 };
const AS_CI = { name: "utf8mb4_0900_as_ci", id: 305 };
const AS_CS = { name: "utf8mb4_0900_as_cs", id: 278 };

const COLLATIONS = [
  { name: "utf8mb3_uca1400_ai_ci", id: 2048, mysql: { name: "utf8mb3_unicode_ci", id: 192 } },
  { name: "utf8mb4_uca1400_ai_ci", id: 2304, mysql: AI_CI },
  { name: "utf8mb4_uca1400_as_ci", id: 2306, mysql: AS_CI },
  { name: "utf8mb4_uca1400_as_cs", id: 2307, mysql: AS_CS },
  { name: "utf8mb4_uca1400_nopad_ai_ci", id: 2308, mysql: AI_CI },
  { name: "utf8mb4_uca1400_nopad_as_ci", id: 2310, mysql: AS_CI },
  { name: "utf8mb4_uca1400_nopad_as_cs", id: 2311, mysql: AS_CS },
];

export const TRANSLATED_MARIADB_COLLATIONS: readonly string[] = COLLATIONS.map(({ name }) => name);

/** Returns any other collation unchanged. */
export const translateMariadbCollation = (collation: string): string =>
  COLLATIONS.find(({ name }) => name === collation.toLowerCase())?.mysql.name ?? collation;

export const translateMariadbCollationId = (collation: number): number =>
  COLLATIONS.find(({ id }) => id === collation)?.mysql.id ?? collation;

/** Translates the COLLATE clauses of a statement, and leaves comments and values alone. */
export function translateMariadbCollations(sql: string): string {
  if (!/uca1400/i.test(sql)) return sql;
  let [translated, copiedEnd, isCollation] = ["", 0, false];
  for (const token of tokeniseSql(sql)) {
    if (token.text === "=") continue;
    if (isCollation) {
      const name = unquoteSqlName(token);
      translated += sql.slice(copiedEnd, token.start) + token.text.replace(name, translateMariadbCollation);
      copiedEnd = token.end;
    }
    isCollation = token.text.toUpperCase() === "COLLATE";
  }
  return translated + sql.slice(copiedEnd);
}
