/**
 * The cluster's Services. The data Services have no selector: after an API outage Kubernetes takes healthy
 * pods out of selector Services for seconds (pepr.md, Services without a selector); the slices that the
 * agents write stay.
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

/** The name is that of the agents' slices: by it kube-proxy finds their endpoints. */
const mysqlPort = { name: "mysql", port: MYSQL_PORT, targetPort: MYSQL_PORT, protocol: "TCP" };

/** `<c>`: the name applications are given; it moves to the proxy when there is one. */
export function frontService(place: ClusterPlace, leadsTo: "primary" | "proxy" = "primary"): Service {
  const nameOf = leadsTo === "proxy" ? names.proxy : names.primaryService;
  const target = `${nameOf(place.name)}.${place.namespace}.svc.${place.clusterDomain}`;
  return service(place, names.service(place.name), { type: "ExternalName", externalName: target });
}

/** `<c>-primary` and `<c>-replicas`: the leader's agent writes their EndpointSlices. */
export function dataServices(place: ClusterPlace, { services = {} }: MySQLClusterSpec = {}): Service[] {
  return [
    clientService(place, names.primaryService(place.name), services.primary),
    clientService(place, names.replicasService(place.name), services.replicas),
  ];
}

/**
 * `<c>-instances`: a DNS name for each pod, from its first second: the agents find each other before they
 * serve.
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

/** `<c>-<pool>`: reads from that pool alone; its slice is the leader's too. */
export function poolServices(place: ClusterPlace, { readReplicas = [] }: MySQLClusterSpec): Service[] {
  return readReplicas.map((pool) =>
    clientService(place, names.poolService(place.name, pool.name), pool.service),
  );
}

/**
 * `<c>-proxy`. Applications know the port of `<c>-primary`, which their Secrets name: it is there, too, where
 * the user gives the proxy another.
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

/** `<c>-<n>`: one instance, whatever its role; Kubernetes leads there while its pod is ready. */
function namedServices(place: ClusterPlace, spec: MySQLClusterSpec): Service[] {
  return servedByName(place.name, spec).map(({ name }) => {
    const made = clientService(place, name, spec.services?.instances);
    return {
      ...made,
      spec: { ...made.spec, selector: { [LABEL.cluster]: place.name, [LABEL.member]: name } },
    };
  });
}

/** All that this reconciler owns. */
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

/** One that clients connect to, as the user wants it. */
function clientService(place: ClusterPlace, name: string, fields: ServiceFields = {}): Service {
  const { type = "ClusterIP", nodePort, sourceRanges = [], annotations = {}, labels = {} } = fields;
  const { loadBalancerClass, externalTrafficPolicy, internalTrafficPolicy } = fields;
  // Said in any case: Kubernetes leaves a second family where it was once asked for.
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
