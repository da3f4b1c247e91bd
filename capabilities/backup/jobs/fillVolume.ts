/**
 * Runs a Job that fills the data volume of an instance that has no pod yet. The claim is created as the
 * StatefulSet would create it, and records the progress so that a restarted controller can resume.
 */
import type { V1Affinity } from "@kubernetes/client-node";
import { ANNOTATION, clusterLabels, LABEL } from "../../../api/kinds/labels";
import { names } from "../../../api/kinds/names";
import { POD_PATHS } from "../../../api/wire/paths";
import type { Cluster } from "../../cluster/cluster";
import { dataClaim } from "../../cluster/dataClaim";
import { limited, resources } from "../../cluster/pods/resources";
import { recordEvents } from "../../../kube/events";
import { ownerOf, type KubeObject, type Ref } from "../../../kube/objects";
import type { Context } from "../../run/context";
import { withImage } from "./cloning";
import { DEADLINE_SECONDS, engineJob, jobName, type EngineInput, type Job, type JobInput } from "./jobs";
import { ensureCompanions, ensureJob, grantProgress, readJob, removeJob } from "./launch";
import { lookAtJob } from "./look";
import type { FoundPlace } from "./places";
import { jobWay, type GoodResult } from "./progress";
import { claimOf, type FoundSnapshot } from "./snapshots";

export interface Filling {
  readonly command: JobInput["command"];
  readonly config: object;
  readonly place: FoundPlace;
  /** The volume is created from this snapshot, so the Job only has to start mysqld on the data. */
  readonly snapshot?: FoundSnapshot;
  /** Volumes that the Job reads in addition to its store. */
  readonly secrets: EngineInput["secrets"];
  /** The MySQL image, if it differs from the cluster's. */
  readonly image?: string;
  /** Describes the activity, without a full stop: `Restoring s3://…`. */
  readonly doing: string;
  /** The annotation value that identifies the contents of the filled volume. */
  readonly mark: string;
  /** Describes the result. `message` becomes an event, and `note` is stored on the claim. */
  readonly outcome?: (result: GoodResult) => { readonly message: string; readonly note: string };
}

/** The volume to fill and the Job that fills it. */
export interface Target {
  readonly instance: string;
  /** The cluster with the resources and storage of the instance's group. */
  readonly cluster: Cluster;
  /** The volume may be bound to the Job's node, so the Job must run where the instance can. */
  readonly affinity?: V1Affinity;
  /** `job` is the prefix of the Job's name, and `purpose` is its component label. */
  readonly job: string;
  readonly purpose: string;
  /** Stored in an annotation on the Job. */
  readonly version: string;
  /**
   * Fails a Job that has not started within this time. For callers that have a fallback; unlimited by
   * default.
   */
  readonly beginWithinMs?: number;
}

export type FillProgress =
  | { readonly is: "filled" }
  /** `isHindered` means that the pod is blocked by something that may not resolve automatically. */
  | { readonly is: "under way"; readonly message: string; readonly isHindered?: true }
  /** `version` is the target's version when the Job was created. */
  | { readonly is: "failed"; readonly why: string; readonly job: string; readonly version?: string };

const BEGUN = "begun";

/**
 * "none" means that there is no claim, "foreign" that this module did not create it, and "begun" that it is
 * partly filled.
 */
export type Volume = "none" | "foreign" | "begun" | "filled";

export const volumeRef = ({ namespace }: Pick<Context, "namespace">, instance: string): Ref => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  namespace,
  name: names.dataVolume(instance),
});

export function volumeOf(claim: KubeObject | undefined): Volume {
  if (!claim) return "none";
  const mark = claim.metadata.annotations?.[ANNOTATION.restored];
  if (mark === undefined) return "foreign";
  return mark === BEGUN ? "begun" : "filled";
}

type JobIdentity = Pick<JobInput, "name" | "namespace" | "labels">;

export const jobOf = ({ cluster, name, namespace }: Context, { job, purpose }: Target): JobIdentity => ({
  name: jobName({ name: job, uid: cluster.metadata.uid }),
  namespace,
  labels: clusterLabels(name, purpose),
});

/** Creates the Job or checks it once. Call this only for a volume whose state is "none" or "begun". */
export async function fillVolume(context: Context, target: Target, filling: Filling): Promise<FillProgress> {
  const job = await readJob(context.kube, jobOf(context, target));
  return job ? followJob(context, { target, filling, job }) : beginJob(context, target, filling);
}

