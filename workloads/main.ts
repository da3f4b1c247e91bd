/**
 * Entry point of the backup bundle.
 *
 * Jobs run `backup.js COMMAND CONFIG`, where COMMAND is backup, snapshot, dump, restore, databases, exchange,
 * init, move-in, clone, adopt, upgrade-check, restore-test, list or delete. The commands `archive` (the binary
 * log archiver), `link` (the replication link) and `binlog-gateway` run until they are terminated.
 *
 * CONFIG is a JSON file written by the controller (see api/wire/), or `-` for standard input. The result or
 * the error is written as JSON to the termination message, and the exit code is 0 or 1.
 *
 * The plugin runs `backup.js transactions CONFIG` beside the archiver (api/wire/transactionSearch.ts).
 */
import { readFileSync, writeFileSync } from "node:fs";
import type { ArchiverConfig } from "../api/wire/archive";
import type { BinlogGatewayConfig } from "../api/wire/binlogGateway";
import type { CloneJobConfig } from "../api/wire/clone";
import type { ReplicationLinkConfig, SourceWatchConfig } from "../api/wire/link";
import type { MigrationJobConfig } from "../api/wire/externalServer";
import {
  type BackupJobConfig,
  type DumpJobConfig,
  type DumpManifest,
  type DatabaseSwapConfig,
  type InitJobConfig,
  type BackupJobResult,
  type BackupManifest,
  type RestoreJobConfig,
  type BackupStoreConfig,
  type CommonJobConfig,
  JOB_COMMAND,
} from "../api/wire/backups";
import type { PartialRestoreConfig, PartialRestoreRetry } from "../api/wire/restore";
import type { AdoptSnapshotConfig, SnapshotJobConfig } from "../api/wire/snapshots";
import type { SchemaCheckJobConfig } from "../api/wire/upgradeCheck";
import { SEARCH_COMMAND } from "../api/wire/transactionSearch";
import { serveSearchRequest } from "../lib/binlogSearch/serve";
import { getErrorMessage } from "../utils/errorMessage";
import { waitForKeyFile } from "../lib/keyring/keyFile";
import { runArchiver } from "./archiver/archiver";
import { createArchiveStateReporter } from "./archiver/podReporter";
import { extractBackupPaths, resolveBasePath } from "./repository/catalog/layout";
import { deleteBackupUnlessNeeded, summariseDifferentials } from "./repository/differential/dependants";
import { CorruptCopyError } from "./dataDirectory/verify";
import { takePhysicalBackup } from "./backup/physical";
import { listStoreObjects } from "./repository/backups/storedBackups";
import { stageRestoredDatabases } from "./databaseRestore/stageDatabases";
import { runDatabaseSwapStep, trySwapIn } from "./databaseRestore/swapSteps";
import { cloneCluster, type ClusterCloneResult } from "./restore/cloneCluster";
import { adoptSnapshotVolume, type AdoptedVolumeResult } from "./restore/adopt";
import { createIoActivityProbe } from "./job/activity";
import { JobProgressReporter, createPodAnnotationWriter } from "./job/progress";
import { restorePhysicalBackup } from "./restore/physical";
import { verifySnapshotBackup } from "./backup/snapshot";
import { takeLogicalBackup } from "./dump/dump";
import { runBinlogGateway } from "./binlogGateway/gateway";
import { runReplicationLink } from "./link/link";
import { watchFormerSource } from "./link/sourceWatch";
import { copyExternalServer } from "./migration/initialCopy";
import { checkSchemaForUpgrade } from "./upgradeCheck/checkSchema";
import { initialiseFromSql } from "./dump/init";
import { findLogicalBackup, restoreLogicalBackup } from "./dump/restore";
import { runRestoreTest } from "./restoreTest/restoreTest";
import { openBackupStore } from "./store/open";
import { DEFAULT_STORE_LIMITS, TRANSFER_JOB_STORE_LIMITS, type StoreRequestLimits } from "./store/requests";
import { openArchivedLogs } from "./archiver/search/archivedLogs";
import type { BackupJobDependencies } from "./job/dependencies";
import { UnacceptedDifferenceError } from "./job/differences";
import { explainTemporarySpaceError } from "./job/plainFiles";
import { addWarningsToResult } from "./job/warnings";

