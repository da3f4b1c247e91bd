/** Runs host commands and polls for conditions. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { sleep } from "../waits";

const execute = promisify(execFile);

/** Runs a command with a 30 s timeout and returns its stdout. On failure, throws with its stderr. */
export async function runHostCommand(program: string, args: readonly string[]): Promise<string> {
  try {
    return (await execute(program, [...args], { timeout: 30_000 })).stdout;
  } catch (cause) {
    const { stderr = "", message } = cause as { stderr?: string; message: string };
    throw new Error(`${program} ${args.join(" ")}: ${stderr.trim() || message}`, { cause });
  }
}

/**
 * Polls until the condition holds or rejects. `what` completes "waiting for" in the timeout error. If it is a
 * function, it is called only on timeout.
 */
export async function waitUntil(
  what: string | (() => string),
  condition: () => boolean | Promise<boolean>,
  { limitMs = 60_000, intervalMs = 25 } = {},
): Promise<void> {
  const until = performance.now() + limitMs;
  while (!(await condition())) {
    if (performance.now() > until)
      throw new Error(
        `timed out after ${limitMs} ms waiting for ${typeof what === "string" ? what : what()}`,
      );
    await sleep(intervalMs);
  }
}
