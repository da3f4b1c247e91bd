/** Helpers for scripts: running commands, polling and writing files. */
import { execFile, execFileSync, spawn, type ChildProcess } from "node:child_process";
import { closeSync, mkdirSync, openSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CHECKOUT, paths } from "./config";
import { processStart } from "./processes";

/** An error that the user can fix. It is printed without a stack trace. */
export class Refusal extends Error {}

export interface RunOptions {
  /** Written to the command's standard input. */
  readonly input?: string;
  /** Defaults to 60,000. */
  readonly timeoutMs?: number;
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
}

const MAX_OUTPUT_BYTES = 256 * 1024 * 1024;

/** Runs a command and returns its standard output. @throws with its standard error in the message. */
export function run(command: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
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
export function runSync(command: string, args: readonly string[]): string {
  return execFileSync(command, [...args], { encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });
}

/** Like `runHostCommandSync`, but returns undefined if the command fails. */
export function trySync(command: string, args: readonly string[]): string | undefined {
  try {
    return runSync(command, args);
  } catch {
    return undefined;
  }
}

/** Builds a command line that runs `command` in a network namespace without changing its PID. */
export function inNetns(netns: string, command: readonly string[]): string[] {
  // `ip netns exec` would also create a mount namespace, but the nodes must share their mounts.
  return ["nsenter", `--net=/run/netns/${netns}`, "--", ...command];
}

export interface Daemon {
  readonly name: string;
  readonly netns: string;
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** Starts a long-lived process in a namespace, with its log and pid file in the state directory. */
export function startDaemon(daemon: Daemon): ChildProcess {
  const { logs, pids } = paths();
  mkdirSync(logs, { recursive: true });
  mkdirSync(pids, { recursive: true });
  const log = openSync(join(logs, `${daemon.name}.log`), "a");
  const [command = "", ...args] = inNetns(daemon.netns, daemon.command);
  const child = spawn(command, args, {
    cwd: "/",
    detached: true,
    stdio: ["ignore", log, log],
    env: { ...process.env, ...daemon.env },
  });
  closeSync(log);
  child.on("error", () => undefined); // The caller's readiness check reports the failure.
  child.unref();
  if (child.pid !== undefined) {
    const record = { pid: child.pid, start: processStart(child.pid) };
    writeFileSync(join(pids, `${daemon.name}.json`), JSON.stringify(record));
  }
  return child;
}

/** Polls until `probe` is true. @throws after the deadline, naming what was awaited and the last failure. */
export async function until(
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
    `timed out after ${deadlineMs / 1000} s waiting for ${what}${why} (logs: ${join(CHECKOUT, ".sandbox/logs")})`,
  );
}

export function put(path: string, content: string, mode = 0o644): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content, { mode });
}
