/**
 * SHOW CREATE TABLE can print a string in an expression in the character set of the column that it is compared
 * with, as in `_latin1'…'`. The definition is then not valid UTF-8. Pure.
 */
import { isUtf8 } from "node:buffer";
import { decodeBackslashEscapes } from "../../api/mysql/quote";

/** A quoted name, or a string. Only the strings in expressions have an introducer. */
const QUOTED = /`(?:[^`]|``)*`|(\b_\w+)?'((?:[^'\\]|\\.)*)'/gs;

/** Decodes UTF-8, with a hexadecimal literal in place of each string that would lose bytes. */
export function decodeDefinition(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString();
  const replaced = bytes
    .toString("latin1")
    .replace(QUOTED, (quoted, introducer?: string, text: string = "") => {
      const value = Buffer.from(decodeBackslashEscapes(text), "latin1");
      return introducer === undefined || isUtf8(value) ? quoted : `${introducer} X'${value.toString("hex")}'`;
    });
  return Buffer.from(replaced, "latin1").toString();
}
