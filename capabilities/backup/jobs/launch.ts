/**
 * Creates a Job and its dependencies: a ServiceAccount, permission to report progress, and copies of Secrets
 * from another namespace. The Job owns all of them. Every function is idempotent and creates only what is
 * missing.
 */
import { isDeepStrictEqual } from "node:util";
import { ANNOTATION, LABEL, MANAGER_NAME } from "../../../api/kinds/labels";
import { isDefinitiveApiRejection, isNamespaceTerminatingError } from "../../../lib/kube/errors";
import {
  toObjectRef,
  type KubeObject,
  type OwnerReference,
  type Pod,
  type Secret,
} from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { getJobServiceAccountName, type Job, type BackupJobInput } from "./jobs";
import { buildStoreConfig, listStoreSecrets } from "./stores";
import { findPodOwnedByJob } from "./jobState";
import { getErrorMessage } from "../../../utils/errorMessage";
import { tryParseJson } from "../../../utils/tryParseJson";
import { POD_TYPE } from "../../core/cluster/objects";

type JobClient = Pick<KubeClient, "get" | "create" | "patch">;
type LaunchInput = Pick<BackupJobInput, "name" | "namespace" | "store">;
/** Omits the cluster label, because objects with that label are watched and read as part of the cluster. */
const LABELS = { [LABEL.managedBy]: MANAGER_NAME };

const jobRef = ({ name, namespace }: Pick<BackupJobInput, "name" | "namespace">) => ({
  apiVersion: "batch/v1",
  kind: "Job",
  name,
  namespace,
});

/** Returns undefined if the Job does not exist. */
export const readJob = (kube: Pick<KubeClient, "get">, input: Pick<BackupJobInput, "name" | "namespace">) =>
  kube.get<Job>(jobRef(input));

/** Deletes the Job and its pods. */
export const removeJob = (
  kube: Pick<KubeClient, "delete">,
  input: Pick<BackupJobInput, "name" | "namespace">,
) => kube.delete(jobRef(input));

export const listJobPods = (
  kube: Pick<KubeClient, "list">,
  { name, namespace, labels }: Pick<BackupJobInput, "name" | "namespace" | "labels">,
): Promise<Pod[]> =>
  kube.list<Pod>({ ...POD_TYPE, namespace, labels: { ...labels, "batch.kubernetes.io/job-name": name } });

/**
 * Creates the Job if it is missing, and returns the stored object. The ServiceAccount and Secrets are created
 * first, because otherwise Kubernetes would reject the pod and emit a warning. Until the Job exists, they
 * belong to the Job's owner.
 */
export async function ensureJob(kube: JobClient, job: Job, input: LaunchInput): Promise<Job> {
  const companions = await buildDependencies(kube, job, input);
  const { ownerReferences } = job.metadata;
  const before = ownerReferences ? { ownerReferences } : {};
  for (const one of companions) await kube.create({ ...one, metadata: { ...one.metadata, ...before } });
  await kube.create(job);
  const stored = await kube.get<Job>(toObjectRef(job));
  if (!stored)
    throw new Error(
      `Job ${input.namespace}/${input.name} disappeared immediately after it was created; retrying`,
    );
  for (const one of companions) {
    const { ownerReferences: owners } = ownedBy(stored, one).metadata;
    await kube.patch(toObjectRef(one), { metadata: { ownerReferences: owners } });
  }
  return stored;
}

/**
 * Recreates the pod's ServiceAccount and Secrets, which may have been deleted with an earlier Job of the same
 * name.
 */
export async function ensureJobDependencies(
  kube: Pick<KubeClient, "get" | "create">,
  job: Job,
  input: LaunchInput,
): Promise<void> {
  for (const object of await buildDependencies(kube, job, input)) await kube.create(ownedBy(job, object));
}

async function buildDependencies(
  kube: Pick<KubeClient, "get">,
  job: Job,
  input: LaunchInput,
): Promise<readonly KubeObject[]> {
  const isOwn = job.spec?.template.spec?.serviceAccountName === input.name;
  return [...(isOwn ? [buildServiceAccount(input)] : []), ...(await buildSecretCopies(kube, input))];
}

/**
 * Allows the Job's pod to patch itself and nothing else. The pod's name is known only once the pod exists.
 */
export async function grantProgressReporting(
  kube: JobClient,
  job: Job,
  { input, pods }: { readonly input: LaunchInput; readonly pods: readonly Pod[] },
): Promise<void> {
  const pod = findPodOwnedByJob(job, pods);
  if (!pod) return;
  const { name, namespace } = input;
  const account = job.spec?.template.spec?.serviceAccountName ?? getJobServiceAccountName(input);
  for (const object of buildPodPatchRbac({ name, namespace, labels: LABELS }, account, [pod.metadata.name]))
    await kube.create(ownedBy(job, object));
}

