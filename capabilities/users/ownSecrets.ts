/**
 * Reads and writes the Secrets that Porpoise creates for a MySQLUser. They are deleted with it, unless its
 * account is retained.
 */
import { LABEL, MANAGER } from "../../api/kinds/labels";
import { API_VERSION } from "../../api/kinds/names";
import type { KubeObject, Ref, Secret } from "../../kube/objects";
import { KubeError, type Kube } from "../../kube/port";
import type { User } from "./kind";
import { userLabel } from "./userLabel";

export type SecretsKube = Pick<Kube, "get" | "create" | "patch" | "delete">;

/** Wraps the client to report every write, so that the caller can ignore the resulting watch event. */
export const remembering = (kube: Kube, wrote: (stored: KubeObject) => void): SecretsKube => ({
  get: (ref) => kube.get(ref),
  delete: (ref, uid) => kube.delete(ref, uid),
  async create(object) {
    const stored = await kube.create(object);
    if (stored) wrote(stored);
    return stored;
  },
  async patch<T extends KubeObject>(ref: Ref, change: object) {
    const stored = await kube.patch<T>(ref, change);
    wrote(stored);
    return stored;
  },
});

export const read = (kube: SecretsKube, { metadata }: User, name: string): Promise<Secret | undefined> =>
  kube.get<Secret>({ apiVersion: "v1", kind: "Secret", namespace: metadata.namespace, name });

export const isOurs = ({ metadata }: Secret, user: User): boolean =>
  metadata.labels?.[LABEL.managedBy] === MANAGER && metadata.labels[LABEL.user] === userLabel(user);

export interface Target {
  readonly user: User;
  readonly name: string;
  readonly stored: Secret | undefined;
}

/** Creates or updates the Secret. Sends no request if it is up to date. */
export async function write(
  kube: SecretsKube,
  { user, name, stored }: Target,
  values: Readonly<Record<string, string>>,
): Promise<void> {
  const { namespace, uid = "" } = user.metadata;
  const owner = { apiVersion: API_VERSION, kind: user.kind, name: user.metadata.name, uid };
  const labels = {
    [LABEL.managedBy]: MANAGER,
    [LABEL.component]: "account",
    [LABEL.user]: userLabel(user),
  };
  const ref = { apiVersion: "v1", kind: "Secret", namespace, name };
  const encoded = Object.fromEntries(
    Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString("base64")]),
  );
  if (!stored) {
    const type = "tls.key" in encoded ? "kubernetes.io/tls" : "Opaque";
    const metadata = { name, namespace, labels, ownerReferences: [owner] };
    const made = { apiVersion: "v1", kind: "Secret", metadata, type, data: encoded };
    // The Secret was created concurrently. The retry reads it.
    if (!(await kube.create(made)))
      throw new KubeError(409, `create Secret ${name}`, "the Secret already exists");
    return;
  }
  const { data = {}, metadata } = stored;
  const gone = Object.keys(data).filter((key) => !(key in encoded));
  const changed = Object.entries(encoded).filter(([key, value]) => data[key] !== value);
  const isOwned = metadata.ownerReferences?.some((one) => one.uid === uid) === true;
  if (gone.length + changed.length === 0 && isOwned) return;
  const { resourceVersion } = metadata;
  await kube.patch(ref, {
    metadata: { resourceVersion, ...(!isOwned && { ownerReferences: [owner] }) },
    data: Object.fromEntries([...changed, ...gone.map((key) => [key, null] as const)]),
  });
}

/** Removes the owner references, so that a retained account keeps its credentials. */
export async function releaseSecret(kube: SecretsKube, user: User, secret: string): Promise<void> {
  const stored = await read(kube, user, secret);
  if (!stored || !isOurs(stored, user)) return;
  const { resourceVersion, name, namespace } = stored.metadata;
  await kube.patch(
    { apiVersion: "v1", kind: "Secret", namespace, name },
    { metadata: { resourceVersion, ownerReferences: [] } },
  );
}
