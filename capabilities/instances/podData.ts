/**
 * With `spec.storage.emptyDir`, each new pod is a new member without data or a vote, like one whose volume
 * was emptied (protocol.md, Membership). A pod may be deleted only while the other members can restore both.
 */
import { isInPods } from "../../api/kinds/podData";
import { toleratedLosses } from "../../api/plan/quorum";
import { POD_PATHS } from "../../api/wire/paths";
import type { Cluster } from "../cluster/cluster";
import type { ObservedInstance } from "../cluster/instance";
import type { DataFolder } from "../cluster/pods/volumes";

/** Uses an emptyDir volume if the spec requests one, and otherwise the StatefulSet's claim. */
export function dataFolder({ spec: { storage } }: Pick<Cluster, "spec">): DataFolder {
  const folder = { name: "data", path: POD_PATHS.data };
  const { emptyDir } = storage;
  return emptyDir === undefined ? folder : { ...folder, volume: { name: folder.name, emptyDir } };
}

/** In these phases, the pod has never started or Kubernetes has removed its data. */
const EMPTY: readonly string[] = ["Pending", "Failed", "Succeeded"];

/**
 * False until the containers have started and the cluster has had a primary, so that a wrong image can still
 * be corrected.
 */
export const holdsData = (
  { cluster, initialised }: { readonly cluster: Pick<Cluster, "spec">; readonly initialised: boolean },
  pod: ObservedInstance["pod"],
): boolean => isInPods(cluster.spec) && initialised && pod !== undefined && !EMPTY.includes(pod.phase ?? "");

/**
 * Returns how many voters a drain may evict. A pod is Ready shortly before its member can vote again, so the
 * result is 0 until the status shows all voters. The status is one reconcile old, but a clone takes longer
 * than that.
 */
export function sparedPods({ spec, status }: Pick<Cluster, "spec" | "status">, voters: number): number {
  const { quorum } = status ?? {};
  const isWhole = quorum?.voters === voters && quorum.alive === voters;
  return isWhole && toleratedLosses(voters) > 0 ? Math.min(1, spec.pdb.maxUnavailable) : 0;
}
