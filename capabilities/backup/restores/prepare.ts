/**
 * Runs the Job that prepares the restored data. The Job mounts the volume of a member that keeps serving, so
 * it runs on that member's node and writes to only one directory.
 */
import type { V1Affinity } from "@kubernetes/client-node";
import { depositionOf } from "../../../api/kinds/deposed";
import type { RestoreConfig } from "../../../api/wire/backups";
import { clusterLabels, LABEL } from "../../../api/kinds/labels";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { names } from "../../../api/kinds/names";
import { POD_PATHS } from "../../../api/wire/paths";
import { parseQuantity } from "../../../api/kinds/quantity";
import { locationOf } from "../../../api/kinds/storePlace";
import { placeIn } from "../../run/otherCluster";
import { findFollowed, findNear } from "../../run/otherSite";
import {
  BACKUP_PATHS,
  COPYING,
  DEADLINE_SECONDS,
  engineJob,
  jobName,
  keySecret,
  type Job,
  type JobInput,
} from "../jobs/jobs";
import { ensureCompanions, ensureJob, grantProgress, jobRefusal, readJob, removeJob } from "../jobs/launch";
import { lookAtJob } from "../jobs/look";
import { configOf } from "../jobs/places";
import { restoreWay, type GoodResult } from "../jobs/progress";
import { mountedSnapshot, passingVolume, SNAPSHOT_PATH } from "../jobs/snapshots";
import { findSource, type Sought, type Source } from "../jobs/source";
import type { PodVolumes } from "../../cluster/pods/volumes";
import type { OwnerReference } from "../../../kube/objects";
import type { Context } from "../../run/context";
import { cloningOf, withImage, type Cloning } from "../jobs/cloning";
import { farApart } from "./apart";

/** `waitsFor` and `message` are for display only. */
export type Preparation =
  | { readonly is: "waiting"; readonly waitsFor: string }
  | {
      readonly is: "running";
      readonly message: string;
      readonly replays: boolean;
      /** The Job is blocked by something that may not resolve automatically. */
      readonly isHindered?: true;
    }
  | { readonly is: "done"; readonly restoredTo: string }
  | { readonly is: "failed"; readonly why: string };

export const restoreJobOf = (
  restore: MySQLRestore,
  namespace: string,
): Pick<JobInput, "name" | "namespace"> => ({ name: jobName(restore.metadata), namespace });

export interface Beginning {
  readonly source: Data;
  readonly at: Pick<JobInput, "name" | "namespace" | "labels">;
}

/** A backup, or a clone of another cluster. For a clone, `path` is only a description. */
type Data = Source & { readonly cloning?: Cloning };

export async function findData(
  context: Context,
  restore: MySQLRestore,
): Promise<Data | Exclude<Sought, Source>> {
  const { kube, cluster } = context;
  if (restore.spec.followed !== true)
    return findSource(kube, restore.spec, { cluster, asking: restore.metadata.namespace });
  return resolveSourceClusterClone(context);
}

/** With `spec.followed`, the restored data is a clone of the cluster that this one replicates from. */
async function resolveSourceClusterClone(context: Context): Promise<Data | Exclude<Sought, Source>> {
  const { cluster } = context;
  const writer = placeIn(depositionOf(cluster)?.by);
  if (!writer && cluster.spec.replicaOf === undefined)
    return { failure: `Cannot use spec.followed because ${context.name} is not a replica cluster.` };
  const site = await (writer ? findNear(context, writer) : findFollowed(context));
  if ("waitsFor" in site) return site;
  const cloning = cloningOf(cluster, site);
  return "config" in cloning ? { place: { place: {} }, path: `the data of ${site.name}`, cloning } : cloning;
}

/**
 * Creates the Job if it is missing, and otherwise checks it. By default the Job restores onto a member's
 * volume.
 */
export async function prepare(
  context: Context,
  restore: MySQLRestore,
  begin: (context: Context, restore: MySQLRestore, beginning: Beginning) => Promise<void> = beginBeside,
): Promise<Preparation> {
  const { kube, cluster, namespace } = context;
  const source = await findData(context, restore);
  if ("waitsFor" in source) return { is: "waiting", waitsFor: source.waitsFor };
  if ("failure" in source) return { is: "failed", why: source.failure };
  const at = { ...restoreJobOf(restore, namespace), labels: clusterLabels(cluster.metadata.name, "restore") };
  const input = { ...at, store: source.place };
  const location = source.cloning ? source.path : locationOf(source.place.place, source.path);
  const job = await readJob(kube, at);
  if (!job) {
    const refusal = await refusalOf(() => begin(context, restore, { source, at }));
    if (refusal !== undefined) return { is: "waiting", waitsFor: refusal };
    return { is: "running", message: `Restoring ${location}.`, replays: false };
  }
  return seenWay(context, job, { input, location });
}