/** Kubernetes limits a termination message to 4,096 bytes. */
const MAX_MESSAGE_LENGTH = 3_000;
/** The share of the termination message that account names may use. */
const MAX_ACCOUNTS_LENGTH = 600;
const TERMINATION_LOG = "/dev/termination-log";
/** Keeps 32 MiB in memory for each object that is being read. A volume has its own read-ahead. */
const CONCURRENT_DOWNLOADS = 4;
/** How long a stalled command may clean up. The step that hangs may not react to the abort signal. */
const STALL_CLEANUP_MS = 30_000;
/** How long a Job waits for a sidecar to write a key file. */
const KEY_FILE_TIMEOUT_MS = 300_000;

interface StoreCommandConfig {
  readonly store: BackupStoreConfig;
  /** For `delete`, the backup to delete. For `list`, the folder to list. */
  readonly path?: string;
  readonly parallel?: number;
}

const STORE_COMMANDS = {
  async backup(config: BackupJobConfig, dependencies: BackupJobDependencies): Promise<BackupJobResult> {
    const manifest = await takePhysicalBackup(config, dependencies);
    const base = manifest.base && resolveBasePath(config.path, manifest.base.name);
    return { ...buildJobResult(config.path, manifest), base, fullBecause: manifest.fullBecause };
  },
  async snapshot(config: SnapshotJobConfig, dependencies: BackupJobDependencies): Promise<BackupJobResult> {
    return buildJobResult(config.path, await verifySnapshotBackup(config, dependencies));
  },
  async dump(config: DumpJobConfig, dependencies: BackupJobDependencies): Promise<BackupJobResult> {
    return buildJobResult(config.path, await takeLogicalBackup(config, dependencies));
  },
  async restore(config: RestoreJobConfig, dependencies: BackupJobDependencies): Promise<BackupJobResult> {
    const found = await findLogicalBackup(config, dependencies);
    if (found) {
      const { gtids, accounts, application } = await restoreLogicalBackup(found, config, dependencies);
      return {
        ...buildJobResult(found.path, { ...found.manifest, gtids }),
        application,
        ...summariseAccounts(accounts),
      };
    }
    const { path, manifest, gtids, restoredTo, accounts, application } = await restorePhysicalBackup(
      config,
      dependencies,
    );
    return {
      ...buildJobResult(path, { ...manifest, gtids }),
      restoredTo,
      application,
      ...summariseAccounts(accounts),
    };
  },
  "restore-test": runRestoreTest,
  async databases(
    config: PartialRestoreConfig,
    dependencies: BackupJobDependencies,
  ): Promise<BackupJobResult | PartialRestoreRetry> {
    const staged = await stageRestoredDatabases(config, dependencies);
    if ("retry" in staged) return staged;
    const { path, manifest, gtids, restoredTo } = staged;
    const isSwappedIn = config.swapsIn && (await trySwapIn(config, dependencies.signal));
    return { ...buildJobResult(path, { ...manifest, gtids }), restoredTo, isSwappedIn };
  },
  async list({ path = "" }: StoreCommandConfig, { store }: BackupJobDependencies): Promise<object> {
    const objects = await listStoreObjects(store, path);
    const backups = extractBackupPaths(objects.map(({ key }) => key));
    for (const each of backups) console.log(each);
    return {
      backups: backups.length,
      bytes: objects.reduce((sum, { bytes }) => sum + bytes, 0),
      ...(await summariseDifferentials(store, objects)),
    };
  },
  async delete({ path }: StoreCommandConfig, { store }: BackupJobDependencies): Promise<object> {
    if (path === undefined || path === "")
      throw new Error("the delete command requires the path of a backup");
    return deleteBackupUnlessNeeded(store, path);
  },
} as const;

function buildJobResult(path: string, manifest: BackupManifest | DumpManifest): BackupJobResult {
  const { gtids, version, dataBytes, storedBytes, begunAt, dataAt, endedAt } = manifest;
  const summary = { path, version, dataBytes, storedBytes, begunAt, dataAt, endedAt };
  return gtids.length > MAX_MESSAGE_LENGTH ? summary : { ...summary, gtids };
}

