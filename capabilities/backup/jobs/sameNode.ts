/**
 * Co-locates the archiver, backup and restore pods that share a ReadWriteOnce store volume. On different
 * nodes, the second pod would have to wait for the first. Pure.
 */
import { createHash } from "node:crypto";
import type { V1Affinity, V1PodAffinityTerm, V1WeightedPodAffinityTerm } from "@kubernetes/client-node";
import { LABEL } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { ResolvedBackupStore } from "./stores";

type ClusterView = Pick<MySQLCluster, "metadata" | "spec">;

/** A claim's name can exceed this limit. */
const MAX_LABEL_VALUE_LENGTH = 63;

const toLabelValue = (claim: string): string =>
  claim.length <= MAX_LABEL_VALUE_LENGTH
    ? claim
    : createHash("sha256").update(claim).digest("hex").slice(0, 32);

export const buildStoreClaimLabel = ({ singleNodeClaim }: ResolvedBackupStore): Record<string, string> =>
  singleNodeClaim === undefined ? {} : { [LABEL.claim]: toLabelValue(singleNodeClaim) };

/**
 * The first pod permanently binds a node-local volume to its node, and an in-place restore must mount that volume
 * together with a member's. A user who places the backup pods has chosen other nodes. A pod that belongs to no
 * cluster, such as a store's health check, prefers the members of any.
 */
function preferMemberNodes(cluster: ClusterView | undefined): V1WeightedPodAffinityTerm[] {
  const { affinity, nodeSelector, topologyKey, antiAffinity } = cluster?.spec.backup?.job?.pod ?? {};
  const avoidsMembers = antiAffinity === undefined ? topologyKey !== undefined : antiAffinity !== "none";
  if (avoidsMembers || affinity !== undefined || nodeSelector !== undefined) return [];
  const labelSelector = {
    matchLabels: {
      ...(cluster && { [LABEL.cluster]: cluster.metadata.name }),
      [LABEL.component]: "instance",
    },
    matchExpressions: [{ key: LABEL.pool, operator: "DoesNotExist" }],
  };
  return [{ weight: 50, podAffinityTerm: { labelSelector, topologyKey: "kubernetes.io/hostname" } }];
}

/**
 * Kubernetes schedules the first such pod anywhere, provided that it matches all of its own affinity terms. A
 * pod that must also run next to another pod could never be the first, so for it the store affinity is only
 * preferred.
 */
export function addStoreVolumeAffinity(
  resolvedStore: ResolvedBackupStore,
  affinity?: V1Affinity,
  cluster?: ClusterView,
): { readonly affinity?: V1Affinity } {
  if (resolvedStore.singleNodeClaim === undefined) return affinity ? { affinity } : {};
  const { podAffinity = {} } = affinity ?? {};
  const { requiredDuringSchedulingIgnoredDuringExecution: required = [] } = podAffinity;
  const { preferredDuringSchedulingIgnoredDuringExecution: preferred = [] } = podAffinity;
  const term: V1PodAffinityTerm = {
    labelSelector: { matchLabels: buildStoreClaimLabel(resolvedStore) },
    topologyKey: "kubernetes.io/hostname",
  };
  const members = preferMemberNodes(cluster);
  const own =
    required.length === 0
      ? {
          requiredDuringSchedulingIgnoredDuringExecution: [term],
          ...(members.length > 0 && {
            preferredDuringSchedulingIgnoredDuringExecution: [...preferred, ...members],
          }),
        }
      : {
          preferredDuringSchedulingIgnoredDuringExecution: [
            ...preferred,
            { weight: 100, podAffinityTerm: term },
          ],
        };
  return { affinity: { ...affinity, podAffinity: { ...podAffinity, ...own } } };
}
