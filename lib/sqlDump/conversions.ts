/** Converts the definitions and settings in another server's dump (docs/dumps.md). Pure. */
import { unquoteSqlName } from "../../api/mysql/sqlTokens";
import { decodeSqlBytes } from "./charsets";
import { listOptionValues } from "./databaseDefaults";
import { StatementEditor } from "./editor";
import { createsStoredProgram, type SqlStatement } from "./statements";

export interface ConversionOptions {
  /** Converts only what MySQL would reject, or what would leave rows of an encrypted cluster in plain text. */
  readonly isMinimal?: boolean;
  /** Leaves a definer in place. By default, the account that loads the dump becomes every definer. */
  readonly keepsDefiner?: (account: string, isInBackticks: boolean) => boolean;
  /** Leaves the default '' of a BLOB or TEXT column, which MySQL ignores outside strict mode. */
  readonly keepsEmptyDefaults?: boolean;
}

/** Returns the text of a whole CREATE, ALTER, DROP or SET statement with all conversions applied. */
export function convertStatement(statement: SqlStatement, options: ConversionOptions): string {
  const editor = new StatementEditor(statement);
  const isProgram = createsStoredProgram(statement);
  const created = statement.verb === "CREATE" ? statement.target?.kind : undefined;
  convertDefiners(editor, options);
  convertCollations(editor);
  if (isProgram || statement.verb === "SET") convertSqlModes(editor, isProgram, options);
  if (isProgram && options.isMinimal !== true) convertProgramBody(editor);
  if (created === "DATABASE") convertOptions(editor, 0, editor.words.length, options);
  const open = editor.words.indexOf("(");
  if (created === "TABLE" && editor.words.slice(0, 4).includes("TABLE") && open >= 0) {
    const query = editor.words.indexOf("SELECT");
    const end = query < 0 ? editor.words.length : query;
    if (open < end) for (const column of listTableElements(editor)) convertDefault(editor, column, options);
    convertOptions(editor, editor.findClosingParenthesis(open), end, options);
  }
  return editor.toString();
}

/** Returns the host of the account whose user name is at `user`, and the index of the account's last token. */
function readHost(editor: StatementEditor, user: number): { host: string; lastToken: number } {
  const token = editor.word(user + 1) === "@" ? editor.tokens[user + 2] : undefined;
  if (token === undefined) return { host: "%", lastToken: user };
  let lastToken = user + 2;
  while (editor.word(lastToken + 1) === ".") lastToken += 2;
  return {
    host: token.kind === "word" ? editor.slice(user + 2, lastToken) : unquoteSqlName(token),
    lastToken,
  };
}

export interface DefinerClause {
  /** As user@host. Undefined for CURRENT_USER. */
  readonly account: string | undefined;
  readonly firstToken: number;
  readonly lastToken: number;
}

/** Reads the account whose user name is the token `firstToken`. */
export function readAccount(editor: StatementEditor, firstToken: number): DefinerClause {
  const user = editor.tokens[firstToken];
  if (user === undefined || editor.word(firstToken) === "CURRENT_USER")
    return {
      account: undefined,
      firstToken,
      lastToken: firstToken + (editor.word(firstToken + 1) === "(" ? 2 : 0),
    };
  const { host, lastToken } = readHost(editor, firstToken);
  return { account: decodeSqlBytes(`${unquoteSqlName(user)}@${host.toLowerCase()}`), firstToken, lastToken };
}

export const listDefinerClauses = (editor: StatementEditor): DefinerClause[] =>
  editor
    .find(/^DEFINER$/)
    .filter(
      (at) =>
        /^(CREATE|ALTER|REPLACE|UNDEFINED|MERGE|TEMPTABLE)$/.test(editor.word(at - 1)) &&
        editor.word(at + 1) === "=",
    )
    .map((at) => readAccount(editor, at + 2));

export function replaceDefiner(
  editor: StatementEditor,
  { firstToken, lastToken }: DefinerClause,
  definer = "CURRENT_USER",
): void {
  const isJoined = /\w/.test(editor.text.charAt(editor.tokens[lastToken]?.end ?? 0));
  editor.replace(firstToken, lastToken, isJoined ? `${definer} ` : definer);
}

function convertDefiners(editor: StatementEditor, { keepsDefiner }: ConversionOptions): void {
  for (const clause of listDefinerClauses(editor)) {
    const { account, firstToken } = clause;
    if (account === undefined || editor.word(firstToken - 3) === "ALTER") continue;
    if (keepsDefiner?.(account, editor.tokens[firstToken]?.kind === "name") !== true)
      replaceDefiner(editor, clause);
  }
}

