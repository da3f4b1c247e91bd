/**
 * The conditions of all kinds: one vocabulary for the controller, its tests and the docs.
 *
 * A thing that lasts (MySQLCluster, MySQLUser, MySQLDatabase, MySQLBackupSchedule, MySQLBackupStore) has
 * Ready; an act (MySQLBackup, MySQLRestore, MySQLOperation) has Complete and Failed, of which at most one is
 * ever True, and that one for ever.
 */

/**
 * Condition type → its reasons when it is bad. Ready carries the first bad condition's reason; Complete is
 * not an alarm while False, its reasons say where the act stands.
 */
export const CONDITIONS = {
  Ready: [
    "ClusterMissing",
    "NotAdmitted",
    "SecretMissing",
    "ClusterUnavailable",
    "Suspended",
    "Checking",
    "Unreachable",
    "Creating",
  ],
  Available: ["NoPrimary", "NoQuorum", "NotPublished", "OneZone", "Fenced", "ReadOnly", "Stopped"],
  FaultTolerant: [
    "NoSpareVoter",
    "TwoVoters",
    "SingleInstance",
    "SharedNode",
    "SharedZone",
    "OneZone",
    "LossyAsync",
  ],
  OnlyVotersAcknowledge: ["ExternalAcknowledger"],
  AgentsPatched: ["DataSafetyFixMissing"],
  Replicating: ["Lagging", "Broken", "Diverged"],
  ConfigApplied: ["RestartPending", "WindowPending", "Rejected"],
  StorageHealthy: ["Filling", "Full", "Deleted", "GrowFailed"],
  Encrypted: ["PlainTablespaces"],
  Recoverable: ["NoStore", "ArchiveGap", "ArchiveBehind", "BackupOverdue", "BackupFailed"],
  TLSValid: ["Expiring", "Expired", "SecretMissing", "SecretInvalid", "IssuerFailed"],
  Supported: ["VersionEnding", "VersionEnded"],
  Reconciling: ["Creating", "Scaling", "Updating", "Growing", "Restoring", "Promoting", "FinalBackup"],
  Stalled: [
    "Refused",
    "NameTaken",
    "ForeignVolumes",
    "DataLost",
    "UpgradeBlocked",
    "Broken",
    "QuotaExceeded",
    "Forbidden",
    "SecretIncomplete",
    "Unschedulable",
    "ImagePull",
    "AgentUnreachable",
    "RestoreFailed",
    "InitFailed",
    "StartupFailed",
    "Protected",
    "FinalBackup",
  ],
  Complete: ["Queued", "Running", "AwaitingConclusion", "NotDone"],
  Failed: ["Refused", "TimedOut", "Cancelled", "ClusterMissing", "Error"],
} as const;

export type ConditionType = keyof typeof CONDITIONS;

/** Which conditions each kind has, in the order in which they are told. */
export const CONDITIONS_OF = {
  MySQLCluster: [
    "Ready",
    "Available",
    "FaultTolerant",
    "Replicating",
    "ConfigApplied",
    "StorageHealthy",
    "Encrypted",
    "Recoverable",
    "TLSValid",
    "Supported",
    "OnlyVotersAcknowledge",
    "AgentsPatched",
    "Reconciling",
    "Stalled",
  ],
  MySQLUser: ["Ready", "Stalled"],
  MySQLDatabase: ["Ready", "Stalled"],
  MySQLBackupSchedule: ["Ready", "Stalled"],
  MySQLBackupStore: ["Ready"],
  MySQLReadPool: ["Ready"],
  MySQLBackup: ["Complete", "Failed"],
  MySQLRestore: ["Complete", "Failed"],
  MySQLOperation: ["Complete", "Failed"],
} as const satisfies Record<string, readonly ConditionType[]>;

/** They come with what they are about: the compiler lets no code tell them until they leave this list. */
export const NOT_TOLD_YET = ["Fenced", "Promoting"] as const;

type BadReason = Exclude<(typeof CONDITIONS)[ConditionType][number], (typeof NOT_TOLD_YET)[number]>;

/** The reason of a condition in its good state: Kubernetes wants one word always. */
export const GOOD = "AsExpected";
export type Reason = BadReason | typeof GOOD;

/** True is bad news for these (kstatus' convention, and an act's Failed); False is for the rest. */
export const BAD_WHEN_TRUE: readonly ConditionType[] = ["Reconciling", "Stalled", "Failed"];

export interface Condition {
  readonly type: ConditionType;
  readonly status: "True" | "False" | "Unknown";
  readonly reason: Reason;
  /** A sentence; says what was seen and, when bad, what will happen next. */
  readonly message: string;
  readonly observedGeneration?: number;
  /** RFC 3339. */
  readonly lastTransitionTime: string;
}

/** A condition as decided, without its time. */
export type Observed = Omit<Condition, "lastTransitionTime">;

/**
 * The list with this condition in it: its time is `now` (RFC 3339) only where the status changed, and a
 * condition that says what it said before leaves the list as it was, so that a status write can be skipped.
 */
export function setCondition(
  conditions: readonly Condition[],
  observed: Observed,
  now: string,
): readonly Condition[] {
  const at = conditions.findIndex(({ type }) => type === observed.type);
  const before = conditions[at];
  const lastTransitionTime = before?.status === observed.status ? before.lastTransitionTime : now;
  const next: Condition = { ...observed, lastTransitionTime };
  if (before === undefined) return [...conditions, next];
  if (same(before, next)) return conditions;
  return conditions.map((condition, i) => (i === at ? next : condition));
}

/** Whether the condition tells of something wrong or unfinished; Unknown is not known to be good. */
export function isBad({ type, status }: Pick<Condition, "type" | "status">): boolean {
  return BAD_WHEN_TRUE.includes(type) ? status === "True" : status !== "True";
}

function same(a: Condition, b: Condition): boolean {
  return (
    a.status === b.status &&
    a.reason === b.reason &&
    a.message === b.message &&
    a.observedGeneration === b.observedGeneration
  );
}
