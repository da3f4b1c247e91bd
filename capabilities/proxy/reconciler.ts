/** The reconciler for `spec.proxy`. Proxies run in separate pods that the MySQL pods do not depend on. */
import { names } from "../../api/kinds/names";
import { KEEP } from "../../api/kinds/rights";
import { isStopped } from "../cluster/cluster";
import type { Reconciler } from "../run/reconciler";
import { DEGRADED_MS } from "../run/pace";
import { bad, stuck, type Facts, type Finding } from "../run/status/facts";
import { reconcileProxies, type Turned } from "./reconcile";

/** `disabledTimes` is kept in memory, so a controller restart delays the removal of disabled proxies. */
export const createProxyReconciler = (turned: Turned = new Map()): Reconciler => ({
  name: "proxy",
  rights: [
    {
      apiVersion: "apps/v1",
      kinds: ["Deployment"],
      verbs: KEEP,
      why: "creates the proxies of clusters with `spec.proxy`",
    },
    {
      apiVersion: "policy/v1",
      kinds: ["PodDisruptionBudget"],
      verbs: KEEP,
      why: "limits node drains to evicting one proxy per cluster at a time",
    },
  ],
  reconcile: (context) => reconcileProxies(context, turned),
  conditions: findings,
  status: ({ observed: { proxies: found } }) => ({
    proxy: found && { instances: found.wanted, ready: found.ready },
  }),
  comeAgainMs: (_after, { proxies: found }) =>
    turned.size > 0 || (found !== undefined && found.ready < found.wanted) ? DEGRADED_MS : undefined,
});

function findings({ cluster, observed: { proxies: found } }: Facts): readonly Finding[] {
  if (found === undefined || isStopped(cluster)) return [];
  const { refused, trouble, areUsed, ready } = found;
  const c = cluster.metadata.name;
  const others = ready > 0 ? "The running proxies are not affected." : "No proxy is running.";
  const why = refused ?? trouble?.message ?? "the proxy pods are starting";
  const STUCK = ["ImagePull", "Unschedulable", "SecretIncomplete"] as const;
  const reason = STUCK.find((one) => one === trouble?.reason);
  return [
    ...(areUsed && ready === 0
      ? [
          bad(
            "Available",
            "NotPublished",
            `Service ${names.service(c)} routes to the proxies, but none is accepting connections: ${why}. Use Service ${names.primaryService(c)} to reach the primary directly.`,
          ),
        ]
      : []),
    ...(refused === undefined
      ? []
      : [
          bad(
            "ConfigApplied",
            "Rejected",
            `New proxy pods cannot start: ${refused}. ${others} Correct spec.proxy.config.`,
          ),
        ]),
    ...(reason === undefined ? [] : [stuck(reason, `A proxy pod cannot start: ${why}. ${others}`)]),
  ];
}
