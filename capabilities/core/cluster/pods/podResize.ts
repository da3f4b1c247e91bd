/**
 * Decides whether a running pod's CPU and memory can be resized in place. The actual resources come from the
 * pod's status, not its spec.
 *
 * A pod keeps the revision annotation that it was created with. A resized pod counts as up to date if nothing
 * else has changed, so its StatefulSet records the pod's original resources.
 */
import type { V1ResourceRequirements } from "@kubernetes/client-node";
import { ANNOTATION } from "../../../../api/kinds/labels";
import { parseQuantityNanos } from "../../../../api/kinds/quantity";
import {
  canResizeInPlace,
  hasSameCpuAndMemory,
  getContainerMemoryBytes,
  type ContainerResources,
} from "../../../../api/plan/resize";
import type { Pod, StatefulSet } from "../../../../lib/kube/objects";

/** Stored as JSON in an annotation of the StatefulSet. */
export interface PodResizeRecord {
  /** The pod's UID. */
  readonly pod: string;
  /** The resources that the container was created with. */
  readonly made: ContainerResources;
  /** The target revision. */
  readonly revision: string;
  /** When the resize or its current step started (RFC 3339). */
  readonly since: string;
  /** Why the resize failed. The pod is restarted instead. */
  readonly failed?: string;
  /** The resize is complete. Later changes by others, such as a VerticalPodAutoscaler, are left alone. */
  readonly done?: true;
}

/** A resize from `has` to `to` that is due or in progress. */
export interface PendingPodResize {
  readonly has: ContainerResources;
  readonly to: V1ResourceRequirements;
  /** The pod's spec already requests the new size. */
  readonly isAsked: boolean;
  /** The pod's resize condition. */
  readonly said: { readonly reason: string; readonly message: string } | undefined;
  readonly note: PodResizeRecord | undefined;
  readonly made: ContainerResources;
}

export interface PodResizeState {
  /** Overrides the pod's revision annotation. */
  readonly revision?: string;
  readonly sizing?: PendingPodResize;
  /** Why the pod must be restarted instead. */
  readonly resizeFailed?: string;
}

interface ResizeInput {
  readonly pod: Pod | undefined;
  readonly existing: StatefulSet | undefined;
  /** The desired revision. */
  readonly revision: string;
  readonly wanted: V1ResourceRequirements;
  /** Computes the revision that the spec would have with these resources. */
  revisionWith(resources: ContainerResources): string;
}

const CONTAINER = "mysql";

/** Returns undefined if the pod is not running or Kubernetes does not report its resources. */
export function getActualPodResources({ status }: Pick<Pod, "status">): ContainerResources | undefined {
  return status?.containerStatuses?.find(({ name }) => name === CONTAINER)?.resources;
}

export const getRequestedPodResources = ({ spec }: Pick<Pod, "spec">): ContainerResources | undefined =>
  spec?.containers?.find(({ name }) => name === CONTAINER)?.resources;

/** Ignores a record that belongs to an earlier pod. */
function readPodResizeRecord(
  holder: StatefulSet | Pod | undefined,
  uid: string | undefined,
): PodResizeRecord | undefined {
  try {
    const note = JSON.parse(holder?.metadata.annotations?.[ANNOTATION.resize] ?? "{}") as PodResizeRecord;
    return uid !== undefined && note.pod === uid ? note : undefined;
  } catch {
    return undefined;
  }
}

export function evaluatePodResize(input: ResizeInput): PodResizeState {
  const { pod, existing, revision } = input;
  const own = pod && getPodRevision(pod);
  if (!pod || own === undefined) return {};
  // The pod has a copy if its StatefulSet was recreated (storage/template.ts).
  const note = readPodResizeRecord(existing, pod.metadata.uid) ?? readPodResizeRecord(pod, pod.metadata.uid);
  return own === revision && !note ? {} : evaluateChangedPod(input, { pod, own, note });
}

interface ObservedPod {
  readonly pod: Pod;
  /** The revision that the pod was created with. */
  readonly own: string;
  readonly note: PodResizeRecord | undefined;
}

function evaluateChangedPod(input: ResizeInput, { pod, own, note }: ObservedPod): PodResizeState {
  const { revision } = input;
  const asked = getRequestedPodResources(pod);
  const made = note?.made ?? asked;
  // No candidate matches if anything other than the resources has changed.
  const specified = made && listCandidateSpecs(made).find((one) => input.revisionWith(one) === own);
  if (!asked || !specified || needsRestartForDisk(input, pod, specified)) return {};
  const to = computeDesiredResources(input.wanted, made, specified);
  if (note?.done === true && note.revision === revision) return { revision };
  const has = withEphemeralStorage(getActualPodResources(pod), asked);
  // A resized pod must not be restarted just because its kubelet briefly reports no resources.
  if (!has) return note ? { revision } : {};
  const sizing = {
    has,
    to,
    made,
    isAsked: hasSameCpuAndMemory(asked, to),
    said: findResizeCondition(pod),
    note,
  };
  if (isPodResizeComplete(sizing)) return { revision, ...(note && { sizing }) };
  return { revision: markOutdated(own, revision), ...chooseResizeMethod(sizing, revision) };
}

const EPHEMERAL_STORAGE = "ephemeral-storage";

/** Kubernetes uses a limit as the request if there is none. */
const getDiskRequest = ({ requests, limits }: ContainerResources = {}) =>
  requests?.[EPHEMERAL_STORAGE] ?? limits?.[EPHEMERAL_STORAGE];

const describeDisk = (resources: ContainerResources | undefined): string =>
  [getDiskRequest(resources), resources?.limits?.[EPHEMERAL_STORAGE]]
    .map((amount) => parseQuantityNanos(amount ?? 0))
    .join();

