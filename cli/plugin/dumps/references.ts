/** Finds the database names that qualify tables and routines in a statement. Pure. */
import { quoteIdentifier } from "../../../api/mysql/quote";
import type { SqlToken } from "../../../api/mysql/sqlTokens";
import { decodeSqlBytes, encodeSqlBytes } from "../../../lib/sqlDump/charsets";
import type { StatementEditor } from "../../../lib/sqlDump/editor";
import {
  decodeSqlName,
  maskStatement,
  tokeniseStatement,
  type SqlStatement,
} from "../../../lib/sqlDump/statements";

export interface DatabaseReference {
  readonly database: string;
  readonly object: string;
  /** The position of the database's name. */
  readonly start: number;
  readonly end: number;
}

const OPENS_TABLE_LIST = /^(FROM|JOIN|UPDATE|DELETE|TABLE)$/;
/** These are not reserved, so they open a list only after the verb. */
const LISTED_TYPE = /^(DROP VIEW|\w+ TABLES)$/;
const CLOSES_TABLE_LIST = /^(;|SELECT|SET|WHERE|GROUP|ORDER|HAVING|LIMIT|WINDOW|VALUES|INTO|WITH|UNION)$/;
const PRECEDES_OBJECT =
  /^(INTO|INSERT|REPLACE|TRUNCATE|REFERENCES|CALL|VIEW|TRIGGER|PROCEDURE|FUNCTION|EVENT|HANDLER|RENAME|TO|DESCRIBE|DESC|EXPLAIN|USING|OF)$/;
const MODIFIER = /^(LOW_PRIORITY|HIGH_PRIORITY|DELAYED|IGNORE|IF|NOT|EXISTS)$/;
/** In these phrases, the second word does not have its usual effect. */
const NEUTRAL_PHRASE = /^((KEY|FOR|ON|BEFORE|AFTER) (UPDATE|DELETE)|FOR (JOIN|ORDER|GROUP)|DELETE QUICK)$/;
const TAKES_FROM_ARGUMENT = /^(EXTRACT|TRIM|SUBSTRING|SUBSTR|MID)$/;

/** Tells `database.table` from `table.column` by the words before it. */
class ObjectPosition {
  isAtObject = false;
  private previous = "";
  /** The next ON, LIKE or AS that is followed by a table instead of an expression. */
  private awaited = "";
  private level = { isInList: false, isInFunction: false };
  private readonly outerLevels: (typeof this.level)[] = [];

  /** @param word a keyword or symbol in upper case, or an empty string for a name */
  advance(word: string): void {
    const { previous } = this;
    if (MODIFIER.test(word)) return;
    this.previous = word;
    if (word === "(") {
      this.outerLevels.push(this.level);
      this.isAtObject &&= this.level.isInList && !PRECEDES_OBJECT.test(previous);
      this.level = { isInList: this.isAtObject, isInFunction: TAKES_FROM_ARGUMENT.test(previous) };
    } else if (NEUTRAL_PHRASE.test(`${previous} ${word}`)) {
      this.isAtObject = word === "QUICK";
      this.level.isInList &&= previous !== "KEY";
    } else {
      if (word === ")") this.level = this.outerLevels.pop() ?? this.level;
      this.isAtObject =
        this.followList(previous, word) || PRECEDES_OBJECT.test(word) || word === this.awaited;
      this.followAwaited(previous, word);
    }
  }

  private followList(previous: string, word: string): boolean {
    const { level } = this;
    if (!level.isInFunction && (OPENS_TABLE_LIST.test(word) || LISTED_TYPE.test(`${previous} ${word}`))) {
      level.isInList = true;
      return true;
    }
    if (CLOSES_TABLE_LIST.test(word)) level.isInList = false;
    return level.isInList && (word === "," || word === "STRAIGHT_JOIN");
  }

  private followAwaited(previous: string, word: string): void {
    const createsIndex = word === "INDEX" && /^(CREATE|DROP|UNIQUE|FULLTEXT|SPATIAL)$/.test(previous);
    if (createsIndex || /^(TRIGGER|GRANT|REVOKE)$/.test(word)) this.awaited = "ON";
    else if (word === "TABLE") this.awaited = "LIKE";
    else if (word === "RENAME") this.awaited = "AS";
    else if (word === this.awaited || /^(;|FROM|CHECK|AS)$/.test(word)) this.awaited = "";
  }
}

