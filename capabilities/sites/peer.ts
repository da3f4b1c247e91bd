/** Reaches the leader of the cluster that this one replicates from. */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { Context } from "../run/context";
import { clusterRef, farLeader, leaderOf, ownLeader, placeIn, type SiteLeader } from "../run/otherCluster";

/** Returns undefined if that cluster has no primary, has not consented, or is known only by its archive. */
export async function findPeerLeader(context: Context, ownName: string): Promise<SiteLeader | undefined> {
  const { name, followed } = context.observed.site ?? {};
  // reconcileReplicationLink reports the ID only of a source that has consented.
  if (followed?.clusterId === undefined) return undefined;
  const place = placeIn(name);
  if (place) {
    const peer = await context.kube.get<MySQLCluster>(clusterRef(place));
    return leaderOf(context, place, peer?.status?.primary);
  }
  const own = followed.isFar === true ? ownLeader(context, ownName) : undefined;
  return own && farLeader(own);
}
