/**
 * Explains why the exporter pod is not running and how to fix it. MySQL does not depend on that pod, so no
 * cluster condition reports this.
 */
import type { V1ContainerStatus } from "@kubernetes/client-node";
import type { Pod } from "../../lib/kube/objects";
import { findPodProblem } from "../core/cluster/pods/podProblem";
import type { Deployment } from "./deployment";

/** Fewer restarts may have a transient cause, such as a newly created login. */
const MIN_CRASH_LOOP_RESTARTS = 3;
/** A crash-looping container runs briefly between exits. One that has run for this long has recovered. */
const STABLE_UPTIME_MS = 60_000;

/** Returns a phrase to follow "Waiting for", or undefined if the pod is running or starting normally. */
export function findExporterBlocker(
  { status }: Pick<Deployment, "status">,
  pods: readonly Pod[],
  now: Date,
): string | undefined {
  const refused = status?.conditions?.find(
    ({ type, status: conditionStatus }) => type === "ReplicaFailure" && conditionStatus === "True",
  );
  if (refused)
    return `Kubernetes to create the exporter pod: ${normaliseMessage(refused.message ?? "the request was rejected")}`;
  return pods.flatMap((pod) => findPodBlocker(pod, now) ?? [])[0];
}

function findPodBlocker(pod: Pod, now: Date): string | undefined {
  const { name, namespace } = pod.metadata;
  const { initContainerStatuses: first = [], containerStatuses: all = [] } = pod.status ?? {};
  const crashing = [...first, ...all].find((one) => isCrashLooping(one, now));
  if (crashing) {
    const { exitCode = "?", reason = "Error" } = crashing.lastState?.terminated ?? {};
    const log = `kubectl logs ${name} -n ${namespace} -c ${crashing.name} --previous`;
    return `exporter pod ${name} to start: container ${crashing.name} keeps crashing (${reason}, exit code ${exitCode}). Check its log: ${log}`;
  }
  const { reason, message = "", container } = findPodProblem(pod) ?? {};
  if (reason === undefined) return undefined;
  const blocker = `exporter pod ${name} to start: ${normaliseMessage(message)}`;
  return reason === "ImagePull" ? `${blocker}. ${describeImageRemedy(container)}` : blocker;
}

function isCrashLooping({ restartCount, state, lastState }: V1ContainerStatus, now: Date): boolean {
  if (state?.waiting?.reason === "CrashLoopBackOff") return true;
  if (restartCount < MIN_CRASH_LOOP_RESTARTS || !lastState?.terminated || !state?.running) return false;
  return now.getTime() - new Date(state.running.startedAt ?? 0).getTime() < STABLE_UPTIME_MS;
}

const describeImageRemedy = (container: string | undefined): string =>
  container === "exporter"
    ? "Check spec.monitoring.exporter.image and spec.imagePullSecrets"
    : "Check spec.imagePullSecrets";

/** The kubelet alternates between two wordings of an image pull error. Both must produce the same status. */
const normaliseMessage = (text: string): string =>
  text
    .replace(/^Back-off pulling image "[^"]*": (ErrImagePull: )?/, "")
    .replace(/\s+/g, " ")
    .replace(/\.$/, "");
