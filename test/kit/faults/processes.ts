/** Finds processes in nested PID namespaces through /proc, and signals them. */
import { readdirSync, readFileSync } from "node:fs";

export function listChildPids(pid: number): number[] {
  try {
    return readdirSync(`/proc/${pid}/task`).flatMap((task) =>
      readFileSync(`/proc/${pid}/task/${task}/children`, "utf8")
        .split(" ")
        .filter((text) => text !== "")
        .map(Number),
    );
  } catch {
    return []; // The process has exited.
  }
}

export const listDescendantPids = (pid: number): number[] =>
  listChildPids(pid).flatMap((child) => [child, ...listDescendantPids(child)]);

export function readProcessArguments(pid: number): string[] {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
  } catch {
    return [];
  }
}

export function trySendSignal(pid: number, signal: NodeJS.Signals): boolean {
  try {
    return process.kill(pid, signal);
  } catch {
    return false;
  }
}
