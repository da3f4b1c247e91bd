/** The paths and environment of a MySQL pod. This is the contract between the pod template and the agent. */

export const POD_PATHS = {
  /** emptyDir filled by the init container: node, supervisor.js, agent.js. */
  bin: "/porpoise",
  data: "/data",
  datadir: "/data/mysql",
  agentState: "/data/agent",
  discarded: "/data/discarded",
  /** The marker that a restore leaves for the first start (api/wire/backups.ts). */
  restored: "/data/restored.json",
  /** The equivalent marker for a member that rejoins its cluster. Only the restore Job reads it. */
  refilled: "/data/refilled.json",
  /** The data that an in-place restore has prepared alongside the live data. */
  prepared: "/data/restore/prepared",
  /** The marker that shows that the prepared data is complete (api/wire/backups.ts). */
  preparedNote: "/data/restore/prepared.json",
  /** The data from before an in-place restore, kept until the restore is concluded. */
  former: "/data/restore/former",
  /** The restored data that a revert has replaced, kept until the revert is complete. */
  undone: "/data/restore/undone",
  /** emptyDir: sockets, pid files. */
  run: "/run/mysqld",
  mysqlSocket: "/run/mysqld/mysqld.sock",
  /** The agent relays this socket to `mysqlSocket`, also when all connections are in use. */
  adminSocket: "/run/mysqld/admin.sock",
  /** Unix socket between supervisor and agent. */
  supervisorSocket: "/run/mysqld/supervisor.sock",
  tmp: "/tmp",
  /**
   * ConfigMap `<c>-config`: my.cnf as the controller rendered it (user options; the agent adds its own last).
   */
  config: "/etc/porpoise/config",
  /** Secret `<c>-tls`: tls.crt, tls.key, ca.crt (mysqld's server certificate). */
  tls: "/etc/porpoise/tls",
  /** Secret `<c>-agent`: tls.crt, tls.key, ca.crt (mutual TLS between agents, and replication). */
  agentTls: "/etc/porpoise/agent-tls",
  /** Secrets, one directory each: system/, root/, app/ with the keys below. */
  secrets: "/etc/porpoise/secrets",
  /**
   * In an encrypted cluster: the user's key as `current`, and the previous key as `former` during a change.
   */
  keyringSecret: "/etc/porpoise/keyring",
  /** A memory-backed emptyDir with the plaintext master keys for mysqld. */
  keyring: "/run/keyring",
  /** In an encrypted cluster: a memory-backed emptyDir for the files that mysqld cannot encrypt. */
  temporary: "/run/mysql-temporary",
} as const;

/** The subdirectory of `POD_PATHS.run` that holds the option file for MySQL's client programs. */
export const CLIENT_OPTIONS_DIRECTORY = "client";

/** A pod does not start if any of these keys is missing. */
export const REQUIRED_SECRET_KEYS = {
  system: ["username", "password", "repl-username", "repl-password"],
  root: ["username", "password"],
  app: ["username", "password", "database"],
} as const;

/** Environment of the container, set by the controller's pod template. */
export const POD_ENV = {
  cluster: "PORPOISE_CLUSTER",
  namespace: "PORPOISE_NAMESPACE",
  instance: "PORPOISE_INSTANCE",
  /** "witness" on the witness: no mysqld is started; absent on all others. */
  role: "PORPOISE_ROLE",
  /** "group" selects Group Replication. By default the members elect a primary with Raft. */
  topology: "PORPOISE_TOPOLOGY",
  pod: "PORPOISE_POD",
  podIp: "PORPOISE_POD_IP",
  node: "PORPOISE_NODE",
  podUid: "PORPOISE_POD_UID",
  /** MySQL server id of the instance: 1 + serverIdBase + ordinal. */
  serverId: "PORPOISE_SERVER_ID",
  /** Memory limit of the container in bytes; sizes the defaults of my.cnf. */
  memory: "PORPOISE_MEMORY_BYTES",
  /** How long the supervisor waits for the agent and mysqld to exit before it kills them. */
  shutdownLimit: "PORPOISE_SHUTDOWN_LIMIT_MS",
  /** An EncryptionEnv as JSON. Absent if the data is not encrypted. */
  encryption: "PORPOISE_ENCRYPTION",
} as const;

/** A key in a Secret, or in a file from `spec.keyProvider`. */
export type KeyReference = { readonly secretName: string; readonly key: string } | { readonly file: string };

/** A directory in memory, and its capacity. */
export interface TemporarySpace {
  readonly directory: string;
  readonly bytes: number;
}

/** `spec.encryption`, as the agent needs it. Pods that were created before 0.8.0 have no `temporary`. */
export type EncryptionEnv = KeyReference & { readonly binlog: boolean; readonly temporary?: TemporarySpace };
