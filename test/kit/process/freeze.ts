/** Stops a process completely. On busy cores, its threads can keep running for a while after SIGSTOP. */
import { readFileSync, readdirSync } from "node:fs";
import { waitUntil } from "../waits";

/** Sends SIGSTOP and waits until every thread has stopped. */
export async function freezeProcess(pid: number): Promise<void> {
  process.kill(pid, "SIGSTOP");
  await waitUntil(`all threads of process ${pid} to stop`, () =>
    readdirSync(`/proc/${pid}/task`).every((thread) =>
      /^State:\s*T/m.test(readFileSync(`/proc/${pid}/task/${thread}/status`, "utf8")),
    ),
  );
}