/** Literals and symbols, up to a comment or a dot that is not part of a number. The bounds limit the stack. */
const PLAIN_VALUES =
  /(?:[^'"`.#/-]+|'[^'\\]*(?:\\[^][^'\\]*){0,99999}'|\.\d+(?:e[+-]?\d+)?(?![\w$])|-(?!-)){1,999}/y;

/** Most of a dump consists of rows, which this skips much faster than the tokeniser. */
function hasOnlyPlainValues(sql: string, start: number): boolean {
  for (PLAIN_VALUES.lastIndex = start; PLAIN_VALUES.lastIndex < sql.length;)
    if (!PLAIN_VALUES.test(sql)) return false;
  return true;
}

/** Yields each token, or all parts of a name that contains dots. */
function* groupDottedNames(statement: SqlStatement): Generator<readonly SqlToken[]> {
  let [parts, isAfterDot, hasSeenValues]: [SqlToken[], boolean, boolean] = [[], false, false];
  for (const token of tokeniseStatement(statement)) {
    if (token.text !== "." && !isAfterDot && parts.length > 0) {
      yield parts;
      parts = [];
    }
    isAfterDot = token.text === ".";
    if (!isAfterDot) parts.push(token);
    if (hasSeenValues || parts.length !== 1 || !/^VALUES$/i.test(token.text)) continue;
    if (hasOnlyPlainValues(maskStatement(statement), token.end)) return;
    hasSeenValues = true;
  }
  yield parts;
}

const isName = ({ kind, text }: SqlToken): boolean => kind !== "symbol" && !/^('|\d+$)/.test(text);

const toKeyword = ([first, second]: readonly SqlToken[]): string =>
  first && !second && (first.kind === "word" || first.kind === "symbol") ? first.text.toUpperCase() : "";

export function findDatabaseReferences(statement: SqlStatement): DatabaseReference[] {
  const references: DatabaseReference[] = [];
  if (!statement.text.includes(".")) return references;
  const position = new ObjectPosition();
  const add = ([first, second]: readonly SqlToken[]): void => {
    if (!first || !second || !isName(first) || /^\d+$/.test(second.text)) return;
    const [database = "", object = ""] = [first, second].map((token) =>
      decodeSqlName(token, statement.charset),
    );
    // In DELETE t.* FROM …, the name is a table's.
    if (second.text !== "*" || /^(GRANT|REVOKE)$/.test(statement.verb))
      references.push({ database, object, start: first.start, end: first.end });
  };
  let [previous, undecided]: [string, readonly SqlToken[]] = ["", []];
  for (const parts of groupDottedNames(statement)) {
    // A variable or a host follows an at sign.
    const name = previous === "@" ? [] : parts;
    const word = toKeyword(name);
    if (word === "(") add(undecided);
    const isObject = name.length > 2 || position.isAtObject;
    if (isObject) add(name);
    [previous, undecided] = [parts[0]?.text ?? "", isObject ? [] : name];
    position.advance(word);
  }
  return references;
}

/** Returns the words before a dot in the strings of a statement, which may become dynamic SQL. */
export const findQualifiersInStrings = ({ tokens }: StatementEditor, charset: string): string[] =>
  tokens
    .filter(({ kind }) => kind === "string")
    .flatMap(({ text }) => [...text.matchAll(/`([^`]{1,192})`\.|(?<![\w$\x80-\xff@.])([\w$\x80-\xff]+)\./g)])
    .map(([, quoted, bare]) => decodeSqlBytes(quoted ?? bare ?? "", charset));

export function renameReferences(
  statement: SqlStatement,
  isRenamed: (database: string) => boolean,
  to: string,
): string {
  let [result, copied] = ["", 0];
  for (const { database, start, end } of findDatabaseReferences(statement)) {
    if (!isRenamed(database)) continue;
    result += statement.text.slice(copied, start) + encodeSqlBytes(quoteIdentifier(to));
    copied = end;
  }
  return result + statement.text.slice(copied);
}