/** Truncates the list of accounts so that it fits into the termination message. */
function summariseAccounts(all: readonly string[] = []): { readonly accounts?: readonly string[] } {
  const accounts = all.filter((_, at) => JSON.stringify(all.slice(0, at + 1)).length <= MAX_ACCOUNTS_LENGTH);
  const left = all.length - accounts.length;
  if (all.length === 0) return {};
  return { accounts: left === 0 ? accounts : [...accounts, `and ${left} more`] };
}

type CommandDependencies = Pick<BackupJobDependencies, "progress" | "signal">;

const log = (text: string): void => console.error(`${new Date().toISOString()} ${text}`);

const buildTransferLimits = ({ progress }: CommandDependencies): StoreRequestLimits => ({
  ...TRANSFER_JOB_STORE_LIMITS,
  onWait: (cause) => progress.setStoreProblem?.(cause),
});

/** Commands that need no store or open it themselves. */
const STANDALONE_COMMANDS = {
  async init(config: InitJobConfig, dependencies: CommandDependencies): Promise<object> {
    const store = config.store && (await openBackupStore(config.store, buildTransferLimits(dependencies)));
    await initialiseFromSql(config, { ...dependencies, store });
    return {};
  },
  async [JOB_COMMAND.migrate](
    config: MigrationJobConfig,
    dependencies: CommandDependencies,
  ): Promise<object> {
    await copyExternalServer(config, { ...dependencies, log });
    return {};
  },
  clone: (config: CloneJobConfig, dependencies: CommandDependencies) =>
    runBootstrapCommand(() => cloneCluster(config, dependencies)),
  adopt: (config: AdoptSnapshotConfig, dependencies: CommandDependencies) =>
    runBootstrapCommand(() => adoptSnapshotVolume(config, dependencies)),
  "upgrade-check": (config: SchemaCheckJobConfig, { signal }: CommandDependencies) =>
    checkSchemaForUpgrade(config, { signal, log }),
  [JOB_COMMAND.swapDatabases]: (config: DatabaseSwapConfig, { signal }: CommandDependencies) =>
    runDatabaseSwapStep(config, signal),
  archive: (config: ArchiverConfig, { signal }: CommandDependencies) => archive(config, signal),
  async "binlog-gateway"(config: BinlogGatewayConfig, { signal }: CommandDependencies): Promise<object> {
    await runBinlogGateway(config, { signal, log });
    return {};
  },
  async link(config: ReplicationLinkConfig, { signal }: CommandDependencies): Promise<object> {
    await runReplicationLink(config, { signal, log });
    return {};
  },
  "watch-source": (config: SourceWatchConfig, { signal }: CommandDependencies) =>
    watchFormerSource(config, { signal, log }),
} as const;

const COMMANDS_WITHOUT_PROGRESS: readonly string[] = [
  JOB_COMMAND.swapDatabases,
  "upgrade-check",
  "archive",
  "link",
  "watch-source",
  "binlog-gateway",
];

type Commands<Has> = Readonly<Record<string, (config: never, dependencies: Has) => Promise<object>>>;

/** Looks up a command. A store command is wrapped so that its store is opened first. */
function findCommand(name: string): Commands<CommandDependencies>[string] | undefined {
  const run = (STORE_COMMANDS as Commands<BackupJobDependencies>)[name];
  if (run === undefined) return (STANDALONE_COMMANDS as Commands<CommandDependencies>)[name];
  return async (config: StoreCommandConfig, dependencies: CommandDependencies) => {
    const store = await openBackupStore(config.store, {
      ...(["list", "delete"].includes(name) ? DEFAULT_STORE_LIMITS : buildTransferLimits(dependencies)),
      uploadConcurrency: config.parallel ?? 1,
      downloadConcurrency: config.store.kind === "directory" ? 1 : CONCURRENT_DOWNLOADS,
    });
    return run(config as never, { ...dependencies, store });
  };
}

