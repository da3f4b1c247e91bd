/** Waits until a Deployment's new pods are available and its old pods are gone. */
import type { V1Deployment } from "@kubernetes/client-node";
import { formatCount } from "../../../utils/formatCount";
import { setTimeout as sleep } from "node:timers/promises";
import { type TypedKubeObject, toObjectRef } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { OPERATOR_NAMESPACE, type KubernetesManifest } from "../../install/manifest";
import type { ProgressPrinter } from "./apply";
import { INSTALL_POLL_INTERVAL_MS } from "./poll";

/** An autoscaler may have to add a node, which must then pull an image. */
const TIMEOUT_MS = 600_000;

type Deployment = TypedKubeObject<V1Deployment>;

/** @throws after the timeout, with the state of the rollout */
export async function waitForDeploymentRollout(
  kube: Pick<KubeClient, "get">,
  manifest: KubernetesManifest,
  print: ProgressPrinter,
): Promise<void> {
  const name = manifest.metadata.name;
  const untilMs = Date.now() + TIMEOUT_MS;
  let lastState = "";
  for (;;) {
    const deployment = await kube.get<Deployment>(toObjectRef(manifest));
    const state = describePendingRollout(deployment);
    if (state === undefined) break;
    if (state !== lastState) print(`waiting for Deployment ${name}: ${state}`);
    lastState = state;
    if (Date.now() > untilMs) {
      throw new Error(
        `Deployment ${name} is not ready after ${TIMEOUT_MS / 1_000} s: ${state}; see kubectl -n ${OPERATOR_NAMESPACE} get pods`,
      );
    }
    await sleep(INSTALL_POLL_INTERVAL_MS);
  }
  print(`Deployment ${name} is ready`);
}

/** What is still missing, or undefined when the rollout is done. */
function describePendingRollout(deployment: Deployment | undefined): string | undefined {
  const { status, metadata, spec } = deployment ?? {};
  const isSeen = (status?.observedGeneration ?? 0) >= (metadata?.generation ?? Infinity);
  return isSeen ? describePendingPods(status ?? {}, spec?.replicas ?? 1) : "the rollout has not started yet";
}

function describePendingPods(status: NonNullable<Deployment["status"]>, desired: number): string | undefined {
  const { updatedReplicas = 0, availableReplicas = 0, replicas = 0 } = status;
  if (updatedReplicas < desired) return `${updatedReplicas} of ${formatCount(desired, "pod")} updated`;
  if (replicas > updatedReplicas)
    return `${formatCount(replicas - updatedReplicas, "old pod")} pending termination`;
  return availableReplicas < desired
    ? `${availableReplicas} of ${formatCount(desired, "pod")} available`
    : undefined;
}
