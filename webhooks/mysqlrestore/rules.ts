import type { MySQLRestore } from "../../api/kinds/mysqlrestore";
import { isExternalSourceName } from "../../api/kinds/externalSource";
import { usesEphemeralStorage } from "../../api/kinds/ephemeralStorage";
import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import { listRestoredNames } from "../../api/plan/restoreScope";
import type { AdmissionChange } from "../common/admission";
import { suggestTimeAfterBackup, isValidTimestamp, omitZeroSeconds } from "../common/recoveryTime";
import type { RestoreAdmissionFacts } from "./facts";

type RestoreChange = AdmissionChange<MySQLRestore, RestoreAdmissionFacts>;

/** Replacing the data of an existing cluster requires repeating its name. A copy replaces nothing. */
export function requireRestoreConfirmation({ next, facts }: RestoreChange): ValidationProblem[] {
  const { cluster, confirm = "", into } = next.spec;
  if (!facts.cluster || confirm === cluster || into !== undefined) return [];
  const state = facts.cluster.spec?.stopped === true ? "stopped" : "running";
  const data = listRestoredNames(next.spec)?.join(", ") ?? "the data";
  const problem = `confirmation is required to replace ${data} of ${state} cluster ${cluster}`;
  return [rejectField(["spec", "confirm"], problem, { got: confirm, remedy: `Set confirm: ${cluster}.` })];
}

/** The target must lie between the end of the backup and the end of the archive. */
export function validateRecoveryTime({ next, facts }: RestoreChange): ValidationProblem[] {
  const got = next.spec.to?.time;
  if (got === undefined) return [];
  const rejectTime = (remedy: string) => [
    rejectField(["spec", "to", "time"], "is outside the recovery window", { got, remedy }),
  ];
  if (!isValidTimestamp(got))
    return [
      rejectField(["spec", "to", "time"], "is not a valid date", { got, remedy: "Check the day and month." }),
    ];
  const { from, to, latestPossible } = getRecoverableRange(facts);
  const early = suggestTimeAfterBackup(got, from);
  if (early !== undefined) return rejectTime(early);
  if (Date.parse(latestPossible) < Date.parse(got))
    return rejectTime(`Choose ${omitZeroSeconds(to)} or earlier.`);
  return [];
}

/**
 * On an idle cluster, the archive status can be this old, including a margin
 * (capabilities/backup/archive/status.ts). The restore itself checks the exact end.
 */
const MAX_STATUS_AGE_MS = 330_000;

interface RecoverableRange {
  readonly from: string;
  readonly to: string;
  /** The latest time that `to` may have reached by now, if archiving is active. */
  readonly latestPossible: string;
}

/** The range starts at the end of the named backup, or else of the oldest. Unknown times are empty. */
function getRecoverableRange({ backup, cluster }: RestoreAdmissionFacts): RecoverableRange {
  const { restorableFrom = "", restorableTo: to = "", archiveLag = "" } = cluster?.status?.backup ?? {};
  const isArchiving = to !== "" && /^\d+s$/.test(archiveLag);
  const latestPossible = isArchiving ? new Date(Date.parse(to) + MAX_STATUS_AGE_MS).toISOString() : to;
  return { from: backup?.status?.endTime ?? restorableFrom, to, latestPossible };
}

/** A restore cannot be accepted or reverted until the restored data can be inspected. */
export function validateRestoreConclusion({ next, previous }: RestoreChange): ValidationProblem[] {
  const { conclude } = next.spec;
  if (conclude === undefined || conclude === previous?.spec.conclude) return [];
  if (next.status?.phase === "AwaitingConclusion") return [];
  const remedy =
    next.status?.phase === "Failed"
      ? "It has failed, so it needs no conclusion."
      : "Wait for phase AwaitingConclusion.";
  return [
    rejectField(["spec", "conclude"], "the restore is not ready to be accepted or reverted", {
      got: conclude,
      remedy,
    }),
  ];
}

/**
 * A full restore swaps the data on a persistent volume, which keeps the previous data until the conclusion.
 */
export function requireVolumesForFullRestore({ next, facts }: RestoreChange): ValidationProblem[] {
  const { cluster } = next.spec;
  if (listRestoredNames(next.spec) !== undefined || !usesEphemeralStorage(facts.cluster?.spec ?? {}))
    return [];
  const problem = `${cluster} uses storage.emptyDir, but a full restore requires persistent volumes`;
  return [rejectField(["spec", "databases"], problem, { remedy: "List the databases to restore." })];
}

/** A replica cluster's data must match its source, so it can be restored only from that source. */
export function validateReplicaClusterRestore({
  next,
  previous,
  facts: { cluster },
}: RestoreChange): ValidationProblem[] {
  const { followed, conclude, cluster: name } = next.spec;
  if (followed === true && conclude === "revert") {
    const problem =
      "the restore cannot be reverted, because the previous data cannot replicate from the source cluster";
    return [rejectField(["spec", "conclude"], problem, { got: conclude, remedy: "Use accept." })];
  }
  if (!cluster || previous !== undefined) return [];
  const { state, source } = cluster.status?.replicaOf ?? {};
  const follows = state !== undefined && state !== "Writing";
  if (followed !== true)
    return follows
      ? [
          rejectField(["spec", "cluster"], `${name} is a replica of ${source}`, {
            remedy: "Restore the source cluster instead.",
          }),
        ]
      : [];
  return follows && !isExternalSourceName(source)
    ? []
    : [
        rejectField(["spec", "followed"], `${name} is not a replica of another MySQLCluster`, {
          remedy: "Restore from a backup instead.",
        }),
      ];
}

export function rejectSystemDatabases({ next }: RestoreChange): ValidationProblem[] {
  const reserved = (next.spec.databases ?? []).filter(isReservedDatabase);
  if (reserved.length === 0) return [];
  const remedy = "List only application databases.";
  return [rejectField(["spec", "databases"], "is reserved", { got: reserved.join(", "), remedy })];
}
