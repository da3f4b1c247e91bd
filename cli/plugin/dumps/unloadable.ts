/** Recognises the statements that no cluster accepts, so that an import can refuse them in advance. Pure. */
import { StatementEditor } from "../../../lib/sqlDump/editor";
import { SOURCE_COMMAND_HINT } from "../../../lib/sqlDump/sqlErrorHints";
import { isRowStatement, type SqlStatement } from "../../../lib/sqlDump/statements";

const SQL_VERBS = new Set(
  `( ALTER ANALYZE BEGIN BINLOG CACHE CALL CHANGE CHECK CHECKSUM CLONE COMMIT CREATE DEALLOCATE DESC DESCRIBE DO DROP
  EXECUTE EXPLAIN FLUSH GET GRANT HANDLER HELP IMPORT INSTALL KILL LOAD LOCK OPTIMIZE PREPARE PURGE RELEASE RENAME REPAIR
  RESET RESIGNAL RESTART REVOKE ROLLBACK SAVEPOINT SELECT SET SHOW SHUTDOWN SIGNAL START STOP TABLE TRUNCATE UNINSTALL UNLOCK
  USE VALUES WITH XA`.split(/\s+/),
);

/** Each pattern is applied to the keywords and symbols of a statement, each followed by a space. */
const PROBLEMS: readonly (readonly [pattern: RegExp, problem: string])[] = [
  [/^(SOURCE|\\ \.) /, `reads another file, which an import cannot do. ${SOURCE_COMMAND_HINT.slice(0, -1)}`],
  [
    /^(CHARSET|CLEAR|CONNECT|EXIT|GO|(NO)?PAGER|(NO)?TEE|NOWARNING|PRINT|PROMPT|QUIT|STATUS|SYSTEM|WARNINGS|\\) |^(SELECT|SHOW|DESC\w*|EXPLAIN|CALL) [^\\]*\\ G /,
    "has a command of the mysql client, which an import does not run. Remove the command",
  ],
  [
    /^USE [^ ]* [^ ]* /,
    "has a USE statement that MySQL cannot read. Put the name in backticks, and end the statement with a delimiter",
  ],
  [
    /^(END|DECLARE|IF|ELSE|ELSEIF|WHILE|RETURN|OPEN|FETCH) /,
    "is part of a stored program. Put DELIMITER lines around the program",
  ],
  [
    /^SET (@ @ )?(GLOBAL|PERSIST|PERSIST_ONLY) /,
    "sets a server option, which no account may do. Remove the statement, and set the option in spec.config",
  ],
  [
    /^LOAD (DATA|XML) /,
    'loads a data file, which an import cannot read. Run that statement with your own client through "kubectl porpoise port-forward"',
  ],
  [
    /^(CREATE (OR REPLACE )?|DROP )(SEQUENCE|PACKAGE) /,
    "uses a sequence or package, which MySQL does not have. Remove or replace it",
  ],
];

/** Returns the rest of a sentence that starts with the statement's line, including a remedy. */
export function findUnloadableReason(statement: SqlStatement): string | undefined {
  const { verb, text } = statement;
  // The server may skip a version comment.
  if (verb === "" || isRowStatement(statement) || /^\s*\/\*M?!/.test(text)) return undefined;
  const words = `${new StatementEditor(statement).words.join(" ")} `;
  const problem = PROBLEMS.find(([pattern]) => pattern.test(words))?.[1];
  if (problem !== undefined || SQL_VERBS.has(verb)) return problem;
  const [firstLine = ""] = text.split("\n", 1);
  if (firstLine.includes("\xc2\xa0")) return "contains a non-breaking space. Replace it with a normal space";
  if (firstLine.includes("\x1b")) return "contains a terminal's colour codes. Save the dump without them";
  return "does not start a MySQL statement. Correct or remove it";
}
