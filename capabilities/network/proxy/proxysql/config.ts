/**
 * Builds the ProxySQL configuration. It contains no servers, accounts or passwords, because the sidecar
 * (workloads/proxy/proxysql) adds them at run time. Routing depends on the port, never on the account.
 */
import {
  PROXYSQL_ADMIN_LOGIN,
  INSERT_ID_RULE_ID,
  PROXY_ADMIN_SOCKET,
  PROXY_PATHS,
  PROXY_PORTS,
} from "../../../../api/wire/proxy";
import { DEFAULT_MAX_PROXY_CONNECTIONS, computeProxyThreads, type ProxySpec } from "../kind";
import { restrictTlsVersions, type TlsRules } from "../tlsRules";

/** How long a client waits for a primary. */
const PRIMARY_WAIT_MS = 10_000;
/** Written when the container starts, and included by the configuration. */
const CREDENTIALS_FILE = "credentials.cnf";
const INTERFACES_FILE = "interfaces.cnf";

export interface ProxysqlEnvironment {
  readonly runDirectory: string;
  readonly dataDirectory: string;
  /** The MySQL version reported to clients. */
  readonly version: string;
}

export const PROXYSQL_PATHS = {
  run: PROXY_PATHS.run,
  data: `${PROXY_PATHS.run}/proxysql`,
  tls: "/etc/porpoise/tls",
  accounts: "/etc/porpoise/accounts",
} as const;

export function buildProxysqlPodEnvironment(version = ""): ProxysqlEnvironment {
  return { version, runDirectory: PROXY_PATHS.run, dataDirectory: PROXYSQL_PATHS.data };
}

/** Returns the defaults that `proxy.config` does not replace. ProxySQL rejects a repeated variable. */
function buildDefaultVariables(proxy: ProxySpec, version: string): string[] {
  const defaults = {
    threads: computeProxyThreads(proxy.resources ?? {}),
    default_authentication_plugin: "caching_sha2_password",
    server_version: version,
    // Some clients, such as PHP's, adopt the server's character set. ProxySQL would announce utf8mb3.
    default_charset: "utf8mb4",
    default_collation_connection: "utf8mb4_0900_ai_ci",
    connect_timeout_server: 500,
    connect_timeout_server_max: PRIMARY_WAIT_MS,
    shun_recovery_time_sec: 1,
    // The default of 10 would keep only three idle connections of a default pool, and reopen the rest constantly.
    free_connections_pct: 50,
  };
  const custom = listCustomProxysqlVariables(proxy);
  return Object.entries(defaults)
    .filter(([name]) => !custom.includes(name))
    .map(([name, value]) => `    ${name}=${JSON.stringify(value)}`);
}

/** Returns the lines that precede `proxy.config`. */
function buildPreamble(proxy: ProxySpec, environment: ProxysqlEnvironment): string[] {
  return [
    `datadir="${environment.dataDirectory}"`,
    "",
    "admin_variables =",
    "{",
    `@include "${environment.runDirectory}/${CREDENTIALS_FILE}"`,
    `    mysql_ifaces="${environment.runDirectory}/${PROXY_ADMIN_SOCKET}"`,
    // ProxySQL 3 also speaks the PostgreSQL protocol, by default on ports 6132 (admin) and 6133 of all addresses.
    `    pgsql_ifaces="${environment.runDirectory}/pgsql-admin.sock"`,
    "    restapi_enabled=true",
    `    restapi_port=${PROXY_PORTS.metrics}`,
    "}",
    "",
    "pgsql_variables =",
    "{",
    `    interfaces="${environment.runDirectory}/pgsql.sock"`,
    "    threads=1",
    "}",
    "",
    "mysql_variables =",
    "{",
    `@include "${environment.runDirectory}/${INTERFACES_FILE}"`,
    `    max_connections=${proxy.maxConnections ?? DEFAULT_MAX_PROXY_CONNECTIONS}`,
    ...buildDefaultVariables(proxy, environment.version),
    "    have_ssl=true",
    "    # A write whose answer was lost may have been committed, so it must not be repeated.",
    "    query_retries_on_failure=0",
    "    set_query_lock_on_hostgroup=1",
    "    # The agents report the primary and the readable replicas.",
    "    monitor_enabled=false",
    "    # spec.proxy.config",
  ];
}

/** The first matching rule applies. A statement that matches none goes to the primary. */
const QUERY_RULES: readonly (readonly [port: number, digest: string, hostgroup: number])[] = [
  [PROXY_PORTS.read, ".", 1],
  [PROXY_PORTS.split, "^SELECT.*(FOR UPDATE|FOR SHARE|LOCK IN SHARE MODE)", 0],
  [PROXY_PORTS.split, "^SELECT.*_LOCK", 0],
  [PROXY_PORTS.split, "^SELECT", 1],
];

/**
 * ProxySQL ties a session to one MySQL connection after a statement that contains "@". Many drivers read
 * system variables when they connect, so their idle sessions would use up the pool. This rule exempts a single
 * SELECT without user variables.
 */
const SYSTEM_VARIABLE_RULE = 'match_digest="^ ?SELECT[^@;]*+(@@[^@;]++)++;?$" multiplex=2 apply=0';

/**
 * This rule only counts, for workloads/proxy/proxysql/insertHolds.ts. It includes the plain
 * `SELECT LAST_INSERT_ID()`, which ProxySQL can answer itself only if it is not a prepared statement.
 */
