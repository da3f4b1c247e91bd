/**
 * Builds and parses the EndpointSlices of `<cluster>-primary` and `<cluster>-replicas` (discovery.k8s.io/v1).
 */
import { isIPv6 } from "node:net";
import { MYSQL_PORT } from "../../api/wire/agent";
import type { PublishRequest, PublishedEndpoint } from "../../api/wire/publish";
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { API_VERSION, names } from "../../api/kinds/names";
import { notOursText } from "../../api/kinds/foreign";
import type { Service, StoredSlice } from "./conditionalWrite";
import { sliceOf } from "./secondFamily";

const MANAGED_BY = "endpointslice.kubernetes.io/managed-by";
/**
 * Must differ from the name of Kubernetes' own controller, which deletes unexpected slices that carry its
 * name.
 */
const MANAGER = "porpoise-agent";

export interface Owner {
  readonly kind: string;
  readonly name: string;
  readonly uid?: string;
}

export interface SlicePlace {
  readonly cluster: string;
  readonly namespace: string;
  /** UID of the MySQLCluster that owns the slice, or undefined if it has not been read yet. */
  readonly clusterUid?: string;
  /** Owners of the slice that is being replaced. */
  readonly owners?: readonly Owner[];
  /**
   * The address of the writing pod. It determines the IP family of a slice without endpoints, which cannot be
   * changed later.
   */
  readonly podIp: string;
}

/** A slice is named after its Service. The slice for the second IP family has a derived name. */
export function sliceName(cluster: string, service: Service): string {
  const { of, isSecond } = sliceOf(service);
  return isSecond ? names.secondSlice(serviceName(cluster, of)) : serviceName(cluster, of);
}

function serviceName(cluster: string, service: Service): string {
  if (service === "primary") return names.primarySlice(cluster);
  return service === "replicas" ? names.replicasSlice(cluster) : names.poolService(cluster, service);
}

/** `version` is the resourceVersion to replace, or undefined for a new slice. */
export function endpointSlice(
  request: PublishRequest,
  place: SlicePlace,
  version: string | undefined,
): object {
  const { cluster, namespace, podIp } = place;
  const name = sliceName(cluster, request.service);
  const { of, isSecond } = sliceOf(request.service);
  const [first] = request.endpoints;
  const isOfIPv6 = first === undefined ? isIPv6(podIp) !== isSecond : isIPv6(first.ip);
  return {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: {
      name,
      namespace,
      resourceVersion: version,
      labels: {
        "kubernetes.io/service-name": serviceName(cluster, of),
        [MANAGED_BY]: MANAGER,
        [LABEL.cluster]: cluster,
      },
      annotations: { [ANNOTATION.term]: String(request.term), [ANNOTATION.clusterId]: request.clusterId },
      ownerReferences: owned(place),
    },
    addressType: isOfIPv6 ? "IPv6" : "IPv4",
    // The name must be that of the Service's port, or kube-proxy finds no endpoint for it.
    ports: [{ name: "mysql", port: MYSQL_PORT, protocol: "TCP" }],
    endpoints: request.endpoints.map((endpoint) => endpointObject(endpoint, namespace)),
  };
}

interface Metadata {
  readonly name?: string;
  readonly resourceVersion?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly Owner[];
}

export function ownersOf(object: unknown): readonly Owner[] {
  return (object as { metadata?: Metadata }).metadata?.ownerReferences ?? [];
}

/** Extracts the fields that the conditional write needs. */
export function storedSlice(object: unknown, cluster: string): StoredSlice {
  const { metadata, endpoints } = object as {
    metadata?: Metadata;
    endpoints?: { addresses?: string[] }[] | null;
  };
  const term = Number(metadata?.annotations?.[ANNOTATION.term] ?? 0);
  return {
    term: Number.isSafeInteger(term) ? term : 0,
    clusterId: metadata?.annotations?.[ANNOTATION.clusterId],
    version: metadata?.resourceVersion ?? "",
    ips: (endpoints ?? []).flatMap(({ addresses }) => addresses ?? []),
    foreign: foreignText(metadata ?? {}, cluster),
  };
}

/**
 * Applies the controller's rule (docs/deletion.md, Object ownership): a slice belongs to the cluster if it
 * has the cluster's label, as every slice written by an agent does. Without the label, any other marker that
 * only Porpoise writes is enough, so that a removed label cannot block a failover.
 */
function foreignText(metadata: Metadata, cluster: string): string | undefined {
  const { name = "", labels = {} } = metadata;
  const owner = labels[LABEL.cluster];
  if (owner === cluster || (owner === undefined && isMarked(metadata, cluster))) return undefined;
  return notOursText(`EndpointSlice ${name}`, owner, cluster);
}

const isMarked = ({ labels, annotations, ownerReferences = [] }: Metadata, cluster: string): boolean =>
  labels?.[MANAGED_BY] === MANAGER ||
  annotations?.[ANNOTATION.term] !== undefined ||
  ownerReferences.some(({ kind, name }) => kind === "MySQLCluster" && name === cluster);

function endpointObject({ pod, ip, node }: PublishedEndpoint, namespace: string): object {
  return {
    addresses: [ip],
    conditions: { ready: true, serving: true, terminating: false },
    nodeName: node,
    targetRef: { kind: "Pod", name: pod, namespace },
  };
}

/**
 * Leaves the stored owners unchanged if they include this cluster, because some API servers require
 * additional permissions to change owners.
 */
function owned({ cluster: name, clusterUid: uid, owners = [] }: SlicePlace): readonly object[] | undefined {
  if (uid === undefined || owners.some((owner) => owner.uid === uid))
    return owners.length === 0 ? undefined : owners;
  return [{ apiVersion: API_VERSION, kind: "MySQLCluster", name, uid }];
}
