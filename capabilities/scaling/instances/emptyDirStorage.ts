/**
 * With `spec.storage.emptyDir`, each new pod is a new member without data or a vote, like one whose volume
 * was emptied (protocol.md, Membership). A pod may be deleted only while the other members can restore both.
 */
import { usesEphemeralStorage } from "../../../api/kinds/ephemeralStorage";
import { countToleratedFailures } from "../../../api/plan/quorum";
import { POD_PATHS } from "../../../api/wire/paths";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import type { ObservedInstance } from "../../core/cluster/instance";
import type { DataVolumeMount } from "../../core/cluster/pods/volumes";

/** Uses an emptyDir volume if the spec requests one, and otherwise the StatefulSet's claim. */
export function buildDataVolumeMount({ spec: { storage } }: Pick<DefaultedCluster, "spec">): DataVolumeMount {
  const folder = { name: "data", path: POD_PATHS.data };
  const { emptyDir } = storage;
  return emptyDir === undefined ? folder : { ...folder, volume: { name: folder.name, emptyDir } };
}

/** In these phases, the pod has never started or Kubernetes has removed its data. */
const PHASES_WITHOUT_DATA: readonly string[] = ["Pending", "Failed", "Succeeded"];

/**
 * False until the containers have started and the cluster has had a primary, so that a wrong image can still
 * be corrected.
 */
export const holdsEmptyDirData = (
  {
    cluster,
    initialised,
  }: { readonly cluster: Pick<DefaultedCluster, "spec">; readonly initialised: boolean },
  pod: ObservedInstance["pod"],
): boolean =>
  usesEphemeralStorage(cluster.spec) &&
  initialised &&
  pod !== undefined &&
  !PHASES_WITHOUT_DATA.includes(pod.phase ?? "");

/**
 * Returns how many voters a drain may evict. A pod is Ready shortly before its member can vote again, so the
 * result is 0 until the status shows all voters. The status is one reconcile old, but a clone takes longer
 * than that.
 */
export function computeEmptyDirMaxUnavailable(
  { spec, status }: Pick<DefaultedCluster, "spec" | "status">,
  voters: number,
): number {
  const { quorum } = status ?? {};
  const hasAllVoters = quorum?.voters === voters && quorum.alive === voters;
  return hasAllVoters && countToleratedFailures(voters) > 0 ? Math.min(1, spec.pdb.maxUnavailable) : 0;
}
