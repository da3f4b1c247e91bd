/**
 * Builds the ProxySQL configuration. It contains no servers, accounts or passwords, because the sidecar
 * (proxy/proxysql) adds them at run time. Routing depends on the port, never on the account.
 */
import { ADMIN, ORDERS, PROXY_PATHS, PROXY_PORTS } from "../../../api/wire/proxy";
import { CONNECTIONS, hasBothFamilies, threadsOf, type Proxy } from "../kind";
import { restrictTlsVersions, type TlsRules } from "../tlsRules";

/** How long a client waits for a primary. */
const WAIT_MS = 10_000;
/** Written when the container starts, and included by the configuration. */
const CREDENTIALS = "credentials.cnf";

export interface ProxysqlPlaces {
  /** The listen address, without a port. */
  readonly listen: string;
  /** The directory for Unix sockets. */
  readonly run: string;
  /** ProxySQL's data directory. */
  readonly data: string;
  /** The MySQL version reported to clients. */
  readonly version: string;
}

export const PROXYSQL_PATHS = {
  run: PROXY_PATHS.run,
  data: `${PROXY_PATHS.run}/proxysql`,
  tls: "/etc/porpoise/tls",
  accounts: "/etc/porpoise/accounts",
} as const;

export function inPod(proxy: Proxy, version = ""): ProxysqlPlaces {
  const isSix = hasBothFamilies(proxy) || proxy.service?.ipFamilies?.[0] === "IPv6";
  const listen = isSix ? "[::]" : "0.0.0.0";
  return { listen, version, run: PROXY_PATHS.run, data: PROXYSQL_PATHS.data };
}

/** Returns the lines that precede `proxy.config`. */
function head({ maxConnections = CONNECTIONS, resources = {} }: Proxy, places: ProxysqlPlaces): string[] {
  const { write, read, split, metrics } = PROXY_PORTS;
  const doors = [write, read, split].map((port) => `${places.listen}:${port}`);
  return [
    `datadir="${places.data}"`,
    "",
    "admin_variables =",
    "{",
    `@include "${places.run}/${CREDENTIALS}"`,
    `    mysql_ifaces="${places.run}/${ORDERS}"`,
    // ProxySQL 3 also speaks the PostgreSQL protocol, by default on ports 6132 (admin) and 6133 of all addresses.
    `    pgsql_ifaces="${places.run}/pgsql-admin.sock"`,
    "    restapi_enabled=true",
    `    restapi_port=${metrics}`,
    "}",
    "",
    "pgsql_variables =",
    "{",
    `    interfaces="${places.run}/pgsql.sock"`,
    "}",
    "",
    "mysql_variables =",
    "{",
    `    interfaces="${doors.join(";")}"`,
    `    threads=${threadsOf(resources)}`,
    `    max_connections=${maxConnections}`,
    '    default_authentication_plugin="caching_sha2_password"',
    `    server_version="${places.version}"`,
    "    have_ssl=true",
    "    # A write whose answer was lost may have been committed: twice would be wrong.",
    "    query_retries_on_failure=0",
    "    set_query_lock_on_hostgroup=1",
    "    connect_timeout_server=500",
    `    connect_timeout_server_max=${WAIT_MS}`,
    "    shun_recovery_time_sec=1",
    "    # The agents say who leads, and who may be read.",
    "    monitor_enabled=false",
    "    # spec.proxy.config",
  ];
}

/** The first matching rule applies. A statement that matches none goes to the primary. */
const RULES: readonly (readonly [port: number, digest: string, hostgroup: number])[] = [
  [PROXY_PORTS.read, ".", 1],
  [PROXY_PORTS.split, "^SELECT.*(FOR UPDATE|FOR SHARE|LOCK IN SHARE MODE)", 0],
  [PROXY_PORTS.split, "^SELECT.*_LOCK", 0],
  [PROXY_PORTS.split, "^SELECT", 1],
];

