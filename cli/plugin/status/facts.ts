/**
 * Reads a cluster's related resources. Only the MySQLCluster must be readable. For any other kind that cannot
 * be listed, the result records the reason.
 */
import { clusterNamespaceOf, type ApiObject, type ClusterRef } from "../../../api/kinds/object";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLBackupSchedule } from "../../../api/kinds/mysqlbackupschedule";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { MySQLOperation } from "../../../api/kinds/mysqloperation";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import type { MySQLUser } from "../../../api/kinds/mysqluser";
import { API_VERSION } from "../../../api/kinds/names";
import { isAbsentKind, isRefusal } from "../../../kube/errors";
import type { ToldEvent } from "../../../kube/events";
import type { KubeObject } from "../../../kube/objects";
import type { Query } from "../../../kube/port";
import { failureOf } from "../frame/failure";
import type { Api } from "../frame/verb";

/** Distinguishes an empty list from one that could not be read. */
export type Seen<T> = { readonly all: readonly T[] } | { readonly hidden: string };

export interface Facts {
  readonly nowMs: number;
  readonly cluster: MySQLCluster;
  readonly operations: Seen<MySQLOperation>;
  readonly restores: Seen<MySQLRestore>;
  readonly backups: Seen<MySQLBackup>;
  readonly schedules: Seen<MySQLBackupSchedule>;
  readonly users: Seen<MySQLUser>;
  readonly events: Seen<ToldEvent>;
}

/** A namespace can have thousands of backups, and the status does not need them all. */
const MOST = 1_000;

export async function factsOf(api: Api, cluster: MySQLCluster, nowMs: number): Promise<Facts> {
  const { namespace, name, uid = "" } = cluster.metadata;
  const ours = async <T extends ApiObject<string, ClusterRef>>(kind: string): Promise<Seen<T>> => {
    const seen = await look<T>(api, { apiVersion: API_VERSION, kind, namespace, most: MOST });
    if ("hidden" in seen) return seen;
    const isOfCluster = (one: T): boolean =>
      one.spec.cluster === name && clusterNamespaceOf(one) === namespace;
    return { all: seen.all.filter(isOfCluster) };
  };
  const told = { apiVersion: "v1", kind: "Event", namespace, fields: { "involvedObject.uid": uid } };
  const [operations, restores, backups, schedules, users, events] = await Promise.all([
    ours<MySQLOperation>("MySQLOperation"),
    ours<MySQLRestore>("MySQLRestore"),
    ours<MySQLBackup>("MySQLBackup"),
    ours<MySQLBackupSchedule>("MySQLBackupSchedule"),
    ours<MySQLUser>("MySQLUser"),
    look<ToldEvent>(api, told),
  ]);
  return { nowMs, cluster, operations, restores, backups, schedules, users, events };
}

async function look<T extends KubeObject>(api: Api, query: Query): Promise<Seen<T>> {
  try {
    return { all: await api.list<T>(query) };
  } catch (error) {
    if (isRefusal(error)) return { hidden: `you do not have permission to list ${query.kind}s` };
    if (isAbsentKind(error)) return { hidden: `the ${query.kind} resource type is not installed` };
    return { hidden: failureOf(error).message };
  }
}