async function beginJob(context: Context, target: Target, filling: Filling): Promise<FillProgress> {
  const { settings, kube, log, now, name } = context;
  const { instance, cluster, affinity } = target;
  const made = claimFor(cluster, filling);
  const own = { ...made.metadata?.labels, [LABEL.cluster]: name, [LABEL.member]: instance };
  const { apiVersion, kind, ...claim } = volumeRef(context, instance);
  const marked = { ...claim, labels: own, annotations: { [ANNOTATION.restored]: BEGUN } };
  // A deleted claim stays until the failed Job's pod is gone. A Job created now would never get a volume.
  const existing = await kube.get<KubeObject>(volumeRef(context, instance));
  if (existing?.metadata.deletionTimestamp !== undefined)
    return { is: "under way", message: `Waiting for volume ${claim.name} to be deleted.` };
  await kube.create({ ...made, apiVersion, kind, metadata: marked });
  const { command, config, place: store, doing } = filling;
  const input: JobInput = {
    ...jobOf(context, target),
    annotations: { [ANNOTATION.generation]: target.version },
    owner: { ...ownerOf(context.cluster), controller: false, blockOwnerDeletion: false },
    command,
    config,
    store,
    deadlineSeconds: DEADLINE_SECONDS,
  };
  const job = engineJob(input, {
    cluster: withImage(cluster, filling.image),
    settings,
    // The volume's node must also have capacity for the instance.
    resources: limited(resources(cluster)),
    ...(affinity && { affinity }),
    data: { name: "data", persistentVolumeClaim: { claimName: claim.name } },
    dataPath: POD_PATHS.data,
    secrets: filling.secrets,
  });
  await ensureJob(kube, job, input);
  const message = `${doing} (target volume: ${claim.name}).`;
  await recordEvents({ kube, ...(log && { log }) }, context.cluster, [{ reason: "Started", message }], now);
  return { is: "under way", message };
}

function claimFor(cluster: Cluster, { snapshot }: Filling): ReturnType<typeof dataClaim> {
  const made = dataClaim(cluster);
  return snapshot && made.spec ? { ...made, spec: claimOf(snapshot, made.spec) } : made;
}

interface Following {
  readonly target: Target;
  readonly filling: Filling;
  readonly job: Job;
}

async function followJob(context: Context, { target, filling, job }: Following): Promise<FillProgress> {
  const { kube } = context;
  const at = jobOf(context, target);
  const { seen, pods } = await lookAtJob<GoodResult>(kube, job, { at, now: context.now });
  if (seen.is === "done") {
    await noteEnd(context, { target, filling }, seen.result);
    await removeJob(kube, at);
    return { is: "filled" };
  }
  if (seen.is === "failed") {
    // The failed Job may have modified the data, so the retry gets a new volume from the snapshot.
    if (filling.snapshot) await removeBegun(context, target.instance);
    return failedBy(job, seen.why);
  }
  const sinceMs = Date.parse(job.metadata.creationTimestamp ?? "") || context.now.getTime();
  if (seen.is === "waiting" && context.now.getTime() - sinceMs > (target.beginWithinMs ?? Infinity))
    return {
      is: "failed",
      why: `The Job timed out before starting, while waiting for ${seen.why}.`,
      job: at.name,
    };
  const input = { ...at, store: filling.place };
  if (seen.is === "waiting") await ensureCompanions(kube, job, input);
  if (seen.is === "waiting" || !seen.progress) await grantProgress(kube, job, { input, pods });
  return underWay(seen, filling.doing);
}

function failedBy({ metadata }: Job, why: string): FillProgress {
  const version = metadata.annotations?.[ANNOTATION.generation];
  return { is: "failed", why, job: metadata.name, ...(version !== undefined && { version }) };
}

/** Deletes only a claim that this module created and that no instance has used. */
async function removeBegun(context: Context, instance: string): Promise<void> {
  const claim = await context.kube.get<KubeObject>(volumeRef(context, instance));
  if (claim && volumeOf(claim) === "begun")
    await context.kube.delete(volumeRef(context, instance), claim.metadata.uid);
}

const underWay = (seen: Parameters<typeof jobWay>[0], doing: string): FillProgress => ({
  is: "under way",
  message: jobWay(seen, doing),
  ...(seen.is === "waiting" && seen.isHindered && { isHindered: true }),
});

/** Marks the claim before anything else, so that a filled volume is never filled again. */
async function noteEnd(
  context: Context,
  { target, filling }: Pick<Following, "target" | "filling">,
  result: GoodResult,
): Promise<void> {
  const { kube, log, cluster, now } = context;
  const outcome = filling.outcome?.(result);
  const annotations = {
    [ANNOTATION.restored]: filling.mark,
    ...(outcome && { [ANNOTATION.restoredData]: outcome.note }),
  };
  await kube.patch(volumeRef(context, target.instance), { metadata: { annotations } });
  if (!outcome) return;
  const event = { reason: "Succeeded", message: outcome.message } as const;
  await recordEvents({ kube, ...(log && { log }) }, cluster, [event], now);
}
