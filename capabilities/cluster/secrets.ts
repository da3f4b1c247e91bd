/** Secrets that are made once; what they hold is never made anew. */
import { LABEL, clusterLabels, lackingUnpruned } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { secretNames } from "../../api/kinds/names";
import { KEEP, type Right } from "../../api/kinds/rights";
import { ownersOf } from "./retainedSecrets";
import { refOf, type OwnerReference, type Secret } from "../../kube/objects";
import type { Cluster } from "./cluster";
import type { Kube } from "../../kube/port";
import { errorText as messageOf } from "../../api/kinds/errorText";

/** Of a run's context what Secrets are made with. */
export interface SecretsContext {
  readonly cluster: Cluster;
  readonly name: string;
  readonly namespace: string;
  /** A primary was seen once. */
  readonly initialised: boolean;
  /** The cluster's Secrets by name, as they were when the run began. */
  readonly secrets: ReadonlyMap<string, Secret>;
  readonly kube: Pick<Kube, "create" | "get">;
}

/** For the features that make some of them. */
export const SECRETS: Right = {
  apiVersion: "v1",
  kinds: ["Secret"],
  verbs: KEEP,
  why: "keeps the passwords and certificates of each cluster, and deletes them with its data. Where that is too much: [limit the account](security.md#restricting-the-controllers-serviceaccount)",
};

/**
 * Anybody who makes Secrets may give them the cluster's label: so many are read at once, the others by their
 * names.
 */
const LABELLED_MAX = 20;

/** The cluster's own Secrets that bear its label, by name. */
export async function readSecrets(
  kube: Pick<Kube, "get" | "list">,
  { metadata: { name, namespace } }: Pick<MySQLCluster, "metadata">,
): Promise<ReadonlyMap<string, Secret>> {
  const kind = { apiVersion: "v1", kind: "Secret", namespace };
  const labels = { [LABEL.cluster]: name };
  const labelled = await kube.list<Secret>({ ...kind, labels, most: LABELLED_MAX });
  const own = secretNames(name);
  const listed = labelled.filter(({ metadata }) => own.includes(metadata.name));
  const left = own.filter((one) => !listed.some(({ metadata }) => metadata.name === one));
  const isWhole = labelled.length < LABELLED_MAX;
  const read = isWhole ? [] : await Promise.all(left.map((one) => kube.get<Secret>({ ...kind, name: one })));
  const others = read.flatMap((secret) =>
    secret?.metadata.labels?.[LABEL.cluster] === name ? [secret] : [],
  );
  return new Map([...listed, ...others].map((secret) => [secret.metadata.name, secret]));
}

export const readSecret = (
  kube: Pick<Kube, "get">,
  namespace: string,
  name: string,
): Promise<Secret | undefined> => kube.get<Secret>({ apiVersion: "v1", kind: "Secret", namespace, name });

/** A value of the Secret as text; "" when it is not there. */
export function valueOf(secret: Secret | undefined, key: string): string {
  return Buffer.from(secret?.data?.[key] ?? "", "base64").toString();
}

/** The object to create or apply; values in clear. */
export function secretObject(
  { cluster, name: c, namespace }: Pick<SecretsContext, "cluster" | "name" | "namespace">,
  name: string,
  values: Readonly<Record<string, string>>,
  annotations?: Readonly<Record<string, string>>,
): Secret {
  const encoded = Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString("base64")]);
  const ownerReferences = ownersOf(cluster, name);
  const all = { ...annotations, ...lackingUnpruned({ ownerReferences }) };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: {
      name,
      namespace,
      labels: clusterLabels(c, "secret"),
      ...(Object.keys(all).length > 0 && { annotations: all }),
      ownerReferences,
    },
    type: "tls.key" in values ? "kubernetes.io/tls" : "Opaque",
    data: Object.fromEntries(encoded) as Record<string, string>,
  };
}

/**
 * The stored Secret, made with `values` when there is none. Two controllers at the same time: the first one
 * wins, the other reads what it made.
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
  // A cluster that ran has all of them: what is not known as its own is the user's, and is not tried to be
  // made each time.
  const known = initialised ? await read() : undefined;
  if (known) return known;
  const made = secretObject(context, name, await values(), annotations);
  if (await kube.create(made)) return made;
  const stored = await read();
  if (!stored) throw new Error(`Secret ${namespace}/${name}: there, then gone; trying again`);
  return stored;
}

/**
 * All of them, as Promise.all, but one that is refused does not hide the others: the status names each, and
 * not by who was answered first. @throws AggregateError
 */
export async function together<T extends readonly unknown[] | []>(
  work: T,
): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
  const ends = await Promise.allSettled(work);
  const failed = ends.flatMap((end) => (end.status === "rejected" ? [end.reason as unknown] : []));
  if (failed.length > 0) throw new AggregateError(failed, failed.map(messageOf).join("; "));
  return Promise.all(work);
}

export interface SecretChange {
  /** The whole list. */
  readonly ownerReferences?: readonly OwnerReference[];
  /** null removes one. */
  readonly annotations?: Readonly<Record<string, string | null>>;
  /** Base64. */
  readonly data?: Readonly<Record<string, string>>;
}

/**
 * Changes a stored Secret; nothing is sent when there is nothing to change. @throws KubeError 409 on a lost
 * race.
 */
export async function changeSecret(kube: Kube, secret: Secret, change: SecretChange): Promise<void> {
  const { ownerReferences, data } = change;
  const kept = lackingUnpruned({ ...secret.metadata, ...(ownerReferences && { ownerReferences }) });
  const annotations = kept || change.annotations ? { ...kept, ...change.annotations } : undefined;
  if (!ownerReferences && !annotations && !data) return;
  const { resourceVersion } = secret.metadata; // A list is replaced whole: a lost race must be an error.
  const metadata = {
    resourceVersion,
    ...(ownerReferences && { ownerReferences }),
    ...(annotations && { annotations }),
  };
  await kube.patch(refOf(secret), { metadata, ...(data && { data }) });
}
