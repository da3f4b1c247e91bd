/** The EndpointSlice objects of `<c>-primary` and `<c>-replicas` (discovery.k8s.io/v1). Pure. */
import { isIPv6 } from "node:net";
import { MYSQL_PORT } from "../../api/wire/agent";
import type { PublishRequest, PublishedEndpoint } from "../../api/wire/publish";
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { API_VERSION, names } from "../../api/kinds/names";
import { notOursText } from "../../api/kinds/foreign";
import type { Service, StoredSlice } from "./conditionalWrite";
import { sliceOf } from "./secondFamily";

const MANAGED_BY = "endpointslice.kubernetes.io/managed-by";
/** Not Kubernetes' own controller, which deletes slices with its name that it did not make. */
const MANAGER = "porpoise-agent";

export interface Owner {
  readonly kind: string;
  readonly name: string;
  readonly uid?: string;
}

export interface SlicePlace {
  readonly cluster: string;
  readonly namespace: string;
  /** UID of the MySQLCluster, which owns the slice; undefined while it could not be read. */
  readonly clusterUid?: string;
  /** Owners of the slice that is replaced. */
  readonly owners?: readonly Owner[];
  /**
   * Of the writing pod: the family of a slice cannot be changed later, and one without endpoints has no
   * other.
   */
  readonly podIp: string;
}

/** Name of the slice: that of its Service, or for a second family one derived from it. */
export function sliceName(cluster: string, service: Service): string {
  const { of, isSecond } = sliceOf(service);
  return isSecond ? names.secondSlice(serviceName(cluster, of)) : serviceName(cluster, of);
}

function serviceName(cluster: string, service: Service): string {
  if (service === "primary") return names.primarySlice(cluster);
  return service === "replicas" ? names.replicasSlice(cluster) : names.poolService(cluster, service);
}

/** The object to write; `version`: the resourceVersion it replaces, undefined for a new one. */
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

/** Whose an EndpointSlice is. */
export function ownersOf(object: unknown): readonly Owner[] {
  return (object as { metadata?: Metadata }).metadata?.ownerReferences ?? [];
}

/** What the rule needs of an EndpointSlice that was read by an agent of this cluster. */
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
 * The controller's rule (docs/deletion.md, Object ownership): a slice is ours if it has the cluster's
 * label, as every slice does that an agent wrote. Without the label it is ours by any other mark that only we
 * write: a failover must not lose its Service because someone removed a label.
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
 * Exactly as stored, where our cluster is among them: some API servers demand more rights for a change of
 * owners.
 */
function owned({ cluster: name, clusterUid: uid, owners = [] }: SlicePlace): readonly object[] | undefined {
  if (uid === undefined || owners.some((owner) => owner.uid === uid))
    return owners.length === 0 ? undefined : owners;
  return [{ apiVersion: API_VERSION, kind: "MySQLCluster", name, uid }];
}
