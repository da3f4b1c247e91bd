/**
 * Builds a cluster's NetworkPolicies. Only members and the controller may reach the agent port, because any
 * client could overload the event loop that renews the lease. Probes come from the node, which policies never
 * block.
 */
import type {
  V1NetworkPolicy,
  V1NetworkPolicyIngressRule,
  V1NetworkPolicyPeer,
} from "@kubernetes/client-node";
import {
  MYSQL_ADMIN_PORT,
  AGENT_PORT,
  AGENT_HEALTH_PORT,
  ISTIO_TUNNEL_PORT,
  MYSQL_PORT,
} from "../../../api/wire/agent";
import { buildBinlogGatewaySelector } from "../../../api/wire/binlogGateway";
import { LABEL, MANAGER_NAME } from "../../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { CONTROLLER_PODS, resourceNames } from "../../../api/kinds/names";
import { PROXY_PORTS } from "../../../api/wire/proxy";
import type { TypedKubeObject } from "../../../lib/kube/objects";
import type { ClusterLocation } from "../../core/reconciler/context";
import { buildOwnedMetadata } from "../../core/cluster/metadata";

const controllerPeer: V1NetworkPolicyPeer = {
  namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": CONTROLLER_PODS.namespace } },
  podSelector: { matchLabels: { app: CONTROLLER_PODS.app } },
};

type PolicySpec = NonNullable<MySQLClusterSpec["networkPolicy"]>;
/** Passes the user's peers through unchanged. The API server validates them. */
const toPolicyPeers = (from: PolicySpec["clients"]): readonly V1NetworkPolicyPeer[] | undefined =>
  from as readonly V1NetworkPolicyPeer[] | undefined;

/** Returns no rule for an empty list of peers, because such a rule would admit everyone. */
function openPorts(
  ports: readonly number[],
  from?: readonly V1NetworkPolicyPeer[],
): V1NetworkPolicyIngressRule[] {
  if (from?.length === 0) return [];
  return [{ ports: ports.map((port) => ({ protocol: "TCP", port })), ...(from && { from: [...from] }) }];
}

/** In ambient mode, the kubelet's probes come from these addresses instead of the node's. */
const ISTIO_PROBE_SOURCES = ["169.254.7.127/32", "fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128"];

/**
 * Opens Istio's tunnel to the peers that `rules` name. The tunnel reaches every port, so it is open to all sources
 * only if MySQL is, and never merely because the metrics are.
 */
function withMeshRules(
  policy: PolicySpec,
  rules: V1NetworkPolicyIngressRule[],
): V1NetworkPolicyIngressRule[] {
  if (policy.istioAmbient !== true) return rules;
  const peers = policy.clients && [...new Set(rules.flatMap(({ from = [] }) => from))];
  const probes = { from: ISTIO_PROBE_SOURCES.map((cidr) => ({ ipBlock: { cidr } })) };
  return [...rules, ...openPorts([ISTIO_TUNNEL_PORT], peers), probes];
}

/** Applies the MySQL port's client restrictions to the proxies, so that they cannot be used to bypass it. */
export function buildProxyNetworkPolicy(
  { cluster, name }: ClusterLocation,
  policy: PolicySpec,
): TypedKubeObject<V1NetworkPolicy> {
  const [clients, monitoring] = [toPolicyPeers(policy.clients), toPolicyPeers(policy.monitoring)];
  const { write, read, split, announced, metrics } = PROXY_PORTS;
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: buildOwnedMetadata(cluster, resourceNames.proxy(name), "network"),
    spec: {
      podSelector: { matchLabels: { [LABEL.cluster]: name, [LABEL.component]: "proxy" } },
      policyTypes: ["Ingress"],
      ingress: withMeshRules(policy, [
        ...openPorts([write, read, split, announced], clients),
        ...openPorts([metrics], monitoring),
      ]),
    },
  };
}

/** The binlog gateway also forwards to the MySQL port, so it admits the same clients. */
export function buildBinlogGatewayNetworkPolicy(
  { cluster, name }: ClusterLocation,
  policy: PolicySpec,
): TypedKubeObject<V1NetworkPolicy> {
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: buildOwnedMetadata(cluster, resourceNames.binlog(name), "network"),
    spec: {
      podSelector: { matchLabels: buildBinlogGatewaySelector(name) },
      policyTypes: ["Ingress"],
      ingress: withMeshRules(policy, openPorts([MYSQL_PORT], toPolicyPeers(policy.clients))),
    },
  };
}

/** Selects the link and restore pods of replica clusters in the given namespaces. */
function buildReplicaClusterPeers(values: readonly string[]): V1NetworkPolicyPeer[] {
  if (values.length === 0) return [];
  const named = {
    matchExpressions: [{ key: "kubernetes.io/metadata.name", operator: "In", values: [...values] }],
  };
  const podSelector = {
    matchLabels: { [LABEL.managedBy]: MANAGER_NAME },
    matchExpressions: [{ key: LABEL.component, operator: "In", values: ["link", "restore"] }],
  };
  return [{ namespaceSelector: values.includes("*") ? {} : named, podSelector }];
}

export function buildInstanceNetworkPolicy(
  { cluster, name }: ClusterLocation,
  policy: PolicySpec,
  allowedNamespaces: readonly string[] = [],
): TypedKubeObject<V1NetworkPolicy> {
  const [clients, monitoring] = [toPolicyPeers(policy.clients), toPolicyPeers(policy.monitoring)];
  const members: V1NetworkPolicyPeer = { podSelector: { matchLabels: { [LABEL.cluster]: name } } };
  // Backup Jobs and the other pods that Porpoise runs in this namespace.
  const helpers: V1NetworkPolicyPeer = { podSelector: { matchLabels: { [LABEL.managedBy]: MANAGER_NAME } } };
  const open = (port: number, from?: readonly V1NetworkPolicyPeer[]): V1NetworkPolicyIngressRule => ({
    ports: [{ protocol: "TCP", port }],
    ...(from && { from: [...from] }),
  });
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: buildOwnedMetadata(cluster, resourceNames.networkPolicy(name), "network"),
    spec: {
      podSelector: { matchLabels: { [LABEL.cluster]: name, [LABEL.component]: "instance" } },
      policyTypes: ["Ingress"],
      ingress: withMeshRules(policy, [
        open(MYSQL_PORT, clients && [members, helpers, ...clients]),
        open(AGENT_PORT, [members, controllerPeer]),
        open(AGENT_HEALTH_PORT, monitoring && [members, controllerPeer, ...monitoring]),
        // Required in a group or with an external certificate. Otherwise it only gives access to a full server.
        open(MYSQL_ADMIN_PORT, [members, helpers, ...buildReplicaClusterPeers(allowedNamespaces)]),
      ]),
    },
  };
}
