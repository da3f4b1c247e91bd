/**
 * A Job fills the data volume of an instance that has no pod yet. The volume's claim is made as its
 * StatefulSet would make it, and remembers how far this is: the way goes on wherever a controller has left
 * it.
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

/** What a volume is filled with. */
export interface Filling {
  readonly command: JobInput["command"];
  readonly config: object;
  readonly place: FoundPlace;
  /** The volume is made of it: the Job has only to open what is there. */
  readonly snapshot?: FoundSnapshot;
  /** What the Job reads besides its store. */
  readonly secrets: EngineInput["secrets"];
  /** Of MySQL, where it is not the cluster's. */
  readonly image?: string;
  /** What it does, as the beginning of a sentence: `Restores s3://…`. */
  readonly doing: string;
  /** What the volume holds then. */
  readonly mark: string;
  /** What came of it: an event says it, and `note` stays on the claim. */
  readonly outcome?: (result: GoodResult) => { readonly message: string; readonly note: string };
}

/** Whose volume, and by which Job. */
export interface Target {
  readonly instance: string;
  /** The cluster as the instance's group has it: resources, storage. */
  readonly cluster: Cluster;
  /** The volume stays where the Job's pod was: where the instance may run, too. */
  readonly affinity?: V1Affinity;
  /** Name and label of the Job. */
  readonly job: string;
  readonly purpose: string;
  /** Noted on the Job. */
  readonly version: string;
  /**
   * Whoever waits has another way: a Job that has not begun by then has failed. Absent = it may take its
   * time.
   */
  readonly beginWithinMs?: number;
}

export type FillProgress =
  | { readonly is: "filled" }
  /** `isHindered`: something keeps its pod from starting, and may stay there. */
  | { readonly is: "under way"; readonly message: string; readonly isHindered?: true }
  /** `version`: of the target when the Job was made. */
  | { readonly is: "failed"; readonly why: string; readonly job: string; readonly version?: string };

const BEGUN = "begun";

/** "none": there is no claim; "foreign": nobody here has made it; "begun": half of something; "filled". */
export type Volume = "none" | "foreign" | "begun" | "filled";

export const volumeRef = ({ namespace }: Pick<Context, "namespace">, instance: string): Ref => ({
  ...{ apiVersion: "v1", kind: "PersistentVolumeClaim", namespace },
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
  ...{ namespace, labels: clusterLabels(name, purpose) },
});

/** One look. Only for a volume that is "none" or "begun". */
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
    return { is: "under way", message: `Waits for volume ${claim.name} to be deleted.` };
  await kube.create({ ...made, apiVersion, kind, metadata: marked });
  const { command, config, place: store, doing } = filling;
  const input: JobInput = {
    ...jobOf(context, target),
    annotations: { [ANNOTATION.generation]: target.version },
    owner: { ...ownerOf(context.cluster), controller: false, blockOwnerDeletion: false },
    ...{ command, config, store, deadlineSeconds: DEADLINE_SECONDS },
  };
  const job = engineJob(input, {
    ...{ cluster: withImage(cluster, filling.image), settings },
    // There must be room for the instance where the volume is, too.
    resources: limited(resources(cluster)),
    ...(affinity && { affinity }),
    data: { name: "data", persistentVolumeClaim: { claimName: claim.name } },
    dataPath: POD_PATHS.data,
    secrets: filling.secrets,
  });
  await ensureJob(kube, job, input);
  const message = `${doing} into ${claim.name}.`;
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
    // What the Job has changed there the snapshot still has: the next one gets a new volume.
    if (filling.snapshot) await removeBegun(context, target.instance);
    return failedBy(job, seen.why);
  }
  const sinceMs = Date.parse(job.metadata.creationTimestamp ?? "") || context.now.getTime();
  if (seen.is === "waiting" && context.now.getTime() - sinceMs > (target.beginWithinMs ?? Infinity))
    return { is: "failed", why: `It has not begun in time: it waited for ${seen.why}.`, job: at.name };
  const input = { ...at, store: filling.place };
  if (seen.is === "waiting") await ensureCompanions(kube, job, input);
  if (seen.is === "waiting" || !seen.progress) await grantProgress(kube, job, { input, pods });
  return underWay(seen, filling.doing);
}

function failedBy({ metadata }: Job, why: string): FillProgress {
  const version = metadata.annotations?.[ANNOTATION.generation];
  return { is: "failed", why, job: metadata.name, ...(version !== undefined && { version }) };
}

/** Only one that a Job of ours was to fill, and which no pod of the cluster has used. */
async function removeBegun(context: Context, instance: string): Promise<void> {
  const claim = await context.kube.get<KubeObject>(volumeRef(context, instance));
  if (claim && volumeOf(claim) === "begun")
    await context.kube.delete(volumeRef(context, instance), claim.metadata.uid);
}

const underWay = (seen: Parameters<typeof jobWay>[0], doing: string): FillProgress => ({
  ...{ is: "under way", message: jobWay(seen, doing) },
  ...(seen.is === "waiting" && seen.isHindered && { isHindered: true }),
});

/** On record first: what is filled is never filled again. */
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
