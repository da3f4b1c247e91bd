/**
 * Entry point of the backup bundle.
 *
 * Jobs run `backup.js COMMAND CONFIG`, where COMMAND is backup, snapshot, dump, restore, databases, exchange,
 * init, move-in, clone, adopt, list or delete. The commands `archive` (the binary log archiver) and `link`
 * (the replication link) run until they are terminated.
 *
 * CONFIG is a JSON file written by the controller (see api/wire/), or `-` for standard input. The result or
 * the error is written as JSON to the termination message, and the exit code is 0 or 1.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { ARCHIVE_ANNOTATION, type ArchiveState } from "../api/wire/archiveState";
import type { ArchiveConfig } from "../api/wire/archive";
import type { CloneConfig } from "../api/wire/clone";
import type { LinkConfig } from "../api/wire/link";
import type { MoveInConfig } from "../api/wire/outside";
import type {
  BackupConfig,
  DatabasesConfig,
  DumpConfig,
  DumpManifest,
  ExchangeConfig,
  InitConfig,
  JobResult,
  Manifest,
  RestoreConfig,
  StoreConfig,
} from "../api/wire/backups";
import type { AdoptConfig, SnapshotConfig } from "../api/wire/snapshots";
import { errorText } from "../api/kinds/errorText";
import { keepArchive } from "./binlogs/archive";
import { backupsAmong } from "./catalog/layout";
import { backUp, type Surroundings } from "./copy/backup";
import { deleteBackup, objectsIn } from "./copy/storedBackups";
import { bringDatabases } from "./databases/bringDatabases";
import { concludeDatabases } from "./databases/conclude";
import { cloneCluster, type Cloned } from "./copy/cloneCluster";
import { adopt, type Adopted } from "./copy/adopt";
import { Reporter, tellPod } from "./copy/progress";
import { restore } from "./copy/restore";
import { proveSnapshot } from "./copy/snapshot";
import { dump } from "./dump/dump";
import { runLink } from "./link/link";
import { moveIn } from "./outside/moveIn";
import { init } from "./dump/init";
import { findDump, restoreDump } from "./dump/restore";
import { openStore } from "./store/open";
import { LIMITS } from "./store/requests";

/** Kubernetes limits a termination message to 4,096 bytes. */
const MESSAGE_MAX = 3_000;
/** The share of the termination message that account names may use. */
const ACCOUNTS_MAX = 600;
const TERMINATION_LOG = "/dev/termination-log";

interface StoreJob {
  readonly store: StoreConfig;
  /** For `delete`, the backup to delete. For `list`, the folder to list. */
  readonly path?: string;
  readonly parallel?: number;
}

const COMMANDS = {
  async backup(config: BackupConfig, around: Surroundings): Promise<JobResult> {
    return resultOf(config.path, await backUp(config, around));
  },
  async snapshot(config: SnapshotConfig, around: Surroundings): Promise<JobResult> {
    return resultOf(config.path, await proveSnapshot(config, around));
  },
  async dump(config: DumpConfig, around: Surroundings): Promise<JobResult> {
    return resultOf(config.path, await dump(config, around));
  },
  async restore(config: RestoreConfig, around: Surroundings): Promise<JobResult> {
    const found = await findDump(config, around);
    if (found) {
      const { gtids, accounts } = await restoreDump(found, config, around);
      return { ...resultOf(found.path, { ...found.manifest, gtids }), ...accountsIn(accounts) };
    }
    const { path, manifest, gtids, restoredTo, accounts } = await restore(config, around);
    return {
      ...resultOf(path, { ...manifest, gtids }),
      ...(restoredTo !== undefined && { restoredTo }),
      ...accountsIn(accounts),
    };
  },
  async databases(config: DatabasesConfig, around: Surroundings): Promise<JobResult> {
    const { path, manifest, gtids, restoredTo } = await bringDatabases(config, around);
    return { ...resultOf(path, { ...manifest, gtids }), ...(restoredTo !== undefined && { restoredTo }) };
  },
  async list({ path = "" }: StoreJob, { store }: Surroundings): Promise<object> {
    const objects = await objectsIn(store, path);
    const backups = backupsAmong(objects.map(({ key }) => key));
    for (const each of backups) console.log(each);
    return { backups: backups.length, bytes: objects.reduce((sum, { bytes }) => sum + bytes, 0) };
  },
  async delete({ path }: StoreJob, { store }: Surroundings): Promise<object> {
    if (path === undefined || path === "")
      throw new Error("the delete command requires the path of a backup");
    await deleteBackup(store, path);
    return {};
  },
} as const;

function resultOf(path: string, manifest: Manifest | DumpManifest): JobResult {
  const { gtids, version, dataBytes, storedBytes, begunAt, endedAt } = manifest;
  const about = { path, version, dataBytes, storedBytes, begunAt, endedAt };
  return gtids.length > MESSAGE_MAX ? about : { ...about, gtids };
}

