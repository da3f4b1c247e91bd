/** Decides whether a replacement needs a trial pod, and creates and deletes that pod. */
import { isDeepStrictEqual } from "node:util";
import type { V1PodSpec } from "@kubernetes/client-node";
import { ANNOTATION, LABEL } from "../../../../api/kinds/labels";
import { classifyPodRejection } from "../../../../lib/kube/errors";
import { toObjectRef, type Pod } from "../../../../lib/kube/objects";
import type { ReconcileContext } from "../context";
import { listContainers, type PodWithSpec, type Replacement } from "./replacement";
import { evaluateTrial, TRIAL_COMPONENT, type TrialResult } from "./trialPod";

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

/** Starts the trial or returns its result. The finished pod is kept as the record of that result. */
export async function runTrial(
  context: ReconcileContext,
  wanted: PodWithSpec,
  next: PodWithSpec,
): Promise<TrialResult | "skipped"> {
  const stored = (await listTrials(context)).find(({ metadata }) => metadata.name === wanted.metadata.name);
  if (!stored) return createTrial(context, wanted, next);
  if (stored.metadata.deletionTimestamp !== undefined) return "running";
  const getRevision = ({ metadata }: Pod) => metadata.annotations?.[ANNOTATION.revision];
  if (getRevision(stored) === getRevision(wanted)) return evaluateTrial(stored, wanted, context.now);
  await context.kube.delete(toObjectRef(stored), stored.metadata.uid);
  return "running";
}

/** A LimitRange may forbid small containers, so a second attempt uses the replacement's own resources. */
async function createTrial(
  { kube, log }: ReconcileContext,
  small: PodWithSpec,
  next: PodWithSpec,
): Promise<"running" | "skipped"> {
  const resources = next.spec.containers[0]?.resources;
  const containers = small.spec.containers.map((container) => ({ ...container, resources }));
  for (const pod of [small, { ...small, spec: { ...small.spec, containers } }]) {
    try {
      await kube.create(pod);
      return "running";
    } catch (error) {
      const rejection = classifyPodRejection(error);
      if (!rejection) throw error;
      log?.warn({ pod: pod.metadata.name, error: rejection.message }, "failed to create a trial pod");
      if (rejection.subject !== "resources") break;
    }
  }
  return "skipped";
}

/** Deletes the trials of pods that no longer need replacing, for example after a revert. */
export async function deleteTrials(context: ReconcileContext, podNames: readonly string[]): Promise<void> {
  for (const trial of await listTrials(context)) {
    const { ownerReferences = [], deletionTimestamp, uid } = trial.metadata;
    if (deletionTimestamp === undefined && ownerReferences.some(({ name }) => podNames.includes(name)))
      await context.kube.delete(toObjectRef(trial), uid);
  }
}

function listTrials({ kube, name, namespace }: ReconcileContext): Promise<Pod[]> {
  const labels = { [LABEL.cluster]: name, [LABEL.component]: TRIAL_COMPONENT };
  return kube.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels });
}
