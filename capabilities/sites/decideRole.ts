/** Decides whether a cluster whose own data name it as the writer still is the writer (docs/adr/0043). Pure. */
import { depositionIn, type Deposed, type SiteStatus } from "../../api/wire/site";

export interface RoleFacts {
  readonly own: SiteStatus;
  readonly ownIds: readonly string[];
  readonly minimumWriterEpoch: number;
  readonly hasReplicaOf: boolean;
  /** What the other cluster's data say; undefined if they could not be read. */
  readonly peer: SiteStatus | undefined;
  readonly peerId: string | undefined;
}

export type Role =
  | { readonly is: "deposed"; readonly by: Deposed }
  /** `outdated`: the other cluster does not replicate from these data. `unknown`: it could not be asked. */
  | { readonly is: "writer" | "outdated" | "unknown" };

export function decideRole({ own, ownIds, minimumWriterEpoch, hasReplicaOf, peer, peerId }: RoleFacts): Role {
  const by = peer && depositionIn(peer, { ids: ownIds, epoch: own.epoch });
  if (by) return { is: "deposed", by };
  // The pod's my.cnf lags behind the annotation, or the user has declared this cluster the writer.
  if (own.epoch >= minimumWriterEpoch || !hasReplicaOf) return { is: "writer" };
  if (!peer) return { is: "unknown" };
  const isNamedByPeer = peer.epoch <= own.epoch && ownIds.includes(peer.writer ?? "");
  const hasDeposedPeer =
    own.taken !== undefined && own.taken.former === peerId && peer.epoch < own.taken.epoch;
  return { is: isNamedByPeer || hasDeposedPeer ? "writer" : "outdated" };
}
