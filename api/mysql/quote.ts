/** Quotes names and text for use in SQL statements. Pure. */
import { splitAccountName } from "./accountName";

/** A dot is part of the name. The result is valid in every SQL mode. */
export const quoteIdentifier = (name: string): string => `\`${name.replaceAll("`", "``")}\``;

/** Quotes each part of a name such as `database`.`table`. */
export const quoteQualifiedName = (...parts: readonly string[]): string =>
  parts.map(quoteIdentifier).join(".");

/** The letter that follows the backslash in the escape sequence of a control character. */
const ESCAPE_LETTERS: Readonly<Record<string, string>> = {
  "\0": "0",
  "\b": "b",
  "\t": "t",
  "\n": "n",
  "\r": "r",
  "\x1a": "Z",
};

const ESCAPED_CHARACTERS = new Map(
  Object.entries(ESCAPE_LETTERS).map(([character, letter]) => [letter, character]),
);

/** Decodes the escape sequences in text that MySQL or its client has printed. */
export const decodeBackslashEscapes = (text: string): string =>
  text.replace(/\\(.)/gs, (_, letter: string) => ESCAPED_CHARACTERS.get(letter) ?? letter);

const quoteWithBackslashes = (text: string, special: RegExp): string =>
  `'${text.replace(special, (character) => `\\${ESCAPE_LETTERS[character] ?? character}`)}'`;

/**
 * Returns the same literal as mysql2's `escape`. The session must not have the SQL mode NO_BACKSLASH_ESCAPES,
 * under which the text could terminate its own literal.
 */
export const quoteString = (text: string): string => quoteWithBackslashes(text, /[\0\b\t\n\r\x1a"'\\]/g);

/** Returns the items of a list such as `IN (...)`. */
export const quoteStringList = (texts: readonly string[]): string => texts.map(quoteString).join(", ");

/** Like `quoteString`, but escapes only the characters that are escaped in the rows of a dump. */
export const quoteDumpString = (text: string): string => quoteWithBackslashes(text, /[\0\n\r\x1a'\\]/g);

/**
 * Doubles the quotes, for a server that gives backslashes no meaning, such as ProxySQL's SQLite. In MySQL, it
 * is safe only for text without backslashes.
 */
export const quoteStandardString = (text: string): string => `'${text.replaceAll("'", "''")}'`;

export const quoteAccount = (user: string, host: string): string =>
  `${quoteString(user)}@${quoteString(host)}`;

/** Quotes an account that is written as `user@host`, such as a definer in information_schema. */
export function quoteAccountText(account: string): string {
  const { user, host } = splitAccountName(account);
  return quoteAccount(user, host);
}

/** In a character set such as gbk, the bytes of non-ASCII text could absorb the closing quote. */
export const canQuoteInCharset = (text: string, charset: string): boolean =>
  charset.startsWith("utf8") || /^[ -~]*$/.test(text);
