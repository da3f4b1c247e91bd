/**
 * Builds ProxySQL admin statements, in SQLite syntax. ProxySQL stores its configuration in tables, which take
 * effect when they are loaded to runtime. Pure.
 */
import type { ProxyAccount } from "../../../api/wire/proxy";
import type { DesiredBackends } from "../routingState";

export const PROXYSQL_HOSTGROUPS = { write: 0, read: 1 } as const;

const quoted = (text: string): string => `'${text.replaceAll("'", "''")}'`;

export interface ProxysqlServerOptions {
  /** The term of the leader that reported the backends. */
  readonly term: number;
  readonly port: number;
  /** The connection limit for each server. */
  readonly maxConnections: number;
}

/**
 * Each row records its leader's term, so a late update from an older term changes nothing. While there is no
 * primary, running transactions finish and new ones wait. Once the new primary accepts writes, the former one
 * is removed.
 */
export function buildProxysqlServerStatements(
  { write, read }: DesiredBackends,
  { term, port, maxConnections }: ProxysqlServerOptions,
): string[] {
  const rows = [
    ...write.map(({ ip }) => ({ group: PROXYSQL_HOSTGROUPS.write, ip })),
    ...read.map(({ ip }) => ({ group: PROXYSQL_HOSTGROUPS.read, ip })),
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
    ...(isClosed ? [`hostgroup_id=${PROXYSQL_HOSTGROUPS.write}`] : []),
  ];
  const closing = `UPDATE mysql_servers SET status='OFFLINE_SOFT' WHERE ${older} AND hostgroup_id=${PROXYSQL_HOSTGROUPS.write}`;
  return [
    ...added,
    ...(isClosed ? [closing] : []),
    `DELETE FROM mysql_servers WHERE ${older} AND NOT (${kept.join(" OR ")})`,
    "LOAD MYSQL SERVERS TO RUNTIME",
  ];
}

/**
 * The accounts are also saved to disk, so that a restarted ProxySQL accepts clients before the sidecar
 * reconnects.
 */
export function buildProxysqlAccountStatements(
  accounts: readonly ProxyAccount[],
  requiresTls = false,
): string[] {
  const added = accounts.map(({ name, passwords: [password = "", other], needsTls }) => {
    const second = other === undefined ? "" : JSON.stringify({ additional_password: toHex(other) });
    const values = [
      quoted(name),
      quoted(password),
      needsTls || requiresTls ? 1 : 0,
      PROXYSQL_HOSTGROUPS.write,
      quoted(second),
    ];
    return `INSERT INTO mysql_users (username, password, use_ssl, default_hostgroup, attributes) VALUES (${values.join(", ")})`;
  });
  return ["DELETE FROM mysql_users", ...added, "LOAD MYSQL USERS TO RUNTIME", "SAVE MYSQL USERS TO DISK"];
}

const toHex = (text: string): string => Buffer.from(text).toString("hex");
