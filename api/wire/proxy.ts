/**
 * The configuration of `guide.js`, the sidecar that routes a proxy's clients according to the agents'
 * reports. The controller writes it, and the pod reads it as a file.
 */

import type { MySQLClusterSpec } from "../kinds/mysqlcluster";

export const PROXY_PORTS = {
  write: 3306,
  read: 3307,
  /** Each statement goes to the primary or to a replica. */
  split: 3308,
  /** As `write`; each connection begins with the PROXY protocol. */
  announced: 3309,
  sidecar: 8404,
  /** The proxy's own /metrics and /healthz. */
  metrics: 8405,
  /** The loopback port on which the sidecar answers MySQL Router's metadata queries. */
  routerMetadata: 8406,
  /** As `write` and `read`, on loopback. MySQL Router uses these, so it takes no connections from clients. */
  routerWrite: 8407,
  routerRead: 8408,
} as const;

type ProxyType = NonNullable<NonNullable<MySQLClusterSpec["proxy"]>["type"]>;

/** The client ports that each proxy offers in addition to `write` and `read`. */
export const EXTRA_PROXY_PORTS: Readonly<Record<ProxyType, readonly ("split" | "announced")[]>> = {
  none: [],
  haproxy: ["announced"],
  router: ["split", "announced"],
  proxysql: ["split"],
};

/** Folders of the pod. */
export const PROXY_PATHS = {
  config: "/etc/porpoise/proxy",
  /** A memory-backed folder that both containers share. */
  run: "/run/porpoise",
} as const;

/**
 * The sockets in `PROXY_PATHS.run`: the admin socket, and those that make HAProxy queue clients
 * (workloads/proxy/haproxy).
 */
export const PROXY_ADMIN_SOCKET = "proxy.sock";
/** HAProxy listens on `entrance`, and the sidecar's placeholder server on `inside`. */
export const PLACEHOLDER_SERVER_SOCKETS = { entrance: "entrance.sock", inside: "inside.sock" } as const;

export const PROXY_BACKENDS = ["write", "read"] as const;
export type ProxyBackendName = (typeof PROXY_BACKENDS)[number];

/** The addresses in the pod, as "host:port", of the metadata server and of the backends that it reports. */
export interface RouterMetadataConfig {
  readonly metadataAddress: string;
  readonly primaryAddress: string;
  readonly replicaAddress: string;
}

/** These keys are part of the pod template, so they cannot change. */
type EncodedRouterMetadata = Readonly<Record<"asked" | "write" | "read", string>>;

export const encodeRouterMetadata = (config: RouterMetadataConfig): EncodedRouterMetadata => ({
  asked: config.metadataAddress,
  write: config.primaryAddress,
  read: config.replicaAddress,
});

export const decodeRouterMetadata = ({
  asked,
  write,
  read,
}: EncodedRouterMetadata): RouterMetadataConfig => ({
  metadataAddress: asked,
  primaryAddress: write,
  replicaAddress: read,
});

/** The login of ProxySQL's admin socket. Each pod generates its password into this file beside the socket. */
export const PROXYSQL_ADMIN_LOGIN = { user: "porpoise", passwordFile: "admin-password" } as const;

/** An account, for a proxy that checks passwords itself. */
export interface ProxyAccount {
  readonly name: string;
  /** One or two plaintext passwords, each of which is valid. */
  readonly passwords: readonly string[];
  /** The account must connect over TLS. */
  readonly needsTls?: true;
}

/** The key in Secret `<c>-proxy` that holds a list of ProxyAccount for the sidecar. */
export const PROXY_ACCOUNTS_FILE = "accounts.json";

interface CommonSidecarConfig {
  /** Agents of other clusters are ignored, even if one has taken over a member's address. */
  readonly clusterId: string;
  /** The agents' host names: one for each, or one that resolves to all of them. */
  readonly hosts: readonly string[];
  /** The agents' plain HTTP port. */
  readonly healthPort: number;
  readonly mysqlPort: number;
  /** Where the proxy's sockets are. */
  readonly run: string;
  readonly listen: { readonly host?: string; readonly port: number };
}

export interface HaproxySidecarConfig extends CommonSidecarConfig {
  readonly proxy: "haproxy";
  /** HAProxy's health check options for read servers. */
  readonly check: string;
  /** Set if the pod also runs MySQL Router. */
  readonly router?: EncodedRouterMetadata;
}

export interface ProxysqlSidecarConfig extends CommonSidecarConfig {
  readonly proxy: "proxysql";
  /** The folders of the Secrets with the accounts and with ProxySQL's server certificate. */
  readonly accounts: string;
  readonly tls: string;
  /** The variables that the user has set. The sidecar checks them, because ProxySQL ignores unknown ones. */
  readonly variables: readonly string[];
  /** The connection limit for each member. */
  readonly maxConnections: number;
  /** Every account must log in over TLS. */
  readonly requiresTls?: boolean;
}

export type ProxySidecarConfig = HaproxySidecarConfig | ProxysqlSidecarConfig;

/** The ProxySQL query rule that matches statements which need the connection of an earlier insert. */
export const INSERT_ID_RULE_ID = 1;
