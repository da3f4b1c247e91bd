/**
 * The members' own entrance. Where port 3306 shows a certificate that others signed, too, whoever has another
 * one of the same CA could pose as a member. So members of such a cluster replicate and copy through MySQL's
 * administrative interface, which shows the cluster's own certificate and lets in whom the CA of the cluster
 * signed.
 */
import { escape } from "mysql2";
import type { Account, MysqlOptions } from "./options";
import type { Row, Session } from "./session";
import { userOption } from "./userOption";

/** In the user's part of my.cnf the controller asks for it (api/plan/effectiveOptions.ts). */
const PORT = "admin_port";
/** Without this privilege mysqld refuses a login there. It passes no fence. */
export const ENTRANCE = "SERVICE_CONNECTION_ADMIN";

export const hasEntrance = (userConfig: string): boolean => userOption(userConfig, PORT) !== undefined;

/** Options for the files of a directory that a Secret is mounted to. */
export const tlsFiles = (directory: string): Readonly<Record<string, string>> => ({
  ssl_ca: `${directory}/ca.crt`,
  ssl_cert: `${directory}/tls.crt`,
  ssl_key: `${directory}/tls.key`,
});

/** What mysqld is started with. The interface takes one address, no wildcard. */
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
 * The port at which this mysqld lets other members in. Until its accounts allow the entrance, which come from
 * the leader, that is the one for all.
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
