/** Runs SQL on a server through the mysql client. */
import { pipeline } from "node:stream/promises";
import { startClient, type Reached } from "./client";

/** MySQL rejected a statement. The message is MySQL's own. */
export class StatementRefused extends Error {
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
const AS_IT_IS = ["--binary-mode", "--comments", "--loose-skip-commands", "--loose-skip-system-command"];

/**
 * Runs statements until one fails, discarding result sets. `database` is the initial default database.
 * @throws StatementRejectedError, or the source's error
 */
export async function load(server: Reached, source: AsyncIterable<Buffer>, database?: string): Promise<void> {
  const at = database === undefined ? [] : ["--", database];
  const client = startClient(server, "mysql", [...AS_IT_IS, "--batch", ...at]);
  client.stdout.resume();
  const failure: { broken?: unknown } = {};
  const reading = async function* (): AsyncGenerator<Buffer> {
    try {
      yield* source;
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
    if (code !== 0) throw refusal(complaints, code);
  } finally {
    client.kill();
  }
}

/** `ERROR 1146 (42S02) at line 3: Table 'shop.t' doesn't exist` */
export function refusal(complaints: string, code: number | null): StatementRefused {
  const [, number, line, words = ""] =
    /^ERROR (\d+ \(\w+\))(?: at line (\d+))?: ([^]*)/m.exec(complaints) ?? [];
  if (number === undefined)
    return new StatementRefused(complaints || `the mysql client exited with code ${code}`);
  return new StatementRefused(
    `ERROR ${number}: ${words.trim()}`,
    line === undefined ? undefined : Number(line),
  );
}
