/** Closes mysqld to clients: the common part of fence, drain and quiesce. */
import type { Server } from "./server";
import { killOther } from "./session";
import {
  clientsIn,
  processlistRow,
  countWaitingForAcks,
  NOT_CLIENTS,
  type ProcesslistRow,
} from "./processlist";
import { usernamesOf } from "./sql";

const LIST = "SHOW PROCESSLIST";

/** Names of the accounts that agents and replicas log in with. */
export const ownUsernames = async ({ options }: Server): Promise<string[]> =>
  usernamesOf(await options.secrets());

/** Sessions of clients, not of agents or replicas. */
export const clientsAmong = async (
  server: Server,
  sessions: readonly ProcesslistRow[],
): Promise<ProcesslistRow[]> => clientsIn(sessions, await ownUsernames(server));

/** Most have been cut by offline_mode, and are on their way out. */
export const stays = ({ command }: ProcesslistRow): boolean => command !== "Killed";

/**
 * offline_mode=ON, then KILL for sessions that it does not cut (root: SUPER and CONNECTION_ADMIN pass it;
 * mysql.md, Waiting commits). Never waits for commits. Returns the remaining sessions. `limitMs`: of each
 * step.
 * @throws TimedOut when the server does not confirm a step within the limit.
 */
export async function closeGate(server: Server, purpose: string, limitMs: number): Promise<ProcesslistRow[]> {
  const session = server.session(purpose);
  // Each SET cuts every session that has not logged in yet, possibly an agent's: once is enough.
  const [mode, before = []] = await session.batch(["SELECT @@global.offline_mode offline", LIST], limitMs);
  const isClosed = Number(mode?.[0]?.["offline"]) === 1;
  const rows = isClosed ? before : (await session.batch(["SET GLOBAL offline_mode=ON", LIST], limitMs))[1];
  const there = (rows ?? []).map(processlistRow);
  const left = await clientsAmong(server, there);
  if (left.length === 0) return there;
  for (const { id } of left.filter(stays)) {
    await killOther((sql) => session.query(sql, limitMs), id);
  }
  return server.processlist(purpose, limitMs);
}

/**
 * Whether no client can write and no commit waits: only then may semi-sync go off, or SIGTERM come, since
 * waiting clients would get an OK (mysql.md, Waiting commits). `gate`: no client may be able to log in
 * either. @throws TimedOut when the server does not say so in time.
 */
export async function isClosed(
  server: Server,
  purpose: string,
  { gate = false, limitMs = server.limits.readOnlyMs } = {},
): Promise<boolean> {
  const row = await server
    .session(purpose)
    .row(
      "SELECT @@global.super_read_only ro, @@global.offline_mode offline, @@global.rpl_semi_sync_source_enabled semi",
      limitMs,
    );
  if (Number(row["ro"]) !== 1 || (gate && Number(row["offline"]) !== 1)) return false;
  const all = await server.processlist(purpose, limitMs);
  // An applier that commits shows the state of one that waits; without semi-sync it waits for nobody.
  const asked = Number(row["semi"]) === 0 ? all.filter(({ user }) => !NOT_CLIENTS.includes(user)) : all;
  return countWaitingForAcks(asked) === 0;
}
