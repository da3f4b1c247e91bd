/**
 * Handles records from a namespace that their cluster does not allow. Admission rejects them, but the webhook
 * may have been down, or the namespace may have been allowed earlier. The cluster's reconcile ignores them
 * (store.ts), so each resync fails a few of them with the reason.
 */
import { notAdmitted } from "../../api/kinds/allowedNamespaces";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../api/kinds/names";
import { clusterNamespaceOf } from "../../api/kinds/object";
import type { Problem } from "../../api/kinds/problem";
import { isRefusal } from "../../kube/errors";
import { refOf, type KubeObject } from "../../kube/objects";
import type { RecordObject } from "./kind";
import { clusterKeyOf, type OpenRecords } from "./openRecords";
import { admittedBy, type RecordStore } from "./store";

/** Returns the open records whose namespace is not known to be allowed. */
export function notAdmittedAmong<R extends RecordObject>(open: OpenRecords<R>, records: readonly R[]): R[] {
  return records.filter(
    (one) =>
      !open.kind.isEnded(one) && one.metadata.deletionTimestamp === undefined && !open.isKnownAsAdmitted(one),
  );
}

/**
 * Rereads the record and its cluster. Returns undefined if the record is now allowed, finished or deleted.
 */
export async function refusalNow<R extends RecordObject & KubeObject>(
  store: Pick<RecordStore<R>, "kube" | "log" | "open" | "now">,
  seen: R,
): Promise<{ readonly store: RecordStore<R>; readonly record: R; readonly problem: Problem } | undefined> {
  const { kube, open } = store;
  const record = await kube.get<R>(refOf(seen));
  if (!record || open.kind.isEnded(record)) return undefined;
  const namespace = clusterNamespaceOf(record);
  const ref = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND, namespace, name: record.spec.cluster };
  const cluster = await kube.get<MySQLCluster>(ref).catch((error: unknown) => {
    // A cluster in a namespace that Porpoise does not manage will never process the record.
    if (isRefusal(error)) return undefined;
    throw error;
  });
  const problem = notAdmitted(record, cluster ?? null);
  const key = clusterKeyOf(record);
  return (
    problem && { store: { ...store, cluster: key, isAdmitted: admittedBy(key, cluster) }, record, problem }
  );
}
