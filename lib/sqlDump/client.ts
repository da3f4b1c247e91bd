/** The flags with which the mysql client loads a file, and the errors that it reports. */

/** MySQL rejected a statement. The message is MySQL's own. */
export class StatementRejectedError extends Error {
  constructor(
    message: string,
    /** The one-based line on which the statement starts, if the client reports it. */
    readonly line?: number,
    readonly errorNumber?: number,
  ) {
    super(message);
  }
}

/**
 * Disables all client commands except DELIMITER, so that a file cannot read other files or start programs.
 * Older clients do not know all these flags, and the 8.0 client strips comments from stored programs by
 * default.
 */
export const VERBATIM_FLAGS = [
  "--binary-mode",
  "--comments",
  "--loose-skip-commands",
  "--loose-skip-system-command",
];

/** `ERROR 1146 (42S02) at line 3: Table 'shop.t' doesn't exist` */
export function parseMysqlClientError(stderr: string, code: number | null): StatementRejectedError {
  const [, number, line, message = ""] =
    /^ERROR (\d+ \(\w+\))(?: at line (\d+))?: ([^]*)/m.exec(stderr) ?? [];
  if (number === undefined)
    return new StatementRejectedError(stderr || `the mysql client exited with code ${code}`);
  return new StatementRejectedError(
    `ERROR ${number}: ${message.trim()}`,
    line === undefined ? undefined : Number(line),
    Number.parseInt(number, 10),
  );
}
