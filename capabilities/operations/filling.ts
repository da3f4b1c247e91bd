/**
 * An instance that is rebuilt from a backup: its former volume was deleted, and its StatefulSet names the
 * backup and has no pod. Here a Job fills the next volume; then the pod comes, and its agent joins with the
 * data that it finds, as a new member. What cannot be restored is copied from the others instead: an instance
 * never stays away for good. It goes on by what is there, whatever becomes of the act that asked for it.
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

/** Its pod says at once that it has ended; how far it is, is told this often. */
const PROGRESS_MS = 10_000;

/** A copy from another instance is better than to wait for a node or an image for longer. */
const BEGIN_MS = 900_000;

/** Comes after instances, and before the acts that wait for it. */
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

/** One look. @returns how far it is, as a sentence */
async function fill(context: Context, instance: Filled): Promise<string> {
  const { name, fillsFrom } = instance;
  const claim = await context.kube.get<KubeObject>(volumeRef(context, name));
  if (claim?.metadata.deletionTimestamp !== undefined) return "Waits for its former volume to go.";
  const volume = volumeOf(claim);
  // Nothing is restored over what somebody else has made.
  if (volume === "filled" || volume === "foreign") return start(context, name);
  const source = await findSource(
    context.kube,
    { backup: fillsFrom },
    { cluster: context.cluster, asking: context.namespace },
  );
  const target = await targetOf(context, instance);
  if ("waitsFor" in source) return giveUp(context, target, `it waits for ${source.waitsFor}.`);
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
    ...{ store: configOf(place.place), path, data: POD_PATHS.data, joins: true },
    ...(encryption && { key: `${BACKUP_PATHS.key}/key` }),
    ...(snapshot && { snapshot: POD_PATHS.data }),
  };
  const doing = `Restores ${locationOf(place.place, path)}`;
  const made = snapshot && { snapshot };
  return { command: "restore", config, place, secrets: keySecret(cluster), doing, mark: path, ...made };
}

const setRef = ({ namespace }: Context, name: string): Ref => ({
  ...{ apiVersion: "apps/v1", kind: "StatefulSet" },
  ...{ namespace, name },
});

async function targetOf(context: Context, { name, group, fillsFrom }: Filled): Promise<Target> {
  const set = await context.kube.get<StatefulSet>(setRef(context, name));
  // The volume may be tied to the node: not to one where another instance keeps this one's pod away.
  const affinity: V1Affinity | undefined = set?.spec?.template.spec?.affinity;
  return {
    instance: name,
    cluster: memberCluster(context.cluster, { name, group }),
    ...{ job: `${name}-refill`, purpose: "restore", version: fillsFrom },
    beginWithinMs: BEGIN_MS,
    ...(affinity && { affinity }),
  };
}

/** Its pod comes: the next run gives its StatefulSet one again. */
async function start(context: Context, name: string): Promise<string> {
  const ref = setRef(context, name);
  await context.kube.patch(ref, { metadata: { annotations: { [ANNOTATION.fillFrom]: null } } });
  context.applier.forget({ ...ref, metadata: { name, namespace: context.namespace } });
  return "Its pod is about to start.";
}

/** What is half filled goes, and Kubernetes makes the volume anew: an empty member copies from the others. */
async function giveUp(context: Context, target: Target, why: string): Promise<string> {
  const { kube, log, cluster, now } = context;
  const { instance, version } = target;
  await removeJob(kube, jobOf(context, target));
  const ref = volumeRef(context, instance);
  const claim = await kube.get<KubeObject>(ref);
  if (claim) await kube.delete(ref, claim.metadata.uid);
  const message = `${instance} is not restored from ${version}: ${why} It copies from another instance.`;
  await recordEvents({ kube, ...(log && { log }) }, cluster, [{ reason: "CloneFailed", message }], now);
  return start(context, instance);
}