/** Maps a collation that only MariaDB has to MySQL's closest one. */
const convertCollation = (name: string): string =>
  name
    .replace(/utf8mb4_uca1400_\w{0,40}(a[is]_c[is])/, "utf8mb4_0900_$1")
    .replace("utf8mb4_0900_ai_cs", "utf8mb4_0900_as_cs")
    .replace(/utf8mb3_uca1400_\w*/, "utf8mb3_unicode_ci")
    .replace(/_nopad_(ci|bin)/, "_$1");

/** The replacement of utf8mb3_uca1400_ai_ci also ignores trailing spaces, and neither has a language's rules. */
export const changesCollation = (statement: SqlStatement): boolean =>
  listOptionValues(new StatementEditor(statement), /^COLLATE$/).some(
    (name) => name !== "utf8mb3_uca1400_ai_ci" && convertCollation(name) !== name,
  );

/** Precedes the list of the tables for which `changesCollation` holds. */
export const CHANGED_COLLATION_TEXT =
  "MySQL lacks the MariaDB collations of these tables. Its closest ones treat trailing spaces or a language's letters differently in comparisons and unique keys";

function convertCollations(editor: StatementEditor): void {
  for (const at of editor.find(/^(COLLATE|COLLATION_(CONNECTION|DATABASE|SERVER))$/)) {
    const value = editor.findOptionValue(at);
    editor.replace(value, value, convertCollation(editor.slice(value, value)));
  }
}

const UNKNOWN_SQL_MODES =
  /^(NO_(AUTO_CREATE_USER|(FIELD|KEY|TABLE)_OPTIONS)|MYSQL(323|40)|DB2|MAXDB|MSSQL|ORACLE|POSTGRESQL|EMPTY_STRING_IS_NULL|IGNORE_BAD_TABLE_OPTIONS|SIMULTANEOUS_ASSIGNMENT|TIME_ROUND_FRACTIONAL)$/i;

/** NO_ENGINE_SUBSTITUTION is removed because a routine may create tables with a disabled engine. */
function convertSqlModes(
  editor: StatementEditor,
  isProgram: boolean,
  { isMinimal }: ConversionOptions,
): void {
  const isKept = (mode: string): boolean =>
    !UNKNOWN_SQL_MODES.test(mode) && (isMinimal === true || mode !== "NO_ENGINE_SUBSTITUTION");
  let isInSet = !isProgram;
  editor.words.forEach((word, at) => {
    // The SET of an UPDATE statement assigns to columns.
    if (word === "SET" && /^(;|BEGIN|THEN|ELSE|DO|LOOP|REPEAT|\))$/.test(editor.word(at - 1))) isInSet = true;
    if (word === ";") isInSet = false;
    const value = editor.tokens[at + 2];
    if (!isInSet || !word.endsWith("SQL_MODE") || editor.word(at + 1) !== "=" || value?.kind !== "string")
      return;
    const quote = value.text.charAt(0);
    editor.replace(
      at + 2,
      at + 2,
      quote + value.text.slice(1, -1).split(",").filter(isKept).join(",") + quote,
    );
  });
}

/** Converts the tables that a program creates, if laid out as in a dump, and the collations in its dynamic SQL. */
function convertProgramBody(editor: StatementEditor): void {
  const lines = `${editor.text}\n`;
  let lineEnd = -1;
  editor.tokens.forEach(({ kind, text, start }, at) => {
    if (kind === "string" && /COLLATE/i.test(text))
      editor.replace(at, at, text.replace(/COLLATE[ =]{1,3}\w+/gi, convertCollation));
    if (text === ")" && /\n ?$/.test(editor.text.slice(Math.max(0, start - 2), start)))
      lineEnd = lines.indexOf("\n", start);
    if (start < lineEnd && editor.word(at + 1) === "=" && editor.tokens[at + 2]?.kind === "word")
      convertOptions(editor, at, at + 1, { isMinimal: true });
  });
}

const OTHER_ENGINES = /^(MyISAM|MRG_MyISAM|MEMORY|Aria|ARCHIVE|CSV|BLACKHOLE|FEDERATED)$/i;
/** The options that InnoDB rejects. */
const OTHER_ENGINE_OPTIONS = /^(ROW_FORMAT (FIXED|PAGE)|(PAGE_CHECKSUM|TRANSACTIONAL) [01])$/;

