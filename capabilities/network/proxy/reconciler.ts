/** The reconciler for `spec.proxy`. Proxies run in separate pods that the MySQL pods do not depend on. */
import { resourceNames } from "../../../api/kinds/names";
import { MANAGED_RESOURCE_VERBS } from "../../../api/kinds/permissions";
import { isStopRequested } from "../../core/cluster/cluster";
import type { Reconciler } from "../../core/reconciler/reconciler";
import { REQUEUE_DEGRADED_MS } from "../../core/reconciler/requeueDelays";
import {
  falseCondition,
  stalledCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";
import { reconcileProxies, type ProxyDisabledTimes } from "./reconcile";

/** `disabledTimes` is kept in memory, so a controller restart delays the removal of disabled proxies. */
export const createProxyReconciler = (disabledTimes: ProxyDisabledTimes = new Map()): Reconciler => ({
  name: "proxy",
  permissions: [
    {
      apiVersion: "apps/v1",
      kinds: ["Deployment", "DaemonSet"],
      verbs: MANAGED_RESOURCE_VERBS,
      reason: "creates the proxies of clusters with `spec.proxy`",
    },
    {
      apiVersion: "policy/v1",
      kinds: ["PodDisruptionBudget"],
      verbs: MANAGED_RESOURCE_VERBS,
      reason: "limits node drains to evicting one proxy per cluster at a time",
    },
  ],
  reconcile: (context) => reconcileProxies(context, disabledTimes),
  conditions: buildProxyConditions,
  status: ({ observed: { proxies: found } }) => ({
    proxy: found && {
      instances: found.desired,
      ready: found.ready,
      ...(found.routing && { routing: found.routing }),
    },
  }),
  requeueAfterMs: (_after, { proxies: found }) =>
    disabledTimes.size > 0 || (found !== undefined && found.ready < found.desired)
      ? REQUEUE_DEGRADED_MS
      : undefined,
});

function buildProxyConditions({
  cluster,
  observed: { proxies: found },
}: ClusterStatusContext): readonly ConditionFinding[] {
  if (found === undefined || isStopRequested(cluster)) return [];
  const { configError, podProblem, isRoutedToProxies, isServing } = found;
  const clusterName = cluster.metadata.name;
  const impact = isServing ? "The running proxies are not affected." : "No proxy is running.";
  const cause = configError ?? podProblem?.message ?? "the proxy pods are starting";
  const STUCK = ["ImagePull", "Unschedulable", "SecretIncomplete"] as const;
  const reason = STUCK.find((one) => one === podProblem?.reason);
  return [
    ...(isRoutedToProxies && !isServing
      ? [
          falseCondition(
            "Available",
            "NotPublished",
            `Service ${resourceNames.service(clusterName)} routes to the proxies, but none is accepting connections: ${cause}. Use Service ${resourceNames.primaryService(clusterName)} to reach the primary directly.`,
          ),
        ]
      : []),
    ...(configError === undefined
      ? []
      : [
          falseCondition(
            "ConfigApplied",
            "Rejected",
            `New proxy pods cannot start: ${configError}. ${impact} Correct spec.proxy.config.`,
          ),
        ]),
    ...(reason === undefined
      ? []
      : [stalledCondition(reason, `A proxy pod cannot start: ${cause}. ${impact}`)]),
  ];
}