const INSERT_ID_RULE = 'match_pattern="LAST_INSERT_ID|@@(SESSION[.]|LOCAL[.])?IDENTITY" apply=0';

function buildQueryRules(): string[] {
  const routing = QUERY_RULES.map(
    ([port, digest, hostgroup]) =>
      `proxy_port=${port} match_digest="${digest}" destination_hostgroup=${hostgroup} apply=1`,
  );
  const lines = [INSERT_ID_RULE, SYSTEM_VARIABLE_RULE, ...routing].map(
    (rule, at) => `    { rule_id=${INSERT_ID_RULE_ID + at} active=1 ${rule} }`,
  );
  return ["}", "", "mysql_query_rules =", "(", lines.join(",\n"), ")", ""];
}

const splitUserConfig = ({ config = "" }: ProxySpec): string[] =>
  config === "" ? [] : config.replace(/\n$/, "").split("\n");

export const buildProxysqlConfig = (proxy: ProxySpec, environment: ProxysqlEnvironment): string =>
  [...buildPreamble(proxy, environment), ...splitUserConfig(proxy), ...buildQueryRules()].join("\n");

/** Returns the names of the variables set in `proxy.config`. */
export const listCustomProxysqlVariables = (proxy: ProxySpec): readonly string[] =>
  splitUserConfig(proxy).flatMap((line) => /^\s*(\w+)\s*[=:]/.exec(line)?.[1] ?? []);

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
  const settings = `admin_credentials="${PROXYSQL_ADMIN_LOGIN.user}:%s"\\nstats_credentials="stats:%s"\\n`;
  const commands = [
    "umask 027",
    ...generate("admin"),
    ...generate("stats"),
    `printf %s $admin > ${run}/${PROXYSQL_ADMIN_LOGIN.passwordFile}`,
    `printf '${settings}' $admin $stats > ${run}/${CREDENTIALS_FILE}`,
  ];
  return `{ [ -s ${run}/${CREDENTIALS_FILE} ] || (${commands.join(" && ")}); }`;
}

const WILDCARD_ADDRESSES = { ipv4: "0.0.0.0", ipv6: "[::]" };

/**
 * A shell command that chooses the listen addresses from the pod's IPs. ProxySQL's IPv6 sockets do not accept
 * IPv4 clients, and a node without IPv6 cannot open them.
 */
function writeInterfaces(run: string, { ipv4, ipv6 }: typeof WILDCARD_ADDRESSES): string {
  const ports = [PROXY_PORTS.write, PROXY_PORTS.read, PROXY_PORTS.split];
  const print = (...addresses: string[]): string => {
    const interfaces = addresses.flatMap((address) => ports.map((port) => `${address}:${port}`));
    return `echo 'interfaces="${interfaces.join(";")}"'`;
  };
  return `case "$POD_IPS" in *:*) ${print(ipv4, ipv6)};; *) ${print(ipv4)};; esac > ${run}/${INTERFACES_FILE}`;
}

/**
 * Links the certificate files under the names that ProxySQL expects. The data directory is kept, so ProxySQL
 * accepts logins immediately after a container restart.
 */
export const buildProxysqlStartScript = (
  file: string,
  { run, data, tls }: Readonly<Record<"run" | "data" | "tls", string>>,
  { minVersion }: TlsRules,
  listen = WILDCARD_ADDRESSES,
): string =>
  [
    `mkdir -p ${data}`,
    generateCredentials(run),
    writeInterfaces(run, listen),
    ...restrictTlsVersions(run, minVersion),
    `ln -sf ${tls}/ca.crt ${data}/proxysql-ca.pem`,
    `ln -sf ${tls}/tls.crt ${data}/proxysql-cert.pem`,
    `ln -sf ${tls}/tls.key ${data}/proxysql-key.pem`,
    // ProxySQL would parse the system's CA bundle for every connection to MySQL, although it never uses it.
    "export SSL_CERT_FILE=/dev/null",
    // Without --no-version-check, ProxySQL contacts its vendor to look for updates.
    `exec proxysql -f --idle-threads --no-version-check -c ${file} -D ${data}`,
  ].join(" && ");

/** Returns undefined if ProxySQL exited for a reason other than a syntax error. */
export function parseProxysqlConfigError(output: string, proxy: ProxySpec): string | undefined {
  const found = /Parse error at [^\n]*?:(\d+) - ([^\n]*)/.exec(output);
  if (!found) return undefined;
  const [, at = "", message = ""] = found;
  const userLines = splitUserConfig(proxy);
  const line = Number(at) - buildPreamble(proxy, buildProxysqlPodEnvironment()).length;
  const isUserLine = line >= 1 && line <= userLines.length;
  return isUserLine
    ? `line ${line} of spec.proxy.config, "${userLines[line - 1]?.trim()}": ${message}`
    : message;
}

/** ProxySQL ignores an unknown variable, so the sidecar logs it under the key `variable` and exits. */
export function parseUnknownProxysqlVariable(output: string, proxy: ProxySpec): string | undefined {
  const [, name] = /"variable":"(\w+)"/.exec(output) ?? [];
  if (name === undefined) return undefined;
  const line = splitUserConfig(proxy).findIndex((one) => new RegExp(`^\\s*${name}\\b`).test(one)) + 1;
  return `line ${line} of spec.proxy.config: ProxySQL has no variable ${name}`;
}
