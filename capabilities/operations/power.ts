/**
 * The stop and start operations set spec.stopped and wait for it to take effect. On failure they revert the
 * field (architecture.md, The API), unless that would stop a cluster that is accepting writes.
 */
import { isStopped } from "../cluster/cluster";
import { inTerm } from "../cluster/members/leadership";
import { decideStop, wordOf } from "../cluster/stopOrder";
import {
  beforeOf,
  cancelled,
  failed,
  lacks,
  recorded,
  succeeded,
  type Procedure,
  type Decision,
  type Situation,
} from "./decision";
import type { StepNow } from "./record";
import { refOf } from "../../kube/objects";
import type { Context } from "../run/context";

interface WriteStopped {
  readonly do: "write";
  readonly stopped: boolean;
}

const FOLLOW = { stop: "pods go", start: "instances serve" } as const;
const writes = (stopped: boolean): string => `set spec.stopped: ${stopped}`;

/** `stopped` is the value that the operation writes. */
function power(stopped: boolean): Procedure<object, WriteStopped> {
  const WRITE = writes(stopped);
  const THEN = stopped ? FOLLOW.stop : FOLLOW.start;
  const steps = (write: StepNow["phase"], then: StepNow["phase"]): readonly StepNow[] => [
    { name: WRITE, phase: write },
    { name: THEN, phase: then },
  ];

  function next(situation: Situation): Decision<WriteStopped> {
    const { cluster } = situation;
    if (isStopped(cluster) !== stopped) {
      if (recorded(situation, WRITE)?.phase !== "Succeeded")
        return { steps: steps("Running", "Pending"), effect: { do: "write", stopped } };
      const end = failed(`Another client set spec.stopped to ${!stopped} during the operation.`);
      return { steps: steps("Succeeded", "Failed"), end };
    }
    const waitsFor = stopped ? stillUp(situation) : notServing(situation);
    if (waitsFor !== undefined) return { steps: steps("Succeeded", "Running"), waitsFor };
    const { writer } = situation.members;
    const open = writer === undefined ? "" : `: ${writer.name} accepts writes ${inTerm(writer)}`;
    const result = stopped
      ? "Stopped the cluster. Its pods were deleted, and its volumes are kept."
      : `Started the cluster${open}.`;
    return { steps: steps("Succeeded", "Succeeded"), end: succeeded(result) };
  }

  /**
   * Returns undefined if the field is unchanged, or if reverting it would stop a cluster that accepts writes.
   */
  function putBack(situation: Situation): WriteStopped | undefined {
    const was = beforeOf(situation, "stopped") === "true";
    const isServing = was && situation.members.writer !== undefined;
    return isStopped(situation.cluster) === was || isServing ? undefined : { do: "write", stopped: was };
  }

  return {
    alsoWhileStopped: true,
    begin({ cluster }) {
      return { steps: steps("Pending", "Pending"), before: { stopped: String(isStopped(cluster)) } };
    },
    next,
    isWhole: ({ steps: known = [] }) => known.every(({ phase }) => phase === "Pending"),
    cancel(situation) {
      const decision = next(situation);
      if (decision.end) return decision;
      const effect = putBack(situation);
      const fate = effect ? `spec.stopped was reverted to ${!stopped}` : "spec.stopped was left unchanged";
      return { steps: decision.steps, ...(effect && { effect }), end: cancelled(`Cancelled: ${fate}.`) };
    },
    giveUp(situation) {
      const effect = putBack(situation);
      return effect ? { effect } : {};
    },
    act: (context, _, effect) => writeStopped(context, effect),
  };
}

/** If the cluster is updated concurrently, this patch fails and the reconciliation is retried. */
async function writeStopped({ kube, cluster }: Context, { stopped }: WriteStopped): Promise<undefined> {
  const { resourceVersion } = cluster.metadata;
  await kube.patch(refOf(cluster), { metadata: { resourceVersion }, spec: { stopped } });
}

function stillUp({ instances, cluster, now }: Situation): string | undefined {
  if (instances.every(({ pod }) => pod === undefined)) return undefined;
  const step = decideStop(instances, wordOf(cluster, now));
  return step.do === "nothing" ? undefined : step.waitsFor;
}

function notServing(situation: Situation): string | undefined {
  const { writer, all } = situation.members;
  if (!writer) return "a primary";
  const missing = all.map((one) => lacks(one, situation));
  return missing.find((why) => why !== undefined);
}

export const stop = power(true);
export const start = power(false);
