/**
 * Starts mysqld on an existing data directory and waits until the agent can log in, or reports why it cannot.
 */
import { unlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { errorText } from "../../api/kinds/errorText";
import { sleep } from "../sleep";
import { startFailure } from "../../api/wire/startFailure";
import { NO_TIME_ZONE, WITHOUT_AIO } from "./config";
import { exemptFromPolicies } from "./accountPolicies";
import { readLastGood } from "./lastGoodOptions";
import { readsBothKinds } from "./redoChecksums";
import type { Server } from "./server";
import { ACCESS_DENIED, errorNumber } from "./session";
import { admitMembers, hasEntrance } from "./entrance";
import { addPassword, ownAccounts, restoreOwnAccounts, replicationAccount } from "./sql";

const POLL_MS = 15;
/** The time for the supervisor to read the last lines of mysqld's error log. */
const LOG_MS = 100;

/** Login errors: wrong or expired password, locked account, or too many sessions. */
const REFUSED: readonly (number | undefined)[] = [ACCESS_DENIED, 1862, 1820, 3118, 3955, 1203, 1226];
const isRefused = (error: unknown): boolean => REFUSED.includes(errorNumber(error));

/**
 * All pods on a node share its asynchronous I/O slots (fs.aio-max-nr, 65,536). Two mysqlds with 64 read and
 * 64 write threads use them all, and the next one fails to start. InnoDB also works without native AIO.
 */
const NO_AIO = /io_setup\(\) failed|AIO sub-system/;

/** mysqld exited unexpectedly before the agent could log in. */
export class EndedEarly extends Error {}

/**
 * Loading a dump of all databases while ignoring errors replaces MySQL's grant tables, after which mysqld
 * fails to start or cannot read them all. This flag makes it recreate them.
 */
const TABLES_ANEW = "--upgrade=FORCE";
const lacksTables = (error: unknown): boolean =>
  error instanceof EndedEarly && /MySQL upgrade procedure|privilege (tables|system)/.test(error.message);

/**
 * Resolves when the agent has logged in.
 * @throws MysqldExitedEarlyError; Error if mysqld was killed or still rejects the login after a repair
 */
export async function serve(server: Server): Promise<void> {
  const mendedBy =
    (...more: readonly string[]) =>
    (error: unknown): Promise<void> => {
      if (!isRefused(error) && !lacksTables(error)) throw error;
      return serveWithSecret(server, errorText(error), more);
    };
  await serveOnce(server).catch(mendedBy()).catch(mendedBy(TABLES_ANEW));
}

async function serveOnce(server: Server, ...more: readonly string[]): Promise<void> {
  await start(server, more).catch((error: unknown) => {
    if (!(error instanceof EndedEarly && NO_AIO.test(error.message))) throw error;
    server.options.log(
      "the node has no asynchronous I/O slots left (fs.aio-max-nr); starting mysqld without native AIO",
      {
        why: error.message,
      },
    );
    return start(server, [...more, WITHOUT_AIO]);
  });
}

async function start(server: Server, more: readonly string[]): Promise<void> {
  // Scheduled events run only on a writable primary (eventScheduler.ts), whatever the user's my.cnf says.
  const own = [`--defaults-file=${server.configFile}`, "--event-scheduler=OFF", NO_TIME_ZONE];
  const before = await readLastGood(server.options.paths.datadir);
  await server.launch("serve", [...own, ...readsBothKinds(before), ...more]);
  await reachable(server);
}

/**
 * Restarts a mysqld that rejects the agent, and adds the Secret's password to the agents' accounts. This is
 * needed if the Secret was changed while this member was down, or was recreated: the member could never
 * replicate the new password from the primary. It is also needed if the accounts have expired or a dump
 * removed them, so that no member can become primary. As at first boot, the statements are the same on every
 * member and are not logged.
 */
async function serveWithSecret(server: Server, why: string, more: readonly string[]): Promise<void> {
  server.options.log(
    "the agent cannot log in to mysqld; restarting mysqld to repair the agent's accounts from the Secret",
    {
      why,
    },
  );
  const secrets = await server.options.secrets();
  const { system } = secrets;
  const own = ownAccounts(secrets);
  const file = join(server.options.paths.run, "passwords.sql");
  const statements = [
    "SET sql_log_bin=0",
    ...restoreOwnAccounts(secrets),
    ...(hasEntrance(await server.userConfig()) ? [admitMembers(replicationAccount(secrets))] : []),
    addPassword(system, "localhost"),
    addPassword(replicationAccount(secrets), "%"),
    exemptFromPolicies(
      own,
      own.accounts.map(({ username: user, host }) => ({ user, host })),
    ),
  ];
  await server.kill();
  await server.gone();
  await writeFile(file, `${statements.join(";\n")};\n`, { mode: 0o600 });
  try {
    await serveOnce(server, `--init-file=${file}`, ...more);
  } finally {
    await unlink(file);
  }
}

/**
 * There is no timeout, because crash recovery can take long. The wait fails if mysqld exits or rejects the
 * login.
 */
async function reachable(server: Server): Promise<void> {
  for (;;) {
    try {
      await server.session("control").query("SELECT 1");
      return;
    } catch (error) {
      if (isRefused(error)) throw error;
    }
    if (server.runningPid === undefined) throw await whyEnded(server, "mysqld exited during startup");
    await sleep(POLL_MS);
  }
}

/** Call this after mysqld has exited. If the exit was unexpected, the error quotes mysqld's error log. */
export async function whyEnded(server: Server, what: string): Promise<Error> {
  await server.gone();
  await sleep(LOG_MS);
  const { lastExit, complaints = [] } = await server.state();
  if (lastExit?.wanted === true) return new Error(`${what}: it was killed`);
  const how = lastExit?.signal ?? `exit code ${lastExit?.code}`;
  return new EndedEarly(`${what}: ${startFailure(complaints) ?? `${how}; see the pod's log for details`}`);
}