/** Converts the options of a table, its partitions or a database. The cluster's spec decides on encryption. */
function convertOptions(
  editor: StatementEditor,
  from: number,
  end: number,
  { isMinimal }: ConversionOptions,
): void {
  for (let at = from; at < end; at += 1) {
    const [name, last] = [editor.word(at), editor.findOptionValue(at)];
    const token = editor.tokens[last];
    const value = token ? unquoteSqlName(token).toUpperCase() : "";
    const isEncryption = name === "ENCRYPTION" && (value === "N" || (value === "Y" && isMinimal !== true));
    if (name === "ENGINE" && OTHER_ENGINES.test(value)) editor.replace(at, last, "ENGINE=InnoDB");
    else if (isEncryption || OTHER_ENGINE_OPTIONS.test(`${name} ${value}`))
      editor.remove(
        /^(,|DEFAULT)$/.test(editor.word(at - 1)) && editor.word(at - 2) !== "=" ? at - 1 : at,
        last,
      );
  }
}

/** The tokens of a column, index or constraint, without those inside its parentheses. */
type TableElement = readonly number[];

function listTableElements(editor: StatementEditor): TableElement[] {
  const open = editor.words.indexOf("(");
  const close = editor.findClosingParenthesis(open);
  const elements: number[][] = [[]];
  for (let at = open + 1; at < close; at += 1) {
    if (editor.word(at) === ",") elements.push([]);
    else elements.at(-1)?.push(at);
    if (editor.word(at) === "(") at = editor.findClosingParenthesis(at) - 1;
  }
  return elements;
}

/** MySQL requires parentheses around a default expression, and around any default of a BLOB or TEXT column. */
function convertDefault(
  editor: StatementEditor,
  column: TableElement,
  { keepsEmptyDefaults }: ConversionOptions,
): void {
  const keyword = column.find((at) => editor.word(at) === "DEFAULT");
  if (keyword === undefined) return;
  const [type, at] = [editor.word(column[1] ?? -1), keyword + 1];
  const value = editor.tokens[at];
  if (value === undefined) return;
  if (value.kind === "word" && editor.word(at + 1) === "(") {
    const isAutomatic =
      /^(TIMESTAMP|DATETIME)$/.test(type) &&
      /^(CURRENT_TIMESTAMP|NOW|LOCALTIME(STAMP)?)$/.test(editor.word(at));
    const close = editor.findClosingParenthesis(at + 1);
    if (isAutomatic || close === editor.words.length) return;
    editor.replace(at, at, `(${value.text}`);
    editor.replace(close, close, "))");
  }
  if (
    value.kind === "string" &&
    /(BLOB|TEXT|JSON)$/.test(type) &&
    !(keepsEmptyDefaults === true && value.text === "''")
  )
    editor.replace(at, at, `(${value.text})`);
}

/**
 * mariadb-dump includes values for generated columns, which MySQL rejects. Returns the CREATE TABLE statement
 * with ordinary columns, and a one-line statement that converts them after the rows are loaded.
 */
export function deferGeneratedColumns(statement: SqlStatement): { create: string; alter?: string } {
  const editor = new StatementEditor(statement);
  const open = editor.words.indexOf("(");
  const changes = (open < 0 ? [] : listTableElements(editor)).flatMap((column) => {
    const [first = 0, last = 0] = [column[0], column.at(-1)];
    const generated = column.find(
      (at) => editor.word(at) === "GENERATED" && editor.word(at + 1) === "ALWAYS",
    );
    if (generated === undefined || editor.word(generated + 3) !== "(") return [];
    editor.remove(generated, last);
    const close = editor.findClosingParenthesis(generated + 3);
    const rest = /^(VIRTUAL|PERSISTENT|STORED)$/.test(editor.word(close + 1)) ? close + 2 : close + 1;
    return [`MODIFY ${editor.slice(first, close)} STORED ${editor.slice(rest, last)}`.trimEnd()];
  });
  if (changes.length === 0) return { create: statement.text };
  const table = statement.text.slice(statement.target?.start, editor.tokens[open - 1]?.end);
  const alter = `ALTER TABLE ${table} ALGORITHM=DEFAULT, ${changes.join(", ")}`;
  return { create: editor.toString(), alter: alter.replaceAll("\n", " ") };
}
