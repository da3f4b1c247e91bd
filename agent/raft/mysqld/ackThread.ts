/**
 * Wakes mysqld's semi-sync acknowledgement thread. Disabling semi-sync waits for that thread, which sleeps
 * for a second at a time while no replica is sending (mysql.md, Semi-sync).
 */
import { readFileSync, readdirSync } from "node:fs";
import { constants } from "node:os";

/** mysqld uses this signal to interrupt its own threads' waits. Its handler does nothing. */
const WAKE_SIGNAL = "SIGALRM";
const THREAD_NAME = "ss_ack";
const WAKE_INTERVAL_MS = 2;
/** By this time the thread has woken by itself. */
const WAKE_LIMIT_MS = 1_000;
/** Bounds the time for which the search blocks the agent. */
const MAX_THREADS_SEARCHED = 500;

/** Checks a thread's status file. Without a handler, the signal would terminate mysqld. */
export function isWakeableAckThread(status: string): boolean {
  const readField = (name: string): string | undefined =>
    new RegExp(`^${name}:\\s*(\\S+)$`, "m").exec(status)?.[1];
  const isInMask = (name: string): boolean =>
    (parseInt(readField(name)?.slice(-4) ?? "", 16) & (1 << (constants.signals[WAKE_SIGNAL] - 1))) !== 0;
  return readField("Name") === THREAD_NAME && isInMask("SigCgt") && !isInMask("SigBlk");
}

/** Returns the result of `statement`. If the thread cannot be woken, the statement only takes longer. */
export function wakeAckThreadDuring<T>(pid: number | undefined, statement: Promise<T>): Promise<T> {
  if (pid === undefined) return statement;
  const until = performance.now() + WAKE_LIMIT_MS;
  let candidates: readonly string[] | undefined;
  const timer = setInterval(() => {
    try {
      candidates ??= readdirSync(`/proc/${pid}/task`).reverse().slice(0, MAX_THREADS_SEARCHED);
      // Checked before each signal, because the thread exits and its ID can be reused.
      const thread = candidates.find((id) => isWakeableAckThread(readThreadStatus(pid, id)));
      if (thread === undefined || performance.now() > until) return clearInterval(timer);
      candidates = [thread];
      // Linux delivers a signal that is addressed to a thread's ID to that thread, unless it is blocked.
      process.kill(Number(thread), WAKE_SIGNAL);
    } catch {
      clearInterval(timer); // mysqld or the thread has exited.
    }
  }, WAKE_INTERVAL_MS);
  return statement.finally(() => clearInterval(timer));
}

function readThreadStatus(pid: number, thread: string): string {
  try {
    return readFileSync(`/proc/${pid}/task/${thread}/status`, "utf8");
  } catch {
    return ""; // The thread has exited.
  }
}
