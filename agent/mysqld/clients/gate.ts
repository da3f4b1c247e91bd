/** Closes mysqld to clients: the common part of fence, drain and quiesce. */
import type { MysqldServer } from "../server";
import { killMysqlConnection } from "../connections/session";
import {
  selectClientSessions,
  parseProcesslistRow,
  countSessionsWaitingForAcks,
  NON_CLIENT_USERNAMES,
  type ProcesslistRow,
} from "./processlist";
import { listAgentUsernames } from "../sql";

const PROCESSLIST_QUERY = "SHOW PROCESSLIST";

export const readAgentUsernames = async ({ options }: MysqldServer): Promise<string[]> =>
  listAgentUsernames(await options.secrets());

/** Omits the sessions of agents and replicas. */
export const filterClientSessions = async (
  server: MysqldServer,
  sessions: readonly ProcesslistRow[],
): Promise<ProcesslistRow[]> => selectClientSessions(sessions, await readAgentUsernames(server));

/** Sessions that offline_mode has disconnected stay listed as "Killed" until they exit. */
export const isSessionNotKilled = ({ command }: ProcesslistRow): boolean => command !== "Killed";

/**
 * Sets offline_mode, then kills the sessions that it spares: those with SUPER or CONNECTION_ADMIN (mysql.md,
 * Waiting commits). Never waits for commits. Returns the remaining sessions.
 * @throws QueryTimeoutError if any one step takes longer than `limitMs`
 */
export async function closeMysqldToClients(
  server: MysqldServer,
  purpose: string,
  limitMs: number,
): Promise<ProcesslistRow[]> {
  const session = server.session(purpose);
  // Avoid a repeated SET: each one disconnects all sessions that are logging in, possibly an agent's.
  const [mode, before = []] = await session.batch(
    ["SELECT @@global.offline_mode offline", PROCESSLIST_QUERY],
    limitMs,
  );
  const isClosed = Number(mode?.[0]?.["offline"]) === 1;
  const rows = isClosed
    ? before
    : (await session.batch(["SET GLOBAL offline_mode=ON", PROCESSLIST_QUERY], limitMs))[1];
  const sessions = (rows ?? []).map(parseProcesslistRow);
  const clients = await filterClientSessions(server, sessions);
  if (clients.length === 0) return sessions;
  for (const { id } of clients.filter(isSessionNotKilled)) {
    await killMysqlConnection((sql) => session.query(sql, limitMs), id);
  }
  return server.processlist(purpose, limitMs);
}

/**
 * Whether no client can write and no commit is waiting. Only then is it safe to disable semi-sync or send
 * SIGTERM, either of which would confirm waiting commits (mysql.md, Waiting commits). With `gate`,
 * offline_mode must also be on.
 * @throws QueryTimeoutError
 */
export async function isMysqldFenced(
  server: MysqldServer,
  purpose: string,
  { gate = false, limitMs = server.limits.readOnlyTimeoutMs } = {},
): Promise<boolean> {
  const row = await server
    .session(purpose)
    .row(
      "SELECT @@global.super_read_only ro, @@global.offline_mode offline, @@global.rpl_semi_sync_source_enabled semi",
      limitMs,
    );
  if (Number(row["ro"]) !== 1 || (gate && Number(row["offline"]) !== 1)) return false;
  const all = await server.processlist(purpose, limitMs);
  // A committing applier shows the same state as a waiting commit, but without semi-sync it is not waiting.
  const relevant =
    Number(row["semi"]) === 0 ? all.filter(({ user }) => !NON_CLIENT_USERNAMES.includes(user)) : all;
  return countSessionsWaitingForAcks(relevant) === 0;
}
