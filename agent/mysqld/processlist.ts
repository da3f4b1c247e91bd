/** The connected sessions: which ones a fence kills, and which ones wait for an acknowledgement. Pure. */

export interface ProcesslistRow {
  readonly id: number;
  readonly user: string;
  /** Address or name, without the port; "" for the server's own threads. */
  readonly host: string;
  readonly command: string;
  readonly state: string;
}

/** Reads a row of SHOW PROCESSLIST. */
export function processlistRow(row: Readonly<Record<string, unknown>>): ProcesslistRow {
  const text = (name: string): string => (typeof row[name] === "string" ? row[name] : "");
  const host = text("Host").replace(/:\d+$/, "");
  return { id: Number(row["Id"]), user: text("User"), host, command: text("Command"), state: text("State") };
}

/** Names that mysqld gives its own threads, and who has not logged in yet. */
export const NOT_CLIENTS: readonly string[] = ["system user", "event_scheduler", "unauthenticated user"];
const REPLICATION = new Set(["Binlog Dump", "Binlog Dump GTID"]);

export const sendsLog = ({ command }: ProcesslistRow): boolean => REPLICATION.has(command);

/**
 * All but the agents' own accounts, replication and the server's own threads: root stays through offline_mode
 * (mysql.md, Waiting commits). A session that has not logged in yet may be an agent; the fence looks again
 * when no client can write.
 */
export function clientsIn(sessions: readonly ProcesslistRow[], own: readonly string[]): ProcesslistRow[] {
  const spared = new Set([...own, ...NOT_CLIENTS]);
  return sessions.filter((row) => !spared.has(row.user) && !sendsLog(row));
}

/** Only one session shows the first state, the others the second (mysql.md, Waiting commits): count both. */
const WAITING = /waiting for semi-sync ack|waiting for handler commit/i;
export function countWaitingForAcks(sessions: readonly ProcesslistRow[]): number {
  return sessions.filter(({ state }) => WAITING.test(state)).length;
}
