/** Detects that a process has died before the kernel has freed its memory and reported the exit. */
import { closeSync, openSync, readSync } from "node:fs";

/** PF_EXITING (include/linux/sched.h): the thread is exiting and runs no more user code. */
const EXITING = 0x4;

/**
 * This holds the first nine fields, up to the flags. `readFileSync` would leave 64 KB of garbage per poll.
 */
const head = Buffer.alloc(256);

/**
 * Whether the process can no longer run any user code. That is so when its main thread is exiting, which in
 * mysqld only a fatal signal causes. The kernel reports the exit only after freeing the memory: 130 ms later
 * at 0.6 GB, and three seconds later at 9.7 GB (mysql.md, Killed servers).
 */
export function isProcessDying(pid: number): boolean {
  try {
    return procStatShowsExit(readFileHead(`/proc/${pid}/stat`));
  } catch {
    return false; // The process has been reaped, so its exit event will follow.
  }
}

export function readFileHead(path: string): string {
  const file = openSync(path, "r");
  try {
    return head.toString("latin1", 0, readSync(file, head));
  } finally {
    closeSync(file);
  }
}

/** Returns the fields of proc_pid_stat(5) after the command name, which may contain spaces and parentheses. */
export const splitProcStat = (stat: string): string[] => stat.slice(stat.lastIndexOf(")") + 2).split(" ");

/**
 * Checks proc_pid_stat(5) text for state Z or X, or the exiting flag. The state alone is not enough: if the
 * main thread exits last, it frees the memory itself and becomes a zombie only afterwards.
 */
export function procStatShowsExit(stat: string): boolean {
  const [state = "", , , , , , flags = "0"] = splitProcStat(stat);
  return state === "Z" || state === "X" || (Number(flags) & EXITING) !== 0;
}