/** Builds a Role and a RoleBinding with this metadata, which let the ServiceAccount patch only these pods. */
export function buildPodPatchRbac(
  metadata: KubeObject["metadata"],
  account: string,
  pods: readonly string[],
): KubeObject[] {
  // A Role with empty resourceNames would apply to every pod.
  if (pods.length === 0) return [];
  const group = "rbac.authorization.k8s.io";
  const role = {
    apiVersion: `${group}/v1`,
    kind: "Role",
    metadata,
    rules: [{ apiGroups: [""], resources: ["pods"], resourceNames: pods, verbs: ["patch"] }],
  };
  const binding = {
    apiVersion: `${group}/v1`,
    kind: "RoleBinding",
    metadata,
    roleRef: { apiGroup: group, kind: "Role", name: metadata.name },
    subjects: [{ kind: "ServiceAccount", name: account, namespace: metadata.namespace }],
  };
  return [role, binding];
}

const buildServiceAccount = ({ name, namespace }: LaunchInput): KubeObject => ({
  apiVersion: "v1",
  kind: "ServiceAccount",
  metadata: { name, namespace, labels: LABELS },
});

/**
 * Copies the current Secrets of a MySQLBackupStore in another namespace. The copies are deleted with `owner`.
 */
export async function copyStoreSecrets(
  kube: Pick<KubeClient, "get" | "apply">,
  input: LaunchInput,
  owner: KubeObject,
): Promise<void> {
  for (const copy of await buildSecretCopies(kube, input)) await kube.apply(ownedBy(owner, copy));
}

/**
 * Passes renewed credentials on to a running Job's copies. If the store's Secret is missing, the Job continues with
 * what it has. The same applies if the store has moved, because the Job still uses the earlier address.
 */
export async function renewJobSecrets(kube: JobClient, job: Job, store: LaunchInput["store"]): Promise<void> {
  if (store.secretsNamespace === undefined || !usesStore(job, store)) return;
  const { name, namespace = "", uid } = job.metadata;
  const copies = await buildSecretCopies(kube, { name, namespace, store }).catch((error: unknown) => {
    if (error instanceof StoreSecretCopyError) return [];
    throw error;
  });
  for (const copy of copies) {
    const { data = {}, metadata } = (await kube.get<Secret>(toObjectRef(copy))) ?? {};
    const isOwned = metadata?.ownerReferences?.some((owner) => owner.uid === uid);
    if (!isOwned || isDeepStrictEqual(data, copy.data)) continue;
    const removed = Object.fromEntries(Object.keys(data).map((key) => [key, null]));
    await kube.patch(toObjectRef(copy), { data: { ...removed, ...copy.data } });
  }
}

function usesStore(job: Job, { location }: LaunchInput["store"]): boolean {
  const config = tryParseJson(job.spec?.template.metadata?.annotations?.[ANNOTATION.job] ?? "");
  // Serialising drops the undefined fields, as it did for the Job.
  const current: unknown = JSON.parse(JSON.stringify(buildStoreConfig(location)));
  return config instanceof Object && "store" in config && isDeepStrictEqual(config.store, current);
}

/** A Secret of a store in another namespace cannot be copied. The message is a `waitsFor` phrase. */
export class StoreSecretCopyError extends Error {}

/** Returns no copies unless the store is in another namespace. */
async function buildSecretCopies(
  kube: Pick<KubeClient, "get">,
  { name, namespace, store }: LaunchInput,
): Promise<Secret[]> {
  const { secretsNamespace } = store;
  if (secretsNamespace === undefined) return [];
  const copies = listStoreSecrets(store, name).map(
    async ({ sourceName, mountedName, isEntryNeeded }): Promise<Secret> => {
      const ref = { apiVersion: "v1", kind: "Secret", namespace: secretsNamespace, name: sourceName };
      const data = selectCredentialKeys(
        await kube.get<Secret>(ref),
        `the backup store's Secret ${secretsNamespace}/${sourceName}`,
        isEntryNeeded,
      );
      const metadata = { name: mountedName, namespace, labels: LABELS };
      return { apiVersion: "v1", kind: "Secret", metadata, type: "Opaque", data };
    },
  );
  return Promise.all(copies);
}

/**
 * A store's author can name any Secret in its namespace, so only keys that hold store credentials are copied.
 */
function selectCredentialKeys(
  found: Secret | undefined,
  description: string,
  isRead: (key: string, text: string) => boolean,
): NonNullable<Secret["data"]> {
  if (!found) throw new StoreSecretCopyError(`${description}, which does not exist`);
  if (found.type === "kubernetes.io/service-account-token")
    throw new StoreSecretCopyError(
      `${description} to contain store credentials instead of a ServiceAccount token`,
    );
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
export function describeJobRejection(error: unknown): string | undefined {
  if (error instanceof StoreSecretCopyError) return error.message;
  if (!isDefinitiveApiRejection(error) || isNamespaceTerminatingError(error)) return undefined;
  return `Kubernetes to accept the Job: ${getErrorMessage(error)}`;
}
