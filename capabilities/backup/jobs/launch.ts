/**
 * Creates a Job and its dependencies: a ServiceAccount, permission to report progress, and copies of Secrets
 * from another namespace. The Job owns all of them. Every function is idempotent and creates only what is
 * missing.
 */
import { LABEL, MANAGER } from "../../../api/kinds/labels";
import { readsKey } from "../../../api/wire/storeKeys";
import { isUndone } from "../../../kube/errors";
import { refOf, type KubeObject, type OwnerReference, type Pod, type Secret } from "../../../kube/objects";
import type { Kube } from "../../../kube/port";
import { accountOf, type Job, type JobInput } from "./jobs";
import { configOf, secretsOf } from "./places";
import { podOf } from "./seen";
import { errorText } from "../../../api/kinds/errorText";

type Port = Pick<Kube, "get" | "create" | "patch">;
type Input = Pick<JobInput, "name" | "namespace" | "store">;
/** Omits the cluster label, because objects with that label are watched and read as part of the cluster. */
const LABELS = { [LABEL.managedBy]: MANAGER };

const jobRef = ({ name, namespace }: Pick<JobInput, "name" | "namespace">) => ({
  apiVersion: "batch/v1",
  kind: "Job",
  name,
  namespace,
});

/** Returns undefined if the Job does not exist. */
export const readJob = (kube: Pick<Kube, "get">, input: Pick<JobInput, "name" | "namespace">) =>
  kube.get<Job>(jobRef(input));

/** Deletes the Job and its pods. */
export const removeJob = (kube: Pick<Kube, "delete">, input: Pick<JobInput, "name" | "namespace">) =>
  kube.delete(jobRef(input));

export const podsOf = (
  kube: Pick<Kube, "list">,
  { name, namespace, labels }: Pick<JobInput, "name" | "namespace" | "labels">,
): Promise<Pod[]> =>
  kube.list<Pod>({
    apiVersion: "v1",
    kind: "Pod",
    namespace,
    labels: { ...labels, "batch.kubernetes.io/job-name": name },
  });

/**
 * Creates the Job if it is missing, and returns the stored object. The ServiceAccount and Secrets are created
 * first, because otherwise Kubernetes would reject the pod and emit a warning. Until the Job exists, they
 * belong to the Job's owner.
 */
export async function ensureJob(kube: Port, job: Job, input: Input): Promise<Job> {
  const companions = await companionsOf(kube, job, input);
  const { ownerReferences } = job.metadata;
  const before = ownerReferences ? { ownerReferences } : {};
  for (const one of companions) await kube.create({ ...one, metadata: { ...one.metadata, ...before } });
  await kube.create(job);
  const stored = await kube.get<Job>(refOf(job));
  if (!stored)
    throw new Error(
      `Job ${input.namespace}/${input.name} disappeared immediately after it was created; retrying`,
    );
  for (const one of companions) {
    const { ownerReferences: now } = ownedBy(stored, one).metadata;
    await kube.patch(refOf(one), { metadata: { ownerReferences: now } });
  }
  return stored;
}

/**
 * Recreates the pod's ServiceAccount and Secrets, which may have been deleted with an earlier Job of the same
 * name.
 */
export async function ensureCompanions(
  kube: Pick<Kube, "get" | "create">,
  job: Job,
  input: Input,
): Promise<void> {
  for (const object of await companionsOf(kube, job, input)) await kube.create(ownedBy(job, object));
}

async function companionsOf(kube: Pick<Kube, "get">, job: Job, input: Input): Promise<readonly KubeObject[]> {
  const isOwn = job.spec?.template.spec?.serviceAccountName === input.name;
  return [...(isOwn ? [account(input)] : []), ...(await copiesOf(kube, input))];
}

/**
 * Allows the Job's pod to patch itself and nothing else. The pod's name is known only once the pod exists.
 */
