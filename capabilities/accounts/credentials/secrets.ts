/** Builds the contents of the Secrets of the built-in MySQL accounts. */
import { JDBC_TLS_PARAMETERS } from "../connection/jdbc";
import { MYSQL2_TLS_PARAMETER } from "../connection/nodeUrl";
import { buildMysqlUri, type ApplicationLogin } from "./connectionUrls";

export interface ApplicationAddress {
  /** The host that applications connect to (cluster/applicationHost.ts). */
  readonly host: string;
  /** The port of the primary Service. */
  readonly port: number;
  readonly replicasHost: string;
}

/** The root account has neither SUPER nor CONNECTION_ADMIN (protocol.md, Acknowledgements). */
export function buildRootSecretValues(password: string): Record<string, string> {
  return { username: "root", password };
}

/** The system Secret holds the agents' local account and the replication account. */
export function buildSystemSecretValues(
  password: string,
  replicationPassword: string,
): Record<string, string> {
  return {
    username: "porpoise",
    password,
    "repl-username": "porpoise_repl",
    "repl-password": replicationPassword,
  };
}

export function buildAppSecretValues(
  { host, port, replicasHost }: ApplicationAddress,
  login: ApplicationLogin,
  authority: string,
): Record<string, string> {
  const uri = buildMysqlUri(login, `${host}:${port}`);
  return {
    username: login.username,
    password: login.password,
    host,
    port: String(port),
    "replicas-host": replicasHost,
    database: login.database,
    uri,
    "node-url": `${uri}?${MYSQL2_TLS_PARAMETER}`,
    "jdbc-url": `jdbc:mysql://${host}:${port}/${encodeURIComponent(login.database)}?${JDBC_TLS_PARAMETERS.checked}`,
    "ca.crt": authority,
  };
}
