/**
 * Co-locates the archiver, backup and restore pods that share a ReadWriteOnce store volume. On different
 * nodes, the second pod would have to wait for the first. Pure.
 */
import { createHash } from "node:crypto";
import type { V1Affinity, V1PodAffinityTerm } from "@kubernetes/client-node";
import { LABEL } from "../../../api/kinds/labels";
import type { ResolvedBackupStore } from "./stores";

/** A claim's name can exceed this limit. */
const MAX_LABEL_VALUE_LENGTH = 63;

const toLabelValue = (claim: string): string =>
  claim.length <= MAX_LABEL_VALUE_LENGTH
    ? claim
    : createHash("sha256").update(claim).digest("hex").slice(0, 32);

export const buildStoreClaimLabel = ({ oneNode }: ResolvedBackupStore): Record<string, string> =>
  oneNode === undefined ? {} : { [LABEL.claim]: toLabelValue(oneNode) };

/**
 * Kubernetes schedules the first such pod anywhere, provided that it matches all of its own affinity terms. A
 * pod that must also run next to another pod could never be the first, so for it the store affinity is only
 * preferred.
 */
export function addStoreVolumeAffinity(
  place: ResolvedBackupStore,
  affinity?: V1Affinity,
): { readonly affinity?: V1Affinity } {
  if (place.oneNode === undefined) return affinity ? { affinity } : {};
  const { podAffinity = {} } = affinity ?? {};
  const { requiredDuringSchedulingIgnoredDuringExecution: required = [] } = podAffinity;
  const { preferredDuringSchedulingIgnoredDuringExecution: preferred = [] } = podAffinity;
  const term: V1PodAffinityTerm = {
    labelSelector: { matchLabels: buildStoreClaimLabel(place) },
    topologyKey: "kubernetes.io/hostname",
  };
  const own =
    required.length === 0
      ? { requiredDuringSchedulingIgnoredDuringExecution: [term] }
      : {
          preferredDuringSchedulingIgnoredDuringExecution: [
            ...preferred,
            { weight: 100, podAffinityTerm: term },
          ],
        };
  return { affinity: { ...affinity, podAffinity: { ...podAffinity, ...own } } };
}
