/** The measurements of `make bench-backup`, which run in sequence on one cluster. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { countGtid, parseGtidSet, containsGtid, subtractGtid, unionGtid, EMPTY } from "../../api/mysql/gtid";
import { errorText } from "../../testkit/errors";
import { note, step } from "../../testkit/command/terminal";
import { Archive } from "../../testkit/process/archiveJob";
import { ACCOUNTS, PORTS, type Instance } from "../../testkit/process/instance";
import { waitUntil } from "../../testkit/waits";
import { executed } from "../../test/process/checksums";
import { load } from "../cost/load";
import type { BackupFigures } from "./figures";
import { target, type Subject } from "./subject";
import { watch, type Watched } from "./watched";

const WRITERS = 8;
const TRIES = 5;
const WINDOW = { warmMs: 500, ms: 5_000 };
/** The number of measurement windows without a backup: half before it and half after it. */
const ALONE = 6;
/**
 * The number of windows to measure during backups, and the maximum number of backups to run. On a busy
 * machine, a backup may finish before any window does.
 */
const BESIDE = { windows: 8, backups: 3 };
const ARCHIVED_MS = 300_000;
const REST_MS = 600_000;

type Copies = Pick<BackupFigures, "cp" | "backup" | "restore" | "backupMemory" | "restoreMemory">;

export async function compareCopies(subject: Subject, rounds: number): Promise<Copies> {
  const found = { cp: [], backup: [], restore: [], backupMemory: [], restoreMemory: [] } as {
    readonly [Name in keyof Copies]: number[];
  };
  for (let round = 1; round <= rounds; round += 1) {
    const { job, path } = subject.backUp(`1000000${round}`, { unlimited: true });
    const backup = await step(`backup, round ${round}`, () => watch(job));
    const restore = await step(`restore, round ${round}`, () => watch(subject.restore(path)));
    for (const [what, { result, ms, peakBytes }] of [
      ["backup", backup],
      ["restore", restore],
    ] as const) {
      found[what].push((1_000 * result.dataBytes) / ms);
      found[`${what}Memory`].push(peakBytes);
    }
    found.cp.push(await step(`cp, round ${round}`, () => cp(subject)));
    note(`backup: ${phases(backup)}; restore: ${phases(restore)}`);
    await forget(subject);
  }
  return found;
}

const phases = ({ phasesMs }: Watched): string =>
  Object.entries(phasesMs)
    .map(([phase, ms]) => `${phase} ${(ms / 1_000).toFixed(0)} s`)
    .join(", ");

const run = promisify(execFile);

/** Copies the restored data, which nothing writes to, and flushes it to disk. Returns bytes per second. */
async function cp({ volume, cluster }: Subject): Promise<number> {
  const copy = join(cluster.directory, "copy");
  const from = performance.now();
  await run("cp", ["-r", volume, copy]);
  await run("sync", ["-f", copy]);
  const ms = performance.now() - from;
  const { stdout } = await run("du", ["-sb", copy]);
  await rm(copy, { recursive: true });
  return (1_000 * Number(stdout.split("\t")[0])) / ms;
}

/** The disk is too small to keep the data of every round. */
async function forget({ volume, store }: Subject): Promise<void> {
  await rm(volume, { recursive: true, force: true });
  await rm(store.path, { recursive: true, force: true });
}

export async function compareWrites(subject: Subject): Promise<Pick<BackupFigures, "alone" | "beside">> {
  const alone: number[] = [];
  const beside: number[] = [];
  const quiet = async (): Promise<void> => {
    for (let n = 0; n < ALONE / 2; n += 1) alone.push(await commits(subject));
  };
  await step("measuring writes before the backup", quiet);
  await step("measuring writes during a backup", async () => {
    for (let n = 1; n <= BESIDE.backups && beside.length < BESIDE.windows; n += 1)
      beside.push(...(await besideBackup(subject, `2000000${n}`, BESIDE.windows - beside.length)));
  });
  await step("measuring writes after the backup", quiet);
  await forget(subject);
  return { alone, beside };
}

