/**
 * MySQL's administrative interface presents the cluster's own certificate even if port 3306 presents one from a
 * shared CA (ADR 17). It also has no connection limit, so every mysqld enables it (ADR 147).
 */
import { quoteAccount, quoteString } from "../../../api/mysql/quote";
import type { MysqlCredentials, ManagedMysqldOptions } from "../options";
import type { SqlRow, MysqlSession } from "./session";
import { getMyCnfOption } from "../config/userOption";

/**
 * Where a cluster cannot work without the port, the controller sets this option in the user's part of my.cnf
 * (api/plan/effectiveOptions.ts), which restarts a mysqld that an agent before 0.7.0 started without it.
 */
const PORT_OPTION = "admin_port";
/** Required to log in on the administrative interface. It does not bypass the fence. */
export const REPLICATION_PORT_PRIVILEGE = "SERVICE_CONNECTION_ADMIN";

/** `directory` is where a TLS Secret is mounted. */
export const buildTlsFileOptions = (directory: string): Readonly<Record<string, string>> => ({
  ssl_ca: `${directory}/ca.crt`,
  ssl_cert: `${directory}/tls.crt`,
  ssl_key: `${directory}/tls.key`,
});

/** The administrative interface binds to a single address and accepts no wildcard. */
export function buildReplicationPortOptions(
  userConfig: string,
  { address, adminPort, paths }: Pick<ManagedMysqldOptions, "address" | "adminPort" | "paths">,
): Readonly<Record<string, string>> {
  const port = getMyCnfOption(userConfig, PORT_OPTION) ?? adminPort?.toString();
  if (port === undefined || paths.agentTls === undefined) return {};
  const files = Object.entries(buildTlsFileOptions(paths.agentTls)).map(([name, file]) => [
    `admin_${name}`,
    file,
  ]);
  const versions = getMyCnfOption(userConfig, "tls_version");
  return {
    admin_address: address,
    [PORT_OPTION]: port,
    ...(versions !== undefined && { admin_tls_version: versions }),
    ...(Object.fromEntries(files) as Record<string, string>),
  };
}

export const buildReplicationPortGrantSql = ({ username }: MysqlCredentials): string =>
  `GRANT ${REPLICATION_PORT_PRIVILEGE} ON *.* TO ${quoteAccount(username, "%")}`;

const buildPortQuery = (username: string): string =>
  `SELECT @@global.port port, @@global.admin_address address, @@global.admin_port entrance, EXISTS(SELECT 1 FROM mysql.global_grants WHERE user = ${quoteString(username)} AND host = '%' AND priv = '${REPLICATION_PORT_PRIVILEGE}') admitted`;

/**
 * Returns the port on which other members connect. That is the client port unless the cluster needs the dedicated
 * one, which a user's network policy may block, and until the privilege for it has been replicated from the primary.
 */
export async function queryReplicationPort(
  session: MysqlSession,
  { username }: MysqlCredentials,
  startupUserConfig: string,
  limitMs?: number,
): Promise<number> {
  return selectReplicationPort(await session.row(buildPortQuery(username), limitMs), startupUserConfig);
}

export const selectReplicationPort = (
  { port, address, entrance, admitted }: SqlRow,
  startupUserConfig: string,
): number => {
  const isRequired = getMyCnfOption(startupUserConfig, PORT_OPTION) !== undefined;
  return Number(isRequired && address !== null && Number(admitted) === 1 ? entrance : port);
};
