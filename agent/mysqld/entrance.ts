/**
 * A dedicated port for traffic between members. If port 3306 presents a certificate from a shared CA, anyone
 * with another certificate from that CA could impersonate a member. Such a cluster therefore replicates and
 * clones through MySQL's administrative interface, which presents the cluster's own certificate and trusts
 * only the cluster's CA.
 */
import { escape } from "mysql2";
import type { Account, MysqlOptions } from "./options";
import type { Row, Session } from "./session";
import { userOption } from "./userOption";

/**
 * The controller requests the port with this option in the user's part of my.cnf
 * (api/plan/effectiveOptions.ts).
 */
const PORT = "admin_port";
/** Required to log in on the administrative interface. It does not bypass the fence. */
export const ENTRANCE = "SERVICE_CONNECTION_ADMIN";

export const hasEntrance = (userConfig: string): boolean => userOption(userConfig, PORT) !== undefined;

/** `directory` is where a TLS Secret is mounted. */
export const tlsFiles = (directory: string): Readonly<Record<string, string>> => ({
  ssl_ca: `${directory}/ca.crt`,
  ssl_cert: `${directory}/tls.crt`,
  ssl_key: `${directory}/tls.key`,
});

/** The administrative interface binds to a single address and accepts no wildcard. */
export function entranceOptions(
  userConfig: string,
  { address, paths }: Pick<MysqlOptions, "address" | "paths">,
): Readonly<Record<string, string>> {
  const port = userOption(userConfig, PORT);
  if (port === undefined || paths.agentTls === undefined) return {};
  const files = Object.entries(tlsFiles(paths.agentTls)).map(([name, file]) => [`admin_${name}`, file]);
  const versions = userOption(userConfig, "tls_version");
  return {
    admin_address: address,
    [PORT]: port,
    ...(versions !== undefined && { admin_tls_version: versions }),
    ...(Object.fromEntries(files) as Record<string, string>),
  };
}

export const admitMembers = ({ username }: Account): string =>
  `GRANT ${ENTRANCE} ON *.* TO ${escape(username)}@'%'`;

const ASK = (username: string): string =>
  `SELECT @@global.port port, @@global.admin_address address, @@global.admin_port entrance, EXISTS(SELECT 1 FROM mysql.global_grants WHERE user = ${escape(username)} AND host = '%' AND priv = '${ENTRANCE}') admitted`;

/**
 * Returns the port on which other members can connect. That is the client port until the privilege for the
 * dedicated port has been replicated from the primary.
 */
export async function readMembersPort(
  session: Session,
  { username }: Account,
  limitMs?: number,
): Promise<number> {
  return membersPortIn(await session.row(ASK(username), limitMs));
}

export const membersPortIn = ({ port, address, entrance, admitted }: Row): number =>
  Number(address !== null && Number(admitted) === 1 ? entrance : port);
