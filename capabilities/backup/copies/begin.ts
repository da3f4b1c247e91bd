/** Starts a backup: resolves its store and source, records its location, and creates the Job. */
import { backupPath, type DumpConfig } from "../../../api/wire/backups";
import { ANNOTATION, clusterLabels } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { instanceHost } from "../../../api/kinds/names";
import { parseDurationMs } from "../../../api/kinds/duration";
import { parseQuantity } from "../../../api/kinds/quantity";
import { locationOf, type NamedStore } from "../../../api/kinds/storePlace";
import type { Cluster } from "../../cluster/cluster";
import type { OwnerReference } from "../../../kube/objects";
import { recordEvent, writeRecord } from "../../records/store";
import type { Context } from "../../run/context";
import { ensureFullStop } from "../jobs/progress";
import type { BackupStore } from "./kind";
import {
  BACKUP_PATHS,
  BACKING_UP,
  engineJob,
  jobName,
  keySecret,
  sourceSecrets,
  type JobInput,
} from "../jobs/jobs";
import { podOfJobs } from "../jobs/awayFrom";
import { ensureJob, jobRefusal } from "../jobs/launch";
import { configOf, findPlace, type FoundPlace } from "../jobs/places";
import { storeFor } from "../jobs/source";
import { awaitedExchange, isPresent } from "./exchanged";
import { begun, copiedInstead, methodOf, waiting } from "./record";
import { findScratchClass, isMeasuring, scratchVolume } from "../jobs/scratch";
import { passingVolume, snapshotRef, type FoundSnapshot, type VolumeSnapshot } from "../jobs/snapshots";
import {
  awaitedArchive,
  claimIn,
  classFor,
  classText,
  knownRefusal,
  noSnapshots,
  removeSnapshot,
  snapshotOf,
  takeSnapshot,
  wayOf,
} from "./snapshot";
import type { NoSnapshots } from "../../run/observedBackups";
import { chooseSource, sameSource, type Source } from "./source";

/** Limits how long a hung backup can block the backups queued behind it. */
const DEADLINE = "24h";

/** How long a backup waits for the source's agent to measure its data size. */
const MEASURED_MS = 60_000;

export function deadlineMs({ spec }: MySQLBackup, cluster?: Cluster): number {
  return parseDurationMs(spec.deadline ?? cluster?.spec.backup?.job?.deadline ?? DEADLINE);
}

/** The Job runs in the cluster's namespace, because it needs the cluster's Secrets. */
export function jobOf(
  backup: Pick<MySQLBackup, "metadata">,
  namespace: string,
): Pick<JobInput, "name" | "namespace"> {
  return { name: jobName(backup.metadata), namespace };
}

/**
 * An owner must be in the Job's namespace, so the cluster owns the Job of a MySQLBackup from another
 * namespace.
 */
export function ownerFor({ apiVersion, kind, metadata }: MySQLBackup, cluster: Cluster): OwnerReference {
  const own = metadata.namespace === cluster.metadata.namespace;
  const owner = own ? { apiVersion, kind, metadata } : cluster;
  const { name, uid = "" } = owner.metadata;
  return { apiVersion: owner.apiVersion, kind: owner.kind, name, uid };
}

/**
 * `backup` is the updated object, if its status was written. A `refusal` means that the backup can never
 * start.
 */
export type Begun =
  | "begun"
  | { readonly waitsFor: string; readonly backup?: MySQLBackup }
  | { readonly refusal: string };

/** Calls `remember` on finding that the storage cannot snapshot a volume in use. */
export async function begin(
  context: Context,
  store: BackupStore,
  backup: MySQLBackup,
  remember: (found: NoSnapshots) => void,
): Promise<Begun> {
  const found = await findWay(context, backup);
  if ("waitsFor" in found) return found;
  return methodOf(backup) === "snapshot"
    ? beginSnapshot({ context, store, found, remember }, backup)
    : beginCopy({ context, store, found }, backup);
}

interface Beginning {
  readonly context: Context;
  readonly store: BackupStore;
  readonly found: BackupRoute;
}

interface Snapshotting extends Beginning {
  readonly remember: (found: NoSnapshots) => void;
}

