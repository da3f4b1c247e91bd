/** Resizes the CPU and memory of running pods in place. */
import { HEALTHY_REASON } from "../../../api/kinds/conditions";
import type { Reconciler } from "../../core/reconciler/reconciler";
import { REQUEUE_BUSY_MS } from "../../core/reconciler/requeueDelays";
import {
  falseCondition,
  evaluateConditionUnlessStopped,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";
import { reconcilePodResizes } from "./reconcile";

export const podResizeReconciler: Reconciler = {
  name: "resources",
  permissions: [
    {
      apiVersion: "v1",
      kinds: ["Pod"],
      subresource: "resize",
      verbs: ["patch"],
      reason: "changes a pod's CPU and memory without a restart",
    },
  ],
  runsOnlyWhen: "running",
  reconcile: reconcilePodResizes,
  conditions: (facts) =>
    (facts.observed.resizes ?? []).length === 0
      ? []
      : [evaluateConditionUnlessStopped("ConfigApplied", facts, () => buildResizingCondition(facts))],
  requeueAfterMs: (_after, { resizes = [] }) => (resizes.length > 0 ? REQUEUE_BUSY_MS : undefined),
};

function buildResizingCondition({ observed: { resizes = [] } }: ClusterStatusContext): ConditionFinding {
  const each = resizes.map(({ name, waitsFor }) => `${name} is waiting for ${waitsFor}`).join("; ");
  const text = `Resizing CPU and memory in place: ${each}.`;
  return { ...falseCondition("ConfigApplied", HEALTHY_REASON, text.slice(0, 4_000)), status: "Unknown" };
}