/**
 * Releases before 0.4.0 left a pod running when only its ephemeral storage changed. An upgrade must not restart
 * such a pod, so only a change that this controller has seen counts.
 */
export function hasSeenDiskChange(existing: StatefulSet | undefined, wanted: ContainerResources): boolean {
  if (!existing?.spec) return false;
  return (
    existing.metadata.annotations?.[ANNOTATION.ephemeralStorageChanged] !== undefined ||
    describeDisk(getRequestedPodResources(existing.spec.template)) !== describeDisk(wanted)
  );
}

/** Checks whether a release before 0.4.0 left the pod with other ephemeral storage than its template. */
export const hasIgnoredDiskChange = (set: StatefulSet, pod: Pod): boolean =>
  set.metadata.annotations?.[ANNOTATION.ephemeralStorageChanged] === undefined &&
  hasSeenDiskChange(set, getRequestedPodResources(pod) ?? {});

/**
 * `specified` is what the cluster's spec said when the pod was created. The pod has the annotation if its
 * StatefulSet was recreated (storage/template.ts).
 */
const needsRestartForDisk = (
  { existing, wanted }: ResizeInput,
  pod: Pod,
  specified: ContainerResources,
): boolean =>
  describeDisk(specified) !== describeDisk(wanted) &&
  describeDisk(getRequestedPodResources(pod)) !== describeDisk(wanted) &&
  (hasSeenDiskChange(existing, wanted) ||
    pod.metadata.annotations?.[ANNOTATION.ephemeralStorageChanged] !== undefined);

/** Ephemeral storage cannot be resized and may be missing from the status, so it is taken from the spec. */
function withEphemeralStorage(
  has: ContainerResources | undefined,
  { requests, limits }: ContainerResources,
): ContainerResources | undefined {
  if (!has) return undefined;
  return {
    requests: { ...has.requests, [EPHEMERAL_STORAGE]: requests?.[EPHEMERAL_STORAGE] },
    limits: { ...has.limits, [EPHEMERAL_STORAGE]: limits?.[EPHEMERAL_STORAGE] },
  };
}

export const isPodResizeComplete = ({ has, to, isAsked }: PendingPodResize): boolean =>
  isAsked && hasSameCpuAndMemory(has, to);

const getPodRevision = ({ metadata }: Pod): string | undefined => metadata.annotations?.[ANNOTATION.revision];

/** Resizes in place, unless Kubernetes does not support the change or an attempt has failed. */
function chooseResizeMethod(
  sizing: PendingPodResize,
  revision: string,
): Pick<PodResizeState, "sizing" | "resizeFailed"> {
  const { has, to, note } = sizing;
  if (note?.revision === revision && note.failed !== undefined) return { resizeFailed: note.failed };
  return canResizeInPlace(has, to) ? { sizing } : {};
}

/**
 * A resized pod that must return to its original size already has the desired revision, so a suffix is added.
 */
const markOutdated = (own: string, revision: string): string => (own === revision ? `${own} resized` : own);

type Amounts = ContainerResources["limits"];

const omitAmounts = (amounts: Amounts, names: readonly string[]): Record<string, string> =>
  Object.fromEntries(Object.entries(amounts ?? {}).filter(([name]) => !names.includes(name)));

/**
 * Lists the specs that could have produced these resources. A LimitRange or a platform such as GKE Autopilot
 * may have added any limit and a request for ephemeral storage. Kubernetes itself adds that request to a pod
 * that has only the limit.
 */
function listCandidateSpecs({ requests, limits }: ContainerResources): readonly ContainerResources[] {
  const subsets = ["cpu", "memory", EPHEMERAL_STORAGE].reduce<Amounts[]>(
    (all, name) => (limits && name in limits ? [...all, ...all.map((one) => omitAmounts(one, [name]))] : all),
    [limits ?? {}],
  );
  return [requests, omitAmounts(requests, [EPHEMERAL_STORAGE])].flatMap((own) => [
    { requests: own },
    ...subsets.map((subset) => ({ requests: own, limits: subset })),
  ]);
}

/** Returns the desired resources together with the values that were added to the pod, which a resize must keep. */
function computeDesiredResources(
  wanted: V1ResourceRequirements,
  made: ContainerResources,
  specified: ContainerResources,
): V1ResourceRequirements {
  const getAdded = (part: keyof ContainerResources) =>
    omitAmounts(made[part], Object.keys(specified[part] ?? {}));
  const limits = { ...getAdded("limits"), ...wanted.limits };
  const disk = wanted.limits?.[EPHEMERAL_STORAGE];
  const requests = {
    ...(disk !== undefined && { [EPHEMERAL_STORAGE]: disk }),
    ...getAdded("requests"),
    ...wanted.requests,
  };
  return { ...wanted, requests, ...(Object.keys(limits).length > 0 && { limits }) };
}

/** Since Kubernetes 1.33, these pod conditions indicate an incomplete resize. */
const RESIZE_CONDITIONS = ["PodResizePending", "PodResizeInProgress"];

function findResizeCondition({ status }: Pod): PendingPodResize["said"] {
  const found = status?.conditions?.find(
    (condition) => RESIZE_CONDITIONS.includes(condition.type) && condition.status === "True",
  );
  return found && { reason: found.reason ?? "", message: found.message ?? "" };
}

/** Returns the memory that mysqld can rely on. For a container that is shrinking, this is the future size. */
export function getUsableMemoryBytes(sizing: PendingPodResize | undefined, presentBytes: number): number {
  const then = sizing && getContainerMemoryBytes(sizing.to);
  return then === undefined ? presentBytes : Math.min(then, presentBytes);
}
