/** Recognises a body that MySQL has cut off at a NUL byte, which may be inside a string or a comment. Pure. */
import { DOUBLE_BYTE_CHARSETS } from "../../../lib/sqlDump/charsets";
import type { ShownDefinition } from "./definition";

const SHIFT_JIS_CHARACTER = /[\x81-\x9f\xe0-\xfc][\x40-\xfc]/g;
const DOUBLE_BYTE_CHARACTER = /[\x81-\xfe][\x40-\xfe]/g;

/** Such a body would continue into the statements after it, and turn their quoted text into SQL. */
export function endsInOpenToken(
  bytes: string,
  { sqlMode, charset }: Pick<ShownDefinition, "sqlMode" | "charset">,
): boolean {
  const modes = sqlMode.split(",");
  const hasEscapes = !modes.includes("NO_BACKSLASH_ESCAPES");
  const quoted = (quote: string, isEscaped: boolean): string =>
    isEscaped
      ? `${quote}[^${quote}\\\\]*(?:\\\\[^][^${quote}\\\\]*)*${quote}`
      : `${quote}[^${quote}]*${quote}`;
  const closed = [
    quoted("'", hasEscapes),
    quoted('"', hasEscapes && !modes.includes("ANSI_QUOTES")),
    quoted("`", false),
    "/\\*[^]*?\\*/",
    "(?:#|--(?=[\\0- \\x7f])).*",
  ];
  const character = ["sjis", "cp932"].includes(charset) ? SHIFT_JIS_CHARACTER : DOUBLE_BYTE_CHARACTER;
  const text = DOUBLE_BYTE_CHARSETS.has(charset) ? bytes.replace(character, "x") : bytes;
  // Only a line feed ends a comment, whereas a dot would also stop at a carriage return.
  const tokens = text.replaceAll("\r", " ").matchAll(new RegExp(`${closed.join("|")}|(['"\`]|/\\*)`, "g"));
  for (const [, opening] of tokens) if (opening !== undefined) return true;
  return false;
}
