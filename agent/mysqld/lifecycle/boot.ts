/** Starts mysqld on a volume, initialising the data directory if necessary. Clients cannot log in yet. */
import { mkdir, readdir, readFile, rename, rm, unlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { getErrorMessage } from "../../../utils/errorMessage";
import { fsyncPath } from "../../../utils/fsyncPath";
import { selectDataDirectoryOptions, buildMysqldInitialiseArgs } from "../config/config";
import { UnreadableBinlogError } from "../../binlog/scan";
import { truncateTornTail } from "../../binlog/tornTail";
import { isPageCacheIntact } from "../../store/record";
import { deleteReplicationLogs, findNewestLog, syncLogs } from "../storage/logFiles";
import type { AccountSecrets } from "../options";
import { listChangedMysqlOptions, readLastGoodConfig } from "../config/lastGoodOptions";
import { KeyringUnavailableError } from "../../../lib/keyring/sealed";
import type { MysqldServer } from "../server";
import { buildFirstBootSql } from "../sql";
import {
  MysqldExitedEarlyError,
  MysqldOutOfMemoryError,
  startMysqldAndLogIn,
  buildMysqldExitError,
} from "./serve";
import {
  abortMysqldStartup,
  completeMysqldStartup,
  markStartupPending,
  StartupStepFailed,
} from "./startupSteps";
import { buildTimeZoneStatements } from "../../../api/mysql/timeZones";
import { withTimeout } from "../../runtime/timeout";

/** The tablespace of MySQL's system tables. No server starts without it. */
const DICTIONARY_FILE = "mysql.ibd";

/** The member's saved state says that it has data, but the data is missing. mysqld was not started. */
export class DataDirectoryLostError extends Error {
  constructor(datadir: string) {
    super(`the data directory ${datadir} is missing or empty, but this member previously had data in it`);
  }
}

/**
 * With an empty directory, a voter would vote for any candidate and a single instance would serve an empty
 * database. Other files that mysqld leaves in an emptied directory do not count as data.
 * @throws DataDirectoryLostError
 */
export async function assertDataDirectoryPresent({ options }: MysqldServer): Promise<void> {
  const { datadir } = options.paths;
  const { mustHaveData, isRestored } = options.hostState;
  if ((mustHaveData || isRestored) && !(await listDirectory(datadir)).includes(DICTIONARY_FILE))
    throw new DataDirectoryLostError(datadir);
}

/**
 * Starts mysqld, first initialising the data directory if there is none. If mysqld does not start with the
 * current options, the last working ones are used (lastGoodOptions.ts).
 * @throws Error if mysqld exits; DataDirectoryLostError; StartupStepFailed
 */
export async function bootMysqld(server: MysqldServer): Promise<void> {
  try {
    await bootWithFallback(server);
    server.startErrorReason = undefined;
  } catch (error) {
    server.startErrorReason = classifyMysqldStartError(error);
    throw error;
  }
}

/** No donor was suitable, or the transfer failed. */
export class CloneFailedError extends Error {}

export function classifyMysqldStartError(error: unknown): MysqldServer["startErrorReason"] {
  if (error instanceof CloneFailedError) return "CloneFailed";
  if (error instanceof MysqldOutOfMemoryError) return "OutOfMemory";
  return error instanceof KeyringUnavailableError ? "KeyringUnavailable" : undefined;
}

async function bootWithFallback(server: MysqldServer): Promise<void> {
  const { datadir } = server.options.paths;
  const [wanted, lastGood] = [await server.userConfig(), await readLastGoodConfig(datadir)];
  server.rejectedOptions = {};
  await bootWithConfig(server, wanted).catch(async (error: unknown) => {
    if (!(error instanceof MysqldExitedEarlyError) || lastGood === undefined || lastGood === wanted)
      throw error;
    server.options.log(
      "mysqld failed to start with the options in spec.config; retrying with the last working options",
      { error: error.message },
    );
    await bootWithConfig(server, lastGood);
    const names = listChangedMysqlOptions(lastGood, wanted);
    server.rejectedOptions = Object.fromEntries(names.map((name) => [name, error.message]));
  });
}

async function bootWithConfig(server: MysqldServer, userConfig: string): Promise<void> {
  const { options } = server;
  await assertDataDirectoryPresent(server);
  if ((await listDirectory(options.paths.datadir)).length === 0) {
    await server.writeConfig(selectDataDirectoryOptions(userConfig));
    await initialiseDataDirectory(server);
  }
  await prepareLogsAfterCrash(server); // This comes first, because a missing my.cnf reveals a new pod.
  await server.writeConfig(userConfig);
  // Save this before mysqld can write: from here on, a power loss counts as one of a running server.
  const { hostState, bootId } = options;
  await hostState.saveHost({ ...hostState.bootRecord, bootId, mayBeRunning: true });
  await markStartupPending(server);
  await startMysqldAndLogIn(server).catch(async (error: unknown) => {
    if (server.runningPid === undefined) throw error;
    await abortMysqldStartup(server, "logging in to mysqld", error);
  });
  await completeMysqldStartup(server, userConfig);
}

/** This is part of every start, because a single start with damaged logs would falsify `gtid_executed`. */
async function prepareLogsAfterCrash(server: MysqldServer): Promise<void> {
  const { hostState, paths } = server.options;
  if (hostState.durable.recoverable === true) {
    await resetServerUuid(paths.datadir); // The logs may hold the only record of GTIDs that this server used.
    await deleteReplicationLogs(paths.datadir);
  } else if (hostState.bootRecord.mayBeRunning) {
    if (!isPageCacheIntact(hostState.bootRecord, server.currentHost)) await repairRelayLog(server);
    // mysqld does not flush the files that it had open when it crashed, but it counts their transactions (I14).
    await syncLogs(paths.datadir);
  }
}

/** A file without a readable header never held a flushed transaction, and is left to mysqld. */
async function repairRelayLog({ options, keyring }: MysqldServer): Promise<void> {
  const file = await findNewestLog(options.paths.datadir, "relay");
  if (file === undefined) return;
  const bytes = await truncateTornTail(file, await keyring?.loadBinlogKeys()).catch((error: unknown) => {
    if (error instanceof UnreadableBinlogError) return 0;
    throw error;
  });
  if (bytes > 0) options.log("removed an incomplete write from the end of the relay log", { file, bytes });
}

/**
 * Opens the sessions that a fence needs on a running mysqld, so that reading Secrets and logging in do not
 * count against the fence's deadline. Never rejects, and waits at most `readOnlyTimeoutMs`, because an
 * unreachable mysqld must still be fenced.
 */
export async function openFenceSessions(server: MysqldServer): Promise<void> {
  const { readOnlyTimeoutMs } = server.limits;
  const opening = server.openSessions(["control", "fence"]);
  await withTimeout(
    opening,
    readOnlyTimeoutMs,
    () => new Error("timed out opening the fencing sessions"),
  ).catch(() => undefined);
  server.keepSessions("replica");
}

/**
 * Starts mysqld on a member whose data will be replaced. Only a running mysqld can receive a clone, so if it
 * fails on the old data it is started on an empty directory. Returns whether it runs on the old data.
 * @throws as `bootMysqld` if the empty directory fails too; the old data is then put back
 */
export async function bootMysqldForClone(server: MysqldServer): Promise<boolean> {
  const { datadir } = server.options.paths;
  const aside = `${datadir}.old`;
  const booted = bootMysqld(server).then(() => true);
  const hasOldData = await booted.catch(async (error: unknown) => {
    // mysqld can read these data, so they are kept until a donor has answered.
    if (error instanceof StartupStepFailed || (await server.readProcessState()).pid !== undefined)
      throw error;
    if (error instanceof KeyringUnavailableError) throw error; // The data is intact; only the user's key is missing.
    server.options.log(
      "mysqld failed to start on the data that a clone will replace; starting on an empty data directory",
      { error: getErrorMessage(error) },
    );
    await rm(aside, { recursive: true, force: true });
    await rename(datadir, aside);
    try {
      await bootMysqld(server);
      await server.keyring?.importBinlogKeys(aside);
    } catch {
      await server.kill();
      await rm(datadir, { recursive: true, force: true });
      await rename(aside, datadir);
      throw error;
    }
    return false;
  });
  await rm(aside, { recursive: true, force: true }); // An interrupted attempt may also have left this directory.
  return hasOldData;
}

/**
 * Returns no entries if the directory is missing. @throws if it is unreadable, because it may hold the data
 */
async function listDirectory(directory: string): Promise<string[]> {
  return readdir(directory).catch((error: unknown) => {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return [];
    throw error;
  });
}

export const buildFirstBootScript = (secrets: AccountSecrets): string =>
  `${[...buildFirstBootSql(secrets), ...buildTimeZoneStatements()].join(";\n")};\n`;

/**
 * Initialises the data directory under a temporary name and renames it when it is complete, so an interrupted
 * attempt starts again. The same run creates the accounts, so no server is ever reachable without them.
 */
async function initialiseDataDirectory(server: MysqldServer): Promise<void> {
  const { datadir, runDirectory } = server.options.paths;
  const temporary = `${datadir}.init`;
  const initFile = join(runDirectory, "first-boot.sql");
  await rm(temporary, { recursive: true, force: true });
  await mkdir(temporary, { recursive: true, mode: 0o750 });
  await removeTemporaryTablespaces(server.options.encryption?.temporary?.directory);
  await mkdir(dirname(initFile), { recursive: true });
  await writeFile(initFile, buildFirstBootScript(await server.options.secrets()), { mode: 0o600 });
  const next = server.nextExit();
  try {
    await server.launch("initialise", buildMysqldInitialiseArgs(server.configFile, temporary, initFile));
    const { code } = await next.exit;
    if (code !== 0)
      throw await buildMysqldExitError(server, "mysqld failed to initialise its data directory");
  } finally {
    next.forget();
    await unlink(initFile);
  }
  await rm(join(temporary, "auto.cnf"), { force: true });
  await rename(temporary, datadir); // Replaces an empty directory.
  await fsyncPath(dirname(datadir)); // This must be durable before the saved state says that data exists.
}

/** An encrypted member keeps them outside its data directory, and `--initialize` fails on those of a killed mysqld. */
async function removeTemporaryTablespaces(directory: string | undefined): Promise<void> {
  if (directory === undefined) return;
  for (const name of await listDirectory(directory))
    if (name === "ibtmp1" || name.endsWith(".ibt")) await rm(join(directory, name), { force: true });
}

/** Reads the server UUID from disk, so mysqld need not be running. */
export async function readSavedServerUuid(datadir: string): Promise<string> {
  const text = await readFile(join(datadir, "auto.cnf"), "utf8").catch(() => "");
  return /server-uuid=([0-9a-f-]{36})/.exec(text)?.[1] ?? "unknown";
}

/**
 * Makes the next start generate a new server UUID. This is needed after every rewind and clone (protocol.md,
 * The previous primary).
 */
export async function resetServerUuid(datadir: string): Promise<void> {
  await rm(join(datadir, "auto.cnf"), { force: true });
}

/**
 * Removes the doublewrite files of data that a clone has replaced, before the first start on the new data.
 * That start ignores them and leaves them there. A later one, after a crash, would restore their pages
 * wherever the new data has none yet, and skip the redo log for these pages: InnoDB then no longer starts
 * (MySQL 9.7.4).
 */
export async function removeDoublewriteFiles(datadir: string): Promise<void> {
  for (const name of await readdir(datadir))
    if (/^#ib_.*dblwr$/.test(name)) await rm(join(datadir, name), { force: true });
}
