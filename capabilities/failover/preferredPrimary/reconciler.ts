import { MYSQLOPERATION_KIND } from "../../../api/kinds/mysqloperation";
import { API_VERSION } from "../../../api/kinds/names";
import type { Reconciler } from "../../core/run/reconciler";
import { reconcilePreferredPrimary } from "./reconcile";

export const preferredPrimaryReconciler: Reconciler = {
  name: "preference",
  rights: [
    {
      apiVersion: API_VERSION,
      kinds: [MYSQLOPERATION_KIND],
      verbs: ["list"],
      why: "avoids reversing a switchover that a user requested",
    },
  ],
  only: "running",
  reconcile: reconcilePreferredPrimary,
  events({ observed }) {
    const { to, waitsFor } = observed.preference ?? {};
    if (to === undefined || waitsFor !== undefined) return [];
    return [{ reason: "SwitchedOver", message: `Switching over to ${to}, which has the highest weight.` }];
  },
  comeAgainMs: (_, { preference: found }) => found?.againMs,
};
