/**
 * Reads a cluster's related resources. Only the MySQLCluster must be readable. For any other kind that cannot
 * be listed, the result records the reason.
 */
import { getClusterNamespace, type PorpoiseResource, type ClusterRef } from "../../../api/kinds/object";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLBackupSchedule } from "../../../api/kinds/mysqlbackupschedule";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { MySQLOperation } from "../../../api/kinds/mysqloperation";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import type { MySQLUser } from "../../../api/kinds/mysqluser";
import { API_VERSION } from "../../../api/kinds/names";
import { isUnknownKindError, isForbiddenError } from "../../../lib/kube/errors";
import type { StoredKubeEvent } from "../../../lib/kube/events";
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeListQuery } from "../../../lib/kube/port";
import { toCliError } from "../framework/errors";
import type { CliKubeClient } from "../framework/command";

/** Distinguishes an empty list from one that could not be read. */
export type ResourceListResult<T> = { readonly all: readonly T[] } | { readonly hidden: string };

export interface ClusterWithRelatedResources {
  readonly nowMs: number;
  readonly cluster: MySQLCluster;
  readonly operations: ResourceListResult<MySQLOperation>;
  readonly restores: ResourceListResult<MySQLRestore>;
  readonly backups: ResourceListResult<MySQLBackup>;
  readonly schedules: ResourceListResult<MySQLBackupSchedule>;
  readonly users: ResourceListResult<MySQLUser>;
  readonly events: ResourceListResult<StoredKubeEvent>;
}

/** A namespace can have thousands of backups, and the status does not need them all. */
const MAX_LISTED_OBJECTS = 1_000;

export async function fetchRelatedResources(
  api: CliKubeClient,
  cluster: MySQLCluster,
  nowMs: number,
): Promise<ClusterWithRelatedResources> {
  const { namespace, name, uid = "" } = cluster.metadata;
  const listForCluster = async <T extends PorpoiseResource<string, ClusterRef>>(
    kind: string,
  ): Promise<ResourceListResult<T>> => {
    const listing = await tryList<T>(api, {
      apiVersion: API_VERSION,
      kind,
      namespace,
      maxItems: MAX_LISTED_OBJECTS,
    });
    if ("hidden" in listing) return listing;
    const isOfCluster = (one: T): boolean =>
      one.spec.cluster === name && getClusterNamespace(one) === namespace;
    return { all: listing.all.filter(isOfCluster) };
  };
  const eventQuery = { apiVersion: "v1", kind: "Event", namespace, fields: { "involvedObject.uid": uid } };
  const [operations, restores, backups, schedules, users, events] = await Promise.all([
    listForCluster<MySQLOperation>("MySQLOperation"),
    listForCluster<MySQLRestore>("MySQLRestore"),
    listForCluster<MySQLBackup>("MySQLBackup"),
    listForCluster<MySQLBackupSchedule>("MySQLBackupSchedule"),
    listForCluster<MySQLUser>("MySQLUser"),
    tryList<StoredKubeEvent>(api, eventQuery),
  ]);
  return { nowMs, cluster, operations, restores, backups, schedules, users, events };
}

async function tryList<T extends KubeObject>(
  api: CliKubeClient,
  query: KubeListQuery,
): Promise<ResourceListResult<T>> {
  try {
    return { all: await api.list<T>(query) };
  } catch (error) {
    if (isForbiddenError(error)) return { hidden: `you do not have permission to list ${query.kind}s` };
    if (isUnknownKindError(error)) return { hidden: `the ${query.kind} resource type is not installed` };
    return { hidden: toCliError(error).message };
  }
}
