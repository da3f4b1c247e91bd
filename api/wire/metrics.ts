/**
 * The configuration of `metrics.js`, which runs alongside mysqld_exporter and serves a whole cluster's
 * metrics on one endpoint. The controller writes it, and the pod reads it as a file.
 */

/** The port that Prometheus scrapes. It is mysqld_exporter's well-known port. */
export const METRICS_PORT = 9104;
export const EXPORTER_USERNAME = "mysqld_exporter";
/** mysqld_exporter itself, on the pod's loopback. */
export const EXPORTER_PORT = 9105;

/** Folders and files of the pod. */
export const METRICS_PATHS = {
  config: "/etc/porpoise/metrics",
  /** Secret of the exporter's account. */
  account: "/etc/porpoise/account",
  /** The Secret of the account that runs custom queries. */
  queriesAccount: "/etc/porpoise/queries-account",
  /** The `ca.crt` that verifies the members' certificates. */
  tls: "/etc/porpoise/agent-tls",
  /** One folder for each source of queries: 0, 1, … */
  queries: "/etc/porpoise/queries",
  /** A memory-backed folder for the exporter's option file. */
  login: "/run/porpoise",
} as const;

export const EXPORTER_LOGIN_FILE = `${METRICS_PATHS.login}/my.cnf`;

/**
 * An environment variable with the value "$". The exporter expands `$NAME` in its option file, so this
 * escapes a dollar sign.
 */
export const DOLLAR_SIGN_ENV_VAR = "PORPOISE_DOLLAR";

export interface MonitoredMember {
  readonly instance: string;
  readonly host: string;
  /** Absent for a member without MySQL. */
  readonly port?: number;
  /** The agent's plain HTTP port. */
  readonly healthPort: number;
}

export interface MetricsConfig {
  readonly namespace: string;
  readonly cluster: string;
  readonly members: readonly MonitoredMember[];
  /** The address that Prometheus scrapes. */
  readonly listen: { readonly host?: string; readonly port: number };
  /** If absent, only the agents' metrics are served. */
  readonly exporter?: ExporterConfig;
  readonly queries?: CustomQueriesConfig;
}

export interface ExporterConfig {
  readonly url: string;
  /** Folder with `username` and `password`. */
  readonly account: string;
  /** The CA file that verifies the members' certificates. */
  readonly authority: string;
  /** Where the exporter reads its login. */
  readonly login: string;
  /** The collectors to run on every member and on only one. Absent if no collector is cluster-wide. */
  readonly collectors?: { readonly each: readonly string[]; readonly once: readonly string[] };
}

export interface CustomQueriesConfig {
  /** Folders with files of queries. */
  readonly folders: readonly string[];
  readonly account: string;
  /** The CA file, as in `ExporterConfig`. */
  readonly authority: string;
}
