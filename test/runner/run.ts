/** Runs a command with a time limit in its own process group, so that killing it also kills its children. */
import { spawn } from "node:child_process";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";

export type CommandWithArgs = readonly [command: string, ...args: string[]];

const runningGroups = new Set<number>();

function kill(group: number): void {
  try {
    process.kill(-group, "SIGKILL");
  } catch {
    // The process group has already exited.
  }
}

export function killChildrenOnInterrupt(): void {
  const end = (): void => {
    runningGroups.forEach(kill);
    process.exit(130);
  };
  process.once("SIGINT", end).once("SIGTERM", end);
}

/**
 * Returns the command's exit code, or 1 if it timed out. Output goes to the terminal. If `print` is given, it
 * receives the whole output at the end instead, which suits concurrent commands.
 */
export function runWithTimeLimit(
  commandLine: CommandWithArgs,
  minutes: number,
  print?: (output: string) => void,
): Promise<number> {
  const [command, ...args] = commandLine;
  const env = { ...process.env, VITE_CONFIG_NATIVE_IGNORE_WARNING: "true" };
  const streams = print ? "pipe" : "inherit";
  const child = spawn(command, args, {
    cwd: CHECKOUT_ROOT,
    stdio: ["inherit", streams, streams],
    detached: true,
    env,
  });
  const group = child.pid;
  let output = "";
  const appendOutput = (text: string): void => void (output += text);
  for (const stream of [child.stdout, child.stderr]) stream?.setEncoding("utf8").on("data", appendOutput);
  const limit = setTimeout(() => {
    appendOutput(`timed out after ${Math.round(minutes)} min: ${commandLine.join(" ")}\n`);
    if (group !== undefined) kill(group);
  }, minutes * 60_000);
  if (group !== undefined) runningGroups.add(group);
  return new Promise((done) => {
    child.once("error", (cause) => appendOutput(`${cause.message}\n`));
    child.once("close", (code) => {
      clearTimeout(limit);
      if (group !== undefined) runningGroups.delete(group);
      if (print) print(output);
      else process.stderr.write(output);
      done(code ?? 1);
    });
  });
}