/** Truncates the list of accounts so that it fits into the termination message. */
function accountsIn(all: readonly string[] = []): { readonly accounts?: readonly string[] } {
  const accounts = all.filter((_, at) => JSON.stringify(all.slice(0, at + 1)).length <= ACCOUNTS_MAX);
  const left = all.length - accounts.length;
  if (all.length === 0) return {};
  return { accounts: left === 0 ? accounts : [...accounts, `and ${left} more`] };
}

type Around = Pick<Surroundings, "progress" | "signal">;

const log = (text: string): void => console.error(`${new Date().toISOString()} ${text}`);

/** Commands that need no store or open it themselves. */
const WITHOUT_STORE = {
  async init(config: InitConfig, around: Around): Promise<object> {
    await init(config, { ...around, store: config.store && (await openStore(config.store)) });
    return {};
  },
  async "move-in"(config: MoveInConfig, around: Around): Promise<object> {
    await moveIn(config, { ...around, log });
    return {};
  },
  clone: (config: CloneConfig, around: Around) => asData(() => cloneCluster(config, around)),
  adopt: (config: AdoptConfig, around: Around) => asData(() => adopt(config, around)),
  exchange: (config: ExchangeConfig, { signal }: Around) => concludeDatabases(config, signal),
  archive: (config: ArchiveConfig, { signal }: Around) => archive(config, signal),
  async link(config: LinkConfig, { signal }: Around): Promise<object> {
    await runLink(config, { signal, log });
    return {};
  },
} as const;

const SILENT: readonly string[] = ["exchange", "archive", "link"];

type Commands<Has> = Readonly<Record<string, (config: never, around: Has) => Promise<object>>>;

/** Looks up a command. A store command is wrapped so that its store is opened first. */
function commandOf(name: string): Commands<Around>[string] | undefined {
  const run = (COMMANDS as Commands<Surroundings>)[name];
  if (run === undefined) return (WITHOUT_STORE as Commands<Around>)[name];
  return async (config: StoreJob, around: Around) => {
    const store = await openStore(config.store, { ...LIMITS, atOnce: config.parallel ?? 1 });
    return run(config as never, { ...around, store });
  };
}

async function main([command = "", file]: readonly string[]): Promise<object> {
  const run = commandOf(command);
  if (run === undefined || file === undefined)
    throw new Error(
      `usage: backup.js ${Object.keys({ ...COMMANDS, ...WITHOUT_STORE }).join("|")} CONFIG.json`,
    );
  const ending = new AbortController();
  for (const signal of ["SIGTERM", "SIGINT"] as const)
    process.once(signal, () => ending.abort(new Error(`the Job was terminated by ${signal}`)));
  const config = JSON.parse(readFileSync(file === "-" ? 0 : file, "utf8")) as never;
  const progress = new Reporter(tellPod(process.env));
  if (SILENT.includes(command)) progress.close();
  return run(config, { progress, signal: ending.signal }).finally(() => progress.close());
}

async function asData(make: () => Promise<Cloned & Partial<Adopted>>): Promise<JobResult> {
  const begunAt = new Date().toISOString();
  const { path, gtids, version = "", dataBytes = 0, accounts } = await make();
  const held = gtids.length > MESSAGE_MAX ? {} : { gtids };
  const about = { path, version, dataBytes, storedBytes: 0, begunAt, endedAt: new Date().toISOString() };
  return { ...about, ...held, ...accountsIn(accounts) };
}

/** Must be shorter than the pod's termination grace period of 30 s. */
const LAST_PIECE_MS = 20_000;

/**
 * Runs the archiver until the signal aborts, then stores a final segment if time allows. Otherwise the next
 * archiver reads the missing transactions from the binary log.
 */
async function archive(config: ArchiveConfig, signal: AbortSignal): Promise<object> {
  const late = new Promise<void>((resolve) => {
    signal.addEventListener("abort", () => void setTimeout(resolve, LAST_PIECE_MS));
  });
  const tellAll = tellPod(process.env, ARCHIVE_ANNOTATION);
  let known: string | undefined;
  const tell = (state: ArchiveState): Promise<void> => {
    if (state.problem !== known)
      console.error(`${state.at} ${state.problem ?? "binary log archiving has resumed"}`);
    known = state.problem;
    return tellAll(state);
  };
  await Promise.race([keepArchive(config, { signal, tell }), late]);
  return {};
}

function answer(result: object): void {
  console.log(JSON.stringify(result));
  try {
    writeFileSync(process.env["PORPOISE_TERMINATION_LOG"] ?? TERMINATION_LOG, JSON.stringify(result));
  } catch {
    // The termination log does not exist outside a pod.
  }
}

main(process.argv.slice(2)).then(
  (result) => {
    answer(result);
    process.exit(0);
  },
  (error: unknown) => {
    answer({ error: errorText(error).slice(0, MESSAGE_MAX) });
    process.exit(1);
  },
);
