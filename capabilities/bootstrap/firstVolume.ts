/**
 * Bootstraps a cluster with data. Before any instance is created, a Job fills the first instance's data
 * volume. That instance starts on the data, and the others clone it.
 */
import { beginsOutside, beginsWithData, beginsWithSql } from "../../api/kinds/bootstrap";
import { ANNOTATION } from "../../api/kinds/labels";
import { membersOf } from "../../api/kinds/members";
import { names } from "../../api/kinds/names";
import {
  fillVolume,
  jobOf,
  volumeOf,
  volumeRef,
  type Filling as VolumeFilling,
  type Target,
} from "../backup/jobs/fillVolume";
import { jobRefusal, removeJob } from "../backup/jobs/launch";
import { recordEvents } from "../../kube/events";
import type { KubeObject } from "../../kube/objects";
import { ensureFullStop } from "../backup/jobs/progress";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { stuck, type Facts, type Finding } from "../run/status/facts";

export interface Filling extends VolumeFilling {
  /** The prefix of an error message: `The restore failed`. */
  readonly failed: string;
  /** A failed Job is retried when this value changes. */
  readonly version: string;
  /** Every reconcile reads the Job's inputs, so a correction triggers a retry. */
  readonly isSeen?: true;
  /** Failures may be transient, so the Job is retried periodically. */
  readonly isRepeated?: true;
  /** Emitted once, before anything is created. */
  readonly warning?: () => Promise<string | undefined>;
}

/** A wait with the reason BackupInProgress ends without user action, so it never stalls the cluster. */
export type Sought =
  | Filling
  | { readonly waitsFor: string; readonly reason?: "BackupInProgress" }
  | { readonly failure: string };

type FirstVolumeFacts = Partial<Observed>;
/** A finished Job is deleted after an hour (jobs.ts), and then a new one is created. */
function wayOut(job: string, { isSeen, isRepeated }: Filling): string {
  if (isSeen === true) return "Correct the SQL or the spec, and the Job will be retried within a minute.";
  const when = isRepeated === true ? `within ${REPEAT_MS / 60_000} minutes` : "after an hour";
  return `Retrying ${when}. To retry immediately, change the spec or delete Job ${job}.`;
}

const REPEAT_MS = 300_000;

export const repeated = ({ cluster, now }: Context): Pick<Filling, "version" | "isRepeated"> => ({
  version: `${cluster.metadata.generation}-${Math.floor(now.getTime() / REPEAT_MS)}`,
  isRepeated: true,
});

/** `purpose` names and labels the Job. `find` is called only until the volume is filled. */
export async function fillFirstVolume(
  context: Context,
  purpose: string,
  find: () => Promise<Sought>,
): Promise<FirstVolumeFacts> {
  const instance = firstOf(context);
  const ref = volumeRef(context, instance);
  const claim = await context.kube.get<KubeObject>(ref);
  const volume = volumeOf(claim);
  if (volume === "filled")
    return { ...restoredIn(claim?.metadata.annotations?.[ANNOTATION.restoredData]), bootstrapResult: {} };
  if (volume === "foreign") {
    const what = `Volume ${ref.name} already exists and will not be overwritten.`;
    return failing(`${what} Delete it, or choose another name for the cluster.`);
  }
  const filling = await find();
  if ("failure" in filling) return failing(filling.failure);
  if ("waitsFor" in filling) return waiting(context, filling);
  if (volume === "none") await warn(context, filling);
  return fill(context, filling, { instance, purpose });
}

/** Objects can be applied in any order, so a missing one does not stall the cluster immediately. */
const PATIENCE_MS = 60_000;

function waiting(
  { cluster, now }: Context,
  { waitsFor, reason }: Extract<Sought, { waitsFor: string }>,
): FirstVolumeFacts {
  const message = `Waiting for ${waitsFor}.`;
  const sinceMs = Date.parse(cluster.metadata.creationTimestamp ?? "");
  const isStuck = now.getTime() - sinceMs > PATIENCE_MS && reason !== "BackupInProgress";
  return { restoring: { message }, ...(isStuck && { firstDataWait: message }) };
}

/** A cluster must never start on a partly restored volume, even if the restore is removed from the spec. */
export async function halfFilled(context: Context): Promise<FirstVolumeFacts> {
  const ref = volumeRef(context, firstOf(context));
  if (volumeOf(await context.kube.get<KubeObject>(ref)) !== "begun") return {};
  const { name } = context;
  return failing(
    `Volume ${ref.name} contains an incomplete restore, but spec.bootstrap.restore was removed. Add the field again, or delete cluster ${name} and the volume.`,
  );
}

