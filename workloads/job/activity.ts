/** Tells slow work from hung work (docs/adr/0067-members-with-large-data.md). */
import { readFileSync } from "node:fs";

/** An idle mysqld, and the queries that poll it, move far less than this between two samples. */
const MIN_ACTIVE_BYTES = 2 ** 20;

/**
 * Returns a function that tells whether a process and its children have read or written data since its last
 * call. Crash recovery, a shutdown and a long ALTER TABLE show their progress in no other way.
 */
export function createIoActivityProbe(pid: number): () => boolean {
  let previous = readIoBytes(pid);
  return () => {
    const before = previous;
    previous = readIoBytes(pid);
    return previous - before >= MIN_ACTIVE_BYTES;
  };
}

function readIoBytes(pid: number): number {
  const counters = [...readProcFile(`${pid}/io`).matchAll(/^[rw]char: (\d+)$/gm)];
  const children = readProcFile(`${pid}/task/${pid}/children`).match(/\d+/g) ?? [];
  return [
    ...counters.map(([, bytes]) => Number(bytes)),
    ...children.map((child) => readIoBytes(Number(child))),
  ].reduce((sum, bytes) => sum + bytes, 0);
}

function readProcFile(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, "utf8");
  } catch {
    return ""; // The process has exited.
  }
}

const IDLE_POLL_MS = 5_000;

/** Resolves to the result of `work`, or to undefined once there has been no activity for `idleMs`. */
export function waitWhileActive<T>(
  work: Promise<T>,
  isActive: () => boolean,
  idleMs: number,
): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const idle = new Promise<undefined>((resolve) => {
    let activeAt = performance.now();
    timer = setInterval(() => {
      if (isActive()) activeAt = performance.now();
      else if (performance.now() - activeAt >= idleMs) resolve(undefined);
    }, IDLE_POLL_MS);
  });
  return Promise.race([work, idle]).finally(() => clearInterval(timer));
}
