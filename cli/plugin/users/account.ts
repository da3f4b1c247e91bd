import {
  getAccountName,
  MYSQLUSER_KIND,
  type MySQLUser,
  type MySQLUserSpec,
} from "../../../api/kinds/mysqluser";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import {
  buildFailedProgress,
  buildRunningProgress,
  buildSucceededProgress,
  getConditionMessage,
  type ActionProgress,
} from "../actions/progress";
import { createUsageError } from "../framework/errors";
import { formatTextTable } from "../framework/output";

type Grant = NonNullable<MySQLUserSpec["grants"]>[number];
export type PrivilegePreset = NonNullable<Grant["preset"]>;
/** The database-level presets, followed by the global ones. */
export const PRIVILEGE_PRESET_NAMES = ["readWrite", "readOnly", "owner", "monitor", "cdc", "admin"] as const;
const GLOBAL_PRESETS: readonly PrivilegePreset[] = ["monitor", "cdc", "admin"];

export interface CreateUserOptions {
  readonly name: string;
  readonly databases: readonly string[];
  /** Database-level presets apply to `databases`, and global presets to the whole server. */
  readonly presets: readonly PrivilegePreset[];
  readonly hosts: readonly string[];
}

/** @throws CliError if the presets and the databases do not match */
export function buildUserResource(
  cluster: Pick<MySQLCluster, "metadata">,
  { name, databases, presets, hosts }: CreateUserOptions,
): MySQLUser {
  const databasePresets = presets.filter((preset) => !GLOBAL_PRESETS.includes(preset));
  if (databasePresets.length === 0 && databases.length > 0)
    throw createUsageError(`--preset=${presets.join(", ")} applies to the whole server; omit --database`);
  if (databasePresets.length > 0 && databases.length === 0)
    throw createUsageError(
      `--preset=${databasePresets.join(", ")} requires --database; use "*" for all databases`,
    );
  const databaseGrants = databases.flatMap((database) =>
    databasePresets.map((preset): Grant => ({ scope: `${database}.*`, preset })),
  );
  const globalGrants = presets
    .filter((preset) => GLOBAL_PRESETS.includes(preset))
    .map((preset): Grant => ({ scope: "*.*", preset }));
  return {
    apiVersion: API_VERSION,
    kind: MYSQLUSER_KIND,
    metadata: { name, namespace: cluster.metadata.namespace },
    spec: {
      cluster: cluster.metadata.name,
      ...(hosts.length > 0 && { hosts }),
      grants: [...databaseGrants, ...globalGrants],
    },
  };
}

export const getUserSecretName = ({ metadata, status }: MySQLUser): string =>
  status?.secret ?? `${metadata.name}-mysql`;

export function getUserCreationProgress({ metadata, status = {} }: MySQLUser): ActionProgress {
  const { phase, observedGeneration = 0 } = status;
  if (observedGeneration < (metadata.generation ?? 1)) return buildRunningProgress("Pending");
  if (phase === "Ready") return buildSucceededProgress(`MySQLUser ${metadata.name} is ready`);
  const reason = getConditionMessage(status, "Ready");
  return phase === "Failed"
    ? buildFailedProgress(reason ?? `MySQL rejected the account of MySQLUser ${metadata.name}`)
    : buildRunningProgress(phase, reason);
}

export const getReadyProblem = ({ status }: MySQLUser): string | undefined =>
  status?.conditions?.find(({ type, status }) => type === "Ready" && status !== "True")?.message;

/** Includes the Ready message only if it reports a problem. Otherwise it predates the deletion. */
export function getUserDeletionProgress(user: MySQLUser): ActionProgress {
  const { metadata } = user;
  return buildRunningProgress(
    `Deleting MySQLUser ${metadata.name}`,
    metadata.deletionTimestamp === undefined ? undefined : getReadyProblem(user),
  );
}

export function formatUserTable(users: readonly MySQLUser[]): string[] {
  const rows = users.map((user) => {
    const grants = (user.spec.grants ?? []).map(
      ({ scope, preset, privileges = [] }) => `${preset ?? privileges.join("+")} on ${scope}`,
    );
    const { name } = user.metadata;
    const { cluster } = user.spec;
    const phase = user.status?.phase ?? "Pending";
    return [name, getAccountName(user), cluster, phase, getUserSecretName(user), grants.join(", ")];
  });
  return formatTextTable([["NAME", "ACCOUNT", "CLUSTER", "PHASE", "SECRET", "GRANTS"], ...rows]);
}