/**
 * Returns commits per second for up to `windows` windows that fall entirely within one backup. The backup is
 * then cancelled, because the writers can starve it of CPU on two cores.
 */
async function besideBackup(subject: Subject, uid: string, windows: number): Promise<number[]> {
  const { job } = subject.backUp(uid);
  let isRunning = true;
  const backup = watch(job).finally(() => (isRunning = false));
  backup.catch(() => undefined); // The error is rethrown below.
  const found: number[] = [];
  while (isRunning && found.length < windows) {
    const perSecond = await commits(subject);
    if (isRunning) found.push(perSecond);
  }
  if (!isRunning) await backup;
  job.child.kill("SIGTERM");
  await job.ended;
  return found;
}

/**
 * Returns commits per second. Retries if the machine is too busy to connect all writers, because a partial
 * load would give a misleading result.
 */
async function commits(subject: Subject, ms = WINDOW.ms): Promise<number> {
  const ca = readFileSync(subject.ca, "utf8");
  for (let tries = 1; ; tries += 1) {
    try {
      return (await load({ ...target(subject), ca, writers: WRITERS, ...WINDOW, ms })).perSecond;
    } catch (error) {
      if (tries === TRIES) throw error;
      note(`${errorText(error)}; retrying`);
    }
  }
}

/** Archives `seconds` of client writes, then replays them onto an earlier backup. */
export async function archiveRates(
  subject: Subject,
  seconds: number,
): Promise<Pick<BackupFigures, "written" | "applied">> {
  const { cluster, primary } = subject;
  const { job, path } = subject.backUp("30000001");
  const base = await step("taking the base backup", () => watch(job));
  const archive = Archive.start({
    directory: join(cluster.directory, "archive"),
    home: cluster.directory,
    tls: subject.certificates,
    clusterId: cluster.intent.clusterId,
    password: ACCOUNTS.system.password,
    intervalMs: 5_000,
    source: { host: primary.host, port: PORTS.mysql },
    port: PORTS.mysql,
  });
  try {
    const written = await step("writing while binary logs are archived", () =>
      commits(subject, 1_000 * seconds),
    );
    const wanted = parseGtidSet(await executed(primary));
    const isArchived = (): boolean => containsGtid(parseGtidSet(archive.reached?.gtids ?? ""), wanted);
    await step("archiving the remaining transactions", () =>
      waitUntil("the archive to catch up", isArchived, ARCHIVED_MS),
    );
    await archive.stop();
    const all = archive.pieces.map(({ gtids }) => parseGtidSet(gtids)).reduce(unionGtid, EMPTY);
    const count = countGtid(subtractGtid(all, parseGtidSet(base.result.gtids ?? "")));
    const restore = await step("restoring to the latest transaction", () =>
      watch(subject.restore(path, { latest: true })),
    );
    const { replaying } = restore.phasesMs;
    if (replaying === undefined)
      throw new Error("the binary log replay was too short to measure; increase ARCHIVE_S");
    note(`${count} transactions; ${phases(restore)}`);
    return { written: [written], applied: [(1_000 * count) / replaying] };
  } finally {
    await archive.kill();
    await forget(subject);
  }
}

/**
 * Counts the rows missing from the replica and compares the table checksums. The writers must have stopped.
 */
export async function isWhole({
  primary,
  replica,
}: Subject): Promise<{ readonly lost: number; readonly divergent: number }> {
  const all = parseGtidSet(await executed(primary));
  const hasAll = async (): Promise<boolean> => containsGtid(parseGtidSet(await executed(replica)), all);
  await waitUntil("the replica to catch up with the primary", hasAll, REST_MS);
  const [one, other] = await Promise.all([loaded(primary), loaded(replica)]);
  return { lost: Math.max(0, one.rows - other.rows), divergent: one.sum === other.sum ? 0 : 1 };
}

async function loaded(server: Instance): Promise<{ readonly rows: number; readonly sum: string }> {
  const [count] = await server.sql("SELECT COUNT(*) n FROM app.porpoise_load");
  const sum = await server.sql("CHECKSUM TABLE app.porpoise_load");
  return { rows: Number(count?.["n"]), sum: JSON.stringify(sum) };
}
