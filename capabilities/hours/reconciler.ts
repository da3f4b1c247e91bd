/** Stops clusters outside their operating hours. */
import type { Reconciler } from "../run/reconciler";
import { reconcileHours } from "./reconcile";

export const scheduledStopReconciler: Reconciler = {
  name: "hours",
  reconcile: reconcileHours,
  events: ({ observed }) => {
    const why = observed.hours?.givenUp;
    return why === undefined ? [] : [{ reason: "Missed", message: why }];
  },
};
