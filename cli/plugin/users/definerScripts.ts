/**
 * Builds the scripts that change an object's definer and nothing else (docs/adr/0148-reassigning-definers.md). Each
 * character of a script is one byte, because a body is stored in the character set of its creator. Pure.
 */
import { splitAccountName } from "../../../api/mysql/accountName";
import {
  canQuoteInCharset,
  quoteAccount,
  quoteIdentifier,
  quoteQualifiedName,
  quoteString,
} from "../../../api/mysql/quote";
import {
  buildClientCharsetSwitch,
  DEFAULT_CHARSET,
  DOUBLE_BYTE_CHARSETS,
  encodeSqlBytes,
} from "../../../lib/sqlDump/charsets";
import type { DefinedObject } from "./definedObjects";
import type { ObjectDefinition, RoutineGrant, ShownDefinition } from "./definition";
import { endsInOpenToken } from "./openTokens";
import { NEUTRAL_SETTINGS } from "./rootSession";

export interface DefinerChange {
  readonly object: DefinedObject;
  readonly definition: ObjectDefinition;
  /** The new definer, as user@host. */
  readonly definer: string;
  /** A random name, for the trial copy and the delimiter. */
  readonly scratchName: string;
  /** The bytes of each name from `listQuotedNames` in the object's character set. */
  readonly encodedNames: ReadonlyMap<string, string>;
}

/** Held by every script, so that the plugin can wait for one whose connection it has lost. */
export const SCRIPT_LOCK = "'porpoise_reassign'";

const NAME = '(?:`(?:[^`]|``)*`|"(?:[^"]|"")*")';
const HEAD = new RegExp(
  `^CREATE (ALGORITHM=\\w+ )?DEFINER=${NAME}@${NAME} ((?:SQL SECURITY \\w+ )?\\w+) (?:${NAME}\\.)?${NAME}(?: ((?:BEFORE|AFTER) \\w+) ON ${NAME} FOR EACH ROW)?`,
);
/** MySQL prints a routine's comment in UTF-8 and with backslashes, whatever its character set and SQL mode. */
const ROUTINE_COMMENT = /\n {4}COMMENT '(?:[^'\\\n]|''|\\[^])*'(?=\n)/;

/** Splits a CREATE statement into the parts that are not names. */
function splitStatement({ statement }: ShownDefinition) {
  const [head, algorithm = "", kind = "", timing = ""] = HEAD.exec(statement) ?? [];
  if (head === undefined) throw new Error("root cannot read its definition");
  return { algorithm, kind, timing, rest: statement.slice(head.length) };
}

/** Ignores the object's name, its definer, and the database collation. */
export function isFaithfulCopy(original: ShownDefinition, copy: ShownDefinition): boolean {
  const describe = (one: ShownDefinition): string =>
    JSON.stringify([splitStatement(one), one.sqlMode, one.timeZone, one.charset, one.collation]);
  return describe(original) === describe(copy);
}

export function differsOnlyInDefiner(before: ObjectDefinition, after: ObjectDefinition): boolean {
  const describe = (one: ObjectDefinition): string => JSON.stringify({ ...one, statement: "" });
  return isFaithfulCopy(before, after) && describe(before) === describe(after);
}

const findNextTrigger = ({ name }: DefinedObject, { firingOrder }: ObjectDefinition): string | undefined =>
  firingOrder[firingOrder.indexOf(name) + 1];

/** The names that are sent in the object's own character set. */
export function listQuotedNames(
  object: DefinedObject,
  definition: ObjectDefinition,
  definer: string,
): string[] {
  const { user, host } = splitAccountName(definer);
  return [user, host, object.name, object.table, findNextTrigger(object, definition) ?? ""].map(
    quoteIdentifier,
  );
}

function encodeName({ encodedNames }: DefinerChange, name: string): string {
  return encodedNames.get(quoteIdentifier(name)) ?? encodeSqlBytes(quoteIdentifier(name));
}

