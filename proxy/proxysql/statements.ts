/**
 * What ProxySQL is told, in SQLite's words: it keeps its configuration in tables, and acts by them once they
 * are loaded. Pure.
 */
import type { ProxyAccount } from "../../api/wire/proxy";
import type { Wanted } from "../known";

/** Its groups of servers. */
export const HOSTGROUPS = { write: 0, read: 1 } as const;

const quoted = (text: string): string => `'${text.replaceAll("'", "''")}'`;

export interface Around {
  /** Of the leader who says so. */
  readonly term: number;
  readonly port: number;
  /** To each server. */
  readonly maxConnections: number;
}

/**
 * Every row has the term of its leader: what an older one said changes nothing, however late it comes. While
 * nobody takes writes, transactions end where they are, and what is new waits. Once the next primary is open,
 * the former one is cut off.
 */
export function serverStatements({ write, read }: Wanted, { term, port, maxConnections }: Around): string[] {
  const rows = [
    ...write.map(({ ip }) => ({ group: HOSTGROUPS.write, ip })),
    ...read.map(({ ip }) => ({ group: HOSTGROUPS.read, ip })),
  ];
  const isNewest = `NOT EXISTS (SELECT 1 FROM mysql_servers WHERE CAST(comment AS INTEGER)>${term})`;
  const added = rows.map(
    ({ group, ip }) =>
      "REPLACE INTO mysql_servers (hostgroup_id, hostname, port, use_ssl, max_connections, comment) " +
      `SELECT ${group}, ${quoted(ip)}, ${port}, 1, ${maxConnections}, '${term}' WHERE ${isNewest}`,
  );
  const older = `CAST(comment AS INTEGER)<=${term}`;
  const isClosed = write.length === 0;
  const kept = [
    ...rows.map(({ group, ip }) => `(hostgroup_id=${group} AND hostname=${quoted(ip)})`),
    ...(isClosed ? [`hostgroup_id=${HOSTGROUPS.write}`] : []),
  ];
  const closing = `UPDATE mysql_servers SET status='OFFLINE_SOFT' WHERE ${older} AND hostgroup_id=${HOSTGROUPS.write}`;
  return [
    ...added,
    ...(isClosed ? [closing] : []),
    `DELETE FROM mysql_servers WHERE ${older} AND NOT (${kept.join(" OR ")})`,
    "LOAD MYSQL SERVERS TO RUNTIME",
  ];
}

/** Stored as well: ProxySQL that starts again in this pod lets clients in before we have spoken. */
export function accountStatements(accounts: readonly ProxyAccount[], requiresTls = false): string[] {
  const added = accounts.map(({ name, passwords: [password = "", other], needsTls }) => {
    const second = other === undefined ? "" : JSON.stringify({ additional_password: hexOf(other) });
    const values = [
      quoted(name),
      quoted(password),
      needsTls || requiresTls ? 1 : 0,
      HOSTGROUPS.write,
      quoted(second),
    ];
    return `INSERT INTO mysql_users (username, password, use_ssl, default_hostgroup, attributes) VALUES (${values.join(", ")})`;
  });
  return ["DELETE FROM mysql_users", ...added, "LOAD MYSQL USERS TO RUNTIME", "SAVE MYSQL USERS TO DISK"];
}

const hexOf = (text: string): string => Buffer.from(text).toString("hex");
