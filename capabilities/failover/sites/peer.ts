/** Reaches the leader of the cluster that this one replicates from. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { ReconcileContext } from "../../core/reconciler/context";
import {
  buildClusterRef,
  createRemotePrimaryClient,
  createPeerPrimaryClient,
  createOwnPrimaryClient,
  parseNamespacedClusterName,
  type SitePrimaryClient,
} from "../../core/lookups/siteClients";

/** Returns undefined if that cluster has no primary, has not consented, or is known only by its archive. */
export async function findPeerSiteLeader(
  context: ReconcileContext,
  ownName: string,
): Promise<SitePrimaryClient | undefined> {
  const { name, intent } = context.observed.sourceCluster ?? {};
  // reconcileReplicationLink reports the ID only of a source that has consented.
  if (intent?.clusterId === undefined) return undefined;
  const peerRef = parseNamespacedClusterName(name);
  if (peerRef) {
    const peer = await context.kube.get<MySQLCluster>(buildClusterRef(peerRef));
    return createPeerPrimaryClient(context, peerRef, peer?.status?.primary);
  }
  const localPrimary = intent.isFar === true ? createOwnPrimaryClient(context, ownName) : undefined;
  return localPrimary && createRemotePrimaryClient(localPrimary);
}