function buildDefinerClause(change: DefinerChange): string {
  const { user, host } = splitAccountName(change.definer);
  return `DEFINER=${encodeName(change, user)}@${encodeName(change, host)}`;
}

/** The client allows 15 characters. A line break precedes it, because a body may end in a comment. */
const getDelimiter = ({ scratchName }: DefinerChange): string => `~${scratchName.slice(-14)}`;

/** Runs `statement` with the settings that MySQL stores with the object. */
function withObjectSettings(change: DefinerChange, statement: string): string[] {
  const { sqlMode, charset, collation, timeZone } = change.definition;
  const zone = timeZone === "" ? "" : `, time_zone=${quoteString(timeZone)}`;
  const switchClient = (to: string): string =>
    DOUBLE_BYTE_CHARSETS.has(charset) ? buildClientCharsetSwitch(to, `${getDelimiter(change)}\n`) : "";
  return [
    `SET sql_mode='${sqlMode}', character_set_client=${quoteString(charset)}, collation_connection=${quoteString(collation)}${zone}`,
    // MySQL stores the semicolon after a body only if another statement follows in the same packet.
    switchClient(charset) + (statement.endsWith(";") ? `${statement} DO 0` : statement),
    switchClient(DEFAULT_CHARSET) + NEUTRAL_SETTINGS,
  ];
}

/** @throws if text that MySQL printed as UTF-8 could end its quotes in the object's character set */
function buildCreateStatements(
  change: DefinerChange,
  {
    name,
    table,
    position = "",
  }: { readonly name: string; readonly table: string; readonly position?: string },
): string[] {
  const { object, definition } = change;
  const { algorithm, kind, timing, rest } = splitStatement(definition);
  const printed = object.type === "VIEW" ? rest : definition.returnType;
  if (DOUBLE_BYTE_CHARSETS.has(definition.charset) && !canQuoteInCharset(printed, definition.charset))
    throw new Error(`it cannot be re-created safely in the character set ${definition.charset}`);
  const verb = object.type === "VIEW" ? "CREATE OR REPLACE" : "CREATE";
  const on = timing && ` ${timing} ON ${encodeName(change, table)} FOR EACH ROW${position}`;
  const body = definition.comment === "" ? rest : rest.replace(ROUTINE_COMMENT, "");
  if (object.type !== "VIEW" && endsInOpenToken(body, definition))
    throw new Error("MySQL shows only the start of its body, so re-create it from its source");
  const head = `${verb} ${algorithm}${buildDefinerClause(change)} ${kind} ${encodeName(change, name)}${on}`;
  const comment = `ALTER ${object.type} ${quoteIdentifier(name)} COMMENT ${quoteString(definition.comment)}`;
  return [
    ...withObjectSettings(change, head + body),
    ...(definition.comment === "" ? [] : [encodeSqlBytes(comment)]),
  ];
}

/** The client stops at the first error. */
function formatScript(change: DefinerChange, statements: readonly string[]): string {
  const delimiter = getDelimiter(change);
  const use = encodeSqlBytes(`USE ${quoteIdentifier(change.object.db)}`);
  const setup = `${NEUTRAL_SETTINGS}, lock_wait_timeout=1; DO GET_LOCK(${SCRIPT_LOCK}, 60); ${use}`;
  return `DELIMITER ${delimiter}\n${[setup, ...statements].map((one) => `${one}\n${delimiter}\n`).join("")}`;
}

const buildDropTrialStatement = ({ object: { type, db }, scratchName }: DefinerChange): string =>
  encodeSqlBytes(
    `DROP ${type === "TRIGGER" ? "TABLE" : type} IF EXISTS ${quoteQualifiedName(db, scratchName)}`,
  );

export const buildTrialCleanupScript = (change: DefinerChange): string =>
  formatScript(change, [buildDropTrialStatement(change)]);

