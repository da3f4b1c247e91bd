/** Resizes the CPU and memory of running pods in place. */
import { GOOD } from "../../api/kinds/conditions";
import type { Reconciler } from "../run/reconciler";
import { BUSY_MS } from "../run/pace";
import { bad, whileRunning, type Facts, type Finding } from "../run/status/facts";
import { reconcileResizes } from "./reconcile";

export const podResizeReconciler: Reconciler = {
  name: "resources",
  rights: [
    {
      apiVersion: "v1",
      kinds: ["Pod"],
      part: "resize",
      verbs: ["patch"],
      why: "changes a pod's CPU and memory without a restart",
    },
  ],
  only: "running",
  reconcile: reconcileResizes,
  conditions: (facts) =>
    (facts.observed.resizes ?? []).length === 0
      ? []
      : [whileRunning("ConfigApplied", facts, () => underWay(facts))],
  comeAgainMs: (_after, { resizes = [] }) => (resizes.length > 0 ? BUSY_MS : undefined),
};

function underWay({ observed: { resizes = [] } }: Facts): Finding {
  const each = resizes.map(({ name, waitsFor }) => `${name} is waiting for ${waitsFor}`).join("; ");
  const text = `Resizing CPU and memory in place: ${each}.`;
  return { ...bad("ConfigApplied", GOOD, text.slice(0, 4_000)), status: "Unknown" };
}
