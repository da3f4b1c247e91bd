/**
 * A MySQLCluster as the controller reads it: every default filled in, so that nothing below asks twice. Pure.
 */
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
  /** What there is to say of the files of `spec.configFrom`; absent = it names none. */
  readonly files?: FilesTold;
  /** The spec as the user wrote it, while `spec` holds back its major upgrade (run/heldUpgrade.ts). */
  readonly heldSpec?: Cluster["spec"];
}

export interface FilesTold {
  /** Lines that are not carried out, a sentence for each source. */
  readonly left: readonly string[];
  /** What is in them for other programs. */
  readonly others: readonly string[];
}

/** The cluster as it is for the members of one group: with their resources, volumes and pods. */
export function groupCluster(cluster: Cluster, group: GroupName, ordinal?: number): Cluster {
  return { ...cluster, spec: groupSpec(cluster.spec, group, ordinal) };
}

/** The same for one instance: some have volumes, or a pod, of their own. */
export const memberCluster = (
  cluster: Cluster,
  { name, group }: { readonly name: string; readonly group: GroupName },
): Cluster => groupCluster(cluster, group, ordinalOf(cluster.metadata.name, name));

/** The object with the schema's defaults; the API server fills them in, an old object may lack new ones. */
export function defaulted(cluster: MySQLCluster): Cluster {
  return { ...cluster, spec: withDefaults(cluster.spec) };
}

/** `spec.stopped`: the cluster is to have no pods. */
export function isStopped({ spec }: Pick<MySQLCluster, "spec">): boolean {
  return spec.stopped === true;
}

/** Whether anybody ever led it: then there are data that somebody may miss. */
export function hadPrimary({ metadata, status }: MySQLCluster): boolean {
  return metadata.annotations?.[ANNOTATION.initialised] === "true" || (status?.term ?? 0) >= 1;
}

/** A replica further behind has not caught up. */
export function lagMaxMs({ spec }: Pick<Cluster, "spec">): number {
  return parseDurationMs(spec.services.replicas.maxLag);
}