/**
 * Creates a copy under another name, prints its definition and drops it. A trigger's copy gets an empty table.
 * @param columns the columns of a trigger's table
 */
export function buildTrialScript(change: DefinerChange, columns: readonly string[]): string {
  const { object, scratchName } = change;
  const copy = encodeSqlBytes(quoteQualifiedName(object.db, scratchName));
  const fields = columns.map(
    (name, at) => `${quoteIdentifier(name)} TINYINT${at === 0 ? " PRIMARY KEY" : ""}`,
  );
  return formatScript(change, [
    ...(object.type === "TRIGGER" ? [`CREATE TABLE ${copy} (${encodeSqlBytes(fields.join(", "))})`] : []),
    ...buildCreateStatements(change, { name: scratchName, table: scratchName }),
    // MySQL checks the new definer's privileges only when the view is used. DO prints nothing.
    ...(object.type === "VIEW" ? [`DO (SELECT 1 FROM ${copy} LIMIT 0)`] : []),
    // One packet, so that the copy is dropped even if the client dies while it prints.
    `USE information_schema; SHOW CREATE ${object.type} ${copy}; ${buildDropTrialStatement(change)}`,
  ]);
}

function buildGrantStatement(
  { type, name }: DefinedObject,
  { user, host, privileges }: RoutineGrant,
): string {
  const all = privileges.split(",");
  const granted = all.filter((one) => one !== "Grant").join(", ") || "USAGE";
  const option = all.includes("Grant") ? " WITH GRANT OPTION" : "";
  return encodeSqlBytes(
    `GRANT ${granted} ON ${type} ${quoteIdentifier(name)} TO ${quoteAccount(user, host)}${option}`,
  );
}

function buildTriggerPosition(change: DefinerChange): string {
  const next = findNextTrigger(change.object, change.definition);
  return next === undefined ? "" : ` PRECEDES ${encodeName(change, next)}`;
}

function buildChangeStatements(change: DefinerChange): string[] {
  const { object, definition } = change;
  const { type, name, table } = object;
  // ALTER EVENT requires one clause, and replaces the stored settings with those of the session.
  if (type === "EVENT")
    return withObjectSettings(
      change,
      `ALTER ${buildDefinerClause(change)} EVENT ${encodeName(change, name)} ON COMPLETION ${definition.onCompletion}`,
    );
  const create = buildCreateStatements(change, { name, table, position: buildTriggerPosition(change) });
  if (type === "VIEW") return create;
  const replace = [
    encodeSqlBytes(`DROP ${type} IF EXISTS ${quoteIdentifier(name)}`),
    // Once the object is gone, waiting does less harm than failing.
    "SET lock_wait_timeout=60",
    ...create,
    ...definition.grants.map((grant) => buildGrantStatement(object, grant)),
    "SET lock_wait_timeout=1",
  ];
  return type === "TRIGGER"
    ? [encodeSqlBytes(`LOCK TABLES ${quoteIdentifier(table)} WRITE`), ...replace, "UNLOCK TABLES"]
    : replace;
}

const buildCollateStatement = (collation: string): string =>
  `ALTER DATABASE COLLATE ${quoteString(collation)}`;

export const buildCollationRepairScript = (change: DefinerChange): string =>
  formatScript(change, [
    "SET lock_wait_timeout=60",
    buildCollateStatement(change.definition.currentDatabaseCollation),
  ]);

/** The script can be repeated after an interruption at any point. */
export function buildChangeScript(change: DefinerChange): string {
  const { databaseCollation, currentDatabaseCollation } = change.definition;
  const statements = buildChangeStatements(change);
  return formatScript(
    change,
    ["", currentDatabaseCollation].includes(databaseCollation)
      ? statements
      : [
          buildCollateStatement(databaseCollation),
          ...statements,
          buildCollateStatement(currentDatabaseCollation),
        ],
  );
}
