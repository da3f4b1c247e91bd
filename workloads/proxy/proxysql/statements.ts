/**
 * Builds ProxySQL admin statements, in SQLite syntax. ProxySQL stores its configuration in tables, which take
 * effect when they are loaded to runtime. Pure.
 */
import { quoteStandardString } from "../../../api/mysql/quote";
import type { ProxyAccount } from "../../../api/wire/proxy";
import type { BackendAddress } from "../../../api/wire/route";
import type { BackendContext, DesiredBackends } from "../routingState";

export const PROXYSQL_HOSTGROUPS = { write: 0, read: 1 } as const;

export interface ProxysqlServerOptions extends BackendContext {
  readonly port: number;
  /** The connection limit for each server while no agent has reported a pool size. */
  readonly maxConnections: number;
}

/** ProxySQL limits each hostgroup separately, so a primary that also serves reads has to split its pool. */
const PRIMARY_READ_SHARE = 1 / 3;

function listServerRows(
  { write, read }: DesiredBackends,
  { poolSizes, maxConnections }: ProxysqlServerOptions,
) {
  const buildRow = (group: number, { instance, ip }: BackendAddress, shareIfInBoth: number) => {
    // The leader can list a reader before the reader's own report arrives.
    const size = poolSizes.get(instance) ?? Math.min(maxConnections, ...poolSizes.values());
    const isInBoth = [write, read].every((members) => members.some((member) => member.ip === ip));
    return { group, ip, limit: isInBoth ? Math.max(1, Math.round(size * shareIfInBoth)) : size };
  };
  return [
    ...write.map((member) => buildRow(PROXYSQL_HOSTGROUPS.write, member, 1 - PRIMARY_READ_SHARE)),
    ...read.map((member) => buildRow(PROXYSQL_HOSTGROUPS.read, member, PRIMARY_READ_SHARE)),
  ];
}

/**
 * Each row records its leader's term, so a late update from an older term changes nothing. While there is no
 * primary, running transactions finish and new ones wait. Once the new primary accepts writes, the former one
 * is removed.
 */
export function buildProxysqlServerStatements(
  backends: DesiredBackends,
  options: ProxysqlServerOptions,
): string[] {
  const { clusterId, term, port, draining = [] } = options;
  const rows = listServerRows(backends, options);
  const comment = quoteStandardString(`${term} ${clusterId}`);
  // Terms are not comparable across cluster IDs, which change with a restore or a quorum recovery.
  const newer = `(CAST(comment AS INTEGER)>${term} AND comment LIKE ${quoteStandardString(`% ${clusterId}`)})`;
  const isNewest = `NOT EXISTS (SELECT 1 FROM mysql_servers WHERE ${newer})`;
  const added = rows.map(
    ({ group, ip, limit }) =>
      "REPLACE INTO mysql_servers (hostgroup_id, hostname, port, use_ssl, max_connections, comment) " +
      `SELECT ${group}, ${quoteStandardString(ip)}, ${port}, 1, ${limit}, ${comment} WHERE ${isNewest}`,
  );
  const older = `NOT ${newer}`;
  const isClosed = backends.write.length === 0;
  const matchServer = (group: number, ip: string): string =>
    `(hostgroup_id=${group} AND hostname=${quoteStandardString(ip)})`;
  // Deleting a server would interrupt its statements.
  const closing = [
    ...(isClosed ? [`hostgroup_id=${PROXYSQL_HOSTGROUPS.write}`] : []),
    ...draining.map(({ ip }) => matchServer(PROXYSQL_HOSTGROUPS.read, ip)),
  ];
  const kept = [...rows.map(({ group, ip }) => matchServer(group, ip)), ...closing];
  return [
    ...closing.map((match) => `UPDATE mysql_servers SET status='OFFLINE_SOFT' WHERE ${older} AND ${match}`),
    ...added,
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
      quoteStandardString(name),
      quoteStandardString(password),
      needsTls || requiresTls ? 1 : 0,
      PROXYSQL_HOSTGROUPS.write,
      quoteStandardString(second),
    ];
    return `INSERT INTO mysql_users (username, password, use_ssl, default_hostgroup, attributes) VALUES (${values.join(", ")})`;
  });
  return ["DELETE FROM mysql_users", ...added, "LOAD MYSQL USERS TO RUNTIME", "SAVE MYSQL USERS TO DISK"];
}

const toHex = (text: string): string => Buffer.from(text).toString("hex");
