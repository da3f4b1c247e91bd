/**
 * Decides how long a deleted cluster waits for its last commits to be archived (ADR 0079). The stage is stored
 * in an annotation, so that a restart of the controller neither repeats nor extends the wait. Pure.
 */
import { resolveArchiveSettings } from "../../../../api/kinds/archiveSettings";
import { usesEphemeralStorage } from "../../../../api/kinds/ephemeralStorage";
import type { ClusterEvent } from "../../../../api/kinds/events";
import { ANNOTATION, CLEANUP_FINALIZER } from "../../../../api/kinds/labels";
import { hasEverHadPrimary, type DefaultedCluster } from "../cluster";
import { isReadyForTeardown } from "./deletionProtection";

/** Applies to closing and to archiving separately. With `finalBackup`, the wait continues and is reported. */
export const FINAL_ARCHIVE_STAGE_TIMEOUT_MS = 60_000;
/** An agent polls mysqld for the GTIDs that it reports, so they can be older than the closing. */
const GTID_REPORT_DELAY_MS = 2_000;
/** Leaves room for the rest of an event's message. */
const MAX_GTID_TEXT_LENGTH = 300;

const STAGES = ["closing", "archiving", "finished"] as const;
export type FinalArchiveStage = (typeof STAGES)[number];

export interface FinalArchiveRecord {
  readonly stage: FinalArchiveStage;
  /** When the stage began, in Unix ms. */
  readonly sinceMs: number;
}

export interface FinalArchiveProgress {
  /** No member accepts writes, and the members that responded have every acknowledged commit. */
  readonly isClosedToWrites: boolean;
  /** A phrase that follows "waiting for". Absent if the archive has every transaction of the members. */
  readonly waitsFor?: string;
  /** The GTID set that the archive is known to lack. */
  readonly missingGtids?: string;
  /** Only a user can end the wait. */
  readonly needsIntervention?: true;
}

export const formatFinalArchiveRecord = (stage: FinalArchiveStage, now: Date): string =>
  `${stage} ${now.toISOString()}`;

/** Returns undefined if the annotation is missing or invalid. */
export function readFinalArchiveRecord({
  metadata,
}: Pick<DefaultedCluster, "metadata">): FinalArchiveRecord | undefined {
  const [name, time = ""] = (metadata.annotations?.[ANNOTATION.finalArchive] ?? "").split(" ");
  const stage = STAGES.find((one) => one === name);
  const sinceMs = Date.parse(time);
  return stage === undefined || Number.isNaN(sinceMs) ? undefined : { stage, sinceMs };
}

/** The cluster is closed to clients, and its teardown waits for the archiver. */
export const isAwaitingFinalArchive = (cluster: DefaultedCluster): boolean =>
  isReadyForTeardown(cluster) &&
  cluster.metadata.finalizers?.includes(CLEANUP_FINALIZER) === true &&
  resolveArchiveSettings(cluster.spec) !== undefined &&
  hasEverHadPrimary(cluster) &&
  readFinalArchiveRecord(cluster)?.stage !== "finished";

export type FinalArchiveStep =
  | { readonly do: "finish"; readonly event: ClusterEvent }
  | {
      readonly do: "wait";
      readonly stage: FinalArchiveStage;
      readonly message: string;
      readonly isStuck: boolean;
    };

export function decideFinalArchiveStep(
  cluster: DefaultedCluster,
  progress: FinalArchiveProgress,
  now: Date,
): FinalArchiveStep {
  const { name } = cluster.metadata;
  const { finalBackup } = cluster.spec.deletion;
  const record = readFinalArchiveRecord(cluster);
  const stage = progress.isClosedToWrites ? "archiving" : (record?.stage ?? "closing");
  // A clock that was set back must not prolong the wait.
  const waitedMs = record?.stage === stage ? Math.abs(now.getTime() - record.sinceMs) : 0;
  if (progress.isClosedToWrites && progress.waitsFor === undefined && waitedMs >= GTID_REPORT_DELAY_MS) {
    const message = `Closed ${name} to clients and archived its last commits. Deleting the cluster.`;
    return { do: "finish", event: { reason: "Succeeded", message } };
  }
  const isOverdue = progress.needsIntervention === true || waitedMs >= FINAL_ARCHIVE_STAGE_TIMEOUT_MS;
  if (isOverdue && !finalBackup)
    return { do: "finish", event: buildIncompleteArchiveEvent(cluster, progress) };
  const waitsFor = progress.waitsFor ?? "the members to report their last transactions";
  const limit = finalBackup
    ? "Set spec.deletion.finalBackup: false to delete the cluster without them."
    : "The wait ends after two minutes at most.";
  const message = `Archiving the last commits before ${name} is deleted: waiting for ${waitsFor.slice(0, 3_000)}. ${limit}`;
  return { do: "wait", stage, message, isStuck: isOverdue };
}

export function buildIncompleteArchiveEvent(
  { metadata, spec, status }: DefaultedCluster,
  { waitsFor, missingGtids, isClosedToWrites }: FinalArchiveProgress,
): ClusterEvent {
  const reached = status?.backup?.restorableTo;
  const unknown = `${reached === undefined ? "Recent commits" : `Commits after ${reached}`} may be missing from the archive.`;
  const isExact =
    isClosedToWrites && missingGtids !== undefined && missingGtids.length <= MAX_GTID_TEXT_LENGTH;
  const loss = isExact ? `The archive lacks the transactions ${missingGtids}.` : unknown;
  const isKept = spec.deletion.volumes === "retain" && !usesEphemeralStorage(spec);
  const kept = isKept ? " They remain on the retained volumes." : "";
  const cause = waitsFor === undefined ? "" : ` Gave up waiting for ${waitsFor}.`;
  return {
    reason: "ArchiveIncomplete",
    message: `Deleting ${metadata.name} before its last commits were archived. ${loss}${kept}${cause}`,
  };
}