export async function grantProgress(
  kube: Port,
  job: Job,
  { input, pods }: { readonly input: Input; readonly pods: readonly Pod[] },
): Promise<void> {
  const pod = podOf(job, pods);
  if (!pod) return;
  const { name, namespace } = input;
  const metadata = { name, namespace, labels: LABELS };
  const group = "rbac.authorization.k8s.io";
  const role = {
    apiVersion: `${group}/v1`,
    kind: "Role",
    metadata,
    rules: [{ apiGroups: [""], resources: ["pods"], resourceNames: [pod.metadata.name], verbs: ["patch"] }],
  };
  const binding = {
    apiVersion: `${group}/v1`,
    kind: "RoleBinding",
    metadata,
    roleRef: { apiGroup: group, kind: "Role", name },
    subjects: [
      {
        kind: "ServiceAccount",
        name: job.spec?.template.spec?.serviceAccountName ?? accountOf(input),
        namespace,
      },
    ],
  };
  for (const object of [role, binding]) await kube.create(ownedBy(job, object));
}

const account = ({ name, namespace }: Input): KubeObject => ({
  apiVersion: "v1",
  kind: "ServiceAccount",
  metadata: { name, namespace, labels: LABELS },
});

/**
 * Copies the current Secrets of a MySQLBackupStore in another namespace. The copies are deleted with `owner`.
 */
export async function lendSecrets(
  kube: Pick<Kube, "get" | "apply">,
  input: Input,
  owner: KubeObject,
): Promise<void> {
  for (const copy of await copiesOf(kube, input)) await kube.apply(ownedBy(owner, copy));
}

/** A Secret of a store in another namespace cannot be copied. The message is a `waitsFor` phrase. */
export class NotLent extends Error {}

/** Returns no copies unless the store is in another namespace. */
async function copiesOf(kube: Pick<Kube, "get">, { name, namespace, store }: Input): Promise<Secret[]> {
  const { home, place } = store;
  if (home === undefined) return [];
  const { credentials, authority } = secretsOf(store, name);
  const { kind } = configOf(place);
  const wanted = [
    {
      from: place.secretName,
      to: credentials,
      isRead: (key: string, text: string) => readsKey(kind, key, text),
    },
    { from: place.s3?.caSecretName, to: authority, isRead: (key: string) => key === "ca.crt" },
  ];
  const copies = wanted.map(async ({ from, to, isRead }): Promise<Secret[]> => {
    if (from === undefined || to === undefined) return [];
    const ref = { apiVersion: "v1", kind: "Secret", namespace: home, name: from };
    const data = lent(await kube.get<Secret>(ref), `the backup store's Secret ${home}/${from}`, isRead);
    const metadata = { name: to, namespace, labels: LABELS };
    return [{ apiVersion: "v1", kind: "Secret", metadata, type: "Opaque", data }];
  });
  return (await Promise.all(copies)).flat();
}

/**
 * A store's author can name any Secret in its namespace, so only keys that hold store credentials are copied.
 */
function lent(
  found: Secret | undefined,
  what: string,
  isRead: (key: string, text: string) => boolean,
): NonNullable<Secret["data"]> {
  if (!found) throw new NotLent(`${what}, which does not exist`);
  if (found.type === "kubernetes.io/service-account-token")
    throw new NotLent(`${what} to contain store credentials instead of a ServiceAccount token`);
  const data = Object.entries(found.data ?? {});
  return Object.fromEntries(
    data.filter(([key, value]) => isRead(key, Buffer.from(value, "base64").toString("utf8"))),
  );
}

function ownedBy<T extends KubeObject>({ apiVersion, kind, metadata }: KubeObject, object: T): T {
  const { name, uid = "" } = metadata;
  const owner: OwnerReference = { apiVersion, kind, name, uid };
  return { ...object, metadata: { ...object.metadata, ownerReferences: [owner] } };
}

/**
 * Returns a `waitsFor` phrase for an error that the user must fix before the Job can be created. Returns
 * undefined for other errors and in a terminating namespace.
 */
export function jobRefusal(error: unknown): string | undefined {
  if (error instanceof NotLent) return error.message;
  if (!isUndone(error) || isLeavingNamespace(error)) return undefined;
  return `Kubernetes to accept the Job: ${errorText(error)}`;
}

export const isLeavingNamespace = (error: unknown): boolean =>
  /because it is being terminated/.test(errorText(error));
