/**
 * Runs the Job that prepares the restored data. The Job mounts the volume of a member that keeps serving, so
 * it runs on that member's node and writes to only one directory.
 */
import type { V1Affinity } from "@kubernetes/client-node";
import { readForcedDemotion } from "../../../api/kinds/deposed";
import { buildClusterLabels, LABEL } from "../../../api/kinds/labels";
import { INSTANCES_GROUP } from "../../../api/kinds/members";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { resourceNames } from "../../../api/kinds/names";
import { POD_PATHS } from "../../../api/wire/paths";
import type { PartialRestoreRetry } from "../../../api/wire/restore";
import { deriveRestoreId } from "../../../api/wire/stagingDatabases";
import { formatStoreUrl } from "../../../api/kinds/storeLocation";
import { parseNamespacedClusterName } from "../../core/lookups/siteClients";
import { findReplicationSourceCluster, findLocalSourceCluster } from "../../core/lookups/sourceCluster";
import {
  RESTORE_JOB_RESOURCES,
  RESTORE_JOB_DEADLINE_SECONDS,
  buildMysqldJob,
  buildJobName,
  mountBackupEncryptionKey,
  type Job,
  type BackupJobInput,
} from "../jobs/jobs";
import {
  ensureJobDependencies,
  ensureJob,
  grantProgressReporting,
  readJob,
  removeJob,
  renewJobSecrets,
} from "../jobs/launch";
import { requestArchiveUpload } from "../jobs/uploadRequest";
import { extendJobDeadline } from "../jobs/deadline";
import { scaleJobLimits } from "../jobs/resources";
import { observeJob, type JobObservation } from "../jobs/observe";
import { buildRestoreJobConfig, catchJobRejection, getRestoreJobOwner } from "../jobs/restoreJob";
import { describeRestoreProgress, type SuccessfulJobResult } from "../jobs/progress";
import { mountSnapshotVolume, buildEphemeralSnapshotVolume } from "../jobs/snapshots";
import {
  resolveRestoreSource,
  type RestoreSourceLookup,
  type ResolvedRestoreSource,
} from "../jobs/restoreSource";
import { resolveClusterForMember } from "../../core/cluster/cluster";
import type { PodVolumes } from "../../core/cluster/pods/volumes";
import type { ReconcileContext } from "../../core/reconciler/context";
import { findOutdatedImage, planCloneJob, overrideClusterImage, type CloneJobPlan } from "../jobs/cloning";
import { findPodOwnedByJob } from "../jobs/jobState";
import { appendRemedy, isPodSchedulable } from "../jobs/podBlockers";
import { listRestoredNames } from "../../../api/plan/restoreScope";
import type { Pod } from "../../../lib/kube/objects";
import { classifyJobFailure, describeInterruption, MAX_INTERRUPTIONS } from "../jobs/interruption";
import {
  getScratchClaimRef,
  isClaimDoomed,
  passScratchClaimToJob,
  readScratchClaim,
  setScratchClaimOwner,
} from "./scratchClaim";
import { findVolumeNodeConflict } from "./volumeNodeConflict";

/** Allows for a node that reboots, or for an autoscaler to add one in the volume's zone. */
const SCRATCH_SCHEDULING_TIMEOUT_MS = 180_000;

/** `waitsFor` and `message` are for display only. */
export type RestorePreparationState =
  | { readonly kind: "waiting"; readonly waitsFor: string; readonly isForVolumeDeletion?: true }
  | {
      readonly kind: "running";
      readonly message: string;
      readonly isReplaying: boolean;
      /** The Job is blocked by something that may not resolve automatically. */
      readonly isBlocked?: true;
      /** The Job has just been removed, so that another one takes its place. */
      readonly isInterrupted?: true;
    }
  | ({ readonly kind: "done"; readonly restoredTo: string } & Pick<
      SuccessfulJobResult,
      "warnings" | "isSwappedIn"
    >)
  /** Only a selective Job ends like this. */
  | ({ readonly kind: "retry" } & PartialRestoreRetry)
  | { readonly kind: "failed"; readonly cause: string };

