/** Stops a process completely. On busy cores, its threads can keep running for a while after SIGSTOP. */
import { readFileSync, readdirSync } from "node:fs";
import { waitUntil } from "../waits";

/** Sends SIGSTOP and waits until every thread has stopped. */
export async function freezeProcess(pid: number): Promise<void> {
  process.kill(pid, "SIGSTOP");
  await waitUntilStopped(pid);
}

export const waitUntilStopped = (pid: number): Promise<void> =>
  waitUntil(`all threads of process ${pid} to stop`, () => isProcessStopped(pid));

/** Whether a signal has stopped every thread. Returns false if the process has exited. */
export function isProcessStopped(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).every((thread) =>
      /^State:\s*T/m.test(readFileSync(`/proc/${pid}/task/${thread}/status`, "utf8")),
    );
  } catch {
    return false;
  }
}
