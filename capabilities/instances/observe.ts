/** Reads a member's state from its StatefulSet and pod. */
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { VOTERS, WITNESS, type GroupName, type MemberKind, type SpecMember } from "../../api/kinds/members";
import { ordinalOf } from "../../api/kinds/names";
import { memoryIn } from "../../api/plan/resize";
import { parseOptions, STARTED_WITH } from "../cluster/optionChanges";
import type { Pod, StatefulSet } from "../../kube/objects";
import { podTrouble } from "../cluster/podTrouble";
import type { ObservedInstance } from "../cluster/instance";
import { askedSize, sizeOf } from "../cluster/sizing";

/** Uses the labels, so it also works for a member that is no longer in the spec. */
export function leftover(c: string, { metadata }: StatefulSet): SpecMember {
  const group: GroupName = metadata.labels?.[LABEL.pool] ?? VOTERS;
  const kind: MemberKind = group === VOTERS ? "voter" : group === WITNESS ? "witness" : "learner";
  return { name: metadata.name, kind, group, ordinal: ordinalOf(c, metadata.name) ?? 0, delay: "0s" };
}

/** Checks that Kubernetes has observed the desired template, so that a new pod will use it. */
export function isSettled(existing: StatefulSet | undefined, revision: string): boolean {
  const { metadata, spec, status } = existing ?? {};
  const own = spec?.template.metadata?.annotations?.[ANNOTATION.revision];
  return own === revision && (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 1);
}

export const findPod = (name: string, pods: readonly Pod[]): Pod | undefined =>
  pods.find((pod) => pod.metadata.labels?.[LABEL.member] === name);

/** Returns the UID of the StatefulSet that owns the member's pod, if any. */
export const controllerOf = (name: string, pods: readonly Pod[]): string | undefined =>
  findPod(name, pods)?.metadata.ownerReferences?.find(({ controller }) => controller)?.uid;

type PodFacts = NonNullable<ObservedInstance["pod"]>;

export function podOf(name: string, pods: readonly Pod[]): ObservedInstance["pod"] {
  const found = findPod(name, pods);
  if (!found) return undefined;
  const { metadata, spec, status } = found;
  const trouble = podTrouble(found);
  const startedWith = parseOptions(metadata.annotations?.[STARTED_WITH]);
  const revision = metadata.annotations?.[ANNOTATION.revision];
  const zone = metadata.labels?.["topology.kubernetes.io/zone"];
  return {
    uid: metadata.uid,
    ip: status?.podIP,
    node: spec?.nodeName,
    ...(zone !== undefined && { zone }),
    ...timesOf(found),
    phase: status?.phase,
    terminating: metadata.deletionTimestamp !== undefined,
    ...(trouble && { trouble }),
    ...(startedWith && { startedWith }),
    ...(revision !== undefined && { revision }),
    ...mysqlOf(found),
  };
}

function timesOf({ metadata, status }: Pod): Pick<PodFacts, "createdAt" | "readySince"> {
  const ready = status?.conditions?.find((one) => one.type === "Ready" && one.status === "True");
  const [createdAt, readySince] = [metadata.creationTimestamp, ready?.lastTransitionTime];
  return {
    ...(createdAt !== undefined && { createdAt: String(createdAt) }),
    ...(readySince !== undefined && { readySince: String(readySince) }),
  };
}

function mysqlOf(pod: Pod): Pick<PodFacts, "image" | "memoryBytes"> {
  const image = pod.spec?.containers?.find(({ name }) => name === "mysql")?.image;
  // Older kubelets do not report the actual resources, so the spec is the fallback.
  const memoryBytes = memoryIn(sizeOf(pod) ?? askedSize(pod) ?? {});
  return { ...(image !== undefined && { image }), ...(memoryBytes !== undefined && { memoryBytes }) };
}
