/**
 * The steps between a running mysqld and one that may serve clients (docs/adr/0041). Every step can be
 * repeated. A failure kills mysqld, so the retry of any topology runs all of them again.
 */
import { existsSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { getErrorMessage } from "../../../utils/errorMessage";
import { parseGtidSet } from "../../../api/mysql/gtid";
import { buildPolicyExemptionSql, buildNonExemptAccountsQuery } from "../credentials/accountPolicies";
import { encryptExistingData, rotateMasterKey } from "../storage/encryptData";
import { excludeMemoryFromCoreDumps, removePlainFiles } from "../storage/plainFiles";
import { closeMysqldToClients } from "../clients/gate";
import { readLastGoodConfig, saveLastGoodConfig, readStartupUserConfig } from "../config/lastGoodOptions";
import { applyMysqlSeriesOptions } from "../config/seriesOptions";
import { buildRedoChecksumArgs } from "../config/redoChecksums";
import { stripGtidWhitespace, redactMysqlError, type MysqldServer } from "../server";
import type { SqlRow } from "../connections/session";
import { listAgentAccounts } from "../sql";
import { hasAccountsFromBackup, takeOverRestoredAccounts } from "../credentials/takeOverAccounts";
import { setGlobalTimeZone } from "../config/timeZones";
import { runUnloggedOnFencedServer } from "../connections/unlogged";
import { getMyCnfOption } from "../config/userOption";

const CLOSE_TIMEOUT_MS = 30_000;

/** mysqld started on its data, but a later step failed, and mysqld was killed. */
export class StartupStepFailed extends Error {}

interface StartupStep {
  /** Completes the sentence "startup failed while ...". */
  readonly activity: string;
  run(server: MysqldServer, userConfig: string): Promise<void>;
}

const COMMON_STEPS: readonly StartupStep[] = [
  { activity: "excluding memory from core dumps", run: excludeMemoryFromCoreDumps },
  // Before encryption: a plain `mysql` tablespace is the evidence that an earlier release skipped this step.
  {
    activity: "updating the restored accounts",
    run: async (server) => takeOverRestoredAccounts(server, await hasServedCluster(server)),
  },
  // Before encryption, which computes generated values again.
  { activity: "setting the time zone", run: applyTimeZone },
  {
    activity: "encrypting the data",
    run: async (server) => server.keyring && encryptExistingData(server, await hasServedCluster(server)),
  },
  { activity: "removing unencrypted temporary files and query logs", run: removePlainFiles },
  { activity: "exempting the agent's accounts from password policies", run: exemptOwnAccounts },
  { activity: "setting the options of this MySQL series", run: applyMysqlSeriesOptions },
  { activity: "reading the withdrawn accounts", run: (server) => server.withdrawals.onMysqldStarted() },
  { activity: "opening the agent's sessions", run: openSessions },
  { activity: "setting the options that my.cnf lacks", run: setMissingOptions },
];

/** Exists from before mysqld is launched until the last step has succeeded, and survives the agent. */
const pendingFile = ({ options }: MysqldServer): string =>
  join(options.paths.runDirectory, "startup-pending");

export const markStartupPending = (server: MysqldServer): Promise<void> => writeFile(pendingFile(server), "");

/** Runs all steps on a mysqld that this agent has just launched. @throws StartupStepFailed */
export function completeMysqldStartup(server: MysqldServer, userConfig: string): Promise<void> {
  const check = { activity: "checking that mysqld refuses clients", run: assertClosed };
  return runSteps(server, userConfig, [check, ...COMMON_STEPS, ROTATION]);
}

const ROTATION: StartupStep = { activity: "rotating the master key", run: rotateMasterKey };

/** Whether a previous agent left the startup of the running mysqld unfinished. */
export const isStartupUnfinished = (server: MysqldServer): boolean =>
  !server.isStartupComplete && existsSync(pendingFile(server));

/**
 * Closes a running mysqld to clients and completes its startup without restarting it.
 * @param stopApplying stops replicated changes in the way of the topology. @throws StartupStepFailed
 */
export async function resumeMysqldStartup(
  server: MysqldServer,
  stopApplying: () => Promise<void>,
): Promise<void> {
  server.options.log("completing the startup that a previous agent left unfinished");
  const close = async (): Promise<void> => {
    await server.waitForKilledStatements();
    await closeMysqldToClients(server, "control", CLOSE_TIMEOUT_MS);
    await stopApplying();
    const statements = ["SET GLOBAL event_scheduler=OFF", "SET GLOBAL super_read_only=ON"];
    await server.session("control").batch(statements, CLOSE_TIMEOUT_MS);
  };
  // A mysqld that has run for long lacks the key for a rotation that was requested after its launch.
  const rotation = existsSync(pendingFile(server)) ? [ROTATION] : [];
  const steps = [{ activity: "closing mysqld to clients", run: close }, ...COMMON_STEPS, ...rotation];
  await runSteps(server, (await readStartupUserConfig(server.configFile)) ?? "", steps);
}

async function runSteps(
  server: MysqldServer,
  userConfig: string,
  steps: readonly StartupStep[],
): Promise<void> {
  for (const { activity, run } of [...steps, { activity: "recording its result", run: recordCompletion }])
    await run(server, userConfig).catch((error: unknown) => abortMysqldStartup(server, activity, error));
  server.startupFailure = undefined;
  server.isStartupComplete = true;
}

/** Records the failure for the status, and kills mysqld. @throws StartupStepFailed */
export async function abortMysqldStartup(
  server: MysqldServer,
  activity: string,
  cause: unknown,
): Promise<never> {
  server.startupFailure = `startup failed while ${activity}: ${redactMysqlError(getErrorMessage(cause))}`;
  await server.kill();
  await server.waitUntilExited();
  throw new StartupStepFailed(server.startupFailure, { cause });
}

/**
 * Whether a primary of this cluster has committed to these data. A restore gives the cluster a new ID, and
 * the controller may still name the previous one, so only the volume's own record counts after a restore.
 */
async function hasServedCluster(server: MysqldServer): Promise<boolean> {
  const { executed } = await server.session("control").row("SELECT @@global.gtid_executed executed");
  const gtids = parseGtidSet(stripGtidWhitespace(executed));
  const ids = [
    server.options.hostState.durable.clusterId,
    ...(hasAccountsFromBackup(server) ? [] : server.clusterIds),
  ];
  return ids.some((id) => gtids.has(id));
}

const FENCE_SETTINGS_QUERY =
  "SELECT @@global.super_read_only super_read_only, @@global.offline_mode offline_mode, 1 - @@global.rpl_semi_sync_source_enabled no_semi_sync, @@global.gtid_mode = 'ON' gtid_mode, 1 - @@global.persisted_globals_load no_persisted";

async function assertClosed(server: MysqldServer): Promise<void> {
  const open = listUnsafeStartupSettings(await server.session("control").row(FENCE_SETTINGS_QUERY));
  if (open.length > 0)
    throw new Error(
      `mysqld was killed because it started with unsafe settings; failed checks: ${open.join(", ")}`,
    );
}

async function exemptOwnAccounts(server: MysqldServer): Promise<void> {
  const own = listAgentAccounts(await server.options.secrets());
  const bound = await server.session("control").query(buildNonExemptAccountsQuery(own));
  if (bound.length > 0) await runUnloggedOnFencedServer(server, [buildPolicyExemptionSql(own, bound)]);
}

async function applyTimeZone(server: MysqldServer, userConfig: string): Promise<void> {
  const zone = getMyCnfOption(userConfig, "default_time_zone");
  if (zone === undefined) return;
  const refused = await setGlobalTimeZone(server.session("control"), zone, (statements) =>
    runUnloggedOnFencedServer(server, statements),
  );
  if (refused !== undefined)
    server.rejectedOptions = { ...server.rejectedOptions, default_time_zone: refused };
}

async function openSessions(server: MysqldServer): Promise<void> {
  await server.readMembersPort("control");
  await server.openSessions(["control", "fence", "nudge0"]);
  server.keepSessions("replica");
}

/**
 * A pod that still mounts the ConfigMap finds none of a Secret's dynamic options in it. They must be set before
 * the first client connects, because a session keeps the values that it started with.
 */
export async function setMissingOptions(
  server: Pick<MysqldServer, "onlineOptionNames" | "setOnlineOptions">,
  userConfig: string,
): Promise<void> {
  if (server.onlineOptionNames.some((name) => getMyCnfOption(userConfig, name) === undefined))
    await server.setOnlineOptions();
}

async function recordCompletion(server: MysqldServer, userConfig: string): Promise<void> {
  const { datadir } = server.options.paths;
  // A redo log without checksums needs the previous options until its pages are written (redoChecksums.ts).
  if (buildRedoChecksumArgs(await readLastGoodConfig(datadir)).length === 0)
    await saveLastGoodConfig(datadir, userConfig).catch(() => undefined); // A full volume must not prevent a start.
  await rm(pendingFile(server), { force: true });
}

export function listUnsafeStartupSettings(row: SqlRow): string[] {
  return Object.entries(row)
    .filter(([, value]) => Number(value) !== 1)
    .map(([name]) => name);
}
