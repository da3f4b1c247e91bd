/**
 * Reads and writes the Secrets that Porpoise creates for a MySQLUser. They are deleted with it, unless its
 * account is retained or locked. Those Secrets have no owner, so that a foreground deletion keeps them too.
 */
import { LABEL, MANAGER_NAME } from "../../../api/kinds/labels";
import { API_VERSION } from "../../../api/kinds/names";
import { toObjectRef, type KubeObject, type KubeObjectRef, type Secret } from "../../../lib/kube/objects";
import { KubeError, type KubeClient } from "../../../lib/kube/port";
import { keepsCredentials, type UserResource } from "./resources";
import { getUserLabelValue } from "./userLabel";

export type SecretsClient = Pick<KubeClient, "get" | "create" | "patch" | "delete">;

/** Wraps the client to report every write, so that the caller can ignore the resulting watch event. */
export const trackSecretWrites = (
  kube: KubeClient,
  onWrite: (stored: KubeObject) => void,
): SecretsClient => ({
  get: (ref) => kube.get(ref),
  delete: (ref, uid) => kube.delete(ref, uid),
  async create(object) {
    const stored = await kube.create(object);
    if (stored) onWrite(stored);
    return stored;
  },
  async patch<T extends KubeObject>(ref: KubeObjectRef, change: object) {
    const stored = await kube.patch<T>(ref, change);
    onWrite(stored);
    return stored;
  },
});

export const readUserSecret = (
  kube: SecretsClient,
  { metadata }: UserResource,
  name: string,
): Promise<Secret | undefined> =>
  kube.get<Secret>({ apiVersion: "v1", kind: "Secret", namespace: metadata.namespace, name });

export const isSecretManagedForUser = ({ metadata }: Secret, user: UserResource): boolean =>
  metadata.labels?.[LABEL.managedBy] === MANAGER_NAME &&
  metadata.labels[LABEL.user] === getUserLabelValue(user);

/** Deletes the Secret instead if it was left by a deleted namesake, whose credentials must not return. */
export async function readCurrentUserSecret(
  kube: SecretsClient,
  user: UserResource,
  name: string,
): Promise<Secret | undefined> {
  const stored = await readUserSecret(kube, user, name);
  if (!stored || !isSecretManagedForUser(stored, user)) return stored;
  const { ownerReferences = [], uid } = stored.metadata;
  if (!ownerReferences.some((one) => one.kind === user.kind && one.uid !== user.metadata.uid)) return stored;
  await kube.delete(toObjectRef(stored), uid);
  return undefined;
}

export async function deleteUserSecret(kube: SecretsClient, user: UserResource, name: string): Promise<void> {
  const stored = await readUserSecret(kube, user, name);
  if (stored && isSecretManagedForUser(stored, user))
    await kube.delete(toObjectRef(stored), stored.metadata.uid);
}

export interface UserSecretTarget {
  readonly user: UserResource;
  readonly name: string;
  readonly storedSecret: Secret | undefined;
}

/** Creates or updates the Secret. Sends no request if it is up to date. */
export async function writeUserSecret(
  kube: SecretsClient,
  { user, name, storedSecret }: UserSecretTarget,
  values: Readonly<Record<string, string>>,
): Promise<void> {
  const { namespace, uid = "" } = user.metadata;
  const owner = { apiVersion: API_VERSION, kind: user.kind, name: user.metadata.name, uid };
  const ownerReferences = keepsCredentials(user) ? [] : [owner];
  const labels = {
    [LABEL.managedBy]: MANAGER_NAME,
    [LABEL.component]: "account",
    [LABEL.user]: getUserLabelValue(user),
  };
  const ref = { apiVersion: "v1", kind: "Secret", namespace, name };
  const encoded = Object.fromEntries(
    Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString("base64")]),
  );
  if (!storedSecret) {
    const type = "tls.key" in encoded ? "kubernetes.io/tls" : "Opaque";
    const metadata = { name, namespace, labels, ownerReferences };
    const secret = { apiVersion: "v1", kind: "Secret", metadata, type, data: encoded };
    // The Secret was created concurrently. The retry reads it.
    if (!(await kube.create(secret)))
      throw new KubeError(409, `create Secret ${name}`, "the Secret already exists");
    return;
  }
  const { data = {}, metadata } = storedSecret;
  const obsolete = Object.keys(data).filter((key) => !(key in encoded));
  const changed = Object.entries(encoded).filter(([key, value]) => data[key] !== value);
  const isOwned = metadata.ownerReferences?.some((one) => one.uid === uid) === true;
  const hasRightOwner = isOwned === ownerReferences.length > 0;
  if (obsolete.length + changed.length === 0 && hasRightOwner) return;
  const { resourceVersion } = metadata;
  await kube.patch(ref, {
    metadata: { resourceVersion, ...(!hasRightOwner && { ownerReferences }) },
    data: Object.fromEntries([...changed, ...obsolete.map((key) => [key, null] as const)]),
  });
}

/** Removes the owner references, so that a retained account keeps its credentials. */
export async function orphanUserSecret(
  kube: SecretsClient,
  user: UserResource,
  secret: string,
): Promise<void> {
  const stored = await readCurrentUserSecret(kube, user, secret);
  if (!stored?.metadata.ownerReferences?.length || !isSecretManagedForUser(stored, user)) return;
  const { resourceVersion, name, namespace } = stored.metadata;
  await kube.patch(
    { apiVersion: "v1", kind: "Secret", namespace, name },
    { metadata: { resourceVersion, ownerReferences: [] } },
  );
}
