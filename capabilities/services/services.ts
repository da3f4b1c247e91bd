/**
 * Builds the cluster's Services. The data Services have no selector, because after an API server outage
 * Kubernetes briefly removes healthy pods from Services that have one (pepr.md, Services without a selector).
 * The EndpointSlices that the agents write are not affected.
 */
import type { V1Service } from "@kubernetes/client-node";
import { AGENT_PORT, HEALTH_PORT, MYSQL_PORT } from "../../api/wire/agent";
import { LABEL, clusterLabels } from "../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { names } from "../../api/kinds/names";
import { hasProxy, portOf, servedByName, type ServiceFields } from "../../api/plan/services";
import type { ClusterPlace } from "../run/context";
import { FURTHER_DOORS, PROXY_PORTS } from "../../api/wire/proxy";
import { ownerOf, type Built } from "../../kube/objects";

export type Service = Built<V1Service>;

/** The port name must match the one in the agents' slices, because kube-proxy pairs them by name. */
const mysqlPort = { name: "mysql", port: MYSQL_PORT, targetPort: MYSQL_PORT, protocol: "TCP" };

/** `<cluster>` is the name that applications use. It points to the proxy if there is one. */
export function frontService(place: ClusterPlace, leadsTo: "primary" | "proxy" = "primary"): Service {
  const nameOf = leadsTo === "proxy" ? names.proxy : names.primaryService;
  const target = `${nameOf(place.name)}.${place.namespace}.svc.${place.clusterDomain}`;
  return service(place, names.service(place.name), { type: "ExternalName", externalName: target });
}

/** Builds `<cluster>-primary` and `<cluster>-replicas`, whose EndpointSlices the leader's agent writes. */
export function dataServices(place: ClusterPlace, { services = {} }: MySQLClusterSpec = {}): Service[] {
  return [
    clientService(place, names.primaryService(place.name), services.primary),
    clientService(place, names.replicasService(place.name), services.replicas),
  ];
}

/**
 * `<cluster>-instances` gives each pod a DNS name immediately, so that agents find each other before they are
 * ready.
 */
export function instancesService(place: ClusterPlace): Service {
  return service(place, names.instancesService(place.name), {
    type: "ClusterIP",
    clusterIP: "None",
    publishNotReadyAddresses: true,
    selector: { [LABEL.cluster]: place.name, [LABEL.component]: "instance" },
    ports: [
      mysqlPort,
      { name: "agent", port: AGENT_PORT, targetPort: AGENT_PORT, protocol: "TCP" },
      { name: "health", port: HEALTH_PORT, targetPort: HEALTH_PORT, protocol: "TCP" },
    ],
  });
}

/** `<cluster>-<pool>` routes reads to one pool. The leader's agent also writes its slice. */
export function poolServices(place: ClusterPlace, { readReplicas = [] }: MySQLClusterSpec): Service[] {
  return readReplicas.map((pool) =>
    clientService(place, names.poolService(place.name, pool.name), pool.service),
  );
}

/**
 * `<cluster>-proxy` always exposes the port of `<cluster>-primary`, even if the proxy has its own, because
 * the applications' Secrets name that port.
 */
function proxyServices(place: ClusterPlace, spec: MySQLClusterSpec): Service[] {
  if (!hasProxy(spec)) return [];
  const known = portOf(spec.services?.primary);
  const made = clientService(place, names.proxy(place.name), { port: known, ...spec.proxy?.service });
  const [first] = made.spec?.ports ?? [];
  const port = (name: string, number: number, targetPort = number) => ({
    name,
    port: number,
    targetPort,
    protocol: "TCP",
  });
  const ports = [
    ...(first ? [first] : []),
    ...(first?.port === known ? [] : [port("applications", known, PROXY_PORTS.write)]),
    port("reads", PROXY_PORTS.read),
    ...FURTHER_DOORS[spec.proxy?.type ?? "none"].map((door) => port(door, PROXY_PORTS[door])),
  ];
  const selector = { [LABEL.cluster]: place.name, [LABEL.component]: "proxy" };
  return [{ ...made, spec: { ...made.spec, selector, ports } }];
}

/** `<cluster>-<n>` routes to one instance, whatever its role, while its pod is ready. */
function namedServices(place: ClusterPlace, spec: MySQLClusterSpec): Service[] {
  return servedByName(place.name, spec).map(({ name }) => {
    const made = clientService(place, name, spec.services?.instances);
    return {
      ...made,
      spec: { ...made.spec, selector: { [LABEL.cluster]: place.name, [LABEL.member]: name } },
    };
  });
}

export function services(
  place: ClusterPlace,
  spec: MySQLClusterSpec,
  leadsTo?: "primary" | "proxy",
): Service[] {
  return [
    frontService(place, leadsTo),
    ...dataServices(place, spec),
    instancesService(place),
    ...poolServices(place, spec),
    ...proxyServices(place, spec),
    ...namedServices(place, spec),
  ];
}

/** Builds a client-facing Service with the user's settings. */
function clientService(place: ClusterPlace, name: string, fields: ServiceFields = {}): Service {
  const { type = "ClusterIP", nodePort, sourceRanges = [], annotations = {}, labels = {} } = fields;
  const { loadBalancerClass, externalTrafficPolicy, internalTrafficPolicy } = fields;
  // Always set the policy: if it is omitted, Kubernetes keeps a second IP family that was requested earlier.
  const { ipFamilyPolicy = "SingleStack", ipFamilies } = fields;
  const port = { ...mysqlPort, port: portOf(fields), ...(nodePort !== undefined && { nodePort }) };
  const made = service(place, name, {
    type,
    ports: [port],
    ...(loadBalancerClass !== undefined && { loadBalancerClass }),
    ...(sourceRanges.length > 0 && { loadBalancerSourceRanges: [...sourceRanges] }),
    ...(externalTrafficPolicy !== undefined && { externalTrafficPolicy }),
    ...(internalTrafficPolicy !== undefined && { internalTrafficPolicy }),
    ipFamilyPolicy,
    ...(ipFamilies !== undefined && { ipFamilies: [...ipFamilies] }),
  });
  const metadata = {
    ...made.metadata,
    labels: { ...labels, ...made.metadata.labels },
    ...(Object.keys(annotations).length > 0 && { annotations }),
  };
  return { ...made, metadata };
}

function service(place: ClusterPlace, name: string, spec: V1Service["spec"]): Service {
  const { cluster, namespace } = place;
  const labels = clusterLabels(place.name, "service");
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name, namespace, labels, ownerReferences: [ownerOf(cluster)] },
    spec,
  };
}
