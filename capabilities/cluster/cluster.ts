/** A MySQLCluster as the controller sees it, with all defaults filled in. */
import { parseDurationMs } from "../../api/kinds/duration";
import type { Asked } from "../../api/plan/effectiveOptions";
import { groupSpec } from "../../api/plan/groups";
import { ANNOTATION } from "../../api/kinds/labels";
import type { GroupName } from "../../api/kinds/members";
import { ordinalOf } from "../../api/kinds/names";
import {
  withDefaults,
  type DefaultedMySQLClusterSpec,
  type MySQLCluster,
} from "../../api/kinds/mysqlcluster";

export interface Cluster extends MySQLCluster {
  readonly spec: DefaultedMySQLClusterSpec & Pick<Asked, "fileOptions">;
  /** Notes on the option files of `spec.configFrom`. Absent if there are no such files. */
  readonly files?: FilesTold;
  /** The spec as the user wrote it, while `spec` holds back its major upgrade (run/heldUpgrade.ts). */
  readonly heldSpec?: Cluster["spec"];
}

export interface FilesTold {
  /** The ignored lines, as one message per file. */
  readonly left: readonly string[];
  /** Messages about option groups that are meant for other programs. */
  readonly others: readonly string[];
}

/** Returns the cluster with the resource, storage and pod settings of one member group. */
export function groupCluster(cluster: Cluster, group: GroupName, ordinal?: number): Cluster {
  return { ...cluster, spec: groupSpec(cluster.spec, group, ordinal) };
}

/** Returns the cluster with the settings of one member, including its per-instance overrides. */
export const memberCluster = (
  cluster: Cluster,
  { name, group }: { readonly name: string; readonly group: GroupName },
): Cluster => groupCluster(cluster, group, ordinalOf(cluster.metadata.name, name));

/** The API server applies the schema's defaults too, but an older object may be missing newer ones. */
export function defaulted(cluster: MySQLCluster): Cluster {
  return { ...cluster, spec: withDefaults(cluster.spec) };
}

/** Checks the spec only. Pods may still be running. */
export function isStopped({ spec }: Pick<MySQLCluster, "spec">): boolean {
  return spec.stopped === true;
}

/** A cluster that has ever had a primary may hold user data. */
export function hadPrimary({ metadata, status }: MySQLCluster): boolean {
  return metadata.annotations?.[ANNOTATION.initialised] === "true" || (status?.term ?? 0) >= 1;
}

/** A replica with more lag than this does not count as caught up. */
export function lagMaxMs({ spec }: Pick<Cluster, "spec">): number {
  return parseDurationMs(spec.services.replicas.maxLag);
}
