/** Reads the character sets and collations that a definition names. Pure. */
import { unquoteSqlName } from "../../api/mysql/sqlTokens";
import { decodeSqlBytes } from "./charsets";
import type { StatementEditor } from "./editor";

export interface DatabaseDefaults {
  readonly charset?: string;
  readonly collation?: string;
}

export function listOptionValues(editor: StatementEditor, option: RegExp): string[] {
  return editor.find(option).flatMap((at) => {
    const token = editor.tokens[editor.findOptionValue(at)];
    const value = token ? decodeSqlBytes(unquoteSqlName(token)).toLowerCase() : "default";
    return value === "default" ? [] : [value.replace(/^utf8(?=_|$)/, "utf8mb3")];
  });
}

/** Reads the options of CREATE DATABASE. */
export const readDatabaseDefaults = (editor: StatementEditor): DatabaseDefaults => ({
  charset: listOptionValues(editor, /^(SET|CHARSET)$/).at(-1),
  collation: listOptionValues(editor, /^COLLATE$/).at(-1),
});
