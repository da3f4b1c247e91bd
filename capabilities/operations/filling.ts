/**
 * Restores the volume of an instance that is being rebuilt from a backup. The old volume has been deleted,
 * and the StatefulSet is scaled to zero and annotated with the backup's name. A Job restores the new volume.
 * The pod then starts and joins as a new member. If the restore fails, the instance clones another one
 * instead, so it always comes back. Progress depends only on observed state, not on the operation that
 * requested the rebuild.
 */
import type { V1Affinity } from "@kubernetes/client-node";
import type { RestoreConfig } from "../../api/wire/backups";
import { ANNOTATION } from "../../api/kinds/labels";
import { POD_PATHS } from "../../api/wire/paths";
import { locationOf } from "../../api/kinds/storePlace";
import { memberCluster } from "../cluster/cluster";
import type { ObservedInstance } from "../cluster/instance";
import { fillVolume, jobOf, volumeOf, volumeRef, type Filling, type Target } from "../backup/jobs/fillVolume";
import { BACKUP_PATHS, keySecret } from "../backup/jobs/jobs";
import { removeJob } from "../backup/jobs/launch";
import { configOf } from "../backup/jobs/places";
import { FILLED_VOLUMES, JOBS } from "../backup/jobs/rights";
import { findSource } from "../backup/jobs/source";
import { recordEvents } from "../../kube/events";
import type { KubeObject, Ref, StatefulSet } from "../../kube/objects";
import type { Reconciler } from "../run/reconciler";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";

/** Only progress is polled. The Job's completion triggers a reconciliation immediately. */
const PROGRESS_MS = 10_000;

/** Cloning another instance is preferable to waiting longer for a node or an image. */
const BEGIN_MS = 900_000;

/** Runs after the instances reconciler and before the operations that wait for the restore. */
export const volumeRefillReconciler: Reconciler = {
  name: "filling",
  rights: [...JOBS, FILLED_VOLUMES],
  only: "running",
  reconcile: reconcileFilling,
  comeAgainMs: (_, observed) => (observed.filling === undefined ? undefined : PROGRESS_MS),
};

type Filled = ObservedInstance & { readonly fillsFrom: string };

export async function reconcileFilling(context: Context): Promise<Partial<Observed>> {
  const all = (context.observed.instances ?? []).filter(
    (one): one is Filled => one.wanted && one.fillsFrom !== undefined,
  );
  if (all.length === 0) return {};
  const ways: [string, string][] = [];
  for (const instance of all) ways.push([instance.name, await fill(context, instance)]);
  return { filling: Object.fromEntries(ways) };
}

/** Advances the restore, and returns its progress as a sentence. */
async function fill(context: Context, instance: Filled): Promise<string> {
  const { name, fillsFrom } = instance;
  const claim = await context.kube.get<KubeObject>(volumeRef(context, name));
  if (claim?.metadata.deletionTimestamp !== undefined) return "The old volume is still being deleted.";
  const volume = volumeOf(claim);
  // A volume that Porpoise did not create is never overwritten.
  if (volume === "filled" || volume === "foreign") return start(context, name);
  const source = await findSource(
    context.kube,
    { backup: fillsFrom },
    { cluster: context.cluster, asking: context.namespace },
  );
  const target = await targetOf(context, instance);
  if ("waitsFor" in source)
    return giveUp(context, target, `The restore would have to wait for ${source.waitsFor}.`);
  if ("failure" in source) return giveUp(context, target, source.failure);
  const way = await fillVolume(context, target, fillingFrom(context, source));
  if (way.is === "under way") return way.message;
  return way.is === "filled" ? start(context, name) : giveUp(context, target, way.why);
}

function fillingFrom(
  { cluster }: Context,
  { place, path, snapshot }: Extract<Awaited<ReturnType<typeof findSource>>, { readonly path: string }>,
): Filling {
  const { encryption } = cluster.spec.backup ?? {};
  const config: RestoreConfig = {
    store: configOf(place.place),
    path,
    data: POD_PATHS.data,
    joins: true,
    ...(encryption && { key: `${BACKUP_PATHS.key}/key` }),
    ...(snapshot && { snapshot: POD_PATHS.data }),
  };
  const doing = `Restoring ${locationOf(place.place, path)}`;
  const made = snapshot && { snapshot };
  return { command: "restore", config, place, secrets: keySecret(cluster), doing, mark: path, ...made };
}

const setRef = ({ namespace }: Context, name: string): Ref => ({
  apiVersion: "apps/v1",
  kind: "StatefulSet",
  namespace,
  name,
});

async function targetOf(context: Context, { name, group, fillsFrom }: Filled): Promise<Target> {
  const set = await context.kube.get<StatefulSet>(setRef(context, name));
  // The volume may be bound to the Job's node, so the Job must obey the instance's anti-affinity rules.
  const affinity: V1Affinity | undefined = set?.spec?.template.spec?.affinity;
  return {
    instance: name,
    cluster: memberCluster(context.cluster, { name, group }),
    job: `${name}-refill`,
    purpose: "restore",
    version: fillsFrom,
    beginWithinMs: BEGIN_MS,
    ...(affinity && { affinity }),
  };
}

/** Removes the annotation, so that the next reconciliation scales the StatefulSet up again. */
async function start(context: Context, name: string): Promise<string> {
  const ref = setRef(context, name);
  await context.kube.patch(ref, { metadata: { annotations: { [ANNOTATION.fillFrom]: null } } });
  context.applier.forget({ ...ref, metadata: { name, namespace: context.namespace } });
  return "The pod is about to start.";
}

/**
 * Deletes the partly restored volume. Kubernetes creates an empty one, and the member clones another
 * instance.
 */
async function giveUp(context: Context, target: Target, why: string): Promise<string> {
  const { kube, log, cluster, now } = context;
  const { instance, version } = target;
  await removeJob(kube, jobOf(context, target));
  const ref = volumeRef(context, instance);
  const claim = await kube.get<KubeObject>(ref);
  if (claim) await kube.delete(ref, claim.metadata.uid);
  const message = `Failed to restore ${instance} from backup ${version}: ${why} Cloning another instance instead.`;
  await recordEvents({ kube, ...(log && { log }) }, cluster, [{ reason: "CloneFailed", message }], now);
  return start(context, instance);
}
