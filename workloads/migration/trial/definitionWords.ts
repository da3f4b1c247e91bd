/** Finds the unquoted words in an object's definition. Pure. */
import { tokeniseSql } from "../../../api/mysql/sqlTokens";

export interface DefinitionWord {
  /** In upper case. */
  readonly word: string;
  /** The word is followed by a parenthesis, in a place where it can name a function. */
  readonly isCall: boolean;
}

/** After these tokens, a name with a parenthesis is a table, an index or a routine. */
const INTRODUCES_NAME =
  /^(INTO|INSERT|REPLACE|IGNORE|TABLE|EXISTS|REFERENCES|KEY|INDEX|UNIQUE|CALL|PROCEDURE|FUNCTION|WITH|RECURSIVE|AS|RETURNS)$/;

/** Omits strings, comments, variables and names that follow a qualifier, none of which can be a keyword. */
export function listDefinitionWords(definition: string, { backslashEscapes = true } = {}): DefinitionWord[] {
  const sql = backslashEscapes ? definition : definition.replaceAll("\\", " ");
  const tokens = [...tokeniseSql(sql)].map(({ text }) => text.toUpperCase());
  return tokens.flatMap((word, at) => {
    const previous = tokens[at - 1] ?? "";
    if (!/^[A-Z_]\w*$/.test(word) || previous === "." || previous === "@") return [];
    return [{ word, isCall: tokens[at + 1] === "(" && !INTRODUCES_NAME.test(previous) }];
  });
}