export const getRestoreJobRef = (
  restore: MySQLRestore,
  namespace: string,
): Pick<BackupJobInput, "name" | "namespace"> => ({ name: buildJobName(restore.metadata), namespace });

export interface RestoreJobRequest {
  readonly source: RestoreData;
  readonly jobRef: Pick<BackupJobInput, "name" | "namespace" | "labels">;
}

/** A backup, or a clone of another cluster. For a clone, `path` is only a description. */
type RestoreData = ResolvedRestoreSource & { readonly clonePlan?: CloneJobPlan };

export async function resolveRestoreData(
  context: ReconcileContext,
  restore: MySQLRestore,
): Promise<RestoreData | Exclude<RestoreSourceLookup, ResolvedRestoreSource>> {
  const { kube, cluster } = context;
  if (restore.spec.followed !== true)
    return resolveRestoreSource(kube, restore.spec, { cluster, backupNamespace: restore.metadata.namespace });
  return resolveSourceClusterClone(context);
}

/** With `spec.followed`, the restored data is a clone of the cluster that this one replicates from. */
async function resolveSourceClusterClone(
  context: ReconcileContext,
): Promise<RestoreData | Exclude<RestoreSourceLookup, ResolvedRestoreSource>> {
  const { cluster } = context;
  const writer = parseNamespacedClusterName(readForcedDemotion(cluster)?.writerName);
  if (!writer && cluster.spec.replicaOf === undefined)
    return { failure: `Cannot use spec.followed because ${context.name} is not a replica cluster.` };
  const site = await (writer
    ? findLocalSourceCluster(context, writer)
    : findReplicationSourceCluster(context));
  if ("waitsFor" in site) return site;
  const clonePlan = planCloneJob(cluster, site);
  return "config" in clonePlan
    ? { resolvedStore: { location: {} }, path: `the data of ${site.name}`, clonePlan }
    : clonePlan;
}

/**
 * Creates the Job if it is missing, and otherwise checks it. By default the Job restores onto a member's
 * volume.
 */
export async function prepareRestoredData(
  context: ReconcileContext,
  restore: MySQLRestore,
  createJob: (
    context: ReconcileContext,
    restore: MySQLRestore,
    request: RestoreJobRequest,
  ) => Promise<void> = createJobOnMemberVolume,
): Promise<RestorePreparationState> {
  const { kube, cluster, namespace } = context;
  const source = await resolveRestoreData(context, restore);
  if ("waitsFor" in source) return { kind: "waiting", waitsFor: source.waitsFor };
  if ("failure" in source) return { kind: "failed", cause: source.failure };
  const labels = buildClusterLabels(cluster.metadata.name, "restore");
  const jobRef = { ...getRestoreJobRef(restore, namespace), labels };
  const input = { ...jobRef, store: source.resolvedStore };
  const location = source.clonePlan
    ? source.path
    : formatStoreUrl(source.resolvedStore.location, source.path);
  const job = await readJob(kube, jobRef);
  if (!job) {
    const waiting = await startJob(context, jobRef, () => createJob(context, restore, { source, jobRef }));
    return waiting ?? { kind: "running", message: `Restoring ${location}.`, isReplaying: false };
  }
  const observed = await observeJob<JobResult>(kube, job, { jobRef: input, now: context.now });
  return (
    (await replaceInterruptedJob(context, restore, job, observed)) ??
    monitorJob(context, { job, input, location }, observed)
  );
}

/** @returns undefined once the Job is created */
async function startJob(
  { kube }: ReconcileContext,
  jobRef: RestoreJobRequest["jobRef"],
  create: () => Promise<void>,
): Promise<RestorePreparationState | undefined> {
  const [claim, { name }] = [await readScratchClaim(kube, jobRef), getScratchClaimRef(jobRef)];
  if (claim && isClaimDoomed(claim))
    return {
      kind: "waiting",
      waitsFor: `volume ${name} of the previous Job to be deleted`,
      isForVolumeDeletion: true,
    };
  const refusal = await catchJobRejection(create);
  if (refusal === undefined) return undefined;
  return { kind: "waiting", waitsFor: refusal.includes(name) ? appendRemedy(refusal) : refusal };
}

