/**
 * The steps between a running mysqld and one that may serve clients (docs/adr/0041). Every step can be
 * repeated. A failure kills mysqld, so the retry of any topology runs all of them again.
 */
import { existsSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { errorText } from "../../api/kinds/errorText";
import { parseGtidSet } from "../../api/mysql/gtid";
import { isEncrypted } from "../../keyring/volume";
import { createReconciler } from "../reconciler";
import { exemptFromPolicies, readNotExempt } from "./accountPolicies";
import { encryptData, rotateMasterKey } from "./encryptData";
import { closeGate } from "./gate";
import { readLastGood, saveLastGood, startedWith } from "./lastGoodOptions";
import { tellSeriesOptions } from "./ofSeries";
import { readsBothKinds } from "./redoChecksums";
import { clean, withoutValues, type Server } from "./server";
import type { Row } from "./session";
import { ownAccounts } from "./sql";
import { isFromRestore, takeOverAccounts } from "./takeOverAccounts";
import { setTimeZone } from "./timeZones";
import { unlogged } from "./unlogged";
import { userOption } from "./userOption";

const CLOSE_TIMEOUT_MS = 30_000;
const RETRY_MAX_MS = 60_000;

/** mysqld started on its data, but a later step failed, and mysqld was killed. */
export class StartupStepFailed extends Error {}

interface StartupStep {
  /** Completes the sentence "startup failed while ...". */
  readonly activity: string;
  run(server: Server, userConfig: string): Promise<void>;
}

const COMMON_STEPS: readonly StartupStep[] = [
  // Before encryption: a plain `mysql` tablespace is the evidence that an earlier release skipped this step.
  {
    activity: "updating the restored accounts",
    run: async (server) => takeOverAccounts(server, await hasServedCluster(server)),
  },
  {
    activity: "encrypting the data",
    run: async (server) => server.keyring && encryptData(server, await hasServedCluster(server)),
  },
  { activity: "exempting the agent's accounts from password policies", run: exemptOwnAccounts },
  { activity: "setting the options of this MySQL series", run: tellSeriesOptions },
  {
    activity: "setting the time zone",
    run: (server, config) => applyTimeZone(server, config, (statements) => unlogged(server, statements)),
  },
  { activity: "opening the agent's sessions", run: openSessions },
];

/** Exists from before mysqld is launched until the last step has succeeded, and survives the agent. */
const pendingFile = ({ options }: Server): string => join(options.paths.run, "startup-pending");

export const markStartupPending = (server: Server): Promise<void> => writeFile(pendingFile(server), "");

/** Runs all steps on a mysqld that this agent has just launched. @throws StartupStepFailed */
export function completeStartup(server: Server, userConfig: string): Promise<void> {
  const check = { activity: "checking that mysqld refuses clients", run: assertClosed };
  return runSteps(server, userConfig, [check, ...COMMON_STEPS, ROTATION]);
}

const ROTATION: StartupStep = { activity: "rotating the master key", run: rotateMasterKey };

/**
 * Whether a previous agent left the startup of the running mysqld unfinished. Agents up to 0.3.0 write no
 * marker, so their unfinished work is recognised by its results. Reads files only, because a fence may be
 * waiting.
 */
export async function isStartupUnfinished(server: Server): Promise<boolean> {
  if (server.isStartupComplete) return false;
  if (existsSync(pendingFile(server)) || isFromRestore(server)) return true;
  return server.keyring !== undefined && !(await isEncrypted(server.options.paths.datadir));
}

/**
 * Closes a running mysqld to clients and completes its startup without restarting it.
 * @param stopApplying stops replicated changes in the way of the topology. @throws StartupStepFailed
 */
export async function resumeStartup(server: Server, stopApplying: () => Promise<void>): Promise<void> {
  server.options.log("completing the startup that a previous agent left unfinished");
  const close = async (): Promise<void> => {
    await server.settled();
    await closeGate(server, "control", CLOSE_TIMEOUT_MS);
    await stopApplying();
    const statements = ["SET GLOBAL event_scheduler=OFF", "SET GLOBAL super_read_only=ON"];
    await server.session("control").batch(statements, CLOSE_TIMEOUT_MS);
  };
  // A mysqld that has run for long lacks the key for a rotation that was requested after its launch.
  const rotation = existsSync(pendingFile(server)) ? [ROTATION] : [];
  const steps = [{ activity: "closing mysqld to clients", run: close }, ...COMMON_STEPS, ...rotation];
  await runSteps(server, (await startedWith(server.configFile)) ?? "", steps);
}

/**
 * Repeats, in the background, the steps that only set variables. An earlier release may have skipped them
 * without leaving evidence, and they are safe while mysqld serves clients.
 */
export function reapplyStartupSettings(server: Server): void {
  const apply = async (pid: number | undefined): Promise<void> => {
    if (pid !== server.runningPid) return;
    const started = (await startedWith(server.configFile)) ?? "";
    await tellSeriesOptions(server, `${started}\n${await server.userConfig()}`);
    await applyTimeZone(server, started, () =>
      Promise.reject(new Error("the primary has not loaded the time zone tables yet")),
    );
  };
  createReconciler({
    apply,
    same: Object.is,
    everyMs: 0,
    retryMaxMs: RETRY_MAX_MS,
    onError: (error) =>
      server.options.log("failed to apply the startup settings", { error: errorText(error) }),
  }).want(server.runningPid);
}

async function runSteps(server: Server, userConfig: string, steps: readonly StartupStep[]): Promise<void> {
  for (const { activity, run } of [...steps, { activity: "recording its result", run: recordCompletion }])
    await run(server, userConfig).catch((error: unknown) => abortStartup(server, activity, error));
  server.startupFailure = undefined;
  server.isStartupComplete = true;
}

/** Records the failure for the status, and kills mysqld. @throws StartupStepFailed */
export async function abortStartup(server: Server, activity: string, cause: unknown): Promise<never> {
  server.startupFailure = `startup failed while ${activity}: ${withoutValues(errorText(cause))}`;
  await server.kill();
  await server.gone();
  throw new StartupStepFailed(server.startupFailure, { cause });
}

/**
 * Whether a primary of this cluster has committed to these data. A restore gives the cluster a new ID, and
 * the controller may still name the previous one, so only the volume's own record counts after a restore.
 */
async function hasServedCluster(server: Server): Promise<boolean> {
  const { executed } = await server.session("control").row("SELECT @@global.gtid_executed executed");
  const gtids = parseGtidSet(clean(executed));
  const ids = [server.options.host.durable.clusterId, ...(isFromRestore(server) ? [] : server.clusterIds)];
  return ids.some((id) => gtids.has(id));
}

const CLOSED =
  "SELECT @@global.super_read_only super_read_only, @@global.offline_mode offline_mode, 1 - @@global.rpl_semi_sync_source_enabled no_semi_sync, @@global.gtid_mode = 'ON' gtid_mode, 1 - @@global.persisted_globals_load no_persisted";

async function assertClosed(server: Server): Promise<void> {
  const open = openSettings(await server.session("control").row(CLOSED));
  if (open.length > 0)
    throw new Error(
      `mysqld was killed because it started with unsafe settings; failed checks: ${open.join(", ")}`,
    );
}

async function exemptOwnAccounts(server: Server): Promise<void> {
  const own = ownAccounts(await server.options.secrets());
  const bound = await server.session("control").query(readNotExempt(own));
  if (bound.length > 0) await unlogged(server, [exemptFromPolicies(own, bound)]);
}

async function applyTimeZone(
  server: Server,
  userConfig: string,
  loadTables: (statements: readonly string[]) => Promise<void>,
): Promise<void> {
  const zone = userOption(userConfig, "default_time_zone");
  if (zone === undefined) return;
  const refused = await setTimeZone(server.session("control"), zone, loadTables);
  if (refused !== undefined) server.refusedOptions = { ...server.refusedOptions, default_time_zone: refused };
}

async function openSessions(server: Server): Promise<void> {
  await server.readMembersPort("control");
  await server.openSessions(["control", "fence", "nudge0"]);
  server.keepSessions("replica");
}

async function recordCompletion(server: Server, userConfig: string): Promise<void> {
  const { datadir } = server.options.paths;
  // A redo log without checksums needs the previous options until its pages are written (redoChecksums.ts).
  if (readsBothKinds(await readLastGood(datadir)).length === 0)
    await saveLastGood(datadir, userConfig).catch(() => undefined); // A full volume must not prevent a start.
  await rm(pendingFile(server), { force: true });
}

export function openSettings(row: Row): string[] {
  return Object.entries(row)
    .filter(([, value]) => Number(value) !== 1)
    .map(([name]) => name);
}
