/**
 * Detects volumes that were deleted while in use, by `kubectl delete pvc` or by GitOps pruning. Kubernetes
 * keeps them until the pod terminates and cannot undo the deletion, so the next restart would lose the data.
 */
import { LABEL } from "../../api/kinds/labels";
import type { SpecMember } from "../../api/kinds/members";
import { isInPods } from "../../api/kinds/podData";
import { names } from "../../api/kinds/names";
import type { KubeObject, Pod } from "../../kube/objects";
import type { Context } from "../run/context";
import { findPod } from "./observe";

const CLAIM = { apiVersion: "v1", kind: "PersistentVolumeClaim" } as const;

/** Call this after listing the pods, so that a pod is never compared with its predecessor's volume. */
export function listClaims({ kube, namespace, name }: NamedCluster): Promise<KubeObject[]> {
  return kube.list<KubeObject>({ ...CLAIM, namespace, labels: { [LABEL.cluster]: name } });
}

type NamedCluster = Pick<Context, "kube" | "namespace" | "name">;

/** Returns an empty set for emptyDir storage. */
export async function deletedVolumes(
  { kube, namespace, cluster }: Pick<Context, "kube" | "namespace" | "cluster">,
  members: readonly SpecMember[],
  { pods, claims }: { readonly pods: readonly Pod[]; readonly claims: readonly KubeObject[] },
): Promise<ReadonlySet<string>> {
  if (isInPods(cluster.spec)) return new Set();
  const isDeleted = async (member: SpecMember): Promise<boolean> => {
    const pod = findPod(member.name, pods);
    if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) return false;
    const name = names.dataVolume(member.name);
    const listed = claims.find(({ metadata }) => metadata.name === name);
    // A restored claim may lack the label. A claim whose finalizer was removed manually is gone although its
    // pod still runs.
    const claim = listed ?? (await kube.get<KubeObject>({ ...CLAIM, namespace, name }));
    return claim === undefined || claim.metadata.deletionTimestamp !== undefined;
  };
  const found = await Promise.all(members.map(async (one) => ((await isDeleted(one)) ? [one.name] : [])));
  return new Set(found.flat());
}
