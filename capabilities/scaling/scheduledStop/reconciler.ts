/** Stops clusters outside their operating hours. */
import type { Reconciler } from "../../core/reconciler/reconciler";
import { reconcileScheduledStop } from "./reconcile";

export const scheduledStopReconciler: Reconciler = {
  name: "hours",
  reconcile: reconcileScheduledStop,
  events: ({ observed }) => {
    const why = observed.scheduledStop?.skipReason;
    return why === undefined ? [] : [{ reason: "Missed", message: why }];
  },
};
