/**
 * Sees a death early: before the dead process has freed its memory, and so before anyone is notified of its
 * end.
 */
import { closeSync, openSync, readSync } from "node:fs";

/** PF_EXITING (include/linux/sched.h): the thread is on its way out, and runs no more of its program. */
const EXITING = 0x4;

/** The flags are the ninth field. `readFileSync` would leave 64 KB of garbage at each look. */
const head = Buffer.alloc(256);

/**
 * Whether the process can no longer run any instruction of its program: its first thread is ending or has
 * ended, which in mysqld only a fatal signal to the whole process causes. The kernel frees the memory when
 * the last thread goes, and reports the end only then: 130 ms later at 0.6 GB, three seconds at 9.7 GB
 * (mysql.md, Killed servers).
 */
export function isDying(pid: number): boolean {
  try {
    return isEnding(headOf(`/proc/${pid}/stat`));
  } catch {
    return false; // Reaped meanwhile: its end is on its way.
  }
}

function headOf(path: string): string {
  const file = openSync(path, "r");
  try {
    return head.toString("latin1", 0, readSync(file, head));
  } finally {
    closeSync(file);
  }
}

/**
 * From the text of proc_pid_stat(5): state Z or X, or the flag. The state alone is not enough: if the first
 * thread is the last to go, it frees the memory itself, and is no zombie until then.
 */
export function isEnding(stat: string): boolean {
  // After the command's name, which may itself hold spaces and parentheses.
  const [state = "", , , , , , flags = "0"] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return state === "Z" || state === "X" || (Number(flags) & EXITING) !== 0;
}
