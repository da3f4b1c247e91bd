/**
 * Starts mysqld on an existing data directory and waits until the agent can log in, or reports why it cannot.
 */
import { unlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { UNKNOWN_ACCOUNT_ERRORS } from "../../../api/mysql/loginErrors";
import { parseCopyLine } from "../../../api/plan/copiedAccounts";
import { getErrorMessage } from "../../../utils/errorMessage";
import { sleep } from "../../runtime/sleep";
import { OUT_OF_MEMORY_EXIT, summariseStartFailure } from "../../../api/wire/startFailure";
import { SYSTEM_TIME_ZONE_FLAG, DISABLE_NATIVE_AIO_FLAG } from "../config/config";
import { buildPolicyExemptionSql } from "../credentials/accountPolicies";
import { SET_SESSION_OPTIONS_SQL } from "../connections/connect";
import { buildLockCopiedAccountsSql, buildRevokeBypassSql } from "../credentials/lockAccounts";
import { buildResetAgentPasswordsSql } from "../credentials/restoredAccounts";
import { mustAwaitSource, readAccountLockScope } from "../credentials/takeOverAccounts";
import { readLastGoodConfig } from "../config/lastGoodOptions";
import { buildRedoChecksumArgs } from "../config/redoChecksums";
import type { MysqldServer } from "../server";
import { getMysqlErrorNumber } from "../connections/session";
import { buildReplicationPortGrantSql } from "../connections/replicationPort";
import {
  buildAddPasswordSql,
  listAgentAccounts,
  buildRecreateAgentAccountsSql,
  getReplicationAccount,
} from "../sql";
import { buildIsCopyPendingSql } from "../withdrawal/copiedAccounts";

const POLL_MS = 15;
/** The time for the supervisor to read the last lines of mysqld's error log. */
const LOG_READ_DELAY_MS = 100;

/** Login errors: wrong or expired password, missing or locked account, or too many sessions. */
const LOGIN_ERRORS = [...UNKNOWN_ACCOUNT_ERRORS, 1862, 1820, 3118, 3955, 1203, 1226];
const isLoginRejected = (error: unknown): boolean => LOGIN_ERRORS.includes(getMysqlErrorNumber(error));

/**
 * All pods on a node share its asynchronous I/O slots (fs.aio-max-nr, 65,536). Two mysqlds with 64 read and
 * 64 write threads use them all, and the next one fails to start. InnoDB also works without native AIO.
 */
const AIO_EXHAUSTED = /io_setup\(\) failed|AIO sub-system/;

export class MysqldExitedEarlyError extends Error {}

export class MysqldOutOfMemoryError extends MysqldExitedEarlyError {}

/**
 * Loading a dump of all databases while ignoring errors replaces MySQL's grant tables, after which mysqld
 * fails to start or cannot read them all. This flag makes it recreate them.
 */
const FORCE_UPGRADE_FLAG = "--upgrade=FORCE";
const isMissingGrantTables = (error: unknown): boolean =>
  error instanceof MysqldExitedEarlyError &&
  /MySQL upgrade procedure|privilege (tables|system)/.test(error.message);

/**
 * Resolves when the agent has logged in.
 * @throws MysqldExitedEarlyError; Error if mysqld was killed or still rejects the login after a repair
 */
export async function startMysqldAndLogIn(server: MysqldServer): Promise<void> {
  const repairWith =
    (...extraArgs: readonly string[]) =>
    (error: unknown): Promise<void> => {
      if (!isLoginRejected(error) && !isMissingGrantTables(error)) throw error;
      return restartWithRepairedAccounts(server, getErrorMessage(error), extraArgs);
    };
  const restricting = await buildRestrictRestoredAccountsSql(server);
  const started =
    restricting.length > 0 ? startWithRepairedAccounts(server, []) : startWithStatements(server, [], []);
  await started.catch(repairWith()).catch(repairWith(FORCE_UPGRADE_FLAG));
}

async function startWithAioFallback(server: MysqldServer, ...extraArgs: readonly string[]): Promise<void> {
  await start(server, extraArgs).catch((error: unknown) => {
    if (!(error instanceof MysqldExitedEarlyError && AIO_EXHAUSTED.test(error.message))) throw error;
    server.options.log(
      "the node has no asynchronous I/O slots left (fs.aio-max-nr); starting mysqld without native AIO",
      { why: error.message },
    );
    return start(server, [...extraArgs, DISABLE_NATIVE_AIO_FLAG]);
  });
}

async function start(server: MysqldServer, extraArgs: readonly string[]): Promise<void> {
  // Scheduled events run only on a writable primary (eventScheduler.ts), whatever the user's my.cnf says.
  const own = [`--defaults-file=${server.configFile}`, "--event-scheduler=OFF", SYSTEM_TIME_ZONE_FLAG];
  const before = await readLastGoodConfig(server.options.paths.datadir);
  await server.launch("serve", [...own, ...buildRedoChecksumArgs(before), ...extraArgs]);
  await waitForLogin(server);
}

/**
 * Restarts a mysqld that rejects the agent, and adds the Secret's password to the agents' accounts. This is
 * needed if the Secret was changed while this member was down, or was recreated: the member could never
 * replicate the new password from the primary. It is also needed if the accounts have expired or a dump
 * removed them, so that no member can become primary. As at first boot, the statements are the same on every
 * member and are not logged.
 */
async function restartWithRepairedAccounts(
  server: MysqldServer,
  why: string,
  extraArgs: readonly string[],
): Promise<void> {
  server.options.log(
    "the agent cannot log in to mysqld; restarting mysqld to repair the agent's accounts from the Secret",
    { why },
  );
  await server.kill();
  await server.waitUntilExited();
  await startWithRepairedAccounts(server, extraArgs);
}

async function startWithRepairedAccounts(server: MysqldServer, extraArgs: readonly string[]): Promise<void> {
  const secrets = await server.options.secrets();
  const { system } = secrets;
  const own = listAgentAccounts(secrets);
  const statements = [
    ...buildRecreateAgentAccountsSql(secrets),
    buildReplicationPortGrantSql(getReplicationAccount(secrets)),
    buildAddPasswordSql(system, "localhost"),
    buildAddPasswordSql(getReplicationAccount(secrets), "%"),
    buildPolicyExemptionSql(
      own,
      own.accounts.map(({ username: user, host }) => ({ user, host })),
    ),
    ...(await buildRestrictRestoredAccountsSql(server)),
  ];
  await startWithStatements(server, statements, extraArgs);
}

/** Returns no statements unless the data has just been restored, with accounts that must not log in. */
async function buildRestrictRestoredAccountsSql(server: MysqldServer): Promise<string[]> {
  const lockScope = await readAccountLockScope(server);
  if (!lockScope && !(await mustAwaitSource(server))) return [];
  const secrets = await server.options.secrets();
  return [
    SET_SESSION_OPTIONS_SQL,
    ...buildResetAgentPasswordsSql(secrets),
    ...(lockScope ? buildLockCopiedAccountsSql(secrets, lockScope) : buildRevokeBypassSql(secrets)),
  ];
}

/** Only the data shows whether a copy of a cluster has locked its accounts yet, so mysqld decides at every start. */
async function buildRestrictCopiedClusterSql(server: MysqldServer): Promise<string[]> {
  const copyId = parseCopyLine(await server.userConfig());
  if (copyId === undefined) return [];
  const secrets = await server.options.secrets();
  return [SET_SESSION_OPTIONS_SQL, ...buildRevokeBypassSql(secrets, buildIsCopyPendingSql(copyId))];
}

/**
 * mysqld runs the statements, unlogged, before it accepts connections. `offline_mode` would not keep out an outdated
 * account or password that has CONNECTION_ADMIN.
 */
async function startWithStatements(
  server: MysqldServer,
  requested: readonly string[],
  extraArgs: readonly string[],
): Promise<void> {
  const statements = [...requested, ...(await buildRestrictCopiedClusterSql(server))];
  if (statements.length === 0) return startWithAioFallback(server, ...extraArgs);
  const file = join(server.options.paths.runDirectory, "passwords.sql");
  await writeFile(file, `${["SET sql_log_bin=0", ...statements].join(";\n")};\n`, { mode: 0o600 });
  try {
    await startWithAioFallback(server, `--init-file=${file}`, ...extraArgs);
  } finally {
    await unlink(file);
  }
}

/**
 * There is no timeout, because crash recovery can take long. The wait fails if mysqld exits or rejects the
 * login.
 */
async function waitForLogin(server: MysqldServer): Promise<void> {
  for (;;) {
    try {
      await server.session("control").query("SELECT 1");
      return;
    } catch (error) {
      if (isLoginRejected(error)) throw error;
    }
    if (server.runningPid === undefined)
      throw await buildMysqldExitError(server, "mysqld exited during startup");
    await sleep(POLL_MS);
  }
}

/** Call this after mysqld has exited. If the exit was unexpected, the error quotes mysqld's error log. */
export async function buildMysqldExitError(server: MysqldServer, summary: string): Promise<Error> {
  await server.waitUntilExited();
  await sleep(LOG_READ_DELAY_MS);
  const { lastExit, complaints = [] } = await server.readProcessState();
  await server.corruption.recordFailedStart(complaints);
  if (lastExit?.wanted === true) return new Error(`${summary}: it was killed`);
  if (server.oomKills.isOomKill(lastExit))
    return new MysqldOutOfMemoryError(`${summary}: it ${OUT_OF_MEMORY_EXIT.how}`);
  const exitStatus = lastExit?.signal ?? `exit code ${lastExit?.code}`;
  return new MysqldExitedEarlyError(
    `${summary}: ${summariseStartFailure(complaints) ?? `${exitStatus}; see the pod's log for details`}`,
  );
}
