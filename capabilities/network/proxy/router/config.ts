/**
 * Builds the MySQL Router configuration: one port that routes each statement to the primary or a replica. Its
 * backends are the ports of HAProxy in the same pod, so the configuration does not depend on the members.
 */
import { getSeriesFeatures } from "../../../../api/mysql/series";
import { PROXY_PATHS, PROXY_PORTS, type RouterMetadataConfig } from "../../../../api/wire/proxy";
import {
  DEFAULT_MAX_PROXY_CONNECTIONS,
  computeProxyThreads,
  type ProxyCertificateInfo,
  type ProxySpec,
} from "../kind";
import { restrictTlsVersions, type TlsRules } from "../tlsRules";

export interface RouterEnvironment {
  /** The directory for files that Router writes. */
  readonly runDirectory: string;
  /** The directory with tls.crt, tls.key and ca.crt. */
  readonly tlsDirectory: string;
  readonly certificate: ProxyCertificateInfo;
  readonly tlsRules: TlsRules;
  /** The primary's version, which is the last to change in an upgrade. */
  readonly mysqlVersion: string | number;
}

/** Router takes an idle client's server connection after the delay, or when it retries after error 1040. */
const KEEP_SERVER_CONNECTIONS = [`connection_sharing_delay=${365 * 86_400}`, "connect_retry_timeout=0"];

export const ROUTER_PATHS = {
  runDirectory: `${PROXY_PATHS.run}/router`,
  tlsDirectory: "/etc/porpoise/tls",
} as const;

/** The loopback addresses that the sidecar needs to answer Router's metadata queries. */
export const ROUTER_SIDECAR_CONFIG: RouterMetadataConfig = {
  metadataAddress: `127.0.0.1:${PROXY_PORTS.routerMetadata}`,
  primaryAddress: `127.0.0.1:${PROXY_PORTS.routerWrite}`,
  replicaAddress: `127.0.0.1:${PROXY_PORTS.routerRead}`,
};

/** Returns the lines that precede `proxy.config`. */
function buildPreamble(
  { maxConnections = DEFAULT_MAX_PROXY_CONNECTIONS, resources = {}, config = "" }: ProxySpec,
  environment: RouterEnvironment,
): string[] {
  const { runDirectory, tlsDirectory, certificate } = environment;
  // A client must not inherit another account's roles, which change the grants that MySQL applies to it.
  const mayPassOnConnections = !getSeriesFeatures(environment.mysqlVersion).keepsRolesOnUserChange;
  return [
    "[DEFAULT]",
    "unknown_config_option=error",
    "logging_folder=",
    `runtime_folder=${runDirectory}`,
    `data_folder=${runDirectory}`,
    `dynamic_state=${runDirectory}/${STATE_FILE}`,
    `keyring_path=${runDirectory}/${KEYRING_FILE}`,
    `master_key_path=${runDirectory}/${KEYRING_FILE}.key`,
    `max_total_connections=${maxConnections}`,
    ...(mayPassOnConnections ? [] : KEEP_SERVER_CONNECTIONS),
    "",
    "[logger]",
    "level=warning",
    "",
    "[io]",
    `threads=${computeProxyThreads(resources)}`,
    "",
    "[connection_pool]",
    `max_idle_server_connections=${mayPassOnConnections ? maxConnections : 0}`,
    "",
    "[metadata_cache:porpoise]",
    "cluster_type=gr",
    "router_id=1",
    `user=${METADATA_USER}`,
    "metadata_cluster=porpoise",
    "ttl=1",
    "ssl_mode=DISABLED",
    "",
    "[routing:split]",
    `bind_port=${PROXY_PORTS.split}`,
    "destinations=metadata-cache://porpoise/?role=PRIMARY_AND_SECONDARY",
    // With round-robin, some clients in a burst find no server (error 2003). HAProxy balances the reads
    // instead.
    "routing_strategy=first-available",
    "protocol=classic",
    "access_mode=auto",
    "connection_sharing=1",
    "# Kubernetes looks whether it listens, and says nothing: that is no attack.",
    "max_connect_errors=4294967295",
    ...buildClientTlsOptions(config, environment),
    `# ${certificate.digest}`,
    `client_ssl_cert=${tlsDirectory}/tls.crt`,
    `client_ssl_key=${tlsDirectory}/tls.key`,
    "server_ssl_mode=PREFERRED",
    // The CA of an external certificate may be known only to clients, so it cannot be verified here.
    ...(certificate.isExternal
      ? []
      : ["server_ssl_verify=VERIFY_CA", `server_ssl_ca=${tlsDirectory}/ca.crt`]),
    "# spec.proxy.config",
  ];
}

