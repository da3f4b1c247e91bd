/** Applies `spec.backup.job.pod` to the placement of backup pods. Pure. */
import type { V1Affinity, V1PodAffinityTerm } from "@kubernetes/client-node";
import { LABEL } from "../../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { DefaultedCluster } from "../../core/cluster/cluster";

export type BackupJobPodSpec = NonNullable<
  NonNullable<NonNullable<MySQLClusterSpec["backup"]>["job"]>["pod"]
>;

export interface JobPlacement {
  /** Applies in addition to the affinity of the store's volume. */
  readonly affinity?: V1Affinity | undefined;
  /** Omitted fields default to spec.pod. */
  readonly pod?: BackupJobPodSpec;
}

/**
 * Keeps backup pods away from instances, whose disks and CPUs serve clients. This is opt-in, because a backup
 * on an instance's node is better than none. A topologyKey without antiAffinity means "preferred".
 */
function buildAntiAffinity(
  { metadata, spec }: DefaultedCluster,
  pod: BackupJobPodSpec,
): V1Affinity["podAntiAffinity"] {
  const own = pod.affinity?.podAntiAffinity as V1Affinity["podAntiAffinity"];
  const { topologyKey, antiAffinity = topologyKey === undefined ? "none" : "preferred" } = pod;
  const term: V1PodAffinityTerm = {
    labelSelector: { matchLabels: { [LABEL.cluster]: metadata.name, [LABEL.component]: "instance" } },
    topologyKey: topologyKey ?? spec.pod.topologyKey,
  };
  if (antiAffinity === "none") return own;
  const { requiredDuringSchedulingIgnoredDuringExecution: required = [] } = own ?? {};
  const { preferredDuringSchedulingIgnoredDuringExecution: preferred = [] } = own ?? {};
  return antiAffinity === "required"
    ? { ...own, requiredDuringSchedulingIgnoredDuringExecution: [term, ...required] }
    : {
        ...own,
        preferredDuringSchedulingIgnoredDuringExecution: [
          { weight: 100, podAffinityTerm: term },
          ...preferred,
        ],
      };
}

/** Returns no options if `spec.backup.job.pod` is unset. */
export function buildBackupPodOptions(cluster: DefaultedCluster): JobPlacement {
  const pod = cluster.spec.backup?.job?.pod;
  if (pod === undefined) return {};
  const podAntiAffinity = buildAntiAffinity(cluster, pod);
  if (pod.affinity === undefined && podAntiAffinity === undefined) return { pod };
  return { pod, affinity: { ...(pod.affinity as V1Affinity), ...(podAntiAffinity && { podAntiAffinity }) } };
}
