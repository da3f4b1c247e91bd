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
const TOKEN = /[\w$]+|(?:`[^`]*`)+|\./y;

const MAINTENANCE = /^(FLUSH \w+|(ANALYZE|OPTIMIZE|REPAIR) TABLES?)$/;
/** These clauses cannot be combined with one that changes the table. */
const PARTITION_MAINTENANCE = /^ALTER TABLE (\S+ \. )?[^ .]+ (ANALYZE|OPTIMIZE|REPAIR) PARTITION( |$)/;
/** Where a name with such bytes ends depends on the character set. */
const NON_ASCII = /[\u007f-\u00ff]/;

/** Returns the tokens in upper case, with `?` for a quoted name. It stops at any other symbol. */
function readFirstTokens(sql: string, count: number): string {
  const tokens: string[] = [];
  for (let at = 0; tokens.length < count;) {
    SEPARATOR.lastIndex = TOKEN.lastIndex = at;
    const token = TOKEN.exec(sql)?.[0];
    const text = token ?? SEPARATOR.exec(sql)?.[0];
    if (text === undefined) break;
    if (token !== undefined) tokens.push(token.startsWith("`") ? "?" : token.toUpperCase());
    at += text.length;
  }
  return tokens.join(" ");
}

/** `statements` are all that one transaction contains, decoded as Latin-1 whatever their character set. */
export function areHarmlessStatements(statements: readonly string[]): boolean {
  const [first = "", second] = statements;
  if (statements.length > 1) return statements.length === 2 && first === "BEGIN" && second === "COMMIT";
  if (MAINTENANCE.test(readFirstTokens(first, 2))) return true;
  return !NON_ASCII.test(first) && PARTITION_MAINTENANCE.test(readFirstTokens(first, 7));
}
