/**
 * Explains why the exporter pod is not running and how to fix it. MySQL does not depend on that pod, so no
 * cluster condition reports this.
 */
import type { V1ContainerStatus } from "@kubernetes/client-node";
import type { Pod } from "../../kube/objects";
import { podTrouble } from "../cluster/podTrouble";
import type { Deployment } from "./deployment";

/** Fewer restarts may have a transient cause, such as a newly created login. */
const ENDS = 3;
/** A crash-looping container runs briefly between exits. One that has run for this long has recovered. */
const LASTING_MS = 60_000;

/** Returns a phrase to follow "Waiting for", or undefined if the pod is running or starting normally. */
export function hindranceOf(
  { status }: Pick<Deployment, "status">,
  pods: readonly Pod[],
  now: Date,
): string | undefined {
  const refused = status?.conditions?.find(
    ({ type, status: is }) => type === "ReplicaFailure" && is === "True",
  );
  if (refused)
    return `Kubernetes to create the exporter pod: ${sentence(refused.message ?? "the request was rejected")}`;
  return pods.flatMap((pod) => ofPod(pod, now) ?? [])[0];
}

function ofPod(pod: Pod, now: Date): string | undefined {
  const { name } = pod.metadata;
  const { initContainerStatuses: first = [], containerStatuses: all = [] } = pod.status ?? {};
  const ending = [...first, ...all].find((one) => endsAgain(one, now));
  if (ending) {
    const { exitCode = "?", reason = "Error" } = ending.lastState?.terminated ?? {};
    const log = `kubectl logs ${name} -c ${ending.name} --previous`;
    return `exporter pod ${name} to start: container ${ending.name} keeps crashing (${reason}, exit code ${exitCode}). Check its log: ${log}`;
  }
  const { reason, message = "", container } = podTrouble(pod) ?? {};
  if (reason === undefined) return undefined;
  const said = `exporter pod ${name} to start: ${sentence(message)}`;
  return reason === "ImagePull" ? `${said}. ${imageRemedy(container)}` : said;
}

function endsAgain({ restartCount, state, lastState }: V1ContainerStatus, now: Date): boolean {
  if (state?.waiting?.reason === "CrashLoopBackOff") return true;
  if (restartCount < ENDS || !lastState?.terminated || !state?.running) return false;
  return now.getTime() - new Date(state.running.startedAt ?? 0).getTime() < LASTING_MS;
}

const imageRemedy = (container: string | undefined): string =>
  container === "exporter"
    ? "Check spec.monitoring.exporter.image and spec.imagePullSecrets"
    : "Check spec.imagePullSecrets";

/** The kubelet alternates between two wordings of an image pull error. Both must produce the same status. */
const sentence = (text: string): string =>
  text
    .replace(/^Back-off pulling image "[^"]*": (ErrImagePull: )?/, "")
    .replace(/\s+/g, " ")
    .replace(/\.$/, "");
