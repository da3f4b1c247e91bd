/** Runs the plugin's `export` and `import` against a local mysqld instead of a pod. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import type { TransferRequest } from "../../cli/plugin/dumps/podClient";
import { TransferProgress } from "../../cli/plugin/dumps/progress";
import { parseMysqlClientError } from "../../lib/sqlDump/client";
import { resolveMysqlClientCommands } from "../kit/dumps/clients";

export const buildLocalTransfer = (
  file: string,
  database: string | undefined,
  loginFlags: readonly string[],
): TransferRequest => ({
  file,
  database,
  signal: new AbortController().signal,
  progress: new TransferProgress({ err: { write: () => undefined, isTerminal: false }, nowMs: Date.now }),
  async startClient(program, args) {
    const [command = "", ...leading] = (await resolveMysqlClientCommands())[program];
    const child = spawn(command, [
      ...leading,
      "--no-defaults",
      "--default-character-set=utf8mb4",
      ...loginFlags,
      ...args,
    ]);
    child.stdin.on("error", () => undefined);
    const ended = Promise.all([once(child, "exit"), text(child.stderr)]);
    // Node.js discards the unread output of a process that has exited.
    const output = child.stdout.pipe(new PassThrough());
    async function* readOutput(): AsyncGenerator<Buffer> {
      yield* output as AsyncIterable<Buffer>;
      const [[code], errors] = await ended;
      if (code !== 0) throw parseMysqlClientError(errors, code);
    }
    return {
      send: (data) => new Promise((resolve) => child.stdin.write(data, (error) => resolve(!error))),
      end: () => void child.stdin.end(),
      output: readOutput(),
    };
  },
});