/** Checks the Job and creates any dependencies that it still lacks. */
async function seenWay(
  context: Context,
  job: Job,
  {
    input,
    location,
  }: { readonly input: Beginning["at"] & Pick<JobInput, "store">; readonly location: string },
): Promise<Preparation> {
  const { kube, now } = context;
  const { seen, pods } = await lookAtJob<GoodResult>(kube, job, { at: input, now });
  if (seen.is === "failed") return { is: "failed", why: seen.why };
  if (seen.is === "done") {
    const { restoredTo, begunAt } = seen.result;
    return { is: "done", restoredTo: restoredTo ?? begunAt };
  }
  if (seen.is === "running") {
    if (!seen.progress) await grantProgress(kube, job, { input, pods });
    const replays = seen.progress?.phase === "replaying";
    return { is: "running", message: restoreWay(seen, location), replays };
  }
  const apart = farApart(seen.why, input.store, context);
  if (apart !== undefined) return { is: "failed", why: apart };
  await refusalOf(() => ensureCompanions(kube, job, input)); // A rejection is reported through the pod.
  await grantProgress(kube, job, { input, pods });
  const hindered = seen.isHindered === true && { isHindered: true as const };
  return { is: "running", message: restoreWay(seen, location), replays: false, ...hindered };
}

/**
 * Runs `create`, and returns a `waitsFor` phrase for an error that the user must fix. Rethrows other errors.
 */
export async function refusalOf(make: () => Promise<void>): Promise<string | undefined> {
  try {
    await make();
    return undefined;
  } catch (error) {
    const why = jobRefusal(error);
    if (why === undefined) throw error;
    return why;
  }
}

export const endPreparation = ({ kube, namespace }: Context, restore: MySQLRestore): Promise<void> =>
  removeJob(kube, restoreJobOf(restore, namespace));

/** Builds the configuration that all restore Jobs share. */
export function restoreConfigOf(
  { cluster }: Context,
  { spec: { to, skipGtids } }: MySQLRestore,
  { place, path, snapshot }: Source,
): Omit<RestoreConfig, "data"> {
  const { encryption, rateLimit } = cluster.spec.backup ?? {};
  return {
    store: configOf(place.place),
    path,
    ...(encryption && { key: `${BACKUP_PATHS.key}/key` }),
    ...(rateLimit !== undefined && { bytesPerSecond: parseQuantity(rateLimit) }),
    ...(to && { to }),
    ...(skipGtids !== undefined && { skipGtids }),
    ...(snapshot && { snapshot: SNAPSHOT_PATH }),
  };
}

/** Provides a snapshot's data through an ephemeral volume that is deleted with the Job's pod. */
export async function snapshotOfSource(
  { kube, cluster }: Context,
  { snapshot }: Source,
): Promise<PodVolumes[]> {
  if (!snapshot) return [];
  const { storageClass } = cluster.spec.storage;
  return [mountedSnapshot(await passingVolume(kube, snapshot, { name: "snapshot", storageClass }))];
}

async function beginBeside(
  context: Context,
  restore: MySQLRestore,
  { source, at }: Beginning,
): Promise<void> {
  const { cluster, settings, kube, name } = context;
  const { instance = "" } = restore.status ?? {};
  const { cloning } = source;
  const config = {
    ...(cloning?.config ?? restoreConfigOf(context, restore, source)),
    data: POD_PATHS.data,
    beside: true,
  };
  const input: JobInput = {
    ...at,
    owner: ownerFor(restore, cluster),

    command: cloning ? "clone" : "restore",
    config,
    store: source.place,
    deadlineSeconds: DEADLINE_SECONDS,
  };
  const job = engineJob(input, {
    cluster: withImage(cluster, cloning?.image),
    settings,
    resources: COPYING,
    affinity: besideInstance(name, instance),
    data: { name: "data", persistentVolumeClaim: { claimName: names.dataVolume(instance) } },
    dataPath: POD_PATHS.data,
    secrets: cloning?.secrets ?? [...keySecret(cluster), ...(await snapshotOfSource(context, source))],
  });
  await ensureJob(kube, job, input);
}

/** Pods on the same node can share a ReadWriteOnce volume. */
const besideInstance = (cluster: string, instance: string): V1Affinity => ({
  podAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: [
      {
        labelSelector: { matchLabels: { [LABEL.cluster]: cluster, [LABEL.member]: instance } },
        topologyKey: "kubernetes.io/hostname",
      },
    ],
  },
});

/**
 * An owner must be in the Job's namespace, so the cluster owns the Job of a MySQLRestore from another
 * namespace.
 */
export function ownerFor(restore: MySQLRestore, cluster: Context["cluster"]): OwnerReference {
  const isNear = restore.metadata.namespace === cluster.metadata.namespace;
  const { apiVersion, kind, metadata } = isNear ? restore : cluster;
  return { apiVersion, kind, name: metadata.name, uid: metadata.uid ?? "" };
}
