/**
 * Handles records from a namespace that their cluster does not allow. Admission rejects them, but the webhook
 * may have been down, or the namespace may have been allowed earlier. The cluster's reconcile ignores them
 * (store.ts), so each resync fails a few of them with the reason.
 */
import { checkClusterNamespaceAccess } from "../../../api/kinds/allowedNamespaces";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { getClusterNamespace } from "../../../api/kinds/object";
import type { ValidationProblem } from "../../../api/kinds/problem";
import { isForbiddenError } from "../../../lib/kube/errors";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import type { ClusterRecordResource } from "./kind";
import { getRecordClusterKey, type OpenRecordIndex } from "./openRecords";
import { createAllowedNamespaceCheck, type ClusterRecordStore } from "./store";

/** Returns the open records whose namespace is not known to be allowed. */
export function listDisallowedRecords<R extends ClusterRecordResource>(
  openRecords: OpenRecordIndex<R>,
  records: readonly R[],
): R[] {
  return records.filter(
    (one) =>
      !openRecords.kind.isFinished(one) &&
      one.metadata.deletionTimestamp === undefined &&
      !openRecords.isKnownToBeAllowed(one),
  );
}

/**
 * Rereads the record and its cluster. Returns undefined if the record is now allowed, finished or deleted.
 */
export async function confirmNamespaceDenial<R extends ClusterRecordResource & KubeObject>(
  store: Pick<ClusterRecordStore<R>, "kube" | "log" | "openRecords" | "now">,
  seen: R,
): Promise<
  | { readonly store: ClusterRecordStore<R>; readonly record: R; readonly problem: ValidationProblem }
  | undefined
> {
  const { kube, openRecords } = store;
  const record = await kube.get<R>(toObjectRef(seen));
  if (!record || openRecords.kind.isFinished(record)) return undefined;
  const namespace = getClusterNamespace(record);
  const ref = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND, namespace, name: record.spec.cluster };
  const cluster = await kube.get<MySQLCluster>(ref).catch((error: unknown) => {
    // A cluster in a namespace that Porpoise does not manage will never process the record.
    if (isForbiddenError(error)) return undefined;
    throw error;
  });
  const problem = checkClusterNamespaceAccess(record, cluster ?? null);
  const key = getRecordClusterKey(record);
  return (
    problem && {
      store: { ...store, cluster: key, allowsNamespace: createAllowedNamespaceCheck(key, cluster) },
      record,
      problem,
    }
  );
}
