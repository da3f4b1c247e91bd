/** Arms a newly elected leader: makes its mysqld durable and semi-synchronous before it can write (I5). */
import type { GtidText } from "../../../../api/mysql/gtid";
import type { RaftTerm } from "../../core/types";
import { acceptNewReplicationPassword } from "../../../accounts/system/systemAccounts";
import { hasForeignGrantTables } from "../../../mysqld/credentials/foreignTables";
import {
  dropShadowingAccountsLocally,
  buildFindShadowingAccountsSql,
} from "../../../accounts/system/shadowingAccounts";
import type { MysqldServer } from "../../../mysqld/server";
import { getMysqlErrorNumber, type SqlRow } from "../../../mysqld/connections/session";
import {
  FULL_DURABILITY_SQL,
  buildExcludedAddressesQuery,
  SEMI_SYNC_SETTINGS_QUERY,
  buildReadmitAddressSql,
  getReplicationAccount,
  buildWaitForGtidsQuery,
} from "../../../mysqld/sql";
import { SITE_TABLE_EXISTS_SQL } from "../../../replicaCluster/sql";
import { runUnloggedInAction, type MysqldActionHandler, type MysqldActionContext } from "./context";
import { GTID_ARRIVAL_TIMEOUT_S } from "./receiver";
import { configureSemiSyncSource } from "./setAcks";

type BatchResults = readonly (readonly SqlRow[])[];

export const armSemiSyncPrimary: MysqldActionHandler<"arm"> = async (context, { requiredAcks }) => {
  const { server, monitor, term } = context;
  server.quiesced = server.isSwitchingOver = false;
  await armAndAdmit(context, requiredAcks).catch((error: unknown) => restartIfForeign(context, error));
  server.hasBarrierStarted = false;
  monitor.start(term);
  return { type: "armed", term };
};

const buildCheckQueries = (username: string): string[] => [
  buildExcludedAddressesQuery(username),
  SITE_TABLE_EXISTS_SQL,
  buildFindShadowingAccountsSql(username),
];

/**
 * Runs the arming queries before writers are blocked, so that mysqld has the tables open and the agent has
 * its row parsers cached. Never rejects.
 */
export async function warmUpPromotionQueries(server: MysqldServer): Promise<void> {
  const runQueries = async (): Promise<void> => {
    const { username } = getReplicationAccount(await server.options.secrets());
    await server.session("arm").batch([...buildCheckQueries(username), SEMI_SYNC_SETTINGS_QUERY]);
  };
  await runQueries().catch(() => undefined);
}

/** The prefetched results and their term. They resolve to undefined if the prefetch failed. */
const prefetched = new WeakMap<
  MysqldServer,
  { readonly term: RaftTerm; readonly results: Promise<BatchResults | undefined> }
>();

/**
 * Runs the arming queries during the election, as soon as the quiesced primary's last commit has been
 * applied.
 */
export function prefetchPromotionChecks(server: MysqldServer, term: RaftTerm, last: GtidText): void {
  const runQueries = async (): Promise<BatchResults | undefined> => {
    const { username } = getReplicationAccount(await server.options.secrets());
    const statements = [buildWaitForGtidsQuery(last, GTID_ARRIVAL_TIMEOUT_S), ...buildCheckQueries(username)];
    const [[waited] = [], ...results] = await server.session("arm").batch(statements);
    return Number(waited?.["late"]) === 0 ? results : undefined;
  };
  prefetched.set(server, { term, results: runQueries().catch(() => undefined) });
}

/**
 * Loading another server's dump can destroy the grant tables, and only a restart repairs them (serve.ts).
 * Without one, this member would fail after every election. @throws `error`, or why mysqld was killed
 */
async function restartIfForeign({ server, session }: MysqldActionContext, error: unknown): Promise<never> {
  if (getMysqlErrorNumber(error) === undefined || !(await hasForeignGrantTables(server, session)))
    throw error;
  await server.kill();
  throw new Error(
    "the grant tables were overwritten with another server's; mysqld was killed so that its restart repairs them",
  );
}

/**
 * Also readmits the members that this one, or its donor, excluded as an earlier primary; the core repeats the
 * exclusions that still apply. These statements are unlogged, so they wait for no replica, and they leave
 * offline_mode and read_only on. Finally it adds a replication password that other members have but this
 * mysqld does not.
 */
async function armAndAdmit(context: MysqldActionContext, k: number): Promise<void> {
  const { server, session } = context;
  const { username } = getReplicationAccount(await server.options.secrets());
  const run = async (statements: readonly string[]): Promise<void> => {
    await context.query("SET GLOBAL super_read_only=OFF");
    await runUnloggedInAction(context, statements);
  };
  const prefetch = prefetched.get(server);
  const known =
    prefetch?.term === context.term && server.fullyAppliedTerm === context.term
      ? await prefetch.results
      : undefined;
  context.throwIfSuperseded();
  const settings = [...FULL_DURABILITY_SQL, "SET GLOBAL rpl_semi_sync_replica_enabled=OFF"];
  const results = await configureSemiSyncSource(context, k, [
    ...(known ? [] : buildCheckQueries(username)),
    ...settings,
  ]);
  const [rows = [], site = [], shadowingAccounts = []] = known ?? results;
  server.hasSiteTable = site.length > 0;
  if (rows.length > 0) await run(rows.map(({ host }) => buildReadmitAddressSql(username, String(host))));
  await dropShadowingAccountsLocally(server, { username, shadowingAccounts }, run);
  await acceptNewReplicationPassword(server, session, (statement) => run([statement]));
}