/** @returns undefined unless the Job was stopped from outside, or cannot reach the volume of its predecessor */
async function replaceInterruptedJob(
  context: ReconcileContext,
  restore: MySQLRestore,
  job: Job,
  { jobState, pods }: JobObservation<JobResult>,
): Promise<RestorePreparationState | undefined> {
  const { kube, now, cluster, namespace } = context;
  const { interruptions = 0 } = restore.status ?? {};
  if (interruptions >= MAX_INTERRUPTIONS) return undefined;
  const [jobRef, pod] = [getRestoreJobRef(restore, namespace), findPodOwnedByJob(job, pods)];
  const running = { kind: "running", isReplaying: false } as const;
  if (jobState.kind !== "failed") {
    if (interruptions === 0 || !(await isScratchOutOfReach(context, job, pod))) return undefined;
    await removeRestoreJob(context, restore);
    const message =
      "No node can run the Job with the volume of the interrupted Job. Starting again on a new volume.";
    return { ...running, message, isInterrupted: true };
  }
  const failure = classifyJobFailure(job, pod, now);
  if (failure === "failed") return undefined;
  if (failure === "stopping") return { ...running, message: `${jobState.cause} Waiting for it to stop.` };
  await setScratchClaimOwner(kube, jobRef, getRestoreJobOwner(restore, cluster));
  await removeJob(kube, jobRef);
  return { ...running, message: describeInterruption(jobState.cause), isInterrupted: true };
}

/** The volume may be tied to a node that has been drained. */
async function isScratchOutOfReach(
  { kube, now }: ReconcileContext,
  job: Job,
  pod: Pod | undefined,
): Promise<boolean> {
  const { name, namespace = "", creationTimestamp = "" } = job.metadata;
  if (
    !pod ||
    isPodSchedulable(pod) ||
    now.getTime() - Date.parse(creationTimestamp) < SCRATCH_SCHEDULING_TIMEOUT_MS
  )
    return false;
  return (await readScratchClaim(kube, { name, namespace }))?.status?.phase === "Bound";
}

type JobResult = SuccessfulJobResult | PartialRestoreRetry;

interface StartedJob {
  readonly job: Job;
  readonly input: RestoreJobRequest["jobRef"] & Pick<BackupJobInput, "store">;
  readonly location: string;
}

async function monitorJob(
  context: ReconcileContext,
  { job, input, location }: StartedJob,
  { jobState, pods }: JobObservation<JobResult>,
): Promise<RestorePreparationState> {
  const { kube } = context;
  if (jobState.kind === "failed") {
    const { cause, differences } = jobState;
    const advice =
      differences &&
      ` To use this data anyway, restore again with spec.acceptDifferences: [${differences.join(", ")}] (--accept-differences=${differences.join(",")}).`;
    return { kind: "failed", cause: `${cause}${advice ?? ""}` };
  }
  if (jobState.kind === "done") {
    if ("retry" in jobState.result) return { kind: "retry", retry: jobState.result.retry };
    const { restoredTo, dataAt, begunAt, warnings, isSwappedIn } = jobState.result;
    return { kind: "done", restoredTo: restoredTo ?? dataAt ?? begunAt, warnings, isSwappedIn };
  }
  await passScratchClaimToJob(kube, job, findPodOwnedByJob(job, pods));
  if (jobState.kind === "running") {
    if (!jobState.progress) await grantProgressReporting(kube, job, { input, pods });
    await extendJobDeadline(context, job, jobState);
    await renewJobSecrets(kube, job, input.store);
    const isReplaying = jobState.progress?.phase === "replaying";
    return { kind: "running", message: describeRestoreProgress(jobState, location), isReplaying };
  }
  const conflict = pods.every(isPodSchedulable)
    ? undefined
    : await findVolumeNodeConflict(context, job, input.store);
  if (conflict !== undefined) return { kind: "failed", cause: conflict };
  await catchJobRejection(() => ensureJobDependencies(kube, job, input)); // A rejection is reported through the pod.
  await grantProgressReporting(kube, job, { input, pods });
  const blocked = jobState.isBlocked === true && { isBlocked: true as const };
  const message = describeRestoreProgress(jobState, location);
  return { kind: "running", message, isReplaying: false, ...blocked };
}

