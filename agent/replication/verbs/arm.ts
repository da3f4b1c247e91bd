/** Makes the winner durable and semi-synchronous, before it can write (I5). */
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
 * Asks what `arm` will ask, while writers do not wait yet: the second time mysqld has the tables open, and
 * this agent its readers of the rows. Never rejects.
 */
export async function rehearseArm(server: Server): Promise<void> {
  const ask = async (): Promise<void> => {
    const { username } = replicationAccount(await server.options.secrets());
    await server.session("arm").batch([...looksFor(username), READ_SEMI_SYNC]);
  };
  await ask().catch(() => undefined);
}

/** By the term for which they were asked; undefined: in vain. */
const early = new WeakMap<Server, { readonly term: Term; readonly answers: Promise<Answers | undefined> }>();

/** Asks it beside the election, as soon as the last commit of the primary that has closed is executed. */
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
 * After a dump of another server mysqld may have no tables of accounts any more, and gets them back when it
 * starts (serve.ts). Else this member would fail in every election. @throws `error`, or why mysqld was killed
 */
async function restartIfForeign({ server, session }: VerbContext, error: unknown): Promise<never> {
  if (errorNumber(error) === undefined || !(await hasForeignTables(server, session))) throw error;
  await server.kill();
  throw new Error("the tables of accounts are another server's: mysqld was killed, and makes them again");
}

/**
 * Readmits members that this one, or its donor, excluded when it led before; the core excludes again those
 * that it still does not want. Without the binary log, so that it waits for nobody, with offline_mode and
 * read_only as they are. Also lets in members that know only a password that this mysqld does not have yet.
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
