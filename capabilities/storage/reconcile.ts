/**
 * Looks at every volume and asks for the growth that is due. It waits for nobody: not for a rollout, a member
 * that does not serve, a feature that fails or an object that is paused. A primary without room is the outage
 * itself.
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
  // Paused, refused, or nobody has looked at the pods: what is full grows all the same, and nothing else.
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
  if (failed.length > 0) throw new Unfinished(found, new AggregateError(failed, "volumes are not enlarged"));
  if (isHeld || isStopped(context.cluster)) return found;
  await noteSizes(
    context,
    wishes.map(({ volume }) => volume),
  );
  await renewTemplates(context, found.volumes);
  return { ...found, volumes: await moveNext(context, found.volumes) };
}

/** What the spec asks for now: a smaller size is a wish only where it asked for more before. */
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

/** Any of them. */
const growsByItself = ({ spec }: Cluster): boolean => ruleOf(spec.storage).autoGrow !== undefined;

/** What we may not read stops nobody. */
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
    // Somebody who enlarges it by hand at this moment may want more.
    metadata: { resourceVersion: volume.resourceVersion, ...(annotations && { annotations }) },
    spec: { resources: { requests: { storage } } },
  });
  log?.info({ volume: `${namespace}/${volume.name}`, size: storage }, "volume is to grow");
  return { found: { waitsFor: "its storage to enlarge it" } };
}

/** What will be refused again is a state that a person reads; the rest is tried again soon. */
function refused(error: unknown): Outcome {
  const lasting = refusalOf([error]);
  if (!lasting) return { error, found: { waitsFor: "the API server" } };
  return { found: { waitsFor: `a person: ${lasting.message.replace(/\.$/, "")}`, isStuck: true } };
}

function stateOf(wish: Wish): VolumeState {
  const { volume, wantedBytes, waitsFor, isStuck, isAtMax, movesTo, shrinks } = wish;
  const { name, instance, hasBytes, storageClass, extra } = volume;
  return {
    ...{ name, instance, wantedBytes, hasBytes },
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
