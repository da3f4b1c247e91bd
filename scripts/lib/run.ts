/** Helpers for scripts: running commands, polling and writing files. */
import { execFile, execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CHECKOUT_ROOT } from "./directories";

/** An error that the user can fix. It is printed without a stack trace. */
export class UserFacingError extends Error {}

export interface RunCommandOptions {
  /** Written to the command's standard input. */
  readonly input?: string;
  /** Defaults to 60,000. */
  readonly timeoutMs?: number;
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
}

const MAX_OUTPUT_BYTES = 256 * 1024 * 1024;

/** Runs a command and returns its standard output. @throws with its standard error in the message. */
export function runHostCommand(
  command: string,
  args: readonly string[],
  options: RunCommandOptions = {},
): Promise<string> {
  return new Promise((done, fail) => {
    const child = execFile(
      command,
      [...args],
      {
        cwd: options.cwd,
        env: { ...process.env, ...options.env },
        timeout: options.timeoutMs ?? 60_000,
        killSignal: "SIGKILL",
        maxBuffer: MAX_OUTPUT_BYTES,
      },
      (error, stdout, stderr) => {
        if (!error) return done(stdout);
        const why = stderr.trim() || stdout.trim() || error.message;
        fail(new Error(`${command} ${args.slice(0, 6).join(" ")}: ${why}`, { cause: error }));
      },
    );
    child.stdin?.on("error", () => undefined); // The command may exit before its input is written.
    child.stdin?.end(options.input ?? "");
  });
}

/** Runs a short command synchronously and returns its standard output. */
export function runHostCommandSync(command: string, args: readonly string[]): string {
  return execFileSync(command, [...args], { encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });
}

/** Like `runHostCommandSync`, but returns undefined if the command fails. */
export function tryHostCommandSync(command: string, args: readonly string[]): string | undefined {
  try {
    return runHostCommandSync(command, args);
  } catch {
    return undefined;
  }
}

/** Polls until `probe` is true. @throws after the deadline, naming what was awaited and the last failure. */
export async function pollUntilTrue(
  what: string,
  deadlineMs: number,
  probe: () => Promise<boolean> | boolean,
): Promise<void> {
  const end = Date.now() + deadlineMs;
  let last: unknown;
  while (Date.now() < end) {
    try {
      if (await probe()) return;
    } catch (cause) {
      last = cause;
    }
    await sleep(50);
  }
  const why = last instanceof Error ? `: ${last.message}` : "";
  throw new Error(
    `timed out after ${deadlineMs / 1000} s waiting for ${what}${why} (logs: ${join(CHECKOUT_ROOT, ".sandbox/logs")})`,
  );
}

export function writeFileWithParents(path: string, content: string, mode = 0o644): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content, { mode });
}
