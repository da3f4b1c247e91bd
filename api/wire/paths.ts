/**
 * Where things lie inside the MySQL pod; the contract between the controller's pod template and the agent.
 */

export const POD_PATHS = {
  /** emptyDir filled by the init container: node, supervisor.js, agent.js. */
  bin: "/porpoise",
  /** The data volume. */
  data: "/data",
  datadir: "/data/mysql",
  agentState: "/data/agent",
  discarded: "/data/discarded",
  /** What a restore has left for the first start (api/wire/backups.ts, RestoredData). */
  restored: "/data/restored.json",
  /** The same of a member that joins its cluster again: only the restore reads it. */
  refilled: "/data/refilled.json",
  /** Data that a restore in place has prepared beside those in use. */
  prepared: "/data/restore/prepared",
  /** Says that they are whole (api/wire/backups.ts, RestoredData). */
  preparedNote: "/data/restore/prepared.json",
  /** Data from before a restore in place, kept until it is concluded. */
  former: "/data/restore/former",
  /** emptyDir: sockets, pid files. */
  run: "/run/mysqld",
  mysqlSocket: "/run/mysqld/mysqld.sock",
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
  /** Of an encrypted cluster: the user's key as `current`, and `former` while it is being replaced. */
  keyringSecret: "/etc/porpoise/keyring",
  /** emptyDir in memory: the master keys in clear, for mysqld. */
  keyring: "/run/keyring",
} as const;

/** The subdirectory of `POD_PATHS.run` that holds the option file for MySQL's client programs. */
export const CLIENT_OPTIONS_DIRECTORY = "client";

/** Without one of them no pod starts. */
export const SECRET_KEYS = {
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
  /** disk: a replica acknowledges what is on its disk; absent = what it has received. */
  durability: "PORPOISE_DURABILITY",
  /** "group": the members form a group by Group Replication. Absent = they elect by Raft. */
  topology: "PORPOISE_TOPOLOGY",
  pod: "PORPOISE_POD",
  podIp: "PORPOISE_POD_IP",
  node: "PORPOISE_NODE",
  /** MySQL server id of the instance: 1 + serverIdBase + ordinal. */
  serverId: "PORPOISE_SERVER_ID",
  /** Memory limit of the container in bytes; sizes the defaults of my.cnf. */
  memory: "PORPOISE_MEMORY_BYTES",
  /** Milliseconds that the supervisor gives the agent and mysqld to end in; what is left then is killed. */
  shutdownLimit: "PORPOISE_SHUTDOWN_LIMIT_MS",
  /** JSON, EncryptionEnv; absent = the data are not encrypted. */
  encryption: "PORPOISE_ENCRYPTION",
} as const;

/** `spec.encryption`, as the agent needs it. */
export interface EncryptionEnv {
  readonly secretName: string;
  readonly key: string;
  readonly binlog: boolean;
}
