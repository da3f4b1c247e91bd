/**
 * Limits the temporary files of large sorts and transactions. They are on the data volume, because on the
 * node's disk they could get the pod evicted. mysqld does not limit them, and a full volume stops all
 * commits. They may therefore use only as much space as remains free; a statement that exceeds that is
 * killed. An encrypted member has only its binary log caches there, and the other files in memory (fileRules.c).
 */
import { readdir, readFile, readlink, stat } from "node:fs/promises";
import { join } from "node:path";
import { getErrorMessage } from "../../../utils/errorMessage";
import { pollOnSharedTimer } from "../../runtime/pollTimer";
import { sleep } from "../../runtime/sleep";
import { readFreeDiskBytes } from "../../store/diskFull";
import { getMysqldTmpdir } from "../config/config";
import type { MysqldServer } from "../server";
import { selectClientSessions, parseProcesslistRow } from "../clients/processlist";
import { readAgentUsernames } from "../clients/gate";

/** The next check is due before a disk this fast could fill a quarter of the free space, and within 2 s. */
const MAX_BYTES_PER_MS = 2 ** 20;
const MAX_CHECK_INTERVAL_MS = 2_000;
/** The pauses between the samples that show which sessions are writing. A slow writer needs several. */
const SAMPLE_PAUSES_MS = [100, 200, 400, 800, 1_500, 2_000, 2_000, 2_000];
/** Less growth identifies no session, because ordinary commits write as much to the binary log. */
const MIN_GROWTH_BYTES = 2 ** 20;
/**
 * Measuring the temporary files takes milliseconds, so it is done only after free space drops by this much.
 */
const STEP_BYTES = 64 * 2 ** 20;
/** This much of a directory in memory is kept free for other sessions and for replication. */
const MIN_FREE_MEMORY_SHARE = 1 / 4;
const BLOCK_BYTES = 512;
const QUERY_TIMEOUT_MS = 2_000;

type BytesByConnection = ReadonlyMap<number, number>;

export interface TemporarySpaceSample {
  /** The total size of all temporary files and tablespaces. */
  readonly bytes: number;
  /** The bytes that each client's thread has written since it started. */
  readonly writtenByConnection: BytesByConnection;
  /** Size of each client's temporary tables: the space is freed when it disconnects, not before. */
  readonly tempTablesByConnection: BytesByConnection;
  /** The event ID of each client's current or last transaction, or 0 if it is unknown. */
  readonly transactionByConnection: ReadonlyMap<number, number>;
}

export interface SessionKillTarget {
  readonly id: number;
  readonly scope: "QUERY" | "CONNECTION";
}

/**
 * Selects the session with the largest temporary tables if such tables hold more than half of the temporary space,
 * or else one that causes more than half of its growth. Returns undefined if none dominates or nothing is growing: a large but idle transaction does no
 * further harm.
 */
export function selectTemporarySpaceOffender(
  before: TemporarySpaceSample,
  after: TemporarySpaceSample,
): SessionKillTarget | undefined {
  const [holder] = [...after.tempTablesByConnection]
    .map(([id, bytes]) => ({ id, bytes }))
    .sort((a, b) => b.bytes - a.bytes);
  const heldBytes = [...after.tempTablesByConnection.values()].reduce((sum, bytes) => sum + bytes, 0);
  if (holder !== undefined && heldBytes > after.bytes / 2) return { id: holder.id, scope: "CONNECTION" };
  const growth = after.bytes - before.bytes;
  if (growth < MIN_GROWTH_BYTES) return undefined;
  // The counters include writes to other files, so the best match is chosen instead of the busiest session.
  // A session that commits also writes other sessions' redo log, but cannot be holding growing temporary files.
  const [writer] = [...after.writtenByConnection]
    .filter(([id]) => after.transactionByConnection.get(id) === before.transactionByConnection.get(id))
    .map(([id, bytes]) => ({ id, bytes: bytes - (before.writtenByConnection.get(id) ?? bytes) }))
    .filter(({ bytes }) => bytes > growth / 2)
    .sort((a, b) => Math.abs(a.bytes - growth) - Math.abs(b.bytes - growth));
  return writer && { id: writer.id, scope: "QUERY" };
}

/** A directory with temporary files. `bytes` is its capacity if it is in memory. */
interface WatchedSpace {
  readonly directory: string;
  readonly bytes?: number;
  readonly hasTemporaryTables: boolean;
}

/** Enforces the limits for as long as the agent runs. Errors are logged. */
export function limitTemporaryFiles(server: MysqldServer): void {
  const memory = server.options.encryption?.temporary;
  // The data directory is on the same volume, but may be missing while mysqld initialises it.
  watchSpace(server, { directory: getMysqldTmpdir(server.options.paths), hasTemporaryTables: !memory });
  if (memory) watchSpace(server, { ...memory, hasTemporaryTables: true });
}