async function beginCopy({ context, store, found }: Beginning, backup: MySQLBackup): Promise<Begun> {
  const { kube, now, clusterId } = context;
  const { place, named, source } = found;
  const path = pathOf(backup, clusterId, now);
  const location = locationOf(place.place, path);
  const status = begun(backup, { path, location, store: named, source: source.name }, now);
  const written = await writeRecord(store, backup, status);
  const input = inputOf(context, written, { place, source, path });
  try {
    const storageClass = await findScratchClass(kube, context.cluster);
    await ensureJob(
      kube,
      copyJob(context, input, { source, ...(storageClass !== undefined && { storageClass }) }),
      input,
    );
  } catch (error) {
    const waitsFor = jobRefusal(error);
    if (waitsFor === undefined) throw error;
    return { waitsFor, backup: written };
  }
  const message = `Backing up ${source.name} to ${location}.`;
  if (backup.status?.path === undefined) await recordEvent(store, written, "Started", message);
  return "begun";
}

/** Runs on each reconcile until the snapshot is ready, and then creates the verification Job. */
async function beginSnapshot(way: Snapshotting, backup: MySQLBackup): Promise<Begun> {
  const { context, store } = way;
  const { kube, namespace, now } = context;
  const taken =
    backup.status?.snapshot === undefined
      ? undefined
      : await kube.get<VolumeSnapshot>(snapshotRef(namespace, snapshotOf(backup)));
  if (!taken) return askForSnapshot(way, backup);
  const stands = wayOf(taken, now);
  if (stands.is === "ready") return proveSnapshot(way, backup, stands.snapshot);
  if (stands.is === "refused") {
    const { storageClassName } = (await claimIn(context, backup.status?.source ?? ""))?.spec ?? {};
    const why = stands.ofClass
      ? `${classText(storageClassName)} cannot snapshot a volume in use: ${stands.why}`
      : `The snapshot failed: ${stands.why}`;
    if (stands.ofClass) way.remember(noSnapshots(storageClassName, now));
    return copyInstead(way, backup, why);
  }
  await writeRecord(store, backup, waiting(backup, stands.waitsFor, now));
  return "begun";
}

/** Records the snapshot's name before creating it, so that a restarted controller can find it. */
async function askForSnapshot(way: Beginning, backup: MySQLBackup): Promise<Begun> {
  const { context, store } = way;
  const { cluster, clusterId, now } = context;
  const { place, named, source } = way.found;
  const claim = await claimIn(context, source.name);
  if (!claim)
    return {
      refusal: `spec.method: ${source.name} has no PersistentVolumeClaim to snapshot; got snapshot. Use clone.`,
    };
  const { storageClassName } = claim.spec ?? {};
  const known = knownRefusal(cluster.status?.backup?.noSnapshots, storageClassName, now);
  if (known !== undefined) return copyInstead(way, backup, known);
  const found = await classFor(context.kube, claim);
  if ("refusal" in found) return found;
  const waitsFor = awaitedArchive(cluster, backup, { store: named.name, now });
  if (waitsFor !== undefined) return { waitsFor };
  const path = pathOf(backup, clusterId, now);
  const about = { path, location: locationOf(place.place, path), store: named, source: source.name };
  const written = await writeRecord(
    store,
    backup,
    begun(backup, { ...about, snapshot: snapshotOf(backup) }, now),
  );
  await takeSnapshot(context, written, { claim, instance: source.name, snapshotClass: found.name });
  if (backup.status?.path === undefined)
    await recordEvent(
      store,
      written,
      "Started",
      `Creating VolumeSnapshot ${snapshotOf(backup)} of ${source.name}.`,
    );
  return "begun";
}

async function copyInstead(way: Beginning, backup: MySQLBackup, why: string): Promise<Begun> {
  const { context, store } = way;
  await removeSnapshot(context.kube, backup, context.namespace);
  const written = await writeRecord(store, backup, copiedInstead(backup, why));
  await recordEvent(store, written, "Refused", `${ensureFullStop(why)} Falling back to method clone.`);
  return beginCopy(way, written);
}

/**
 * Creates the Job that starts mysqld on a volume created from the snapshot and writes the manifest to the
 * store.
 */