/** Router rejects an option that appears twice, so those that `proxy.config` may set are left out here. */
function buildClientTlsOptions(config: string, { certificate, tlsRules }: RouterEnvironment): string[] {
  const [section = ""] = config.split(/^\s*\[/m);
  // Without TLS, a client encrypts its password with the certificate's key, which works only with RSA.
  const mode = tlsRules.required || !certificate.hasRsaKey ? "REQUIRED" : "PREFERRED";
  return [
    ...(/^\s*client_ssl_mode\s*[=:]\s*REQUIRED\s*$/im.test(section) ? [] : [`client_ssl_mode=${mode}`]),
    // Enforces REQUIRE SSL per account, at the cost of a query per login (agent/accounts/users/routerRequire.ts).
    ...(mode === "REQUIRED" || /^\s*router_require_enforce\b/im.test(section)
      ? []
      : ["router_require_enforce=1"]),
  ];
}

const STATE_FILE = "state.json";
const KEYRING_FILE = "keyring";
/** A placeholder: the sidecar's metadata server does not authenticate. */
const METADATA_USER = "nobody";

export const buildRouterConfig = (proxy: ProxySpec, environment: RouterEnvironment): string =>
  [...buildPreamble(proxy, environment), (proxy.config ?? "").replace(/\n$/, ""), ""].join("\n");

export interface RouterStartOptions extends Pick<RouterEnvironment, "runDirectory" | "tlsRules"> {
  readonly configFile: string;
  /** The listen address, as a shell expression. */
  readonly listen: string;
  readonly metadataAddress: string;
}

/**
 * Creates the three files that Router requires: a keyring with an empty password, its key, and a state file
 * that names the initial metadata server.
 */
export function buildRouterStartScript(options: RouterStartOptions): string {
  const { configFile, runDirectory, listen, metadataAddress, tlsRules } = options;
  const servers = {
    "group-replication-id": "porpoise",
    "cluster-metadata-servers": [`mysql://${metadataAddress}`],
  };
  const state = { "metadata-cache": servers, version: "1.0.0" };
  const keyring = `--master-key-file=${runDirectory}/${KEYRING_FILE}.key ${runDirectory}/${KEYRING_FILE}`;
  return [
    `rm -rf ${runDirectory}`,
    `mkdir -m 700 ${runDirectory}`,
    `mysqlrouter_keyring init ${keyring}`,
    `mysqlrouter_keyring set ${keyring} ${METADATA_USER} password ''`,
    `echo '${JSON.stringify(state)}' > ${runDirectory}/${STATE_FILE}`,
    // Router's own minimum is TLS 1.2.
    ...(tlsRules.minVersion === "1.3" ? restrictTlsVersions(runDirectory, "1.3") : []),
    `exec mysqlrouter -c ${configFile} --routing:split.bind_address=${listen}`,
  ].join(" && ");
}

/** Returns undefined if Router exited for a reason other than its configuration. */
export function parseRouterConfigError(output: string): string | undefined {
  return /\b(?:Configuration error|Error): ([^\n]*)/.exec(output)?.[1];
}
