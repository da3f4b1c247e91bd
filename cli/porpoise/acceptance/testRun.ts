/** The state of one acceptance test, and the operations that its checks share. */
import { isApiServerUnavailable } from "../../../lib/kube/errors";
import { describeObjectRef, toObjectRef, type KubeObject, type Pod } from "../../../lib/kube/objects";
import {
  buildFailedProgress,
  buildRunningProgress,
  buildSucceededProgress,
  getConditionMessage,
  type ActionProgress,
} from "../../plugin/actions/progress";
import { ProgressLine } from "../../plugin/actions/progressLine";
import type { CliKubeClient, CommandInvocation } from "../../plugin/framework/command";
import { CliError } from "../../plugin/framework/errors";
import { readPodLog } from "../quickstart/pods";
import type { AcceptanceOptions } from "./options";

export interface AcceptanceRun extends AcceptanceOptions {
  readonly call: CommandInvocation;
  readonly api: CliKubeClient;
  /** What earlier checks have learnt or created. */
  readonly state: {
    /** The MySQL image of a cluster that does not name one. */
    defaultImage?: string;
    /** The release series of the image under test. */
    series?: string;
    /** Set only if this run created the namespace. */
    namespace?: KubeObject;
    /** The pod with which the controller checked the store. The cleanup derives its own from it. */
    storeProbe?: Pod;
    /** The name of the MySQLBackup. */
    backup?: string;
  };
}

/** Allows time for adding a node, pulling images and provisioning volumes. */
export const STEP_TIMEOUT_MS = 600_000;
const POLL_INTERVAL_MS = 1_000;

/**
 * Polls until `observe` reports an outcome, and returns its result.
 * @throws after a failure, a timeout or Ctrl-C
 */
export async function waitForOutcome(
  { call: { host } }: AcceptanceRun,
  observe: () => Promise<ActionProgress>,
  { timeoutMs = STEP_TIMEOUT_MS, intervalMs = POLL_INTERVAL_MS } = {},
): Promise<string> {
  const line = new ProgressLine(host.err);
  const sinceMs = host.nowMs();
  try {
    for (; ; await host.pause(intervalMs)) {
      host.signal.throwIfAborted();
      const { step, detail, outcome } = await observe().catch((error: unknown) => {
        if (isApiServerUnavailable(error)) return buildRunningProgress("The API server is not responding");
        throw error;
      });
      if (outcome?.succeeded) return outcome.result;
      if (outcome) throw new CliError(outcome.result);
      const elapsedMs = host.nowMs() - sinceMs;
      if (elapsedMs > timeoutMs)
        throw new CliError(
          `Timed out after ${timeoutMs / 1_000} s: ${[step, detail ?? []].flat().join(", ")}`,
        );
      line.show(step, elapsedMs, detail);
    }
  } finally {
    line.clear();
  }
}

/** Like `waitForOutcome`, for the progress of one object. */
export function waitForObject<T extends KubeObject>(
  run: AcceptanceRun,
  object: T,
  getProgress: (current: T) => ActionProgress,
): Promise<string> {
  const ref = toObjectRef(object);
  return waitForOutcome(run, async () => {
    const current = await run.api.get<T>(ref);
    return current ? getProgress(current) : buildFailedProgress(`${describeObjectRef(ref)} was deleted`);
  });
}

/** Runs a pod to completion, deletes it and returns its log. @throws if the pod fails or cannot start */
export async function runPod(run: AcceptanceRun, pod: Pod): Promise<string[]> {
  await run.api.create(pod);
  try {
    await waitForObject(run, pod, getPodProgress);
    return await readPodLog(run.api, pod);
  } finally {
    await run.api.delete(toObjectRef(pod));
  }
}

/** An unschedulable pod keeps waiting, because an autoscaler may add a node. */
export function getPodProgress({ metadata: { name }, status = {} }: Pod): ActionProgress {
  const { phase, containerStatuses = [], initContainerStatuses = [] } = status;
  if (phase === "Succeeded") return buildSucceededProgress("done");
  const states = [...initContainerStatuses, ...containerStatuses].map(({ state }) => state ?? {});
  const blocked = states
    .map(({ waiting }) => waiting)
    .find((waiting) => !["ContainerCreating", "PodInitializing", undefined].includes(waiting?.reason));
  if (blocked) return buildFailedProgress(`Pod ${name} cannot start (${blocked.reason}): ${blocked.message}`);
  if (phase !== "Failed")
    return buildRunningProgress(`Waiting for pod ${name}`, getConditionMessage(status, "PodScheduled"));
  const cause = states.map(({ terminated }) => terminated).find((exit) => exit?.exitCode) ?? status;
  return buildFailedProgress(`Pod ${name} failed: ${(cause.message ?? cause.reason)?.trim()}`);
}
