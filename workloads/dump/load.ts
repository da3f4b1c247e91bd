/** Runs SQL on a server through the mysql client. */
import type { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { spawnMysqlClient, type MysqlClientConfig } from "./client";
import { parseMysqlClientError, VERBATIM_FLAGS } from "../../lib/sqlDump/client";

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
    const { exitCode, stderr } = await client.exited;
    if (exitCode !== 0) throw parseMysqlClientError(stderr, exitCode);
  } finally {
    client.kill();
  }
}
