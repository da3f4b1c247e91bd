/** Builds and lists MySQLUser resources, and reports their progress. */
import {
  accountName,
  MYSQLUSER_KIND,
  type MySQLUser,
  type MySQLUserSpec,
} from "../../../api/kinds/mysqluser";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { bad, goesOn, good, said, type Progress } from "../acts/progress";
import { misused } from "../frame/failure";
import { table } from "../frame/output";

type Grant = NonNullable<MySQLUserSpec["grants"]>[number];
export type Preset = NonNullable<Grant["preset"]>;
/** The database-level presets, followed by the global ones. */
export const PRESETS = ["readWrite", "readOnly", "owner", "monitor", "cdc", "admin"] as const;
const OF_SERVER: readonly Preset[] = ["monitor", "cdc", "admin"];

export interface Account {
  readonly name: string;
  readonly databases: readonly string[];
  /** Database-level presets apply to `databases`, and global presets to the whole server. */
  readonly presets: readonly Preset[];
  readonly hosts: readonly string[];
}

/** @throws CliError if the presets and the databases do not match */
export function userOf(
  cluster: Pick<MySQLCluster, "metadata">,
  { name, databases, presets, hosts }: Account,
): MySQLUser {
  const ofData = presets.filter((preset) => !OF_SERVER.includes(preset));
  if (ofData.length === 0 && databases.length > 0)
    throw misused(`--preset=${presets.join(", ")} applies to the whole server; omit --database`);
  if (ofData.length > 0 && databases.length === 0)
    throw misused(`--preset=${ofData.join(", ")} requires --database; use "*" for all databases`);
  const onData = databases.flatMap((database) =>
    ofData.map((preset): Grant => ({ scope: `${database}.*`, preset })),
  );
  const onServer = presets
    .filter((preset) => OF_SERVER.includes(preset))
    .map((preset): Grant => ({ scope: "*.*", preset }));
  return {
    apiVersion: API_VERSION,
    kind: MYSQLUSER_KIND,
    metadata: { name, namespace: cluster.metadata.namespace },
    spec: {
      cluster: cluster.metadata.name,
      ...(hosts.length > 0 && { hosts }),
      grants: [...onData, ...onServer],
    },
  };
}

export const secretOf = ({ metadata, status }: MySQLUser): string =>
  status?.secret ?? `${metadata.name}-mysql`;

export function userProgress({ metadata, status = {} }: MySQLUser): Progress {
  const { phase, observedGeneration = 0 } = status;
  if (observedGeneration < (metadata.generation ?? 1)) return goesOn("Pending");
  if (phase === "Ready") return good(`MySQLUser ${metadata.name} is ready`);
  const why = said(status, "Ready");
  return phase === "Failed"
    ? bad(why ?? `MySQL rejected the account of MySQLUser ${metadata.name}`)
    : goesOn(phase, why);
}

/** Includes the Ready message only if it reports a problem. Otherwise it predates the deletion. */
export function removalProgress({ metadata, status }: MySQLUser): Progress {
  const problem = status?.conditions?.find(({ type, status }) => type === "Ready" && status !== "True");
  return goesOn(
    `Deleting MySQLUser ${metadata.name}`,
    metadata.deletionTimestamp === undefined ? undefined : problem?.message,
  );
}

export function listOf(users: readonly MySQLUser[]): string[] {
  const rows = users.map((user) => {
    const grants = (user.spec.grants ?? []).map(
      ({ scope, preset, privileges = [] }) => `${preset ?? privileges.join("+")} on ${scope}`,
    );
    const { name } = user.metadata;
    const { cluster } = user.spec;
    const phase = user.status?.phase ?? "Pending";
    return [name, accountName(user), cluster, phase, secretOf(user), grants.join(", ")];
  });
  return table([["NAME", "ACCOUNT", "CLUSTER", "PHASE", "SECRET", "GRANTS"], ...rows]);
}
