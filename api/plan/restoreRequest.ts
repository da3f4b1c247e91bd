/**
 * Judges the backup and the recovery target of a MySQLRestore or of `spec.bootstrap.restore`. Admission and the
 * controller share this decision. Pure.
 */
import { acceptsDifference, type AcceptedDifference } from "../kinds/dataDifferences";
import { getPathFolder, isHistoryPath } from "../kinds/backupFolder";
import { createAdvice, rejectField, type FieldPath, type ValidationProblem } from "../kinds/problem";
import type { BootstrapRestoreSpec } from "./bootstrapSource";
import {
  describeAbandonedSource,
  describeFormerHistory,
  findRestoreObstacle,
  isFormerFolder,
  type BackupResourceView,
  type ClusterView,
} from "./recoverableBackups";
import { findRestorableRange } from "./restorableRange";

/** An object is null if it does not exist, and undefined if it was not read. */
export interface RestoreSourceFacts {
  /** The MySQLBackup that the request names. */
  readonly backup?: BackupResourceView | null | undefined;
  /** The cluster that the backup was taken of. */
  readonly sourceCluster?: ClusterView | null | undefined;
}

interface RestoreRequest {
  /** The path of `spec`. */
  readonly at: FieldPath;
  readonly spec: BootstrapRestoreSpec;
  readonly acceptDifferences?: readonly AcceptedDifference[];
  /** The cluster that receives the data. */
  readonly target: { readonly name: string; readonly namespace: string };
}

/**
 * Whether a request that leaves the choice of the backup to Porpoise stands for the data that the cluster has now.
 * A time or a GTID names the data that it returns, in any history.
 */
export const meansCurrentData = (to: BootstrapRestoreSpec["to"]): boolean =>
  to === undefined || to.latest === true;

export function validateRestoreSource(
  request: RestoreRequest,
  facts: RestoreSourceFacts,
): ValidationProblem[] {
  const { at, spec, target } = request;
  const { backup } = facts;
  const obstacle = backup && findRestoreObstacle(backup, target.namespace);
  if (obstacle) return [rejectField([...at, "backup"], obstacle.problem, obstacle)];
  if (backup?.spec.method === "dump" && spec.to !== undefined)
    return [
      rejectField(
        [...at, "to"],
        `${backup.metadata.name} is a dump, to which no binary logs can be applied`,
        {
          remedy: "Choose a physical backup, or restore the dump without a recovery target.",
        },
      ),
    ];
  return [...validateRecoveryTime(request, facts), ...reviewFormerHistory(request, facts)];
}

function validateRecoveryTime(
  { at, spec: { to: { time } = {}, path }, target }: RestoreRequest,
  { backup, sourceCluster }: RestoreSourceFacts,
): ValidationProblem[] {
  if (time === undefined) return [];
  const reject = (remedy: string, problem = "is outside the recovery window") => [
    rejectField([...at, "to", "time"], problem, { got: time, remedy }),
  ];
  if (!isValidTimestamp(time)) return reject("Check the day and month.", "is not a valid date");
  const range = findRestorableRange(sourceCluster ?? undefined, { backup: backup ?? undefined, path });
  const { from = "", to = "", limitMs = Infinity, hasEnded } = range;
  if (Date.parse(time) < Date.parse(from)) return reject(`Choose ${omitZeroSeconds(from)} or later.`);
  if (Date.parse(time) <= limitMs) return [];
  const remedy = `Choose ${omitZeroSeconds(to)} or earlier`;
  if (hasEnded)
    return reject(`${remedy}, when the history of this backup ended, or a time after a later backup.`);
  // Another cluster may be paused, so that its status is older than its archive.
  return sourceCluster?.metadata.name === target.name ? reject(`${remedy}.`) : [];
}

/** Checks the day explicitly, because JavaScript parses 30 February as 2 March. */
function isValidTimestamp(time: string): boolean {
  const [year = 0, month = 0, day = 0] = time.slice(0, 10).split("-").map(Number);
  return new Date(Date.UTC(year, month - 1, day)).getUTCDate() === day && !Number.isNaN(Date.parse(time));
}

const omitZeroSeconds = (time: string): string => time.replace(/:00(\.0+)?(?=Z|[+-]\d\d:\d\d$)/, "");

/** A named backup without `latest` is a choice of its data, so it only gets advice. */
function reviewFormerHistory(
  { at, spec, acceptDifferences = [] }: RestoreRequest,
  facts: RestoreSourceFacts,
): ValidationProblem[] {
  const former = describeFormerSource(spec, facts);
  if (former === undefined) return [];
  const isAccepted = acceptsDifference(acceptDifferences, "missingCommits");
  const isBackupNamed = spec.path === undefined || !isHistoryPath(spec.path);
  if (isAccepted || !meansCurrentData(spec.to) || (isBackupNamed && spec.to === undefined))
    return [createAdvice([...at, facts.backup ? "backup" : "path"], `${former}.`)];
  return [
    rejectField(spec.to ? [...at, "to", "latest"] : [...at, "path"], former, {
      remedy:
        "Choose a later backup, or accept this with spec.acceptDifferences: [missingCommits] (--accept-differences=missingCommits).",
    }),
  ];
}

function describeFormerSource(
  { path }: BootstrapRestoreSpec,
  { backup, sourceCluster }: RestoreSourceFacts,
): string | undefined {
  if (!sourceCluster) return undefined;
  if (backup) return describeFormerHistory(backup, sourceCluster);
  return path !== undefined && isFormerFolder(getPathFolder(path), sourceCluster)
    ? describeAbandonedSource(path, sourceCluster.metadata.name)
    : undefined;
}
