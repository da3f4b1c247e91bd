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
import { canResizeInPlace, hasSameCpuAndMemory, type ContainerResources } from "../../../../api/plan/resize";
import type { Pod, StatefulSet } from "../../../../lib/kube/objects";
import { tryParseJson } from "../../../../utils/tryParseJson";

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

export interface PendingPodResize {
  readonly actual: ContainerResources;
  readonly desired: V1ResourceRequirements;
  /** The pod's spec already requests the new size. */
  readonly isRequested: boolean;
  readonly condition: { readonly reason: string; readonly message: string } | undefined;
  readonly record: PodResizeRecord | undefined;
  readonly original: ContainerResources;
}

export interface PodResizeState {
  /** Overrides the pod's revision annotation. */
  readonly revision?: string;
  readonly pendingResize?: PendingPodResize;
  /** Why the pod must be restarted instead. */
  readonly resizeFailure?: string;
}

interface ResizeInput {
  readonly pod: Pod | undefined;
  readonly statefulSet: StatefulSet | undefined;
  readonly revision: string;
  readonly desiredResources: V1ResourceRequirements;
  /** Computes the revision that the spec would have with these resources. */
  computeRevision(resources: ContainerResources): string;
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
  const text = holder?.metadata.annotations?.[ANNOTATION.resize] ?? "";
  const record = tryParseJson(text) as PodResizeRecord | null | undefined;
  return uid !== undefined && record?.pod === uid ? record : undefined;
}

export function evaluatePodResize(input: ResizeInput): PodResizeState {
  const { pod, statefulSet, revision } = input;
  const originalRevision = pod && getPodRevision(pod);
  if (!pod || originalRevision === undefined) return {};
  // The pod has a copy if its StatefulSet was recreated (storage/template.ts).
  const record =
    readPodResizeRecord(statefulSet, pod.metadata.uid) ?? readPodResizeRecord(pod, pod.metadata.uid);
  return originalRevision === revision && !record
    ? {}
    : evaluateChangedPod(input, { pod, originalRevision, resizeRecord: record });
}

interface ObservedPod {
  readonly pod: Pod;
  readonly originalRevision: string;
  readonly resizeRecord: PodResizeRecord | undefined;
}

function evaluateChangedPod(
  input: ResizeInput,
  { pod, originalRevision, resizeRecord: record }: ObservedPod,
): PodResizeState {
  const { revision } = input;
  const requested = getRequestedPodResources(pod);
  const original = record?.made ?? requested;
  // No candidate matches if anything other than the resources has changed.
  const specified =
    original && listCandidateSpecs(original).find((one) => input.computeRevision(one) === originalRevision);
  if (!requested || !specified || needsRestartForDisk(input, pod, specified)) return {};
  const desired = computeDesiredResources(input.desiredResources, original, specified);
  if (record?.done === true && record.revision === revision) return { revision };
  const actual = withEphemeralStorage(getActualPodResources(pod), requested);
  // A resized pod must not be restarted just because its kubelet briefly reports no resources.
  if (!actual) return record ? { revision } : {};
  const pendingResize = {
    actual,
    desired,
    original,
    isRequested: hasSameCpuAndMemory(requested, desired),
    condition: findResizeCondition(pod),
    record,
  };
  if (isPodResizeComplete(pendingResize)) return { revision, ...(record && { pendingResize }) };
  return {
    revision: markOutdated(originalRevision, revision),
    ...chooseResizeMethod(pendingResize, revision),
  };
}

const EPHEMERAL_STORAGE = "ephemeral-storage";

/** Kubernetes uses a limit as the request if there is none. */
const getDiskRequest = ({ requests, limits }: ContainerResources = {}) =>
  requests?.[EPHEMERAL_STORAGE] ?? limits?.[EPHEMERAL_STORAGE];

const describeDisk = (resources: ContainerResources | undefined): string =>
  [getDiskRequest(resources), resources?.limits?.[EPHEMERAL_STORAGE]]
    .map((amount) => parseQuantityNanos(amount ?? 0))
    .join();

/** `specified` is what the cluster's spec said when the pod was created. */
const needsRestartForDisk = (
  { desiredResources }: ResizeInput,
  pod: Pod,
  specified: ContainerResources,
): boolean =>
  describeDisk(specified) !== describeDisk(desiredResources) &&
  describeDisk(getRequestedPodResources(pod)) !== describeDisk(desiredResources);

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

export const isPodResizeComplete = ({ actual, desired, isRequested }: PendingPodResize): boolean =>
  isRequested && hasSameCpuAndMemory(actual, desired);

const getPodRevision = ({ metadata }: Pod): string | undefined => metadata.annotations?.[ANNOTATION.revision];

/** Resizes in place, unless Kubernetes does not support the change or an attempt has failed. */
function chooseResizeMethod(
  pendingResize: PendingPodResize,
  revision: string,
): Pick<PodResizeState, "pendingResize" | "resizeFailure"> {
  const { actual, desired, record } = pendingResize;
  if (record?.revision === revision && record.failed !== undefined) return { resizeFailure: record.failed };
  return canResizeInPlace(actual, desired) ? { pendingResize } : {};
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
  desired: V1ResourceRequirements,
  original: ContainerResources,
  specified: ContainerResources,
): V1ResourceRequirements {
  const getAdded = (part: keyof ContainerResources) =>
    omitAmounts(original[part], Object.keys(specified[part] ?? {}));
  const limits = { ...getAdded("limits"), ...desired.limits };
  const disk = desired.limits?.[EPHEMERAL_STORAGE];
  const requests = {
    ...(disk !== undefined && { [EPHEMERAL_STORAGE]: disk }),
    ...getAdded("requests"),
    ...desired.requests,
  };
  return { ...desired, requests, ...(Object.keys(limits).length > 0 && { limits }) };
}

/** Since Kubernetes 1.33, these pod conditions indicate an incomplete resize. */
const RESIZE_CONDITIONS = ["PodResizePending", "PodResizeInProgress"];

function findResizeCondition({ status }: Pod): PendingPodResize["condition"] {
  const found = status?.conditions?.find(
    (condition) => RESIZE_CONDITIONS.includes(condition.type) && condition.status === "True",
  );
  return found && { reason: found.reason ?? "", message: found.message ?? "" };
}
