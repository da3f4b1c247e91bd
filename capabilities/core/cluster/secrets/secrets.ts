/** Reads and creates a cluster's Secrets. The values of an existing Secret are never regenerated here. */
import { LABEL, buildClusterLabels, findMissingNoPruneAnnotations } from "../../../../api/kinds/labels";
import type { MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import { listClusterSecretNames } from "../../../../api/kinds/names";
import { MANAGED_RESOURCE_VERBS, type RbacPermission } from "../../../../api/kinds/permissions";
import { buildSecretOwners } from "./retainedSecrets";
import { toObjectRef, type OwnerReference, type Secret } from "../../../../lib/kube/objects";
import type { DefaultedCluster } from "../cluster";
import type { KubeClient } from "../../../../lib/kube/port";
import { getErrorMessage as messageOf } from "../../../../utils/errorMessage";

export interface SecretsContext {
  readonly cluster: DefaultedCluster;
  readonly name: string;
  readonly namespace: string;
  /** The cluster has had a primary. */
  readonly initialised: boolean;
  /** The cluster's Secrets by name, as read at the start of the reconcile. */
  readonly secrets: ReadonlyMap<string, Secret>;
  readonly kube: Pick<KubeClient, "create" | "get">;
}

/** Shared by the reconcilers that create Secrets. */
export const SECRET_PERMISSION: RbacPermission = {
  apiVersion: "v1",
  kinds: ["Secret"],
  verbs: MANAGED_RESOURCE_VERBS,
  reason:
    "stores each cluster's passwords and certificates, and deletes them with its data. If this is too broad, [restrict the ServiceAccount](security.md#restricting-the-controllers-serviceaccount)",
};

/**
 * Anyone who can create Secrets can give them the cluster's label, so the list is bounded. Beyond the limit,
 * Secrets are read by name.
 */
const MAX_LISTED_SECRETS = 20;

/** Returns the Secrets that have both one of the cluster's Secret names and its label. */
export async function readClusterSecrets(
  kube: Pick<KubeClient, "get" | "list">,
  { metadata: { name, namespace } }: Pick<MySQLCluster, "metadata">,
): Promise<ReadonlyMap<string, Secret>> {
  const kind = { apiVersion: "v1", kind: "Secret", namespace };
  const labels = { [LABEL.cluster]: name };
  const labelled = await kube.list<Secret>({ ...kind, labels, maxItems: MAX_LISTED_SECRETS });
  const own = listClusterSecretNames(name);
  const listed = labelled.filter(({ metadata }) => own.includes(metadata.name));
  const unlisted = own.filter((one) => !listed.some(({ metadata }) => metadata.name === one));
  const isListComplete = labelled.length < MAX_LISTED_SECRETS;
  const read = isListComplete
    ? []
    : await Promise.all(unlisted.map((one) => kube.get<Secret>({ ...kind, name: one })));
  const others = read.flatMap((secret) =>
    secret?.metadata.labels?.[LABEL.cluster] === name ? [secret] : [],
  );
  return new Map([...listed, ...others].map((secret) => [secret.metadata.name, secret]));
}

export const readSecret = (
  kube: Pick<KubeClient, "get">,
  namespace: string,
  name: string,
): Promise<Secret | undefined> => kube.get<Secret>({ apiVersion: "v1", kind: "Secret", namespace, name });

/** Returns "" if the Secret or the key is missing. */
export function decodeSecretValue(secret: Secret | undefined, key: string): string {
  return Buffer.from(secret?.data?.[key] ?? "", "base64").toString();
}

/** `values` are plaintext, and are Base64-encoded here. */
export function buildSecret(
  { cluster, name: clusterName, namespace }: Pick<SecretsContext, "cluster" | "name" | "namespace">,
  name: string,
  values: Readonly<Record<string, string>>,
  annotations?: Readonly<Record<string, string>>,
): Secret {
  const encoded = Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString("base64")]);
  const ownerReferences = buildSecretOwners(cluster, name);
  const all = { ...annotations, ...findMissingNoPruneAnnotations({ ownerReferences }) };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: {
      name,
      namespace,
      labels: buildClusterLabels(clusterName, "secret"),
      ...(Object.keys(all).length > 0 && { annotations: all }),
      ownerReferences,
    },
    type: "tls.key" in values ? "kubernetes.io/tls" : "Opaque",
    data: Object.fromEntries(encoded) as Record<string, string>,
  };
}

/**
 * Returns the stored Secret, creating it from `values` if necessary. If two controllers race, the loser reads
 * the winner's Secret.
 */
export async function ensureSecret(
  context: SecretsContext,
  name: string,
  values: () => Promise<Record<string, string>>,
  annotations?: Readonly<Record<string, string>>,
): Promise<Secret> {
  const own = context.secrets.get(name);
  if (own) return own;
  const { kube, namespace, initialised } = context;
  const read = () => readSecret(kube, namespace, name);
  // An initialised cluster has all its Secrets, so an unlisted one is probably supplied by the user. Reading
  // it first avoids a failed create on every reconcile.
  const known = initialised ? await read() : undefined;
  if (known) return known;
  const newSecret = buildSecret(context, name, await values(), annotations);
  if (await kube.create(newSecret)) return newSecret;
  const stored = await read();
  if (!stored) throw new Error(`Secret ${namespace}/${name} was deleted before it could be read; retrying`);
  return stored;
}

/**
 * Like Promise.all, but throws an AggregateError with every failure in input order, so that the status names
 * all of them consistently.
 */
export async function awaitAllOrAggregateErrors<T extends readonly unknown[] | []>(
  work: T,
): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
  const results = await Promise.allSettled(work);
  const failed = results.flatMap((end) => (end.status === "rejected" ? [end.reason as unknown] : []));
  if (failed.length > 0) throw new AggregateError(failed, failed.map(messageOf).join("; "));
  return Promise.all(work);
}

export interface SecretChange {
  /** Replaces the whole list. */
  readonly ownerReferences?: readonly OwnerReference[];
  /** A null value removes the annotation. */
  readonly annotations?: Readonly<Record<string, string | null>>;
  /** Base64-encoded values. A null value removes the key. */
  readonly data?: Readonly<Record<string, string | null>>;
}

/** Sends no request if nothing changes. Throws a KubeError with status 409 on a concurrent write. */
export async function patchSecret(kube: KubeClient, secret: Secret, change: SecretChange): Promise<Secret> {
  const { ownerReferences, data } = change;
  const kept = findMissingNoPruneAnnotations({
    ...secret.metadata,
    ...(ownerReferences && { ownerReferences }),
  });
  const annotations = kept || change.annotations ? { ...kept, ...change.annotations } : undefined;
  if (!ownerReferences && !annotations && !data) return secret;
  const { resourceVersion } = secret.metadata; // Lists are replaced, so a concurrent write must conflict.
  const metadata = {
    resourceVersion,
    ...(ownerReferences && { ownerReferences }),
    ...(annotations && { annotations }),
  };
  return kube.patch<Secret>(toObjectRef(secret), { metadata, ...(data && { data }) });
}
