/** Statements run on a server, by the mysql client. */
import { pipeline } from "node:stream/promises";
import { startClient, type Reached } from "./client";

/** What MySQL refused, in its own words. */
export class StatementRefused extends Error {
  constructor(
    message: string,
    /** Where the statement begins, from 1; undefined where the client does not say. */
    readonly line?: number,
  ) {
    super(message);
  }
}

/**
 * Nothing but DELIMITER is a command of the client's: a file reads no other file, and starts no program.
 * Older clients do not know all of these, and that of 8.0 takes the comments out of stored programs unless it
 * is told.
 */
const AS_IT_IS = ["--binary-mode", "--comments", "--loose-skip-commands", "--loose-skip-system-command"];

/**
 * Runs them up to the first one that is refused. What they select is thrown away. `database`: where they
 * begin. @throws Refused; what the source throws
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
    // A client that has ended takes no more, and its words say why.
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
  if (number === undefined) return new StatementRefused(complaints || `the mysql client ended with ${code}`);
  return new StatementRefused(
    `ERROR ${number}: ${words.trim()}`,
    line === undefined ? undefined : Number(line),
  );
}
