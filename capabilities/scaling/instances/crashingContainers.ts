/**
 * Detects a container that keeps exiting. Kubernetes reports CrashLoopBackOff for only part of
 * each cycle; in between, the container is briefly running or terminated.
 */
import type { V1ContainerStatus } from "@kubernetes/client-node";
import type { Pod } from "../../../lib/kube/objects";
import type { PodProblem } from "../../core/cluster/pods/podProblem";

/** A container that runs for this long has started successfully. */
const STABLE_MS = 60_000;
/** A restarted container has recovered once it outlives its previous run by this much. */
const RECOVERY_MS = 10_000;
/** One early exit is normal for a sidecar that starts before MySQL. It delays a rollout, but is not reported. */
const RESTARTS_BEFORE_STALLED = 2;

export function findCrashingContainer({ metadata, status }: Pod, now: Date): PodProblem | undefined {
  if (metadata.deletionTimestamp !== undefined) return undefined;
  const { containerStatuses = [], initContainerStatuses = [] } = status ?? {};
  const crashing = [
    ...initContainerStatuses.filter(({ state }) => state?.terminated?.exitCode !== 0),
    // While the MySQL container runs, its agent reports any problem.
    ...containerStatuses.filter(
      ({ name, state, restartCount }) =>
        name !== "mysql" || (!state?.running && restartCount >= RESTARTS_BEFORE_STALLED),
    ),
  ].find((container) => isCrashing(container, now));
  if (!crashing) return undefined;
  const { name, restartCount } = crashing;
  const fields = ["mysql", "porpoise"].includes(name)
    ? "image, resources or pod"
    : "pod.sidecars or pod.initContainers";
  const { exitCode, reason = "Error" } = getLastExit(crashing) ?? {};
  return {
    reason: restartCount >= RESTARTS_BEFORE_STALLED ? "ContainerFailing" : "ContainerRestarting",
    container: name,
    message: `${name} exits soon after it starts (${reason}, code ${exitCode}). Check kubectl logs ${metadata.name} -n ${metadata.namespace} -c ${name}, and correct ${fields}.`,
  };
}

const getLastExit = ({ state, lastState }: V1ContainerStatus) => state?.terminated ?? lastState?.terminated;

const getElapsedMs = (from: Date | undefined, to: Date | undefined): number =>
  new Date(to ?? NaN).getTime() - new Date(from ?? NaN).getTime();

function isCrashing(container: V1ContainerStatus, now: Date): boolean {
  const exit = getLastExit(container);
  if (!exit) return false;
  // A container whose command does not exist has no valid start time.
  const lastRunMs = exit.reason === "StartError" ? 0 : getElapsedMs(exit.startedAt, exit.finishedAt);
  const running = container.state?.running;
  return (
    lastRunMs < STABLE_MS && (!running || getElapsedMs(running.startedAt, now) < lastRunMs + RECOVERY_MS)
  );
}
