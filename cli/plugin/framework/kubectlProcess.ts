/** Runs kubectl for as long as a command needs it, with direct access to its streams. */
import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { CLI_EXIT_CODES, CliError } from "./errors";
import { explainMissingKubectl } from "./kubectl";

const MAX_ERROR_LENGTH = 8_000;

export interface KubectlProcess {
  readonly child: ChildProcessWithoutNullStreams;
  readonly exited: Promise<void>;
  /** The end of standard error so far. */
  stderr(): string;
}

/** `signal` kills kubectl. @throws CliError if kubectl is not installed */
export async function spawnKubectl(args: readonly string[], signal: AbortSignal): Promise<KubectlProcess> {
  signal.throwIfAborted();
  const child = spawn("kubectl", args, { stdio: "pipe", signal, killSignal: "SIGKILL" });
  await explainMissingKubectl(once(child, "spawn"));
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr = (stderr + text).slice(-MAX_ERROR_LENGTH);
  });
  // After an abort, a wrapper's own children could keep the pipes open.
  child.on("error", () => child.stdio.forEach((pipe) => pipe?.destroy()));
  child.stdin.on("error", () => undefined);
  // Node.js discards the unread output of a process that has exited, unless the stream is being consumed.
  child.stdout.on("readable", () => undefined);
  const exited = new Promise<void>((resolve) => child.stderr.once("close", resolve));
  return { child, exited, stderr: () => stderr };
}

export function createKubectlError(subcommand: string, stderr: string): CliError {
  const reason = stderr.trim().split("\n").at(-1) || "the connection was closed";
  const exitCode = /forbidden/i.test(reason) ? CLI_EXIT_CODES.forbidden : CLI_EXIT_CODES.failed;
  return new CliError(`kubectl ${subcommand} failed: ${reason}`, exitCode);
}

/**
 * Runs `work` with a signal that is aborted on Ctrl-C, on SIGTERM, when the terminal closes and when `work`
 * ends, so that no kubectl process or temporary file is left behind.
 */
export async function runUntilStopped<T>(
  interrupt: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const stopped = new AbortController();
  const stop = (): void => stopped.abort();
  if (interrupt.aborted) stop();
  interrupt.addEventListener("abort", stop);
  process.once("SIGTERM", stop).once("SIGHUP", stop);
  try {
    return await work(stopped.signal);
  } catch (error) {
    throw stopped.signal.aborted ? new CliError("interrupted", CLI_EXIT_CODES.interrupted) : error;
  } finally {
    process.off("SIGTERM", stop).off("SIGHUP", stop);
    stop();
  }
}
