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
  const { name, followed } = context.observed.site ?? {};
  // reconcileReplicationLink reports the ID only of a source that has consented.
  if (followed?.clusterId === undefined) return undefined;
  const place = parseNamespacedClusterName(name);
  if (place) {
    const peer = await context.kube.get<MySQLCluster>(buildClusterRef(place));
    return createPeerPrimaryClient(context, place, peer?.status?.primary);
  }
  const own = followed.isFar === true ? createOwnPrimaryClient(context, ownName) : undefined;
  return own && createRemotePrimaryClient(own);
}
