/** Validates `spec.proxy.placement`, and describes how a change of it affects clients. */
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { resourceNames } from "../../api/kinds/names";
import { createAdvice, createPlanEntry, rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { hasSpecValueChanged } from "../../api/plan/diff";
import { hasPerNodeProxies, requestsLocalProxyTraffic } from "../../api/plan/proxyPlacement";
import { DEFAULT_PROXY_INSTANCES } from "../../api/plan/proxyPool";
import { hasProxy } from "../../api/plan/services";
import type { SpecChange } from "../../api/plan/state";
import type { ClusterAdmissionChange } from "./rule";

/** The first minor version of Kubernetes that enables `trafficDistribution: PreferSameNode` by default. */
const PREFER_SAME_NODE_MINOR = 34;
/** Kubernetes ignores `trafficDistribution` if this annotation is Auto. */
const TOPOLOGY_MODE = "service.kubernetes.io/topology-mode";

const PLACEMENT = ["spec", "proxy", "placement"];
const POD = ["spec", "proxy", "pod"];
const TRAFFIC_POLICY = ["spec", "proxy", "service", "internalTrafficPolicy"];

export const validateProxyPlacement = ({
  next,
  previous,
  facts,
}: ClusterAdmissionChange): ValidationProblem[] => [
  ...(hasPerNodeProxies(next.spec)
    ? [...rejectContradictions(next.spec), ...validateRouting(next.spec, facts.kubernetesMinor)]
    : []),
  ...(previous ? rejectUnsafeChange(previous.spec, next.spec) : []),
];

function rejectContradictions({ proxy = {} }: MySQLClusterSpec): ValidationProblem[] {
  const { type, instances = DEFAULT_PROXY_INSTANCES, pod = {} } = proxy;
  if (type !== "haproxy") {
    const remedy = "Remove placement, or set type: haproxy.";
    return [rejectField(PLACEMENT, `cannot be used with type ${type}`, { got: "perNode", remedy })];
  }
  const reject = (path: readonly string[], got?: unknown): ValidationProblem =>
    rejectField(path, "cannot be used with placement perNode, which runs one pod on each node", {
      got,
      remedy: "Remove it, and select the nodes with spec.proxy.pod.nodeSelector.",
    });
  return [
    // The API server fills in the default, so only another number shows that the field was set.
    ...(instances === DEFAULT_PROXY_INSTANCES ? [] : [reject(["spec", "proxy", "instances"], instances)]),
    ...(pod.antiAffinity === "required" ? [reject([...POD, "antiAffinity"], pod.antiAffinity)] : []),
    ...(pod.topologySpreadConstraints?.length ? [reject([...POD, "topologySpreadConstraints"])] : []),
  ];
}

function validateRouting(spec: MySQLClusterSpec, kubernetesMinor: number | undefined): ValidationProblem[] {
  if (requestsLocalProxyTraffic(spec)) return [];
  if (kubernetesMinor !== undefined && kubernetesMinor < PREFER_SAME_NODE_MINOR)
    return [
      rejectField(
        TRAFFIC_POLICY,
        `must be Local for placement perNode, because Kubernetes 1.${kubernetesMinor} lacks PreferSameNode`,
        {
          got: spec.proxy?.service?.internalTrafficPolicy,
          remedy: "Set it to Local, and make sure that spec.proxy.pod selects every node that runs a client.",
        },
      ),
    ];
  const got = spec.proxy?.service?.annotations?.[TOPOLOGY_MODE];
  if (got?.toLowerCase() !== "auto") return [];
  const path = ["spec", "proxy", "service", "annotations", TOPOLOGY_MODE];
  return [rejectField(path, "overrides the routing of placement perNode", { got, remedy: "Remove it." })];
}

const changesPlacement = (before: MySQLClusterSpec, after: MySQLClusterSpec): boolean =>
  hasProxy(before) && hasProxy(after) && hasPerNodeProxies(before) !== hasPerNodeProxies(after);

/** The pods of both placements run side by side during the change. */
function rejectUnsafeChange(before: MySQLClusterSpec, after: MySQLClusterSpec): ValidationProblem[] {
  if (!changesPlacement(before, after)) return [];
  const shared = hasPerNodeProxies(after) ? before : after;
  const problems: ValidationProblem[] = [];
  if (shared.proxy?.pod?.antiAffinity === "required")
    problems.push(
      rejectField(
        PLACEMENT,
        "cannot change while the shared proxies have antiAffinity required, because old and new pods share nodes",
        {
          got: after.proxy?.placement,
          remedy: "Change spec.proxy.pod.antiAffinity in a separate edit, while the placement is shared.",
        },
      ),
    );
  if (shared === after && requestsLocalProxyTraffic(after))
    problems.push(
      rejectField(TRAFFIC_POLICY, "would drop the traffic of the nodes that lose their proxy", {
        got: "Local",
        remedy: "Remove it in the same edit as placement perNode.",
      }),
    );
  return problems;
}

const getNodeSelection = ({ proxy, pod }: MySQLClusterSpec) => ({
  nodeSelector: proxy?.pod?.nodeSelector,
  affinity: proxy?.pod?.affinity,
  tolerations: proxy?.pod?.tolerations ?? pod?.tolerations,
});

const isLocalPerNode = (spec: MySQLClusterSpec): boolean =>
  hasPerNodeProxies(spec) && requestsLocalProxyTraffic(spec);

export function describePlacementChange(cluster: string, { before, after }: SpecChange): ValidationProblem[] {
  const name = resourceNames.proxy(cluster);
  const isPerNode = hasPerNodeProxies(after);
  const lines: ValidationProblem[] = [];
  const plan = (text: string) => lines.push(createPlanEntry(PLACEMENT, `proxy: ${text}`));
  if (changesPlacement(before, after)) {
    const [added, removed] = isPerNode ? ["DaemonSet", "Deployment"] : ["Deployment", "DaemonSet"];
    plan(`${added} ${name} starts; once it is ready, the ${removed} is deleted and its clients reconnect`);
  }
  if (
    isPerNode &&
    hasPerNodeProxies(before) &&
    hasSpecValueChanged(getNodeSelection(before), getNodeSelection(after))
  )
    plan("the proxies on nodes that are no longer selected are deleted immediately");
  if (isLocalPerNode(after) && !isLocalPerNode(before)) {
    plan(`Service ${name} switches to Local once every selected node has a ready proxy`);
    const advice = "with Local, clients on nodes that spec.proxy.pod does not select cannot connect.";
    lines.push(createAdvice(TRAFFIC_POLICY, advice));
  }
  return lines;
}
