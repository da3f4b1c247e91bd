/** Decides whether a cluster whose own data name it as the writer still is the writer (docs/adr/0034). Pure. */
import {
  detectForcedDemotion,
  type DemotionNotice,
  type SiteReplicationStatus,
} from "../../../api/wire/site";

export interface SiteRoleFacts {
  readonly localStatus: SiteReplicationStatus;
  readonly localIds: readonly string[];
  readonly minimumWriterEpoch: number;
  readonly hasReplicaOf: boolean;
  /** What the other cluster's data say; undefined if they could not be read. */
  readonly peerStatus: SiteReplicationStatus | undefined;
  readonly peerId: string | undefined;
}

export type SiteRoleDecision =
  | { readonly kind: "deposed"; readonly notice: DemotionNotice }
  /** `outdated`: the other cluster does not replicate from these data. `unknown`: it could not be asked. */
  | { readonly kind: "writer" | "outdated" | "unknown" };

export function decideSiteRole({
  localStatus,
  localIds,
  minimumWriterEpoch,
  hasReplicaOf,
  peerStatus,
  peerId,
}: SiteRoleFacts): SiteRoleDecision {
  const notice =
    peerStatus && detectForcedDemotion(peerStatus, { clusterIds: localIds, epoch: localStatus.epoch });
  if (notice) return { kind: "deposed", notice };
  // The pod's my.cnf lags behind the annotation, or the user has declared this cluster the writer.
  if (localStatus.epoch >= minimumWriterEpoch || !hasReplicaOf) return { kind: "writer" };
  if (!peerStatus) return { kind: "unknown" };
  const isNamedByPeer = peerStatus.epoch <= localStatus.epoch && localIds.includes(peerStatus.writer ?? "");
  const hasDeposedPeer =
    localStatus.taken !== undefined &&
    localStatus.taken.former === peerId &&
    peerStatus.epoch < localStatus.taken.epoch;
  return { kind: isNamedByPeer || hasDeposedPeer ? "writer" : "outdated" };
}