async function main([command = "", file]: readonly string[]): Promise<object> {
  const run = findCommand(command);
  if (run === undefined || file === undefined)
    throw new Error(
      `usage: backup.js ${Object.keys({ ...STORE_COMMANDS, ...STANDALONE_COMMANDS }).join("|")} CONFIG.json`,
    );
  const shutdown = new AbortController();
  for (const signal of ["SIGTERM", "SIGINT"] as const)
    process.once(signal, () => shutdown.abort(new Error(`the Job was terminated by ${signal}`)));
  const config = JSON.parse(readFileSync(file === "-" ? 0 : file, "utf8")) as never;
  const progress = new JobProgressReporter(createPodAnnotationWriter(process.env), {
    isActive: createIoActivityProbe(process.pid),
    onStall(error) {
      shutdown.abort(error);
      setTimeout(() => exitWithError(error), STALL_CLEANUP_MS);
    },
  });
  if (COMMANDS_WITHOUT_PROGRESS.includes(command)) progress.close();
  try {
    // The archiver keeps retrying, and reports a missing key in its state.
    if (command !== "archive") await waitForKeyFiles(config, { progress, signal: shutdown.signal });
    const result = await run(config, { progress, signal: shutdown.signal });
    return addWarningsToResult(result, progress.warnings);
  } catch (error) {
    // Node.js reports an interrupted step as "The operation was aborted", without the reason.
    if (error instanceof Error && error.name === "AbortError") shutdown.signal.throwIfAborted();
    throw explainTemporarySpaceError(error, config);
  } finally {
    progress.close();
  }
}

async function waitForKeyFiles(
  { key, encryption }: Pick<CommonJobConfig, "key" | "encryption">,
  { progress, signal }: CommandDependencies,
): Promise<void> {
  for (const source of [key, encryption]) {
    const file = typeof source === "object" ? ("file" in source ? source.file : undefined) : source;
    if (file === undefined) continue;
    progress.describeStep?.(`(waiting for key file ${file})`);
    await waitForKeyFile(file, { timeoutMs: KEY_FILE_TIMEOUT_MS, signal });
    progress.startPhase("starting");
  }
}

async function runBootstrapCommand(
  bootstrap: () => Promise<ClusterCloneResult & Partial<AdoptedVolumeResult>>,
): Promise<BackupJobResult> {
  const begunAt = new Date().toISOString();
  const { path, gtids, version = "", dataBytes = 0, accounts, application } = await bootstrap();
  const gtidField = gtids.length > MAX_MESSAGE_LENGTH ? {} : { gtids };
  const summary = { path, version, dataBytes, storedBytes: 0, begunAt, endedAt: new Date().toISOString() };
  return { ...summary, ...gtidField, application, ...summariseAccounts(accounts) };
}

/** Must be shorter than the pod's termination grace period of 30 s. */
const FINAL_SEGMENT_TIMEOUT_MS = 20_000;

/**
 * Runs the archiver until the signal aborts, then stores a final segment if time allows. Otherwise the next
 * archiver reads the missing transactions from the binary log.
 */
async function archive(config: ArchiverConfig, signal: AbortSignal): Promise<object> {
  const deadline = new Promise<void>((resolve) => {
    signal.addEventListener("abort", () => void setTimeout(resolve, FINAL_SEGMENT_TIMEOUT_MS));
  });
  const reportState = createArchiveStateReporter(process.env);
  await Promise.race([runArchiver(config, { signal, reportState }), deadline]);
  return {};
}

function writeResult(result: object): void {
  console.log(JSON.stringify(result));
  try {
    writeFileSync(process.env["PORPOISE_TERMINATION_LOG"] ?? TERMINATION_LOG, JSON.stringify(result));
  } catch {
    // The termination log does not exist outside a pod.
  }
}

function exitWithError(error: unknown): never {
  const corruption = error instanceof CorruptCopyError ? { suspectPage: error.suspectPage } : undefined;
  const differences = error instanceof UnacceptedDifferenceError ? error.differences : undefined;
  writeResult({ error: getErrorMessage(error).slice(0, MAX_MESSAGE_LENGTH), corruption, differences });
  process.exit(1);
}

const [, , commandName, configFile = ""] = process.argv;
if (commandName === SEARCH_COMMAND) {
  // A search has its own output, and must not write the archiver's termination message.
  void serveSearchRequest((request) =>
    openArchivedLogs(JSON.parse(readFileSync(configFile, "utf8")) as ArchiverConfig, request),
  );
} else {
  // Node.js would exit with code 0 if the command waits for something that can no longer happen.
  process.once("beforeExit", () =>
    exitWithError(new Error("the Job stopped before its command had finished")),
  );

  main(process.argv.slice(2)).then((result) => {
    writeResult(result);
    process.exit(0);
  }, exitWithError);
}
