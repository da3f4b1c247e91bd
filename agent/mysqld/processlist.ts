/** Classifies connected sessions: which ones a fence kills, and which ones wait for an acknowledgement. */

export interface ProcesslistRow {
  readonly id: number;
  readonly user: string;
  /** The address or host name without the port. Empty for the server's own threads. */
  readonly host: string;
  readonly command: string;
  readonly state: string;
}

export function processlistRow(row: Readonly<Record<string, unknown>>): ProcesslistRow {
  const text = (name: string): string => (typeof row[name] === "string" ? row[name] : "");
  const host = text("Host").replace(/:\d+$/, "");
  return { id: Number(row["Id"]), user: text("User"), host, command: text("Command"), state: text("State") };
}

/** The user names of mysqld's own threads and of sessions that have not logged in yet. */
export const NOT_CLIENTS: readonly string[] = ["system user", "event_scheduler", "unauthenticated user"];
const REPLICATION = new Set(["Binlog Dump", "Binlog Dump GTID"]);

export const sendsLog = ({ command }: ProcesslistRow): boolean => REPLICATION.has(command);

/**
 * Returns all sessions except those of the agents, replication and the server itself. Root is included,
 * because offline_mode does not disconnect it (mysql.md, Waiting commits). A session that has not logged in
 * yet may be an agent's, so the fence checks again once no client can write.
 */
export function clientsIn(sessions: readonly ProcesslistRow[], own: readonly string[]): ProcesslistRow[] {
  const spared = new Set([...own, ...NOT_CLIENTS]);
  return sessions.filter((row) => !spared.has(row.user) && !sendsLog(row));
}

/** One waiting session shows the first state and the rest show the second (mysql.md, Waiting commits). */
const WAITING = /waiting for semi-sync ack|waiting for handler commit/i;
export function countWaitingForAcks(sessions: readonly ProcesslistRow[]): number {
  return sessions.filter(({ state }) => WAITING.test(state)).length;
}
