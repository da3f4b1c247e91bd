/** A MySQLReadPool holds a read replica pool's size in a separate object, for autoscalers (docs/adr/0027). */
import { MYSQLREADPOOL_KIND } from "../../../api/kinds/mysqlreadpool";
import { API_VERSION } from "../../../api/kinds/names";
import type { Reconciler } from "../../core/reconciler/reconciler";
import type { ReadPoolCache } from "./readPoolCache";
import { reconcileReadPools } from "./reconcile";

/** Runs before scale-in, so that a spec that briefly lacks the size removes no instances. */
export const createReadPoolReconciler = (cache: ReadPoolCache): Reconciler => ({
  name: "pools",
  permissions: [
    {
      apiVersion: API_VERSION,
      kinds: [MYSQLREADPOOL_KIND],
      verbs: ["get", "list", "watch"],
      reason: "applies the size that an autoscaler has set for a read replica pool",
    },
    {
      apiVersion: API_VERSION,
      kinds: [MYSQLREADPOOL_KIND],
      subresource: "status",
      verbs: ["patch"],
      reason: "reports the pool's current size",
    },
  ],
  reconcile: (context) => reconcileReadPools(context, cache),
});
