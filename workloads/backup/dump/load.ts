/** Runs SQL on a server through the mysql client. */
import type { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { spawnMysqlClient, type MysqlClientConfig } from "./client";

/** MySQL rejected a statement. The message is MySQL's own. */
export class StatementRejectedError extends Error {
  constructor(
    message: string,
    /** The one-based line on which the statement starts, if the client reports it. */
    readonly line?: number,
  ) {
    super(message);
  }
}

/**
 * Disables all client commands except DELIMITER, so that a file cannot read other files or start programs.
 * Older clients do not know all these flags, and the 8.0 client strips comments from stored programs by
 * default.
 */
const VERBATIM_FLAGS = [
  "--binary-mode",
  "--comments",
  "--loose-skip-commands",
  "--loose-skip-system-command",
];
const OUTPUT_FLAGS = ["--batch", "--skip-column-names", "--unbuffered"];

/**
 * Runs statements until one fails, discarding result sets. `database` is the initial default database.
 * A source that is a function receives the rows of the result sets as lines.
 * @throws StatementRejectedError, or the source's error
 */
export async function loadSqlStream(
  server: MysqlClientConfig,
  source: AsyncIterable<Buffer> | ((output: Readable) => AsyncIterable<Buffer>),
  database?: string,
): Promise<void> {
  const databaseArgs = database === undefined ? [] : ["--", database];
  const client = spawnMysqlClient(server, "mysql", [...VERBATIM_FLAGS, ...OUTPUT_FLAGS, ...databaseArgs]);
  client.stdout.resume();
  const failure: { broken?: unknown } = {};
  const reading = async function* (): AsyncGenerator<Buffer> {
    try {
      yield* typeof source === "function" ? source(client.stdout) : source;
    } catch (broken) {
      failure.broken = broken;
      throw broken;
    }
  };
  try {
    // Writing fails once the client has exited, and its standard error explains why.
    await pipeline(reading, client.stdin).catch(() => undefined);
    if ("broken" in failure) throw failure.broken;
    const { code, complaints } = await client.ended;
    if (code !== 0) throw parseMysqlClientError(complaints, code);
  } finally {
    client.kill();
  }
}

/** `ERROR 1146 (42S02) at line 3: Table 'shop.t' doesn't exist` */
export function parseMysqlClientError(stderr: string, code: number | null): StatementRejectedError {
  const [, number, line, message = ""] =
    /^ERROR (\d+ \(\w+\))(?: at line (\d+))?: ([^]*)/m.exec(stderr) ?? [];
  if (number === undefined)
    return new StatementRejectedError(stderr || `the mysql client exited with code ${code}`);
  return new StatementRejectedError(
    `ERROR ${number}: ${message.trim()}`,
    line === undefined ? undefined : Number(line),
  );
}
