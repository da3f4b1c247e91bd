/**
 * Builds the cluster's Services. The data Services have no selector, because after an API server outage
 * Kubernetes briefly removes healthy pods from Services that have one (pepr.md, Services without a selector).
 * The EndpointSlices that the agents write are not affected.
 */
import type { V1Service } from "@kubernetes/client-node";
import { AGENT_PORT, AGENT_HEALTH_PORT, MYSQL_PORT, MYSQL_SERVICE_PROTOCOL } from "../../../api/wire/agent";
import { buildBinlogGatewaySelector } from "../../../api/wire/binlogGateway";
import { LABEL, buildClusterLabels } from "../../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import {
  hasBinlogService,
  hasProxy,
  getServiceMysqlPort,
  listMembersWithOwnService,
  type ConfigurableServiceFields,
} from "../../../api/plan/services";
import type { ClusterLocation } from "../../core/reconciler/context";
import { EXTRA_PROXY_PORTS, PROXY_PORTS } from "../../../api/wire/proxy";
import { buildClusterOwnerReference, type TypedKubeObject } from "../../../lib/kube/objects";

export type Service = TypedKubeObject<V1Service>;

/** The port name must match the one in the agents' slices, because kube-proxy pairs them by name. */
const mysqlPort = { name: "mysql", port: MYSQL_PORT, targetPort: MYSQL_PORT, ...MYSQL_SERVICE_PROTOCOL };

/** `<cluster>` is the name that applications use. It points to the proxy if there is one. */
export function buildMainService(
  location: ClusterLocation,
  routeTo: "primary" | "proxy" = "primary",
): Service {
  const nameOf = routeTo === "proxy" ? resourceNames.proxy : resourceNames.primaryService;
  const target = `${nameOf(location.name)}.${location.namespace}.svc.${location.clusterDomain}`;
  return buildService(location, resourceNames.service(location.name), {
    type: "ExternalName",
    externalName: target,
  });
}

/** Builds `<cluster>-primary` and `<cluster>-replicas`, whose EndpointSlices the leader's agent writes. */
export function buildDataServices(
  location: ClusterLocation,
  { services = {} }: MySQLClusterSpec = {},
): Service[] {
  const primary = buildClientService(location, resourceNames.primaryService(location.name), services.primary);
  return [
    // Istio's ambient mode would otherwise skip a primary whose pod is terminating or not yet Ready (ADR 0115).
    { ...primary, spec: { ...primary.spec, publishNotReadyAddresses: true } },
    buildClientService(location, resourceNames.replicasService(location.name), services.replicas),
  ];
}

/**
 * `<cluster>-instances` gives each pod a DNS name immediately, so that agents find each other before they are
 * ready.
 */
export function buildHeadlessService(location: ClusterLocation): Service {
  return buildService(location, resourceNames.instancesService(location.name), {
    type: "ClusterIP",
    clusterIP: "None",
    publishNotReadyAddresses: true,
    selector: { [LABEL.cluster]: location.name, [LABEL.component]: "instance" },
    ports: [
      mysqlPort,
      { name: "agent", port: AGENT_PORT, targetPort: AGENT_PORT, protocol: "TCP" },
      { name: "health", port: AGENT_HEALTH_PORT, targetPort: AGENT_HEALTH_PORT, protocol: "TCP" },
    ],
  });
}

/** `<cluster>-<pool>` routes reads to one pool. The leader's agent also writes its slice. */
export function buildPoolServices(
  location: ClusterLocation,
  { readReplicas = [] }: MySQLClusterSpec,
): Service[] {
  return readReplicas.map((pool) =>
    buildClientService(location, resourceNames.poolService(location.name, pool.name), pool.service),
  );
}

/**
 * `<cluster>-proxy` always exposes the port of `<cluster>-primary`, even if the proxy has its own, because
 * the applications' Secrets name that port.
 */
function buildProxyServices(location: ClusterLocation, spec: MySQLClusterSpec): Service[] {
  if (!hasProxy(spec)) return [];
  const applicationPort = getServiceMysqlPort(spec.services?.primary);
  const base = buildClientService(location, resourceNames.proxy(location.name), {
    port: applicationPort,
    ...spec.proxy?.service,
  });
  const [first] = base.spec?.ports ?? [];
  const port = (name: string, number: number, targetPort = number) => ({
    name,
    port: number,
    targetPort,
    ...MYSQL_SERVICE_PROTOCOL,
  });
  const ports = [
    ...(first ? [first] : []),
    ...(first?.port === applicationPort ? [] : [port("applications", applicationPort, PROXY_PORTS.write)]),
    port("reads", PROXY_PORTS.read),
    ...EXTRA_PROXY_PORTS[spec.proxy?.type ?? "none"].map((portName) => port(portName, PROXY_PORTS[portName])),
  ];
  const selector = { [LABEL.cluster]: location.name, [LABEL.component]: "proxy" };
  return [{ ...base, spec: { ...base.spec, selector, ports } }];
}

/** `<cluster>-binlog` routes to the binlog gateway. */
function buildBinlogServices(location: ClusterLocation, spec: MySQLClusterSpec): Service[] {
  if (!hasBinlogService(spec)) return [];
  const base = buildClientService(location, resourceNames.binlog(location.name), spec.services?.binlog);
  return [{ ...base, spec: { ...base.spec, selector: buildBinlogGatewaySelector(location.name) } }];
}

/** `<cluster>-<n>` routes to one instance, whatever its role, while its pod is ready. */
function buildPerInstanceServices(location: ClusterLocation, spec: MySQLClusterSpec): Service[] {
  return listMembersWithOwnService(location.name, spec).map(({ name }) => {
    const base = buildClientService(location, name, spec.services?.instances);
    return {
      ...base,
      spec: { ...base.spec, selector: { [LABEL.cluster]: location.name, [LABEL.member]: name } },
    };
  });
}

export function buildClusterServices(
  location: ClusterLocation,
  spec: MySQLClusterSpec,
  routeTo?: "primary" | "proxy" | "none",
): Service[] {
  return [
    ...(routeTo === "none" ? [] : [buildMainService(location, routeTo)]),
    ...buildDataServices(location, spec),
    buildHeadlessService(location),
    ...buildPoolServices(location, spec),
    ...buildProxyServices(location, spec),
    ...buildPerInstanceServices(location, spec),
    ...buildBinlogServices(location, spec),
  ];
}

/** Builds a client-facing Service with the user's settings. */
function buildClientService(
  location: ClusterLocation,
  name: string,
  fields: ConfigurableServiceFields = {},
): Service {
  const { type = "ClusterIP", nodePort, sourceRanges = [], annotations = {}, labels = {} } = fields;
  const { loadBalancerClass, externalTrafficPolicy, internalTrafficPolicy } = fields;
  // Always set the policy: if it is omitted, Kubernetes keeps a second IP family that was requested earlier.
  const { ipFamilyPolicy = "SingleStack", ipFamilies } = fields;
  const port = {
    ...mysqlPort,
    port: getServiceMysqlPort(fields),
    ...(nodePort !== undefined && { nodePort }),
  };
  const base = buildService(location, name, {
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
    ...base.metadata,
    labels: { ...labels, ...base.metadata.labels },
    ...(Object.keys(annotations).length > 0 && { annotations }),
  };
  return { ...base, metadata };
}

function buildService(location: ClusterLocation, name: string, spec: V1Service["spec"]): Service {
  const { cluster, namespace } = location;
  const labels = buildClusterLabels(location.name, "service");
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name, namespace, labels, ownerReferences: [buildClusterOwnerReference(cluster)] },
    spec,
  };
}
