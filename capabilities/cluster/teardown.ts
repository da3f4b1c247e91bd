/**
 * Tears down a deleted cluster. The garbage collector removes the objects that the cluster owns. This file
 * handles the rest: the EndpointSlices, which agents write without knowing the owner's UID, and the volumes
 * and password Secrets, which are deleted or retained according to the policy. Each reconcile performs the
 * next step, and the last removes the finalizer. A protected cluster is never torn down
 * (deletionProtection.ts).
 */
import { ANNOTATION, FINALIZER, LABEL } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { hadPrimary, type Cluster } from "./cluster";
import { identityChange, keySecrets, ownersChange, parseIds } from "./retainedSecrets";
import { isHeldBack } from "./protection";
import { forbidPruning, freeVolumes, type OwningSet } from "./volumes";
import { type KubeObject, refOf, type Secret } from "../../kube/objects";
import { changeSecret, readSecrets } from "./secrets";
import type { Kube } from "../../kube/port";

/** A pod on a lost node never terminates, and must not block the teardown forever. */
const PODS_WAIT_MAX_MS = 180_000;

/** Performs one step. Returns true if the teardown is complete or must not happen. */
export async function tearDown(kube: Kube, cluster: Cluster, now: Date): Promise<boolean> {
  const { name, namespace, finalizers = [], resourceVersion } = cluster.metadata;
  if (!finalizers.includes(FINALIZER) || isHeldBack(cluster)) return true;
  const labels = { [LABEL.cluster]: name, [LABEL.component]: "instance" };
  const sets = await kube.list<OwningSet>({
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    namespace,
    labels,
  });
  const isKept = cluster.spec.deletion.volumes === "retain";
  if (isKept && (await freeVolumes(kube, sets, await listClaims(kube, cluster)))) return false;
  await Promise.all(sets.map((set) => kube.delete(refOf(set))));
  const pods = await kube.list<KubeObject>({ apiVersion: "v1", kind: "Pod", namespace, labels });
  const waitedMs = now.getTime() - begunMs(cluster);
  // A primary publishes once more as it shuts down, which would recreate slices that were deleted earlier.
  if (sets.length + pods.length > 0 && waitedMs < PODS_WAIT_MAX_MS) return false;
  await removeSlices(kube, cluster);
  if (isKept) {
    await forbidPruning(kube, await listClaims(kube, cluster));
    await keepKeys(kube, cluster);
  } else if ((await removeData(kube, cluster)) > 0 && waitedMs < PODS_WAIT_MAX_MS) return false;
  const rest = finalizers.filter((finalizer) => finalizer !== FINALIZER);
  await kube.patch(refOf(cluster), { metadata: { resourceVersion, finalizers: rest } });
  return true;
}

/**
 * Returns when the teardown became possible, in Unix ms. A protected cluster may have been deleted long ago,
 * so the time at which Stalled became False also counts.
 */
function begunMs({ metadata: { deletionTimestamp = "" }, status }: Cluster): number {
  const stalled = status?.conditions?.find(({ type }) => type === "Stalled");
  const freed = stalled?.status === "False" ? [Date.parse(stalled.lastTransitionTime)] : [];
  return Math.max(Date.parse(deletionTimestamp), ...freed);
}

/** Deletes the EndpointSlices that the agents have published. */
export async function removeSlices(
  kube: Kube,
  { metadata: { name, namespace } }: Pick<Cluster, "metadata">,
): Promise<void> {
  const kind = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", namespace };
  const labelled = await kube.list<KubeObject>({ ...kind, labels: { [LABEL.cluster]: name } });
  await Promise.all(labelled.map((slice) => kube.delete(refOf(slice))));
}

/** Orphans the Secrets and records the cluster's identity on them, so that the cluster can be recreated. */
async function keepKeys(kube: Kube, cluster: Cluster): Promise<void> {
  const { annotations: known, name } = cluster.metadata;
  const clusterId = known?.[ANNOTATION.clusterId] ?? cluster.status?.clusterId;
  for (const secret of await listKeys(kube, cluster)) {
    const isSystem = secret.metadata.name === names.systemSecret(name) && clusterId !== undefined;
    const formerClusterIds = parseIds(known?.[ANNOTATION.formerClusterIds]);
    const identity = { clusterId: clusterId ?? "", initialised: hadPrimary(cluster), formerClusterIds };
    const annotations = isSystem ? identityChange(secret, identity, true) : undefined;
    await changeSecret(kube, secret, { ownerReferences: ownersChange(cluster, secret), annotations });
  }
}

/**
 * Deletes the Secrets last, because remaining volumes would be unusable without them. Includes the volumes of
 * removed instances, which no StatefulSet's retention policy covers. Returns the number of remaining volumes.
 */
async function removeData(kube: Kube, cluster: Cluster): Promise<number> {
  await Promise.all((await listClaims(kube, cluster)).map((claim) => kube.delete(refOf(claim))));
  const left = (await listClaims(kube, cluster)).length;
  if (left === 0)
    await Promise.all((await listKeys(kube, cluster)).map((secret) => kube.delete(refOf(secret))));
  return left;
}

function listClaims(kube: Kube, { metadata: { name, namespace } }: Cluster): Promise<KubeObject[]> {
  const kind = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace };
  return kube.list<KubeObject>({ ...kind, labels: { [LABEL.cluster]: name } });
}

async function listKeys(kube: Kube, cluster: Cluster): Promise<Secret[]> {
  const own = await readSecrets(kube, cluster);
  return keySecrets(cluster.metadata.name).flatMap((name) => own.get(name) ?? []);
}