function watchSpace(server: MysqldServer, space: WatchedSpace): void {
  let seenFree = 0;
  let busy = false;
  let dueAt = 0;
  const check = async (): Promise<void> => {
    const { runningPid: pid } = server;
    if (pid === undefined) return;
    const free = await readFreeDiskBytes(space.directory);
    dueAt = performance.now() + Math.min(MAX_CHECK_INTERVAL_MS, free / 4 / MAX_BYTES_PER_MS);
    if (space.bytes !== undefined)
      return free < space.bytes * MIN_FREE_MEMORY_SHARE ? killOffender(server, pid, space) : undefined;
    if (free > seenFree - STEP_BYTES) {
      seenFree = Math.max(seenFree, free);
      return;
    }
    seenFree = free;
    if ((await measureTemporaryBytes(server, pid, space)) > free) await killOffender(server, pid, space);
  };
  pollOnSharedTimer(() => {
    if (busy || performance.now() < dueAt) return;
    busy = true;
    void check()
      .catch((error: unknown) =>
        server.options.log("failed to check the size of mysqld's temporary files", {
          error: getErrorMessage(error),
        }),
      )
      .finally(() => (busy = false));
  });
}

async function killOffender(server: MysqldServer, pid: number, space: WatchedSpace): Promise<void> {
  const before = await takeSample(server, pid, space);
  for (const pauseMs of SAMPLE_PAUSES_MS) {
    await sleep(pauseMs);
    const after = await takeSample(server, pid, space);
    if (after.bytes < before.bytes - STEP_BYTES) return; // The space has been released.
    const found = selectTemporarySpaceOffender(before, after);
    if (found === undefined) continue;
    await server.session("spill").query(`KILL ${found.scope} ${found.id}`, QUERY_TIMEOUT_MS);
    const message =
      space.bytes !== undefined
        ? "killed a statement because temporary files were filling their directory in memory"
        : "killed a statement because temporary files were using more space than is left on the data volume";
    server.options.log(message, { connection: found.id, bytes: after.bytes });
    return;
  }
}

const THREADS = `SELECT processlist_id Id, thread_os_id thread, processlist_user User, processlist_command Command, event_id trx
  FROM performance_schema.threads LEFT JOIN performance_schema.events_transactions_current USING (thread_id)
  WHERE processlist_id IS NOT NULL`;
const TABLESPACES =
  "SELECT id id, SUM(size) size FROM information_schema.innodb_session_temp_tablespaces WHERE id > 0 GROUP BY id";

async function takeSample(
  server: MysqldServer,
  pid: number,
  space: WatchedSpace,
): Promise<TemporarySpaceSample> {
  const agentUsers = await readAgentUsernames(server);
  const [threads = [], spaces = []] = await server
    .session("spill")
    .batch([THREADS, TABLESPACES], QUERY_TIMEOUT_MS);
  const clientIds = new Set(
    selectClientSessions(threads.map(parseProcesslistRow), agentUsers).map(({ id }) => id),
  );
  const written = threads.map(
    async (row) => [Number(row["Id"]), await readBytesWritten(pid, row["thread"])] as const,
  );
  const held = spaces.map((row) => [Number(row["id"]), Number(row["size"])] as const);
  const filterClients = (all: readonly (readonly [number, number])[]): BytesByConnection =>
    new Map(all.filter(([id]) => clientIds.has(id)));
  return {
    writtenByConnection: filterClients(await Promise.all(written)),
    tempTablesByConnection: filterClients(space.hasTemporaryTables ? held : []),
    transactionByConnection: new Map(threads.map((row) => [Number(row["Id"]), Number(row["trx"] ?? 0)])),
    bytes: await measureTemporaryBytes(server, pid, space),
  };
}

async function readBytesWritten(pid: number, thread: unknown): Promise<number> {
  const text = await readFile(`/proc/${pid}/task/${String(thread)}/io`, "utf8").catch(() => "");
  return Number(/^wchar: (\d+)$/m.exec(text)?.[1] ?? 0);
}

async function measureTemporaryBytes(
  server: MysqldServer,
  pid: number,
  space: WatchedSpace,
): Promise<number> {
  const directory = `${space.directory}/`;
  // mysqld deletes such a file as soon as it has opened it, so only its open files show it.
  const isSpilled = async (file: string): Promise<boolean> =>
    (await readlink(file).catch(() => "")).startsWith(directory);
  const [files, tablespaces] = await Promise.all([
    measureDirectory(`/proc/${pid}/fd`, isSpilled),
    measureDirectory(join(server.options.paths.datadir, "#innodb_temp")),
  ]);
  return files + tablespaces;
}

async function measureDirectory(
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
