/** Decides whether a replacement needs a trial pod, and creates and deletes that pod. */
import { isDeepStrictEqual } from "node:util";
import type { V1PodSpec } from "@kubernetes/client-node";
import { ANNOTATION, LABEL } from "../../../../api/kinds/labels";
import { classifyPodRejection } from "../../../../lib/kube/errors";
import { toObjectRef, type Pod } from "../../../../lib/kube/objects";
import type { ReconcileContext } from "../../reconciler/context";
import { listContainers, type PodWithSpec, type Replacement } from "../../reconciler/preflight/replacement";
import { evaluateTrial, isPorpoiseKey, TRIAL_COMPONENT, type TrialResult } from "./trialPod";
import { mayOwnAny } from "../../reconciler/cacheHints";

/** Whether the change affects something that only a scheduler or kubelet can verify. */
export function changesStartup({ current, next }: Replacement): boolean {
  const describe = (spec: V1PodSpec) => [
    spec.schedulerName,
    spec.runtimeClassName,
    spec.securityContext,
    spec.imagePullSecrets,
    listContainers(spec).map(({ image, imagePullPolicy, securityContext }) => [
      image,
      imagePullPolicy,
      securityContext,
    ]),
  ];
  return !isDeepStrictEqual(describe(current.spec), describe(next.spec));
}

export function changesPlacement({ current, next }: Replacement): boolean {
  const describe = (spec: V1PodSpec) => [spec.nodeSelector, spec.affinity?.nodeAffinity, spec.tolerations];
  return !isDeepStrictEqual(describe(current.spec), describe(next.spec));
}

const RETRY_INTERVAL_MS = 300_000;

/**
 * Starts the trial or returns its result. The finished pod is kept as the record of that result. A failed trial
 * is repeated in a second pod, so that the reported failure stays the same until an attempt passes.
 */
export async function runTrial(
  context: ReconcileContext,
  wanted: PodWithSpec,
  next: PodWithSpec,
): Promise<TrialResult | "skipped"> {
  const first = await ensureTrial(context, wanted, next);
  if (typeof first === "string") return first;
  const result = evaluateTrial(first, wanted, context.now);
  if (result === "passed" || result === "running" || !isRetryDue(first, context.now)) return result;
  const metadata = { ...wanted.metadata, name: `${wanted.metadata.name}-retry` };
  const retry = await ensureTrial(context, { ...wanted, metadata }, next);
  if (typeof retry === "string") return result;
  if (evaluateTrial(retry, wanted, context.now) === "passed") return "passed";
  if (isRetryDue(retry, context.now)) await context.kube.delete(toObjectRef(retry), retry.metadata.uid);
  return result;
}

/** Kubernetes itself keeps trying to schedule a pod and to pull its images, but does not rerun a container. */
function isRetryDue({ metadata, status }: Pod, now: Date): boolean {
  const hasFailed =
    status?.phase === "Failed" ||
    (status?.containerStatuses ?? []).some(({ state }) => (state?.terminated?.exitCode ?? 0) !== 0);
  return hasFailed && now.getTime() - Date.parse(metadata.creationTimestamp ?? "") >= RETRY_INTERVAL_MS;
}

/** Returns the stored pod if it has the revision of `wanted`. Otherwise it takes one step towards that. */
export async function ensureTrial(
  context: ReconcileContext,
  wanted: PodWithSpec,
  next: PodWithSpec,
): Promise<Pod | "running" | "skipped"> {
  const { name, labels } = wanted.metadata;
  const stored = (await listTrialPods(context, labels?.[LABEL.component])).find(
    ({ metadata }) => metadata.name === name,
  );
  if (!stored) return createTrial(context, wanted, next);
  if (stored.metadata.deletionTimestamp !== undefined) return "running";
  const getRevision = ({ metadata }: Pod) => metadata.annotations?.[ANNOTATION.revision];
  if (getRevision(stored) === getRevision(wanted)) return stored;
  await context.kube.delete(toObjectRef(stored), stored.metadata.uid);
  return "running";
}

/**
 * A LimitRange may forbid small containers, so the next attempt uses the replacement's own resources. An injector
 * that an annotation enables may reject a pod without a token, so the next attempt omits the user's annotations.
 */
async function createTrial(
  context: ReconcileContext,
  pod: PodWithSpec,
  next: PodWithSpec,
): Promise<"running" | "skipped"> {
  try {
    await context.kube.create(pod);
    return "running";
  } catch (error) {
    const rejection = classifyPodRejection(error);
    if (!rejection) throw error;
    context.log?.warn({ pod: pod.metadata.name, error: rejection.message }, "failed to create a trial pod");
    const fallback =
      rejection.subject === "resources" ? withResourcesOf(next, pod) : withoutUserAnnotations(pod);
    return isDeepStrictEqual(fallback, pod) ? "skipped" : createTrial(context, fallback, next);
  }
}

function withResourcesOf(source: PodWithSpec, pod: PodWithSpec): PodWithSpec {
  const resources = source.spec.containers[0]?.resources;
  const containers = pod.spec.containers.map((container) => ({ ...container, resources }));
  return { ...pod, spec: { ...pod.spec, containers } };
}

function withoutUserAnnotations(pod: PodWithSpec): PodWithSpec {
  const own = Object.entries(pod.metadata.annotations ?? {}).filter(([key]) => isPorpoiseKey(key));
  return { ...pod, metadata: { ...pod.metadata, annotations: Object.fromEntries(own) } };
}

/** Deletes the trials of pods that no longer need replacing, for example after a revert. */
export async function deleteTrialPods(
  context: ReconcileContext,
  podNames: readonly string[],
  component = TRIAL_COMPONENT,
): Promise<void> {
  if (!mayOwnAny(context, { apiVersion: "v1", kind: "Pod", labels: { [LABEL.component]: component } }))
    return;
  for (const trial of await listTrialPods(context, component)) {
    const { ownerReferences = [], deletionTimestamp, uid } = trial.metadata;
    if (deletionTimestamp === undefined && ownerReferences.some(({ name }) => podNames.includes(name)))
      await context.kube.delete(toObjectRef(trial), uid);
  }
}

export function listTrialPods(
  { kube, name, namespace }: ReconcileContext,
  component = TRIAL_COMPONENT,
): Promise<Pod[]> {
  const labels = { [LABEL.cluster]: name, [LABEL.component]: component };
  return kube.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels });
}
