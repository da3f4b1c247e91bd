/**
 * Checks every volume and requests the expansions that are due. It does not wait for a rollout, an unhealthy
 * member, a failing reconciler or a paused cluster, because a full disk on the primary is an outage.
 */
import { ANNOTATION } from "../../api/kinds/labels";
import { WITNESS } from "../../api/kinds/members";
import { canonicalQuantity, parseQuantity } from "../../api/kinds/quantity";
import { isAllowed as isWaived } from "../../api/kinds/waivers";
import { refusalOf } from "../../kube/errors";
import { isStopped, memberCluster, type Cluster } from "../cluster/cluster";
import type { Context } from "../run/context";
import type { Observed, VolumeState } from "../run/observed";
import { Unfinished } from "../run/runReconcilers";
import { CLAIM, lookAtVolumes } from "./look";
import { moveNext } from "./move";
import { callNodes } from "./node";
import { admitted, type ResourceQuota, type StorageClass, type Surroundings } from "./obstacles";
import { renewTemplates } from "./template";
import { noteFor } from "./shrink";
import { isFolder, type Claim, type Volume } from "./volume";
import { ruleOf, type Wish } from "./wish";

export async function reconcileStorage(context: Context): Promise<Partial<Observed>> {
  // If the cluster is paused or invalid, or its pods were not observed, only nearly full volumes are
  // expanded.
  const isHeld = context.observed.instances === undefined;
  const { wishes: all, exchanged } = await lookAtVolumes(context);
  const wishes = all.map((wish) => (isHeld && !wish.isUrgent ? { ...wish, isDue: false } : wish));
  await callNodes(
    context,
    wishes.map(({ volume }) => volume),
  );
  const isDue = wishes.some((wish) => wish.isDue);
  const ordered = isDue ? admitted(wishes, await readSurroundings(context)) : wishes;
  const failed: unknown[] = [];
  const volumes: VolumeState[] = [];
  for (const wish of ordered) {
    const waitsFor = wish.isDue ? await grow(context, wish).catch((error: unknown) => refused(error)) : {};
    if (waitsFor.error !== undefined) failed.push(waitsFor.error);
    volumes.push(stateOf({ ...wish, ...waitsFor.found }));
  }
  const growsWhileHeld = isHeld && growsByItself(context.cluster);
  const found = { volumes: volumes.sort((a, b) => (a.name < b.name ? -1 : 1)), exchanged, growsWhileHeld };
  if (failed.length > 0) throw new Unfinished(found, new AggregateError(failed, "failed to expand volumes"));
  if (isHeld || isStopped(context.cluster)) return found;
  await noteSizes(
    context,
    wishes.map(({ volume }) => volume),
  );
  await renewTemplates(context, found.volumes);
  return { ...found, volumes: await moveNext(context, found.volumes) };
}

/** Records the spec's size on each claim. A volume shrinks only if the spec previously requested more. */
async function noteSizes({ kube, namespace, cluster }: Context, volumes: readonly Volume[]): Promise<void> {
  const isAllowed = isWaived(cluster, "shrink");
  const notes = volumes.map(async (volume) => {
    const { size } = memberCluster(cluster, { name: volume.instance, group: volume.group }).spec.storage;
    const bytes = noteFor(volume, { sizeBytes: parseQuantity(size), isAllowed });
    if (volume.extra !== undefined || volume.group === WITNESS || bytes === undefined) return;
    const annotations = { [ANNOTATION.specSize]: canonicalQuantity(bytes) };
    await kube.patch({ ...CLAIM, namespace, name: volume.name }, { metadata: { annotations } });
  });
  await Promise.all(notes);
}

const growsByItself = ({ spec }: Cluster): boolean => ruleOf(spec.storage).autoGrow !== undefined;

/** A list that the controller may not read blocks nothing. */
async function readSurroundings({ kube, namespace }: Context): Promise<Surroundings> {
  const [classes, quotas] = await Promise.all([
    kube.list<StorageClass>({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass" }).catch(() => []),
    kube.list<ResourceQuota>({ apiVersion: "v1", kind: "ResourceQuota", namespace }).catch(() => []),
  ]);
  return { classes, quotas };
}

interface Outcome {
  readonly found?: Pick<Wish, "waitsFor" | "isStuck">;
  readonly error?: unknown;
}

async function grow({ kube, namespace, log }: Context, { volume, wantedBytes }: Wish): Promise<Outcome> {
  const ref = { ...CLAIM, namespace, name: volume.name };
  const { totalBytes } = volume.disk ?? {};
  const annotations = totalBytes === undefined ? undefined : { [ANNOTATION.grownFrom]: String(totalBytes) };
  const storage = canonicalQuantity(wantedBytes);
  await kube.patch<Claim>(ref, {
    // The resourceVersion protects a concurrent manual expansion, which may request more.
    metadata: { resourceVersion: volume.resourceVersion, ...(annotations && { annotations }) },
    spec: { resources: { requests: { storage } } },
  });
  log?.info({ volume: `${namespace}/${volume.name}`, size: storage }, "requested volume expansion");
  return { found: { waitsFor: "the storage driver to expand the volume" } };
}

/** A permanent rejection is reported in the status. Other errors are retried soon. */
function refused(error: unknown): Outcome {
  const lasting = refusalOf([error]);
  if (!lasting) return { error, found: { waitsFor: "the API server" } };
  return {
    found: {
      waitsFor: `an administrator to resolve this error: ${lasting.message.replace(/\.$/, "")}`,
      isStuck: true,
    },
  };
}

function stateOf(wish: Wish): VolumeState {
  const { volume, wantedBytes, waitsFor, isStuck, isAtMax, movesTo, shrinks } = wish;
  const { name, instance, hasBytes, storageClass, extra } = volume;
  return {
    name,
    instance,
    wantedBytes,
    hasBytes,
    ...(extra !== undefined && { extra }),
    ...(waitsFor !== undefined && { waitsFor }),
    ...(isStuck && { isStuck }),
    ...(isAtMax && { isAtMax }),
    ...(storageClass !== undefined && { storageClass }),
    ...(movesTo !== undefined && { movesTo }),
    ...(shrinks && { shrinks }),
    ...(isFolder(volume) && { isFolder: true as const }),
  };
}
