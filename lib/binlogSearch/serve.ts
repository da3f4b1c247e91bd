/** Runs the pod's side of `kubectl porpoise transactions` (api/wire/transactionSearch.ts). */
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:net";
import { constants, setPriority } from "node:os";
import { createInterface } from "node:readline";
import { POD_ENV } from "../../api/wire/paths";
import type {
  FoundTransaction,
  SearchCoverage,
  SearchMessage,
  SearchRequest,
} from "../../api/wire/transactionSearch";
import { getErrorMessage } from "../../utils/errorMessage";
import { searchBinlog } from "./scanner";

/** A binary log file or an archived segment. */
export interface SearchableLog {
  /** The name for error messages. */
  readonly name: string;
  readonly formerTimeline?: number;
  readonly includesGtid: (gtid: string) => boolean;
  read(): AsyncIterable<Buffer>;
  /** Returns the completed share of the whole search after this many bytes of this log. */
  getFraction(bytes: number): number;
}

export interface SearchableLogs {
  readonly coverage: SearchCoverage;
  /** The logs that can contain a match, oldest first. */
  readonly logs: AsyncIterable<SearchableLog> | Iterable<SearchableLog>;
}

const PROGRESS_INTERVAL_MS = 500;

/**
 * Searches the logs in order. A log that cannot be read is reported, and the search continues with the next.
 * @param send resolves when the receiver is ready for more, which keeps memory flat if it is slow
 */
export async function searchLogs(
  { coverage, logs }: SearchableLogs,
  { filter }: SearchRequest,
  send: (messages: readonly SearchMessage[]) => Promise<void>,
): Promise<void> {
  await send([{ type: "coverage", ...coverage }]);
  const pending: SearchMessage[] = [];
  let [bytes, reportedAt] = [0, performance.now()];
  async function* readWithProgress(log: SearchableLog): AsyncGenerator<Buffer> {
    const start = bytes;
    for await (const chunk of log.read()) {
      yield chunk;
      bytes += chunk.length;
      if (performance.now() - reportedAt >= PROGRESS_INTERVAL_MS) {
        pending.push({ type: "progress", bytes, fraction: log.getFraction(bytes - start) });
        reportedAt = performance.now();
      }
      if (pending.length > 0) await send(pending.splice(0));
    }
  }
  for await (const log of logs) {
    const { name, formerTimeline, includesGtid } = log;
    const onMatch = (found: FoundTransaction): void =>
      void pending.push({ type: "transaction", transaction: { ...found, formerTimeline } });
    await searchBinlog(readWithProgress(log), { filter, includesGtid, onMatch }).catch((error: unknown) =>
      pending.push({ type: "error", message: `cannot read ${name}: ${getErrorMessage(error)}` }),
    );
    if (pending.length > 0) await send(pending.splice(0));
  }
  await send([{ type: "progress", bytes, fraction: 1 }]);
}

const writeMessages = (messages: readonly SearchMessage[]): Promise<void> =>
  new Promise((resolve) => {
    process.stdout.write(messages.map((message) => `${JSON.stringify(message)}\n`).join(""), () => resolve());
  });

/**
 * Allows one search in a pod, because each takes memory from mysqld or the archiver. An abstract socket
 * belongs to the pod's network namespace, and is released however the process ends.
 */
async function lockPod(): Promise<void> {
  const server = createServer((socket) => socket.destroy());
  server.listen(`\0porpoise-search-${process.env[POD_ENV.pod] ?? process.pid}`);
  await once(server, "listening").catch((cause: unknown) => {
    if ((cause as NodeJS.ErrnoException).code !== "EADDRINUSE") throw cause;
    throw new Error("another search is running in this pod; try again when it has finished", { cause });
  });
}

/** How much the process may grow after it has started. */
const REQUIRED_MEMORY_BYTES = 64 * 2 ** 20;

/** Parses cgroup v2's `memory.max` and `memory.stat`. The page cache counts as free, because it is reclaimed. */
export function computeFreeMemoryBytes(max: string, stat: string): number {
  const used = [...stat.matchAll(/^(?:anon|shmem) (\d+)$/gm)].reduce(
    (sum, [, bytes]) => sum + Number(bytes),
    0,
  );
  return /^\d+$/.test(max.trim()) ? Number(max) - used : Infinity;
}

/** The kernel kills every process of a container that runs out of memory, including mysqld. */
async function assertFreeMemory(): Promise<void> {
  const read = (name: string): Promise<string> => readFile(`/sys/fs/cgroup/${name}`, "utf8").catch(() => "");
  if (computeFreeMemoryBytes(await read("memory.max"), await read("memory.stat")) < REQUIRED_MEMORY_BYTES)
    throw new Error(
      "the container has less than 64Mi of free memory, so a search could crash it; raise its memory limit",
    );
}

/** Answers the request on standard input, and exits. It also exits as soon as the plugin disconnects. */
export async function serveSearchRequest(
  open: (request: SearchRequest) => Promise<SearchableLogs>,
): Promise<never> {
  const exit = (): never => process.exit(0);
  process.stdout.on("error", exit);
  const input = createInterface({ input: process.stdin }).on("close", exit);
  try {
    const [line] = (await once(input, "line")) as [string];
    const request = JSON.parse(line) as SearchRequest;
    setPriority(constants.priority.PRIORITY_LOW);
    await lockPod();
    await assertFreeMemory();
    await searchLogs(await open(request), request, writeMessages);
  } catch (error) {
    await writeMessages([{ type: "error", message: getErrorMessage(error) }]);
  }
  await writeMessages([{ type: "end" }]);
  return exit();
}