/** Also deletes the Job's temporary volume, which has another owner until the Job's pod is scheduled. */
export async function removeRestoreJob(
  { kube, namespace }: Pick<ReconcileContext, "kube" | "namespace">,
  restore: MySQLRestore,
): Promise<void> {
  const jobRef = getRestoreJobRef(restore, namespace);
  if (listRestoredNames(restore.spec)) await kube.delete(getScratchClaimRef(jobRef));
  await removeJob(kube, jobRef);
}

/** Provides a snapshot's data through an ephemeral volume that is deleted with the Job's pod. */
export async function mountRestoreSourceSnapshot(
  { kube, cluster }: ReconcileContext,
  { snapshot }: ResolvedRestoreSource,
): Promise<PodVolumes[]> {
  if (!snapshot) return [];
  const { storageClass } = cluster.spec.storage;
  const volume = await buildEphemeralSnapshotVolume(kube, snapshot, { name: "snapshot", storageClass });
  return [mountSnapshotVolume(volume)];
}

async function createJobOnMemberVolume(
  context: ReconcileContext,
  restore: MySQLRestore,
  { source, jobRef }: RestoreJobRequest,
): Promise<void> {
  const { cluster, settings, kube, name } = context;
  const { instance = "" } = restore.status ?? {};
  const { clonePlan } = source;
  const { acceptDifferences } = restore.spec;
  const config = {
    ...(clonePlan
      ? { ...clonePlan.config, ...(acceptDifferences && { acceptDifferences }) }
      : buildRestoreJobConfig(context, restore, source)),
    ...(await requestArchiveUpload(context, { to: restore.spec.to, path: source.path })),
    data: POD_PATHS.data,
    beside: true,
    id: deriveRestoreId(restore.metadata.uid ?? ""),
  };
  const input: BackupJobInput = {
    ...jobRef,
    owner: getRestoreJobOwner(restore, cluster),
    command: clonePlan ? "clone" : "restore",
    config,
    store: source.resolvedStore,
    deadlineSeconds: RESTORE_JOB_DEADLINE_SECONDS,
  };
  const member = resolveClusterForMember(cluster, { name: instance, group: INSTANCES_GROUP });
  const job = buildMysqldJob(input, {
    // A later series would convert the data, and the instance could then not open it.
    cluster: overrideClusterImage(member, findOutdatedImage(context, instance) ?? clonePlan?.image),
    settings,
    // Only a replay can use more than the defaults.
    resources: restore.spec.to ? scaleJobLimits(RESTORE_JOB_RESOURCES, cluster) : RESTORE_JOB_RESOURCES,
    memberPlacement: { affinity: buildInstanceAffinity(name, instance) },
    dataVolume: { name: "data", persistentVolumeClaim: { claimName: resourceNames.dataVolume(instance) } },
    dataPath: POD_PATHS.data,
    secrets: clonePlan?.secrets ?? [
      ...mountBackupEncryptionKey(cluster),
      ...(await mountRestoreSourceSnapshot(context, source)),
    ],
  });
  await ensureJob(kube, job, input);
}

/** Pods on the same node can share a ReadWriteOnce volume. */
const buildInstanceAffinity = (cluster: string, instance: string): V1Affinity => ({
  podAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: [
      {
        labelSelector: { matchLabels: { [LABEL.cluster]: cluster, [LABEL.member]: instance } },
        topologyKey: "kubernetes.io/hostname",
      },
    ],
  },
});
