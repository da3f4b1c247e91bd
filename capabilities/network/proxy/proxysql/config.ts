/**
 * Builds the ProxySQL configuration. It contains no servers, accounts or passwords, because the sidecar
 * (workloads/proxy/proxysql) adds them at run time. Routing depends on the port, never on the account.
 */
import {
  PROXYSQL_ADMIN_LOGIN,
  PROXY_ADMIN_SOCKET,
  PROXY_PATHS,
  PROXY_PORTS,
} from "../../../../api/wire/proxy";
import {
  DEFAULT_MAX_PROXY_CONNECTIONS,
  isDualStackProxy,
  computeProxyThreads,
  type ProxySpec,
} from "../kind";
import { restrictTlsVersions, type TlsRules } from "../tlsRules";

/** How long a client waits for a primary. */
const PRIMARY_WAIT_MS = 10_000;
/** Written when the container starts, and included by the configuration. */
const CREDENTIALS_FILE = "credentials.cnf";

export interface ProxysqlEnvironment {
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

export function buildProxysqlPodEnvironment(proxy: ProxySpec, version = ""): ProxysqlEnvironment {
  const usesIpv6 = isDualStackProxy(proxy) || proxy.service?.ipFamilies?.[0] === "IPv6";
  const listen = usesIpv6 ? "[::]" : "0.0.0.0";
  return { listen, version, run: PROXY_PATHS.run, data: PROXYSQL_PATHS.data };
}

/** Returns the lines that precede `proxy.config`. */
function buildPreamble(
  { maxConnections = DEFAULT_MAX_PROXY_CONNECTIONS, resources = {} }: ProxySpec,
  environment: ProxysqlEnvironment,
): string[] {
  const { write, read, split, metrics } = PROXY_PORTS;
  const interfaces = [write, read, split].map((port) => `${environment.listen}:${port}`);
  return [
    `datadir="${environment.data}"`,
    "",
    "admin_variables =",
    "{",
    `@include "${environment.run}/${CREDENTIALS_FILE}"`,
    `    mysql_ifaces="${environment.run}/${PROXY_ADMIN_SOCKET}"`,
    // ProxySQL 3 also speaks the PostgreSQL protocol, by default on ports 6132 (admin) and 6133 of all addresses.
    `    pgsql_ifaces="${environment.run}/pgsql-admin.sock"`,
    "    restapi_enabled=true",
    `    restapi_port=${metrics}`,
    "}",
    "",
    "pgsql_variables =",
    "{",
    `    interfaces="${environment.run}/pgsql.sock"`,
    "}",
    "",
    "mysql_variables =",
    "{",
    `    interfaces="${interfaces.join(";")}"`,
    `    threads=${computeProxyThreads(resources)}`,
    `    max_connections=${maxConnections}`,
    '    default_authentication_plugin="caching_sha2_password"',
    `    server_version="${environment.version}"`,
    "    have_ssl=true",
    "    # A write whose answer was lost may have been committed: twice would be wrong.",
    "    query_retries_on_failure=0",
    "    set_query_lock_on_hostgroup=1",
    "    connect_timeout_server=500",
    `    connect_timeout_server_max=${PRIMARY_WAIT_MS}`,
    "    shun_recovery_time_sec=1",
    "    # The agents say who leads, and who may be read.",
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

function buildQueryRules(): string[] {
  const lines = QUERY_RULES.map(([port, digest, hostgroup], at) => {
    const match = `proxy_port=${port} match_digest="${digest}"`;
    return `    { rule_id=${at + 1} active=1 ${match} destination_hostgroup=${hostgroup} apply=1 }`;
  });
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

/**
 * Links the certificate files under the names that ProxySQL expects. The data directory is kept, so ProxySQL
 * accepts logins immediately after a container restart.
 */
export const buildProxysqlStartScript = (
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
export function parseProxysqlConfigError(output: string, proxy: ProxySpec): string | undefined {
  const found = /Parse error at [^\n]*?:(\d+) - ([^\n]*)/.exec(output);
  if (!found) return undefined;
  const [, at = "", message = ""] = found;
  const userLines = splitUserConfig(proxy);
  const line = Number(at) - buildPreamble(proxy, buildProxysqlPodEnvironment(proxy)).length;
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