async function warn({ cluster, kube, log, now }: Context, { warning }: Filling): Promise<void> {
  const message = await warning?.();
  if (message === undefined) return;
  await recordEvents({ kube, ...(log && { log }) }, cluster, [{ reason: "BackupPassedOver", message }], now);
}

/** The limit of `status.bootstrapError` in the CRD. */
const ERROR_LENGTH_MAX = 3_000;

async function fill(
  context: Context,
  filling: Filling,
  { instance, purpose }: Pick<Target, "instance" | "purpose">,
): Promise<FirstVolumeFacts> {
  const { cluster, kube, name } = context;
  const { affinity } = cluster.spec.pod;
  const { version } = filling;
  const job = `${name}-${purpose}`;
  const target: Target = { instance, cluster, purpose, job, version, ...(affinity && { affinity }) };
  const way = await fillVolume(context, target, filling).catch((error: unknown) =>
    withoutJob(filling, error),
  );
  if (way.is === "filled") return { bootstrapResult: {} };
  if (way.is === "under way")
    return { restoring: { message: way.message }, ...(way.isHindered && { firstDataWait: way.message }) };
  const error = `${filling.failed}: ${way.why}`.slice(0, ERROR_LENGTH_MAX);
  const bootstrapResult = { error };
  if (way.version === version)
    return { ...failing(`${ensureFullStop(error)} ${wayOut(way.job, filling)}`), bootstrapResult };
  await removeJob(kube, jobOf(context, target));
  return { restoring: { message: "Retrying the bootstrap Job." }, bootstrapResult };
}

/**
 * Reports an error that the user can fix, such as a Job quota or a store's missing Secret. Rethrows other
 * errors.
 */
function withoutJob({ doing }: Filling, error: unknown): Awaited<ReturnType<typeof fillVolume>> {
  const why = jobRefusal(error);
  if (why === undefined) throw error;
  return { is: "under way", message: `${doing}: waiting for ${why}.`, isHindered: true };
}

/** Recovers `status.restored` when the first primary opened before the controller could write it. */
export async function readUnrecordedRestore(context: Context): Promise<FirstVolumeFacts> {
  const { restored, phase } = context.cluster.status ?? {};
  if (restored !== undefined || (phase !== "Restoring" && phase !== "Creating")) return {};
  const claim = await context.kube.get<KubeObject>(volumeRef(context, firstOf(context)));
  return restoredIn(claim?.metadata.annotations?.[ANNOTATION.restoredData]);
}

/** The annotation is read until the cluster has a primary. After that, the status keeps the value. */
const restoredIn = (note: string | undefined): FirstVolumeFacts =>
  note === undefined ? {} : { restored: JSON.parse(note) as Observed["restored"] };

/** The status keeps the error, because a retry replaces the Job and, for a snapshot, the volume too. */
export function bootstrapError({ cluster, initialised, observed }: Facts): string | undefined {
  if (initialised || !beginsWithData(cluster.spec)) return undefined;
  return observed.bootstrapResult ? observed.bootstrapResult.error : cluster.status?.bootstrapError;
}

/** Sets Stalled if the bootstrap has failed and no retry has succeeded yet, or if it needs user action. */
export function bootstrapConditions(facts: Facts): readonly Finding[] {
  const { spec } = facts.cluster;
  const { restoring, firstDataWait } = facts.observed;
  const reason = beginsWithSql(spec) || beginsOutside(spec) ? "InitFailed" : "RestoreFailed";
  if (restoring?.failure !== undefined) return [stuck(reason, restoring.failure)];
  if (firstDataWait !== undefined)
    return [stuck(reason, `${firstDataWait} The bootstrap continues automatically once this is resolved.`)];
  const error = bootstrapError(facts);
  if (error === undefined) return [];
  return [stuck(reason, restoring ? `A retry is in progress after this error. ${error}` : error)];
}

const failing = (failure: string): FirstVolumeFacts => ({ restoring: { message: failure, failure } });

/** The first instance bootstraps the cluster. */
const firstOf = ({ cluster }: Context): string =>
  membersOf(cluster).find(({ kind }) => kind === "voter")?.name ?? names.instance(cluster.metadata.name, 0);
