/**
 * The allowlist of logged statements that change no data (mysql.md, Statements that a read-only server logs).
 * A query event holds one statement that the server has accepted, so its first keywords decide. Pure.
 */

/**
 * What may separate the first keywords. Unlike in `tokeniseSql`, MariaDB's executable comments are ordinary
 * ones, and bytes above 126 are skipped, because they include spaces in some character sets. mysqld logs a
 * versioned comment that it skipped as an ordinary comment, so the contents of the others count.
 */
const SEPARATOR = /[ \t-\r\u007f-\u00ff]+|(?:#|--)[^\n]*\n|\/\*!\d*|\*\/|\/\*[^]*?\*\//y;
const KEYWORD = /[\w$]+/y;

const MAINTENANCE = /^(FLUSH \w+|(ANALYZE|OPTIMIZE|REPAIR) TABLES?)$/;

function readFirstKeywords(sql: string, count: number): string {
  const keywords: string[] = [];
  for (let at = 0; keywords.length < count;) {
    SEPARATOR.lastIndex = KEYWORD.lastIndex = at;
    const keyword = KEYWORD.exec(sql)?.[0];
    const text = keyword ?? SEPARATOR.exec(sql)?.[0];
    if (text === undefined) break;
    if (keyword !== undefined) keywords.push(keyword.toUpperCase());
    at += text.length;
  }
  return keywords.join(" ");
}

/** `statements` are all that one transaction contains, decoded as Latin-1 whatever their character set. */
export function areHarmlessStatements(statements: readonly string[]): boolean {
  const [first = "", second] = statements;
  if (statements.length === 1) return MAINTENANCE.test(readFirstKeywords(first, 2));
  return statements.length === 2 && first === "BEGIN" && second === "COMMIT";
}
