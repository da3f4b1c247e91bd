/**
 * What `guide.js` is told: the program beside a proxy that sends clients where the agents say. The controller
 * writes it, the pod reads it as a file.
 */

import type { MySQLClusterSpec } from "../kinds/mysqlcluster";

/** Where a proxy's pod listens. */
export const PROXY_PORTS = {
  write: 3306,
  read: 3307,
  /** Each statement goes to the primary or to a replica. */
  split: 3308,
  /** As `write`; each connection begins with the PROXY protocol. */
  announced: 3309,
  /** Of the program beside it. */
  guide: 8404,
  /** Of the proxy itself: /metrics, /healthz. */
  metrics: 8405,
  /** Loopback: where MySQL Router asks the program beside it. */
  asked: 8406,
} as const;

type Type = NonNullable<NonNullable<MySQLClusterSpec["proxy"]>["type"]>;

/** What each has for clients besides `write` and `read`. */
export const FURTHER_DOORS: Readonly<Record<Type, readonly ("split" | "announced")[]>> = {
  none: [],
  haproxy: ["announced"],
  router: ["split", "announced"],
  proxysql: ["split"],
};

/** Folders of the pod. */
export const PROXY_PATHS = {
  config: "/etc/porpoise/proxy",
  /** In memory, for both containers. */
  run: "/run/porpoise",
} as const;

/** Sockets in one folder: for orders, and of the room where clients wait (proxy/haproxy). */
export const ORDERS = "proxy.sock";
export const WAITING_ROOM = { entrance: "entrance.sock", inside: "inside.sock" } as const;

/** Its names of the two groups of servers. */
export const GROUPS = ["write", "read"] as const;
export type Group = (typeof GROUPS)[number];

/** Addresses in the pod, "host:port": where Router asks, and what it is told. */
export interface RouterConfig {
  readonly asked: string;
  readonly write: string;
  readonly read: string;
}

/** The login of ProxySQL's admin socket. Each pod generates its password into this file beside the socket. */
export const ADMIN = { user: "porpoise", passwordFile: "admin-password" } as const;

/** An account, for a proxy that checks passwords itself. */
export interface ProxyAccount {
  readonly name: string;
  /** One or two, in clear text: each lets its client in. */
  readonly passwords: readonly string[];
  /** It comes encrypted or not at all. */
  readonly needsTls?: true;
}

/** Key of the Secret `<c>-proxy`, and the file that our program reads: a list of ProxyAccount. */
export const ACCOUNTS = "accounts.json";

interface Common {
  /** Nobody else's agent is believed, whatever address it has got. */
  readonly clusterId: string;
  /** Names under which the agents are found: one for each, or one that has the addresses of all. */
  readonly hosts: readonly string[];
  /** Of the agents' plain port. */
  readonly healthPort: number;
  readonly mysqlPort: number;
  /** Where the proxy's sockets are. */
  readonly run: string;
  readonly listen: { readonly host?: string; readonly port: number };
}

export interface HaproxyGuide extends Common {
  readonly proxy: "haproxy";
  /** What it looks at by itself at those that are read, in its own words. */
  readonly check: string;
  /** MySQL Router is there, too. */
  readonly router?: RouterConfig;
}

export interface ProxysqlGuide extends Common {
  readonly proxy: "proxysql";
  /** Folders of the Secrets with the accounts, and with the certificate that it shows. */
  readonly accounts: string;
  readonly tls: string;
  /** Variables that its user has set: it passes over those that it does not know. */
  readonly variables: readonly string[];
  /** To each member. */
  readonly maxConnections: number;
  /** Every account must log in over TLS. */
  readonly requiresTls?: boolean;
}

export type GuideConfig = HaproxyGuide | ProxysqlGuide;
