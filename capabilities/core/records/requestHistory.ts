/** Reads and writes the ConfigMap that remembers the requests from Git (api/wire/requestHistory.ts). */
import { ANNOTATION, LABEL, MANAGER_NAME, NO_PRUNE_ANNOTATIONS } from "../../../api/kinds/labels";
import type { RbacPermission } from "../../../api/kinds/permissions";
import { readRecordAnnotation, type RecordAnnotation } from "../../../api/wire/recordAnnotation";
import {
  buildHistoryPatch,
  findEarlierRun,
  REQUEST_HISTORY_NAME,
  runsOnlyOnce,
  type RequestHistory,
} from "../../../api/wire/requestHistory";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import type { ClusterRecordResource } from "./kind";

export type RequestHistoryClient = Pick<KubeClient, "get" | "create" | "patch">;

export const REQUEST_HISTORY_PERMISSION: RbacPermission = {
  apiVersion: "v1",
  kinds: ["ConfigMap"],
  verbs: ["get", "create", "patch"],
  reason: "remembers which operations, backups and restores from Git have already run",
};

const getHistoryRef = ({ metadata: { namespace } }: ClusterRecordResource) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  namespace,
  name: REQUEST_HISTORY_NAME,
});

/** Does nothing for a request that may be repeated. */
export async function rememberRequest(
  kube: RequestHistoryClient,
  request: ClusterRecordResource,
  record: RecordAnnotation,
): Promise<void> {
  if (!runsOnlyOnce(request)) return;
  const ref = getHistoryRef(request);
  const { apiVersion, kind, namespace, name } = ref;
  // The caller's copy may have defaults that the API server does not apply, which would change the key.
  const stored = await kube.get<ClusterRecordResource>(toObjectRef(request));
  const history = await kube.get<RequestHistory & KubeObject>(ref);
  const original = stored && stored.metadata.uid === request.metadata.uid ? stored : request;
  const data = buildHistoryPatch(history, original, record);
  // It has no owner, because it must survive a prune that includes the cluster.
  const labels = { [LABEL.managedBy]: MANAGER_NAME };
  const metadata = { name, namespace, labels, annotations: NO_PRUNE_ANNOTATIONS };
  const configMap = { apiVersion, kind, metadata, data };
  if (history || !(await kube.create(configMap))) await kube.patch(ref, { data });
}

/** Gives a request that has returned from Git the annotation of its original. Returns the stored object. */
export async function recallRequest<R extends ClusterRecordResource>(
  kube: RequestHistoryClient,
  request: R,
): Promise<R> {
  if (request.status?.phase !== undefined || !runsOnlyOnce(request) || readRecordAnnotation(request))
    return request;
  const history = await kube.get<RequestHistory & KubeObject>(getHistoryRef(request));
  const earlier = findEarlierRun(history, request);
  if (!earlier) return request;
  await rememberRequest(kube, request, earlier); // It is still in Git, so it must be evicted last.
  const annotations = { [ANNOTATION.record]: JSON.stringify(earlier) };
  const { resourceVersion } = request.metadata;
  return kube.patch<R>(toObjectRef(request), { metadata: { resourceVersion, annotations } });
}
