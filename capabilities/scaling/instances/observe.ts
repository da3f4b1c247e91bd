/** Reads a member's state from its StatefulSet and pod. */
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import {
  INSTANCES_GROUP,
  WITNESS_GROUP,
  type PodTemplateGroup,
  type MemberKind,
  type DeclaredMember,
} from "../../../api/kinds/members";
import { parseInstanceOrdinal } from "../../../api/kinds/names";
import { isPodTooOld } from "../../../api/wire/olderPods";
import { getUsableMemory } from "../../../api/plan/resize";
import { parseOptionsJson, STARTUP_OPTIONS_ANNOTATION } from "../../core/cluster/options/startupOptions";
import type { Pod, StatefulSet } from "../../../lib/kube/objects";
import { findAbsentScheduler, findPodProblem } from "../../core/cluster/pods/podProblem";
import type { ObservedInstance } from "../../core/cluster/instance";
import { getRequestedPodResources, getActualPodResources } from "../../core/cluster/pods/podResize";
import { findCrashingContainer } from "./crashingContainers";
import { findKeyProviderWait } from "./encryption";

/** Uses the labels, so it also works for a member that is no longer in the spec. */
export function inferMemberFromStatefulSet(clusterName: string, { metadata }: StatefulSet): DeclaredMember {
  const group: PodTemplateGroup = metadata.labels?.[LABEL.pool] ?? INSTANCES_GROUP;
  const kind: MemberKind =
    group === INSTANCES_GROUP ? "voter" : group === WITNESS_GROUP ? "witness" : "learner";
  return {
    name: metadata.name,
    kind,
    group,
    ordinal: parseInstanceOrdinal(clusterName, metadata.name) ?? 0,
    delay: "0s",
  };
}

/** Checks that Kubernetes has observed the desired template, so that a new pod will use it. */
export function isStatefulSetUpToDate(existing: StatefulSet | undefined, revision: string): boolean {
  const { metadata, spec, status } = existing ?? {};
  const own = spec?.template.metadata?.annotations?.[ANNOTATION.revision];
  return own === revision && (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 1);
}

export const findMemberPod = (name: string, pods: readonly Pod[]): Pod | undefined =>
  pods.find((pod) => pod.metadata.labels?.[LABEL.member] === name);

/** Returns the UID of the StatefulSet that owns the member's pod, if any. */
export const getPodControllerUid = (name: string, pods: readonly Pod[]): string | undefined =>
  findMemberPod(name, pods)?.metadata.ownerReferences?.find(({ controller }) => controller)?.uid;

type ObservedPod = NonNullable<ObservedInstance["pod"]>;

export function observeMemberPod(name: string, pods: readonly Pod[], now: Date): ObservedInstance["pod"] {
  const found = findMemberPod(name, pods);
  if (!found) return undefined;
  const { metadata, spec, status } = found;
  const startupOptions = parseOptionsJson(metadata.annotations?.[STARTUP_OPTIONS_ANNOTATION]);
  const revision = metadata.annotations?.[ANNOTATION.revision];
  const zone = metadata.labels?.["topology.kubernetes.io/zone"];
  return {
    uid: metadata.uid,
    ip: status?.podIP,
    node: spec?.nodeName,
    ...(zone !== undefined && { zone }),
    ...readPodTimestamps(found),
    phase: status?.phase,
    terminating: metadata.deletionTimestamp !== undefined,
    ...observeTermination(found, now),
    ...observeStartup(found, now),
    ...(startupOptions && { startupOptions }),
    ...(revision !== undefined && { revision }),
    ...observeMysqlContainer(found),
    ...observeOomKill(found),
    ...(isPodTooOld(found) && { isTooOld: true }),
  };
}

/** The time that a kubelet may need to remove a pod after its grace period has ended. */
const POD_REMOVAL_MS = 30_000;

/** When a node stops reporting, Kubernetes marks its pods as not ready, but nobody updates their containers. */
function observeTermination(
  { metadata, spec, status }: Pod,
  now: Date,
): Pick<ObservedPod, "isStuckTerminating"> {
  if (metadata.deletionTimestamp === undefined) return {};
  const getCondition = (wanted: string) => status?.conditions?.find(({ type }) => type === wanted)?.status;
  const isNodeLost =
    getCondition("Ready") === "False" && getCondition("ContainersReady") === "True" && !spec?.readinessGates;
  const isOverdue = now.getTime() - Date.parse(metadata.deletionTimestamp) > POD_REMOVAL_MS;
  return isNodeLost || isOverdue ? { isStuckTerminating: true } : {};
}

function observeStartup(pod: Pod, now: Date): Pick<ObservedPod, "problem" | "neverStarted"> {
  const problem =
    findCrashingContainer(pod, now) ??
    findPodProblem(pod) ??
    findAbsentScheduler(pod, now) ??
    findKeyProviderWait(pod, now);
  const { phase, containerStatuses = [] } = pod.status ?? {};
  const hasRun = containerStatuses.some(
    ({ state, lastState }) => state?.running ?? state?.terminated ?? lastState?.terminated,
  );
  return { ...(problem && { problem }), ...(phase === "Pending" && !hasRun && { neverStarted: true }) };
}

/** With cgroup v1, a container that once lost a process is marked OOMKilled however it exits later. */
const SIGKILL_EXIT_CODE = 137;

function observeOomKill({ status }: Pod): Pick<ObservedPod, "oomKill"> {
  const { state, lastState } = status?.containerStatuses?.find(({ name }) => name === "mysql") ?? {};
  const { reason, exitCode, finishedAt } = state?.terminated ?? lastState?.terminated ?? {};
  if (reason !== "OOMKilled" || exitCode !== SIGKILL_EXIT_CODE || !finishedAt) return {};
  const startedAt = state?.running?.startedAt;
  const restartedAt = startedAt && new Date(startedAt).toISOString();
  return { oomKill: { at: new Date(finishedAt).toISOString(), restartedAt } };
}

function readPodTimestamps({ metadata, status }: Pod): Pick<ObservedPod, "createdAt" | "readySince"> {
  const ready = status?.conditions?.find((one) => one.type === "Ready" && one.status === "True");
  const [createdAt, readySince] = [metadata.creationTimestamp, ready?.lastTransitionTime];
  return {
    ...(createdAt !== undefined && { createdAt: String(createdAt) }),
    ...(readySince !== undefined && { readySince: String(readySince) }),
  };
}

function observeMysqlContainer(pod: Pod): Pick<ObservedPod, "image" | "memoryBytes" | "memoryLimitBytes"> {
  const { annotations = {} } = pod.metadata;
  const image =
    annotations[ANNOTATION.requestedImage] ??
    pod.spec?.containers?.find(({ name }) => name === "mysql")?.image;
  // Older kubelets do not report the actual resources, so the spec is the fallback.
  const { bytes, limitBytes } = getUsableMemory(getActualPodResources(pod) ?? getRequestedPodResources(pod));
  return {
    ...(image !== undefined && { image }),
    ...(bytes < Infinity && { memoryBytes: bytes }),
    ...(limitBytes < Infinity && { memoryLimitBytes: limitBytes }),
  };
}
