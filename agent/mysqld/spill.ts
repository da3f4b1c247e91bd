/**
 * Limits the temporary files of large sorts and transactions. They are on the data volume, because on the
 * node's disk they could get the pod evicted. mysqld does not limit them, and a full volume stops all
 * commits. They may therefore use only as much space as remains free; a statement that exceeds that is
 * killed.
 */
import { readdir, readFile, readlink, stat } from "node:fs/promises";
import { join } from "node:path";
import { errorText } from "../../api/kinds/errorText";
import { glance } from "../glance";
import { sleep } from "../sleep";
import { freeBytes } from "../store/diskFull";
import { temporaryDirectory } from "./config";
import type { Server } from "./server";
import { clientsIn, processlistRow } from "./processlist";
import { ownUsernames } from "./gate";

/** The next check is due before a disk this fast could fill a quarter of the free space, and within 2 s. */
const BYTES_A_MS = 2 ** 20;
const LOOK_MAX_MS = 2_000;
/** The time between the two samples that show which sessions are writing. */
const SAMPLE_MS = 100;
/**
 * Measuring the temporary files takes milliseconds, so it is done only after free space drops by this much.
 */
const STEP_BYTES = 64 * 2 ** 20;
const BLOCK_BYTES = 512;
const ANSWER_MS = 2_000;

type ByClient = ReadonlyMap<number, number>;

export interface Look {
  /** The total size of all temporary files and tablespaces. */
  readonly bytes: number;
  /** The bytes that each client's thread has written since it started. */
  readonly written: ByClient;
  /** Size of each client's temporary tables: the space is freed when it disconnects, not before. */
  readonly held: ByClient;
}

/** The query or connection to kill in order to free the space. */
export interface Ended {
  readonly id: number;
  readonly end: "QUERY" | "CONNECTION";
}

/**
 * Selects a session that holds more than half of the temporary space, or that causes more than half of its
 * growth. Returns undefined if none dominates or nothing is growing: a large but idle transaction does no
 * further harm.
 */
export function sessionToEnd(before: Look, after: Look): Ended | undefined {
  const holder = most(after.held);
  if (holder !== undefined && holder.bytes > after.bytes / 2) return { id: holder.id, end: "CONNECTION" };
  const growth = after.bytes - before.bytes;
  const writer = most(
    new Map([...after.written].map(([id, bytes]) => [id, bytes - (before.written.get(id) ?? bytes)])),
  );
  const isIt = writer !== undefined && growth > 0 && writer.bytes > growth / 2;
  return isIt ? { id: writer.id, end: "QUERY" } : undefined;
}

const most = (clients: ByClient): { readonly id: number; readonly bytes: number } | undefined =>
  [...clients].map(([id, bytes]) => ({ id, bytes })).sort((a, b) => b.bytes - a.bytes)[0];

/** Enforces the limit for as long as the agent runs. Errors are logged. */
export function limitTemporaryFiles(server: Server): void {
  let seenFree = 0;
  let busy = false;
  let dueAt = 0;
  const look = async (): Promise<void> => {
    const { runningPid: pid, options } = server;
    if (pid === undefined) return;
    // The data directory is on the same volume, but may be missing while mysqld initialises it.
    const free = await freeBytes(temporaryDirectory(options.paths));
    dueAt = performance.now() + Math.min(LOOK_MAX_MS, free / 4 / BYTES_A_MS);
    if (free > seenFree - STEP_BYTES) {
      seenFree = Math.max(seenFree, free);
      return;
    }
    seenFree = free;
    if ((await temporaryBytes(server, pid)) > free) await endSpiller(server, pid);
  };
  glance(() => {
    if (busy || performance.now() < dueAt) return;
    busy = true;
    void look()
      .catch((error: unknown) =>
        server.options.log("failed to check the size of mysqld's temporary files", {
          error: errorText(error),
        }),
      )
      .finally(() => (busy = false));
  });
}

async function endSpiller(server: Server, pid: number): Promise<void> {
  const before = await lookAt(server, pid);
  await sleep(SAMPLE_MS);
  const after = await lookAt(server, pid);
  const found = sessionToEnd(before, after);
  if (found === undefined) return;
  await server.session("spill").query(`KILL ${found.end} ${found.id}`, ANSWER_MS);
  const what =
    "killed a statement because temporary files were using more space than is left on the data volume";
  server.options.log(what, { connection: found.id, bytes: after.bytes });
}

const THREADS =
  "SELECT processlist_id Id, thread_os_id thread, processlist_user User, processlist_command Command FROM performance_schema.threads WHERE processlist_id IS NOT NULL";
const TABLESPACES =
  "SELECT id id, SUM(size) size FROM information_schema.innodb_session_temp_tablespaces WHERE id > 0 GROUP BY id";

async function lookAt(server: Server, pid: number): Promise<Look> {
  const own = await ownUsernames(server);
  const [threads = [], spaces = []] = await server.session("spill").batch([THREADS, TABLESPACES], ANSWER_MS);
  const theirs = new Set(clientsIn(threads.map(processlistRow), own).map(({ id }) => id));
  const written = threads.map(
    async (row) => [Number(row["Id"]), await writtenBy(pid, row["thread"])] as const,
  );
  const held = spaces.map((row) => [Number(row["id"]), Number(row["size"])] as const);
  const ofClients = (all: readonly (readonly [number, number])[]): ByClient =>
    new Map(all.filter(([id]) => theirs.has(id)));
  return {
    written: ofClients(await Promise.all(written)),
    held: ofClients(held),
    bytes: await temporaryBytes(server, pid),
  };
}

async function writtenBy(pid: number, thread: unknown): Promise<number> {
  const text = await readFile(`/proc/${pid}/task/${String(thread)}/io`, "utf8").catch(() => "");
  return Number(/^wchar: (\d+)$/m.exec(text)?.[1] ?? 0);
}

async function temporaryBytes({ options: { paths } }: Server, pid: number): Promise<number> {
  const directory = `${temporaryDirectory(paths)}/`;
  // mysqld deletes such a file as soon as it has opened it, so only its open files show it.
  const isSpilled = async (file: string): Promise<boolean> =>
    (await readlink(file).catch(() => "")).startsWith(directory);
  const [files, tablespaces] = await Promise.all([
    sizeIn(`/proc/${pid}/fd`, isSpilled),
    sizeIn(join(paths.datadir, "#innodb_temp")),
  ]);
  return files + tablespaces;
}

async function sizeIn(
  folder: string,
  counts: (file: string) => Promise<boolean> = () => Promise.resolve(true),
): Promise<number> {
  const names = await readdir(folder).catch(() => []);
  const sizes = names.map(async (name) => {
    const file = join(folder, name);
    if (!(await counts(file))) return 0;
    return ((await stat(file).catch(() => undefined))?.blocks ?? 0) * BLOCK_BYTES;
  });
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
}
