/**
 * Who may connect to the cluster's pods, where the network enforces policies. The agents' port is for the
 * members and the controller: whoever reaches it can keep the loop that holds the lease busy. Probes come
 * from the node, which no policy keeps out. Pure.
 */
import type {
  V1NetworkPolicy,
  V1NetworkPolicyIngressRule,
  V1NetworkPolicyPeer,
} from "@kubernetes/client-node";
import { ADMIN_PORT, AGENT_PORT, HEALTH_PORT, MYSQL_PORT } from "../../api/wire/agent";
import { clusterLabels, LABEL, MANAGER } from "../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { CONTROLLER, names } from "../../api/kinds/names";
import { PROXY_PORTS } from "../../api/wire/proxy";
import { ownerOf, type Built } from "../../kube/objects";
import type { ClusterPlace } from "../run/context";

const controller: V1NetworkPolicyPeer = {
  namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": CONTROLLER.namespace } },
  podSelector: { matchLabels: { app: CONTROLLER.app } },
};

type PolicySpec = NonNullable<MySQLClusterSpec["networkPolicy"]>;
/** As the user wrote them: the API server judges them. */
const peers = (from: PolicySpec["clients"]): readonly V1NetworkPolicyPeer[] | undefined =>
  from as readonly V1NetworkPolicyPeer[] | undefined;

/** The proxies' port for people's programs is MySQL's: whoever may not come there may not come round it. */
export function proxyPolicy(
  { cluster, name, namespace }: ClusterPlace,
  wanted: PolicySpec,
): Built<V1NetworkPolicy> {
  const [clients, monitoring] = [peers(wanted.clients), peers(wanted.monitoring)];
  const open = (ports: readonly number[], from?: readonly V1NetworkPolicyPeer[]) => ({
    ports: ports.map((port) => ({ protocol: "TCP", port })),
    ...(from && { from: [...from] }),
  });
  const { write, read, split, announced, metrics } = PROXY_PORTS;
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: {
      ...{ name: names.proxy(name), namespace, labels: clusterLabels(name, "network") },
      ownerReferences: [ownerOf(cluster)],
    },
    spec: {
      podSelector: { matchLabels: { [LABEL.cluster]: name, [LABEL.component]: "proxy" } },
      policyTypes: ["Ingress"],
      ingress: [open([write, read, split, announced], clients), open([metrics], monitoring)],
    },
  };
}

/** The link and the first copy of a cluster that follows this one from a namespace that it admits. */
function sitesOf(values: readonly string[]): V1NetworkPolicyPeer[] {
  if (values.length === 0) return [];
  const named = {
    matchExpressions: [{ key: "kubernetes.io/metadata.name", operator: "In", values: [...values] }],
  };
  const podSelector = {
    matchLabels: { [LABEL.managedBy]: MANAGER },
    matchExpressions: [{ key: LABEL.component, operator: "In", values: ["link", "restore"] }],
  };
  return [{ namespaceSelector: values.includes("*") ? {} : named, podSelector }];
}

export function networkPolicy(
  { cluster, name, namespace }: ClusterPlace,
  wanted: PolicySpec,
  admitted: readonly string[] = [],
): Built<V1NetworkPolicy> {
  const [clients, monitoring] = [peers(wanted.clients), peers(wanted.monitoring)];
  const members: V1NetworkPolicyPeer = { podSelector: { matchLabels: { [LABEL.cluster]: name } } };
  // Jobs of backups, and what else Porpoise runs here.
  const helpers: V1NetworkPolicyPeer = { podSelector: { matchLabels: { [LABEL.managedBy]: MANAGER } } };
  const open = (port: number, from?: readonly V1NetworkPolicyPeer[]): V1NetworkPolicyIngressRule => ({
    ports: [{ protocol: "TCP", port }],
    ...(from && { from: [...from] }),
  });
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: {
      name: names.networkPolicy(name),
      namespace,
      labels: clusterLabels(name, "network"),
      ownerReferences: [ownerOf(cluster)],
    },
    spec: {
      podSelector: { matchLabels: { [LABEL.cluster]: name, [LABEL.component]: "instance" } },
      policyTypes: ["Ingress"],
      ingress: [
        open(MYSQL_PORT, clients && [members, helpers, ...clients]),
        open(AGENT_PORT, [members, controller]),
        open(HEALTH_PORT, monitoring && [members, controller, ...monitoring]),
        // Where members reach each other, if MySQL's port shows a certificate of others.
        open(ADMIN_PORT, [members, helpers, ...sitesOf(admitted)]),
      ],
    },
  };
}
