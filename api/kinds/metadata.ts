/** The Kubernetes object metadata fields that Porpoise reads. */

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller?: boolean;
  readonly blockOwnerDeletion?: boolean;
}

export interface KubernetesMetadata {
  readonly name: string;
  readonly namespace?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly OwnerReference[];
  readonly finalizers?: readonly string[];
  readonly resourceVersion?: string;
  readonly uid?: string;
  readonly generation?: number;
  readonly creationTimestamp?: string;
  /** Present while the object is being deleted and a finalizer holds it. */
  readonly deletionTimestamp?: string;
  /** The time that a terminating pod has to shut down. */
  readonly deletionGracePeriodSeconds?: number;
}

/** The metadata of a Porpoise custom resource. All of them are namespaced. */
export interface NamespacedMetadata extends KubernetesMetadata {
  readonly namespace: string;
}
