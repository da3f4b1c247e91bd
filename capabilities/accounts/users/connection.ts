/** Builds the contents of the `<name>-mysql` Secret, with connection strings for common drivers. */
import { listGrants, type MySQLUserSpec } from "../../../api/kinds/mysqluser";
import { buildApplicationHosts } from "../../core/cluster/applicationHost";
import { JDBC_TLS_PARAMETERS } from "../connection/jdbc";
import { MYSQL2_TLS_PARAMETER } from "../connection/nodeUrl";

export interface ConnectionSecretInput {
  readonly username: string;
  readonly password: string;
  /** The default database, if the account has one. */
  readonly database?: string;
  readonly cluster: { readonly name: string; readonly namespace: string; readonly domain: string };
  /** The host that applications connect to (cluster/applicationHost.ts). */
  readonly host: string;
  /** The port of the primary Service. */
  readonly port: number;
  readonly caBundle: string;
  /** True if the account accepts only encrypted connections. */
  readonly needsTls?: boolean;
}

/**
 * Every connection string works unchanged, and requires TLS if its drivers share a parameter for that: those of
 * `uri` do not, and PDO has none. To verify the server, an application must also use `ca.crt`.
 */
export function buildConnectionSecretValues({
  username,
  password,
  database,
  cluster,
  caBundle,
  host,
  port,
  needsTls = false,
}: ConnectionSecretInput): Record<string, string> {
  const { replicas } = buildApplicationHosts(cluster.name, cluster.namespace, {
    clusterDomain: cluster.domain,
  });
  const path = encodeURIComponent(database ?? "");
  const login = `${encodeURIComponent(username)}:${encodeURIComponent(password)}`;
  const query = new URLSearchParams({ user: username, password }).toString();
  const uri = `mysql://${login}@${host}:${port}/${path}`;
  return {
    // These two keys come from the Service Binding specification.
    type: "mysql",
    provider: "porpoise",
    username,
    password,
    host,
    port: String(port),
    "replicas-host": replicas,
    ...(database !== undefined && { database }),
    uri: `${uri}${needsTls ? `?${MYSQL2_TLS_PARAMETER}` : ""}`,
    "node-url": `${uri}?${MYSQL2_TLS_PARAMETER}`,
    "jdbc-url": `jdbc:mysql://${host}:${port}/${path}?${query}&${JDBC_TLS_PARAMETERS.unchecked}`,
    "go-dsn": `${username}:${password}@tcp(${host}:${port})/${path}?tls=skip-verify&parseTime=true`,
    "python-url": `mysql+pymysql://${encodeURIComponent(username)}:${encodeURIComponent(toLatin1(password))}@${host}:${port}/${path}?charset=utf8mb4&ssl_check_hostname=false`,
    "php-dsn": `mysql:host=${host};port=${port};${database === undefined ? "" : `dbname=${database};`}charset=utf8mb4`,
    "ca.crt": caBundle,
  };
}

/** Returns undefined if the URI is not valid. */
export function parseUriPassword(uri: string): string | undefined {
  if (!URL.canParse(uri)) return undefined;
  try {
    return decodeURIComponent(new URL(uri).password);
  } catch {
    return undefined; // A user has edited the value.
  }
}

/**
 * PyMySQL sends each character as one byte, so it needs one character for each UTF-8 byte of the password.
 */
const toLatin1 = (password: string): string => Buffer.from(password).toString("latin1");

/** Returns the first database that a grant names without a wildcard. */
export function findDefaultDatabase(spec: Pick<MySQLUserSpec, "grants">): string | undefined {
  const names = listGrants(spec).map(({ scope }) => scope.slice(0, scope.indexOf(".")));
  const plain = names.find((name) => name !== "*" && !/(^|[^\\])%/.test(name));
  return plain?.replace(/\\([_%])/g, "$1");
}
