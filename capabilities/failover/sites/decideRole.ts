/** Decides whether a cluster whose own data name it as the writer still is the writer (docs/adr/0034). Pure. */
import {
  detectForcedDemotion,
  type DemotionNotice,
  type SiteReplicationStatus,
} from "../../../api/wire/site";

export interface SiteRoleFacts {
  readonly own: SiteReplicationStatus;
  readonly ownIds: readonly string[];
  readonly minimumWriterEpoch: number;
  readonly hasReplicaOf: boolean;
  /** What the other cluster's data say; undefined if they could not be read. */
  readonly peer: SiteReplicationStatus | undefined;
  readonly peerId: string | undefined;
}

export type SiteRoleDecision =
  | { readonly is: "deposed"; readonly by: DemotionNotice }
  /** `outdated`: the other cluster does not replicate from these data. `unknown`: it could not be asked. */
  | { readonly is: "writer" | "outdated" | "unknown" };

export function decideSiteRole({
  own,
  ownIds,
  minimumWriterEpoch,
  hasReplicaOf,
  peer,
  peerId,
}: SiteRoleFacts): SiteRoleDecision {
  const by = peer && detectForcedDemotion(peer, { ids: ownIds, epoch: own.epoch });
  if (by) return { is: "deposed", by };
  // The pod's my.cnf lags behind the annotation, or the user has declared this cluster the writer.
  if (own.epoch >= minimumWriterEpoch || !hasReplicaOf) return { is: "writer" };
  if (!peer) return { is: "unknown" };
  const isNamedByPeer = peer.epoch <= own.epoch && ownIds.includes(peer.writer ?? "");
  const hasDeposedPeer =
    own.taken !== undefined && own.taken.former === peerId && peer.epoch < own.taken.epoch;
  return { is: isNamedByPeer || hasDeposedPeer ? "writer" : "outdated" };
}
