/** Selects the instance for a `sql` session and builds the client's command line. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { POD_PATHS } from "../../../api/wire/paths";
import { TRANSFER_SESSION_VARIABLE } from "../../../api/wire/sessionLimits";
import { CliError, createUsageError } from "../framework/errors";

export const SQL_SESSION_ACCOUNTS = ["app", "root"] as const;
export type SqlSessionAccount = (typeof SQL_SESSION_ACCOUNTS)[number];

export interface SqlSessionTarget {
  readonly instance: string;
  /** The role to show in the prompt. */
  readonly role: string;
  readonly pod: string;
  readonly account: SqlSessionAccount;
}

export interface SqlSessionRequest {
  readonly account?: SqlSessionAccount;
  readonly replica?: boolean;
  readonly instance?: string;
}

/** @throws CliError if no instance matches */
export function selectSqlSessionTarget(
  cluster: MySQLCluster,
  { account = "app", replica, instance }: SqlSessionRequest,
): SqlSessionTarget {
  const { members = [], primary, phase } = cluster.status ?? {};
  const buildTarget = (name: string): SqlSessionTarget => {
    const role = members.find((one) => one.name === name)?.role ?? "role unknown";
    return { instance: name, role, pod: resourceNames.pod(name), account };
  };
  if (instance !== undefined) {
    const known = members.filter(({ role }) => role !== "witness").map(({ name }) => name);
    if (known.length > 0 && !known.includes(instance))
      throw createUsageError(`--instance must be one of ${known.join(", ")}; got ${instance}`);
    return buildTarget(instance);
  }
  if (replica) {
    const serving = members.filter(({ ready }) => ready);
    const found =
      serving.find(({ role }) => role === "replica") ?? serving.find(({ role }) => role === "learner");
    if (found) return buildTarget(found.name);
    throw new CliError(
      `cluster ${cluster.metadata.name} has no ready replica; omit --replica to use the primary`,
    );
  }
  if (primary !== undefined) return buildTarget(primary);
  const state = phase === undefined ? "" : ` (phase ${phase})`;
  throw new CliError(
    `cluster ${cluster.metadata.name} has no primary${state}; use --instance to connect to a specific instance`,
  );
}

/**
 * Runs in the pod. Its arguments are the directory of the account's Secret, the prompt and the arguments for
 * mysql. The password goes through a pipe, because other processes can read arguments and environment
 * variables. No history file is written. The official image has no locale, so the client would default to
 * latin1.
 */
const buildClientScript = (program: "mysql" | "mysqldump", mayUseRelay = false): string => `
cd "$1" && export MYSQL_PS1="$2" MYSQL_HISTFILE=/dev/null && shift 2 || exit
quoted() { printf '"%s"' "$(sed 's/[\\\\"]/\\\\&/g' "$1")"; }
client() {
exec ${program} --defaults-extra-file=/dev/fd/3 "$@" 3<<END
[client]
default-character-set=utf8mb4
socket=$socket
user=$(quoted username)
password=$(quoted password)
[mysql]
$(test ! -e database || printf 'database=%s' "$(quoted database)")
END
}
socket=${POD_PATHS.mysqlSocket}
${mayUseRelay ? USE_RELAY_IF_FULL : ""}
client "$@"`;

/**
 * The probe may get one of the last connections, which another client would take before the real login. It may also
 * get in while the agent has lifted the limit for somebody else, and max_user_connections is then 1.
 */
const FULL_SERVER_QUERY =
  "SELECT 'full' FROM performance_schema.global_status WHERE variable_name = 'Threads_connected' AND (variable_value + 4 > @@max_connections OR @@global.max_user_connections = 1)";

/**
 * The agent's socket also works when all connections are in use, but its sessions end when the agent restarts. Its
 * file outlives the agent, so the kernel is asked whether anything listens on it.
 */
const USE_RELAY_IF_FULL = `grep -qsF ${POD_PATHS.adminSocket} /proc/net/unix &&
(client --connect-timeout=5 -Ne "${FULL_SERVER_QUERY}") </dev/null 2>&1 | grep -qE '^(full|ERROR 1040)' &&
socket=${POD_PATHS.adminSocket}`;

/** Makes the session of a mysql client in the pod one that no session limit ends. */
export const UNLIMITED_SESSION_FLAG = `--init-command=SET @${TRANSFER_SESSION_VARIABLE} = 1`;

export const MYSQL_CLIENT_SCRIPT = buildClientScript("mysql");

/**
 * Returns the arguments that follow `kubectl exec POD --`. Imports and exports name their `dumpProgram`. They always
 * bypass the agent, whose process also sends the heartbeats.
 */
export const buildMysqlClientCommand = (
  { instance, role, account }: SqlSessionTarget,
  args: readonly string[],
  dumpProgram?: "mysql" | "mysqldump",
): string[] => [
  ...[
    "sh",
    "-c",
    buildClientScript(dumpProgram ?? "mysql", account === "root" && !dumpProgram),
    "sh",
    `${POD_PATHS.secrets}/${account}`,
    `${instance} (${role}) [\\d]> `,
  ],
  ...args,
];
