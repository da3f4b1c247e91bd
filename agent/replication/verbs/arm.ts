/** Makes the winner durable and semi-synchronous, before it can write (I5). */
import { admitNewPassword } from "../../systemAccounts/systemAccounts";
import { hasForeignTables } from "../../mysqld/foreignTables";
import { dropRivals, readRivals } from "../../systemAccounts/replicasName";
import type { Server } from "../../mysqld/server";
import { errorNumber } from "../../mysqld/session";
import {
  DURABLE,
  lockedAddresses,
  READ_SEMI_SYNC,
  readmitAddress,
  replicationAccount,
} from "../../mysqld/sql";
import { IS_SITE } from "../../site/sql";
import { unlogged, type Handler, type VerbContext } from "./context";
import { setSemiSync } from "./setAcks";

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
  const [rows = [], site = [], rivals = []] = await setSemiSync(context, k, [
    ...looksFor(username),
    ...DURABLE,
    "SET GLOBAL rpl_semi_sync_replica_enabled=OFF",
  ]);
  server.hasSiteTable = site.length > 0;
  if (rows.length > 0) await run(rows.map(({ host }) => readmitAddress(username, String(host))));
  await dropRivals(server, { username, rivals }, run);
  await admitNewPassword(server, session, (statement) => run([statement]));
}
