/** Kubernetes objects as the controller builds and reads them. */
import type { V1Pod, V1StatefulSet } from "@kubernetes/client-node";
import type { KubernetesMetadata, OwnerReference } from "../../api/kinds/metadata";
import { API_VERSION } from "../../api/kinds/names";

export type { KubernetesMetadata, OwnerReference };

export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: KubernetesMetadata;
}

/** client-node's type T with the required fields of KubeObject, so that it can be applied. */
export type TypedKubeObject<T> = Omit<T, "apiVersion" | "kind" | "metadata"> & KubeObject;

export type Pod = TypedKubeObject<V1Pod>;
export type StatefulSet = TypedKubeObject<V1StatefulSet>;

export interface Secret extends KubeObject {
  readonly type?: string;
  /** Base64-encoded, as the API server returns it. */
  readonly data?: Readonly<Record<string, string>>;
}

export interface KubeObjectRef {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string;
}

export function toObjectRef(object: KubeObject): KubeObjectRef {
  const { name, namespace } = object.metadata;
  return { apiVersion: object.apiVersion, kind: object.kind, name, namespace };
}

/** Formats a reference for messages, for example "StatefulSet shop/shop-0". */
export function describeObjectRef({ kind, namespace, name }: KubeObjectRef): string {
  return namespace === undefined ? `${kind} ${name}` : `${kind} ${namespace}/${name}`;
}

/** Kubernetes' garbage collector removes what the cluster owns (architecture.md, Responsibilities). */
export function buildClusterOwnerReference(cluster: {
  readonly metadata: KubernetesMetadata;
}): OwnerReference {
  const { name, uid } = cluster.metadata;
  return {
    apiVersion: API_VERSION,
    kind: "MySQLCluster",
    name,
    uid: uid ?? "",
    controller: true,
    blockOwnerDeletion: true,
  };
}
