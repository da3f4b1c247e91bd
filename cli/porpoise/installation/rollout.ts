/** Waits until a Deployment's new pods are available and its old pods are gone. */
import { formatCount } from "../../../lib/formatCount";
import { setTimeout as sleep } from "node:timers/promises";
import { refOf, type KubeObject } from "../../../kube/objects";
import type { Kube } from "../../../kube/port";
import { NAMESPACE, type Manifest } from "../../../scripts/install/manifest";
import type { Say } from "./apply";
import { POLL_MS } from "./waits";

/** The nodes may have to pull an image first. */
const LIMIT_MS = 180_000;

interface Deployment extends KubeObject {
  readonly spec?: { readonly replicas?: number };
  readonly status?: {
    readonly observedGeneration?: number;
    readonly updatedReplicas?: number;
    readonly availableReplicas?: number;
    readonly replicas?: number;
  };
}

/** @throws after the timeout, with the state of the rollout */
export async function rollout(kube: Pick<Kube, "get">, manifest: Manifest, say: Say): Promise<void> {
  const name = manifest.metadata.name;
  const untilMs = Date.now() + LIMIT_MS;
  let said = "";
  for (;;) {
    const deployment = await kube.get<Deployment>(refOf(manifest));
    const state = progress(deployment);
    if (state === undefined) break;
    if (state !== said) say(`waiting for Deployment ${name}: ${state}`);
    said = state;
    if (Date.now() > untilMs) {
      throw new Error(
        `Deployment ${name} is not ready after ${LIMIT_MS / 1_000} s: ${state}; see kubectl -n ${NAMESPACE} get pods`,
      );
    }
    await sleep(POLL_MS);
  }
  say(`Deployment ${name} is ready`);
}

/** What is still missing, or undefined when the rollout is done. */
function progress(deployment: Deployment | undefined): string | undefined {
  const { status, metadata, spec } = deployment ?? {};
  const isSeen = (status?.observedGeneration ?? 0) >= (metadata?.generation ?? Infinity);
  return isSeen ? missing(status ?? {}, spec?.replicas ?? 1) : "the rollout has not started yet";
}

function missing(status: NonNullable<Deployment["status"]>, wanted: number): string | undefined {
  const { updatedReplicas = 0, availableReplicas = 0, replicas = 0 } = status;
  if (updatedReplicas < wanted) return `${updatedReplicas} of ${formatCount(wanted, "pod")} updated`;
  if (replicas > updatedReplicas)
    return `${formatCount(replicas - updatedReplicas, "old pod")} pending termination`;
  return availableReplicas < wanted
    ? `${availableReplicas} of ${formatCount(wanted, "pod")} available`
    : undefined;
}