function rules(): string[] {
  const lines = RULES.map(([port, digest, hostgroup], at) => {
    const match = `proxy_port=${port} match_digest="${digest}"`;
    return `    { rule_id=${at + 1} active=1 ${match} destination_hostgroup=${hostgroup} apply=1 }`;
  });
  return ["}", "", "mysql_query_rules =", "(", lines.join(",\n"), ")", ""];
}

const ownLines = ({ config = "" }: Proxy): string[] =>
  config === "" ? [] : config.replace(/\n$/, "").split("\n");

export const proxysqlConfig = (proxy: Proxy, places: ProxysqlPlaces): string =>
  [...head(proxy, places), ...ownLines(proxy), ...rules()].join("\n");

/** Returns the names of the variables set in `proxy.config`. */
export const variablesIn = (proxy: Proxy): readonly string[] =>
  ownLines(proxy).flatMap((line) => /^\s*(\w+)\s*[=:]/.exec(line)?.[1] ?? []);

const PASSWORD_BYTES = 24;

/**
 * Shell commands that generate the admin and stats passwords once per pod: after a container restart ProxySQL
 * uses those in its own database. `printf` is built into the shell, so no command line shows them.
 */
function generateCredentials(run: string): string {
  const generate = (name: string): string[] => [
    `${name}=$(od -An -v -N${PASSWORD_BYTES} -tx1 /dev/urandom | tr -dc 0-9a-f)`,
    `[ \${#${name}} = ${2 * PASSWORD_BYTES} ]`,
  ];
  const settings = `admin_credentials="${ADMIN.user}:%s"\\nstats_credentials="stats:%s"\\n`;
  const commands = [
    "umask 027",
    ...generate("admin"),
    ...generate("stats"),
    `printf %s $admin > ${run}/${ADMIN.passwordFile}`,
    `printf '${settings}' $admin $stats > ${run}/${CREDENTIALS}`,
  ];
  return `{ [ -s ${run}/${CREDENTIALS} ] || (${commands.join(" && ")}); }`;
}

/**
 * Links the certificate files under the names that ProxySQL expects. The data directory is kept, so ProxySQL
 * accepts logins immediately after a container restart.
 */
export const proxysqlStart = (
  file: string,
  { run, data, tls }: Readonly<Record<"run" | "data" | "tls", string>>,
  { minVersion }: TlsRules,
): string =>
  [
    `mkdir -p ${data}`,
    generateCredentials(run),
    ...restrictTlsVersions(run, minVersion),
    `ln -sf ${tls}/ca.crt ${data}/proxysql-ca.pem`,
    `ln -sf ${tls}/tls.crt ${data}/proxysql-cert.pem`,
    `ln -sf ${tls}/tls.key ${data}/proxysql-key.pem`,
    // Without --no-version-check, ProxySQL contacts its vendor to look for updates.
    `exec proxysql -f --no-version-check -c ${file} -D ${data}`,
  ].join(" && ");

/** Returns undefined if ProxySQL exited for a reason other than a syntax error. */
export function refusalIn(said: string, proxy: Proxy): string | undefined {
  const found = /Parse error at [^\n]*?:(\d+) - ([^\n]*)/.exec(said);
  if (!found) return undefined;
  const [, at = "", why = ""] = found;
  const own = ownLines(proxy);
  const line = Number(at) - head(proxy, inPod(proxy)).length;
  const isOwn = line >= 1 && line <= own.length;
  return isOwn ? `line ${line} of spec.proxy.config, "${own[line - 1]?.trim()}": ${why}` : why;
}

/** ProxySQL ignores an unknown variable, so the sidecar logs it under the key `variable` and exits. */
export function unknownIn(said: string, proxy: Proxy): string | undefined {
  const [, name] = /"variable":"(\w+)"/.exec(said) ?? [];
  if (name === undefined) return undefined;
  const line = ownLines(proxy).findIndex((one) => new RegExp(`^\\s*${name}\\b`).test(one)) + 1;
  return `line ${line} of spec.proxy.config: ProxySQL has no variable ${name}`;
}
