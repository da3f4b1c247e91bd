import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import type { Readable } from "node:stream";
import type { CapturedProcessOutput, StreamingProcess } from "./command";
import { CLI_EXIT_CODES, CliError } from "./errors";

/** Runs a program on the user's terminal and returns its exit code. */
export function runInteractiveProcess(program: string, args: readonly string[]): Promise<number> {
  return new Promise((resolve, reject) => {
    // The child handles Ctrl-C. For example, mysql uses it to cancel a statement.
    const ignored = (): void => undefined;
    process.on("SIGINT", ignored);
    const child = spawn(program, args, { stdio: "inherit" });
    child.on("error", reject);
    child.on("close", (code, signal) => {
      process.off("SIGINT", ignored);
      resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal]));
    });
  });
}

/**
 * @param input the text for the program's standard input
 * @throws CliError after `limitMs`, when the program is killed
 */
export function captureProcessOutput(
  program: string,
  args: readonly string[],
  input: string,
  limitMs?: number,
): Promise<CapturedProcessOutput> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio: "pipe" });
    if (limitMs !== undefined) {
      const timer = setTimeout(() => {
        child.kill("SIGKILL");
        // The program's own children could keep the pipes open.
        for (const pipe of child.stdio) pipe?.destroy();
        reject(
          new CliError(`${program} did not finish within ${limitMs / 1_000} s`, CLI_EXIT_CODES.timedOut),
        );
      }, limitMs);
      child.on("close", () => clearTimeout(timer));
    }
    const texts = { out: "", err: "" };
    child.stdout.setEncoding("utf8").on("data", (text: string) => void (texts.out += text));
    child.stderr.setEncoding("utf8").on("data", (text: string) => void (texts.err += text));
    child.on("error", reject);
    child.on("close", (code) => resolve({ code: code ?? 128, ...texts }));
    // The child may exit without reading its input.
    child.stdin.on("error", () => undefined).end(input);
  });
}

const STOP_GRACE_MS = 5_000;
const MAX_ERROR_LENGTH = 4_000;

/** @throws Error if the program cannot be started */
export async function startStreamingProcess(
  program: string,
  args: readonly string[],
  input: Promise<string>,
): Promise<StreamingProcess> {
  const child = spawn(program, args, { stdio: "pipe" });
  await once(child, "spawn");
  let err = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    err = (err + text).slice(-MAX_ERROR_LENGTH);
  });
  child.stdin.on("error", () => undefined);
  void input.then((text) => child.stdin.write(text));
  // Node.js discards the unread output of a process that has exited, unless the stream is being consumed.
  child.stdout.on("readable", () => undefined);
  return {
    lines: readLines(child.stdout),
    ended: new Promise((resolve) => child.on("close", (code) => resolve({ code: code ?? 128, err }))),
    stop() {
      child.stdin.end();
      setTimeout(() => {
        child.kill("SIGKILL");
        for (const pipe of child.stdio) pipe?.destroy();
      }, STOP_GRACE_MS).unref();
    },
  };
}

/** Unlike `readline`, this reads no further than its consumer. An unterminated last line is dropped. */
async function* readLines(stream: Readable): AsyncGenerator<string> {
  let rest = "";
  for await (const text of stream.setEncoding("utf8") as AsyncIterable<string>) {
    const lines = (rest + text).split("\n");
    rest = lines.pop() ?? "";
    yield* lines;
  }
}