async function proveSnapshot(
  { context, found }: Beginning,
  backup: MySQLBackup,
  snapshot: FoundSnapshot,
): Promise<Begun> {
  const { kube, cluster, settings, name } = context;
  const { path = "", source: instance = "" } = backup.status ?? {};
  // The binary logs of the snapshotted instance are the best record of what the snapshot contains.
  const source = sameSource(context.observed.instances ?? [], instance) ?? found.source;
  const input = inputOf(context, backup, { ...found, source, path });
  const config = { ...input.config, snapshot: snapshot.name, takenOf: instance };
  const { storageClassName } = (await claimIn(context, instance))?.spec ?? {};
  const job = engineJob(
    { ...input, config },
    {
      cluster,
      settings,
      resources: BACKING_UP,
      ...podOfJobs(cluster),
      data: await passingVolume(kube, snapshot, { name: "scratch", storageClass: storageClassName }),
      dataPath: BACKUP_PATHS.scratch,
      secrets: [...sourceSecrets(name), ...keySecret(cluster)],
    },
  );
  try {
    await ensureJob(kube, job, input);
  } catch (error) {
    const waitsFor = jobRefusal(error);
    if (waitsFor === undefined) throw error;
    return { waitsFor };
  }
  return "begun";
}

interface BackupRoute {
  readonly named: NamedStore;
  readonly place: FoundPlace;
  readonly source: Source;
}

async function findWay(
  { cluster, kube, namespace, observed, clusterId, now }: Context,
  { spec, metadata }: MySQLBackup,
): Promise<BackupRoute | { readonly waitsFor: string }> {
  const { instances = [], exchange } = observed;
  const named = storeFor(cluster, spec.store);
  if ("waitsFor" in named) return named;
  const place = await findPlace(kube, named, namespace);
  if ("waitsFor" in place) return place;
  const awaited = awaitedExchange({ clusterId, ...(exchange && { exchange }) }, instances);
  if (awaited !== undefined) return { waitsFor: awaited };
  const source = chooseSource(cluster, instances, spec.from);
  if ("waitsFor" in source) return source;
  const instance = instances.find(({ name }) => name === source.name);
  const ageMs = now.getTime() - Date.parse(metadata.creationTimestamp ?? "");
  if (instance && ageMs < MEASURED_MS && isMeasuring(cluster, instance))
    return { waitsFor: `${source.name} to measure its data size` };
  return { named, place, source };
}

/** A backup whose Job was never created or observed keeps its path, because any data there belongs to it. */
function pathOf(backup: MySQLBackup, clusterId: string, now: Date): string {
  const { path = "" } = backup.status ?? {};
  if (isPresent(path, clusterId)) return path;
  return backupPath(clusterId, now, backup.metadata.uid ?? "", methodOf(backup));
}

const COMMANDS = { clone: "backup", dump: "dump", snapshot: "snapshot" } as const;

interface BackupInputs {
  readonly place: FoundPlace;
  readonly source: Source;
  readonly path: string;
}

function inputOf(context: Context, backup: MySQLBackup, { place, source, path }: BackupInputs): JobInput {
  const { cluster, name: c, namespace, clusterId } = context;
  const { rateLimit, encryption, compression, parallel = 1 } = cluster.spec.backup ?? {};
  const { name: instance, serves, port } = source;
  const { databases } = backup.spec;
  const config: DumpConfig = {
    store: configOf(place.place),
    ...(encryption && { key: `${BACKUP_PATHS.key}/key` }),
    ...(rateLimit !== undefined && { bytesPerSecond: parseQuantity(rateLimit) }),
    ...(parallel > 1 && { parallel }),
    cluster: c,
    namespace,
    clusterId,
    backup: backup.metadata.name,
    path,
    source: { instance, host: instanceHost(c, instance, namespace), port, serves },
    account: BACKUP_PATHS.account,
    tls: BACKUP_PATHS.tls,
    scratch: BACKUP_PATHS.scratch,
    ...(databases && { databases }),
    ...(compression === "none" && { compression }),
  };
  return {
    ...jobOf(backup, namespace),
    labels: clusterLabels(c, "backup"),
    annotations: {
      [ANNOTATION.source]: source.pod,
      [ANNOTATION.generation]: String(cluster.metadata.generation),
    },
    owner: ownerFor(backup, cluster),
    command: COMMANDS[methodOf(backup)],
    config,
    store: place,
    deadlineSeconds: Math.ceil(deadlineMs(backup, cluster) / 1_000),
  };
}

function copyJob(
  { cluster, settings, name, observed }: Context,
  input: JobInput,
  { source, storageClass }: { readonly source: Source; readonly storageClass?: string },
) {
  const instance = observed.instances?.find((one) => one.name === source.name);
  return engineJob(input, {
    cluster,
    settings,
    resources: BACKING_UP,
    ...podOfJobs(cluster),
    data: scratchVolume(cluster, instance, storageClass),
    dataPath: BACKUP_PATHS.scratch,
    secrets: [...sourceSecrets(name), ...keySecret(cluster)],
  });
}
