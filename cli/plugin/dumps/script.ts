/** Builds what the mysql client receives during an import. Every statement stays on its line. Pure. */
import { quoteIdentifier } from "../../../api/mysql/quote";
import {
  createsStoredProgram,
  formatSqlPiece,
  isRowStatement,
  keepOnlyNewlines,
  type SqlPiece,
  type SqlStatement,
} from "../../../lib/sqlDump/statements";
import { renameDatabase, type DatabaseRename } from "./destination";

/** The client prints this, followed by a line number, once it has run everything before that line. */
export const LINE_MARKER = "porpoise: reached line ";
/** The client prints this after the last statement. */
export const END_MARKER = "porpoise: reached the end";
const MARKER_INTERVAL_BYTES = 4 * 2 ** 20;

const REMOVED_MODES =
  /^(NO_ZERO_DATE|NO_ZERO_IN_DATE|TRADITIONAL|NO_BACKSLASH_ESCAPES|NO_ENGINE_SUBSTITUTION)$/;

/**
 * Returns one line that sets up the session. Navicat and DBeaver leave out the settings with which other tools
 * preserve zero dates and IDs of zero, and load tables in any order.
 */
export function buildSessionSetup(database: string | undefined, exists: boolean, serverMode: string): string {
  const modes = serverMode.split(",").filter((mode) => mode !== "" && !REMOVED_MODES.test(mode));
  const mode = [...modes, "NO_AUTO_VALUE_ON_ZERO"].join(",");
  const settings = `SET @porpoise_server_mode=@@sql_mode, sql_mode='${mode}', foreign_key_checks=0, autocommit=1; SET @porpoise_import_mode=@@sql_mode`;
  if (database === undefined) return settings;
  const name = quoteIdentifier(database);
  return `${exists ? "" : `CREATE DATABASE ${name}; `}USE ${name}; ${settings}`;
}

/** A stored program records the SQL mode. Unless the dump has set one, that must be the server's. */
const BEFORE_PROGRAM =
  "SET @porpoise_mode=@@sql_mode, sql_mode=IF(@@sql_mode=@porpoise_import_mode, @porpoise_server_mode, @@sql_mode) ";
const AFTER_PROGRAM = "SET sql_mode=@porpoise_mode ";

export class ImportScript {
  /** The size of the statements so far, as DumpSurvey counts it. */
  bytes = 0;
  private lastMarkerBytes = 0;

  constructor(private readonly rename: DatabaseRename | undefined) {}

  format(piece: SqlPiece): string {
    if (piece.kind === "end")
      return `\nCOMMIT ${piece.delimiter} SELECT '${END_MARKER}' ${piece.delimiter}\n`;
    if (piece.kind === "statement" || piece.kind === "rest") this.bytes += piece.text.length;
    return piece.kind === "statement" ? this.formatStatement(piece) : formatSqlPiece(piece);
  }

  private formatStatement(statement: SqlStatement): string {
    const { delimiter, line, verb } = statement;
    const renamed = this.rename ? renameDatabase(statement, this.rename) : statement.text;
    if (renamed === undefined) return keepOnlyNewlines(statement.text);
    const isProgram = createsStoredProgram(statement) && statement.isComplete;
    // In a stored program, CRLF is a line ending. Elsewhere it may be part of a value.
    const sql = formatSqlPiece({
      ...statement,
      text: isProgram ? renamed.replaceAll("\r\n", "\n") : renamed,
    });
    if (isProgram) return BEFORE_PROGRAM + delimiter + sql + AFTER_PROGRAM + delimiter;
    const isMarked = isRowStatement(statement)
      ? this.bytes - this.lastMarkerBytes >= MARKER_INTERVAL_BYTES
      : verb === "CREATE";
    if (!isMarked) return sql;
    this.lastMarkerBytes = this.bytes;
    return `SELECT '${LINE_MARKER}${line}' ${delimiter}${sql}`;
  }
}
