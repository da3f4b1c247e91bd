/**
 * The commit point of a data swap (ADR 104). Both outcomes are conditional writes to the MySQLCluster, so exactly
 * one of them happens: the pending ID becomes the cluster's ID, or it is revoked.
 */
import { ANNOTATION } from "../../../api/kinds/labels";
import { MYSQLRESTORE_KIND, type MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../../api/kinds/names";
import { namesClusterId } from "../../../api/wire/intent";
import { recordKubeEvents } from "../../../lib/kube/events";
import { toObjectRef } from "../../../lib/kube/objects";
import { buildIdentityPatch, listRevokedClusterIds } from "../../core/cluster/lifecycle/identity";
import type { ReconcileContext } from "../../core/reconciler/context";
import { getRecordClusterKey, isRecordOpen, type OpenRecordIndex } from "../../core/records/openRecords";
import { createAllowedNamespaceCheck } from "../../core/records/store";
import { getPendingClusterId } from "./swap";

/** An older ID is revoked again if a member returns with it. */
const MAX_RECORDED_IDS = 16;

/** The next reconcile opens the restoring member, and tells the others to clone it. */
export async function commitDataSwap(context: ReconcileContext, clusterId: string): Promise<void> {
  const { kube, cluster } = context;
  const formerClusterIds = [...context.formerClusterIds, context.clusterId];
  const patch = buildIdentityPatch(cluster, { clusterId, formerClusterIds, initialised: true });
  if (patch) await kube.patch(toObjectRef(cluster), patch);
}

/** From the next reconcile on, each member records the revocation on its volume and then reopens. */
export async function revokeDataSwap(context: ReconcileContext, pendingId: string): Promise<void> {
  const { kube, cluster, now } = context;
  const revoked = listRevokedClusterIds(cluster);
  if (revoked.includes(pendingId)) return;
  const annotations = {
    [ANNOTATION.revokedClusterIds]: [...revoked, pendingId].slice(-MAX_RECORDED_IDS).join(","),
  };
  const { resourceVersion } = cluster.metadata;
  await kube.patch(toObjectRef(cluster), { metadata: { resourceVersion, annotations } });
  const message = `Abandoned an uncommitted data swap and revoked its cluster ID ${pendingId}. The cluster keeps the data from before the swap.`;
  await recordKubeEvents(context, cluster, [{ reason: "Cancelled", message }], now);
}

/** Revokes a swap for which members are still closed, although its MySQLRestore has ended, gone or moved on. */
export async function revokeOrphanedDataSwap(
  context: ReconcileContext,
  openRecords: OpenRecordIndex<MySQLRestore>,
): Promise<void> {
  const { kube, cluster, clusterId, formerClusterIds, members, observed } = context;
  const ids = { clusterId, formerClusterIds, pendingClusterId: observed.inPlaceRestore?.pendingClusterId };
  const orphan = members.statuses
    .flatMap(({ pendingClusterId }) => pendingClusterId ?? [])
    .find((id) => !namesClusterId(ids, id) && !listRevokedClusterIds(cluster).includes(id));
  if (orphan === undefined) return;
  // The index is incomplete just after a start, so only the API server can show that no restore remains.
  const restores = await kube.list<MySQLRestore>({ apiVersion: API_VERSION, kind: MYSQLRESTORE_KIND });
  const key = `${context.namespace}/${context.name}`;
  const allowsNamespace = createAllowedNamespaceCheck(key, cluster);
  const owner = restores.find(
    (restore) =>
      getRecordClusterKey(restore) === key &&
      allowsNamespace(restore.metadata.namespace) &&
      isRecordOpen(openRecords.kind, restore) &&
      getPendingClusterId(restore, clusterId) === orphan,
  );
  if (owner) openRecords.update(owner);
  else await revokeDataSwap(context, orphan);
}
