/** Arms a newly elected leader: makes its mysqld durable and semi-synchronous before it can write (I5). */
import type { GtidText } from "../../../api/mysql/gtid";
import type { Term } from "../../raft/types";
import { admitNewPassword } from "../../systemAccounts/systemAccounts";
import { hasForeignTables } from "../../mysqld/foreignTables";
import { dropRivals, readRivals } from "../../systemAccounts/replicasName";
import type { Server } from "../../mysqld/server";
import { errorNumber, type Row } from "../../mysqld/session";
import {
  DURABLE,
  lockedAddresses,
  READ_SEMI_SYNC,
  readmitAddress,
  replicationAccount,
  untilExecuted,
} from "../../mysqld/sql";
import { IS_SITE } from "../../site/sql";
import { unlogged, type Handler, type VerbContext } from "./context";
import { ARRIVAL_S } from "./receiver";
import { setSemiSync } from "./setAcks";

type Answers = readonly (readonly Row[])[];

export const arm: Handler<"arm"> = async (context, { k }) => {
  const { server, monitor, term } = context;
  server.quiesced = server.handsOver = false;
  await armAndAdmit(context, k).catch((error: unknown) => restartIfForeign(context, error));
  server.barrierBegun = false;
  monitor.start(term);
  return { type: "armed", term };
};

const looksFor = (username: string): string[] => [lockedAddresses(username), IS_SITE, readRivals(username)];

/**
 * Runs the arming queries before writers are blocked, so that mysqld has the tables open and the agent has
 * its row parsers cached. Never rejects.
 */
export async function rehearseArm(server: Server): Promise<void> {
  const ask = async (): Promise<void> => {
    const { username } = replicationAccount(await server.options.secrets());
    await server.session("arm").batch([...looksFor(username), READ_SEMI_SYNC]);
  };
  await ask().catch(() => undefined);
}

/** The prefetched results and their term. They resolve to undefined if the prefetch failed. */
const early = new WeakMap<Server, { readonly term: Term; readonly answers: Promise<Answers | undefined> }>();

/**
 * Runs the arming queries during the election, as soon as the quiesced primary's last commit has been
 * applied.
 */
export function lookEarly(server: Server, term: Term, last: GtidText): void {
  const ask = async (): Promise<Answers | undefined> => {
    const { username } = replicationAccount(await server.options.secrets());
    const asked = [untilExecuted(last, ARRIVAL_S), ...looksFor(username)];
    const [[waited] = [], ...answers] = await server.session("arm").batch(asked);
    return Number(waited?.["late"]) === 0 ? answers : undefined;
  };
  early.set(server, { term, answers: ask().catch(() => undefined) });
}

/**
 * Loading another server's dump can destroy the grant tables, and only a restart repairs them (serve.ts).
 * Without one, this member would fail after every election. @throws `error`, or why mysqld was killed
 */
async function restartIfForeign({ server, session }: VerbContext, error: unknown): Promise<never> {
  if (errorNumber(error) === undefined || !(await hasForeignTables(server, session))) throw error;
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
async function armAndAdmit(context: VerbContext, k: number): Promise<void> {
  const { server, session } = context;
  const { username } = replicationAccount(await server.options.secrets());
  const run = async (statements: readonly string[]): Promise<void> => {
    await context.query("SET GLOBAL super_read_only=OFF");
    await unlogged(context, statements);
  };
  const asked = early.get(server);
  const known =
    asked?.term === context.term && server.wholeIn === context.term ? await asked.answers : undefined;
  context.check();
  const settings = [...DURABLE, "SET GLOBAL rpl_semi_sync_replica_enabled=OFF"];
  const answers = await setSemiSync(context, k, [...(known ? [] : looksFor(username)), ...settings]);
  const [rows = [], site = [], rivals = []] = known ?? answers;
  server.hasSiteTable = site.length > 0;
  if (rows.length > 0) await run(rows.map(({ host }) => readmitAddress(username, String(host))));
  await dropRivals(server, { username, rivals }, run);
  await admitNewPassword(server, session, (statement) => run([statement]));
}
