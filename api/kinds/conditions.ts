/**
 * The status conditions of all kinds, shared by the controller, its tests and the docs.
 *
 * Long-lived resources (MySQLCluster, MySQLUser, MySQLDatabase, MySQLBackupSchedule, MySQLBackupStore) have
 * Ready. One-off actions (MySQLBackup, MySQLRestore, MySQLOperation) have Complete and Failed. At most one of
 * those two becomes True, and it then stays True.
 */

/**
 * The reasons of each condition type in its abnormal state. Ready takes the reason of the first abnormal
 * condition. Complete=False is not an error: its reason reports the action's progress.
 */
export const CONDITION_REASONS = {
  Ready: [
    "ClusterMissing",
    "NotAdmitted",
    "NoStore",
    "SecretMissing",
    "PasswordCompromised",
    "SecretOutdated",
    "SpecOutdated",
    "BlockedBySession",
    "ClusterUnavailable",
    "NotReplicated",
    "DiffersFromSource",
    "Suspended",
    "Checking",
    "Unreachable",
    "Creating",
  ],
  Available: [
    "NoPrimary",
    "NoQuorum",
    "NoMajority",
    "CertificateMismatch",
    "SecretIncomplete",
    "NotPublished",
    "OneZone",
    "CopiedAccounts",
    "ReadOnly",
    "Stopped",
    "Restarting",
  ],
  PrimaryReachable: ["ServiceUnreachable", "NeverReached", "ProbeDisabled"],
  FaultTolerant: [
    "NoSpareVoter",
    "TwoVoters",
    "SingleInstance",
    "SharedNode",
    "SharedZone",
    "OneZone",
    "LossyAsync",
    "Restarting",
  ],
  OnlyVotersAcknowledge: ["ExternalAcknowledger"],
  LocksGranted: ["BlockedBySession"],
  PreflightPassed: ["Checking", "ProblemsFound", "Error"],
  FormerSourceIdle: ["WrittenAfterCutover"],
  AccountsSettled: ["PasswordCompromised", "SecretOutdated", "HostBehindProxy", "DefinerKept"],
  EventsReleased: ["HeldAfterRestore"],
  AgentsPatched: ["DataSafetyFixMissing"],
  Replicating: ["Lagging", "Broken", "Diverged", "Restarting"],
  ConfigApplied: ["RestartPending", "WindowPending", "Rejected"],
  StorageHealthy: ["Filling", "Full", "Deleted", "GrowFailed", "Corrupt"],
  DiskResponsive: ["SlowDisk", "WriteProbeFailed"],
  Encrypted: ["PlainTablespaces", "SuspectKey"],
  Recoverable: ["NoStore", "ArchiveGap", "ArchiveBehind", "BackupOverdue", "BackupFailed"],
  TLSValid: ["Expiring", "Expired", "SecretMissing", "SecretInvalid", "IssuerFailed", "CertificateMismatch"],
  Supported: ["VersionEnding", "VersionEnded"],
  Reconciling: ["Creating", "Scaling", "Updating", "Growing", "Restoring", "FinalBackup", "FinalArchive"],
  Stalled: [
    "Refused",
    "NameTaken",
    "ForeignVolumes",
    "VolumeUnavailable",
    "DataLost",
    "UpgradeBlocked",
    "OlderReplicaCluster",
    "Broken",
    "QuotaExceeded",
    "Forbidden",
    "SecretIncomplete",
    "Unschedulable",
    "ImagePull",
    "PreflightFailed",
    "PodsTooOld",
    "ContainerFailing",
    "AgentUnreachable",
    "RestoreFailed",
    "InitFailed",
    "DataDiffers",
    "CheckOnly",
    "StartupFailed",
    "OutOfMemory",
    "Protected",
    "FinalBackup",
    "FinalArchive",
  ],
  Complete: ["Queued", "Running", "AwaitingConclusion", "NotDone"],
  Failed: ["Refused", "TimedOut", "Cancelled", "ClusterMissing", "Error", "BaseMissing", "InUse"],
} as const;

export type ConditionType = keyof typeof CONDITION_REASONS;

/** The conditions of each kind, in the order in which the status lists them. */
export const CONDITIONS_BY_KIND = {
  MySQLCluster: [
    "Ready",
    "Available",
    "PrimaryReachable",
    "LocksGranted",
    "FaultTolerant",
    "Replicating",
    "ConfigApplied",
    "StorageHealthy",
    "DiskResponsive",
    "Encrypted",
    "Recoverable",
    "TLSValid",
    "Supported",
    "OnlyVotersAcknowledge",
    "AgentsPatched",
    "PreflightPassed",
    "FormerSourceIdle",
    "AccountsSettled",
    "EventsReleased",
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

type AbnormalReason = (typeof CONDITION_REASONS)[ConditionType][number];

/** Kubernetes requires a reason even when a condition is in its normal state. */
export const HEALTHY_REASON = "AsExpected";
export type ConditionReason = AbnormalReason | typeof HEALTHY_REASON;

/**
 * These conditions are abnormal when True (the kstatus convention, plus Failed). The others are abnormal when
 * False.
 */
export const ABNORMAL_TRUE_CONDITIONS: readonly ConditionType[] = ["Reconciling", "Stalled", "Failed"];

export interface StatusCondition {
  readonly type: ConditionType;
  readonly status: "True" | "False" | "Unknown";
  readonly reason: ConditionReason;
  /** A sentence that says what was observed and, if it is abnormal, what happens next. */
  readonly message: string;
  readonly observedGeneration?: number;
  /** RFC 3339. */
  readonly lastTransitionTime: string;
}

/** A condition before its transition time is assigned. */
export type ObservedCondition = Omit<StatusCondition, "lastTransitionTime">;

/**
 * Returns the list with the condition added or replaced. The transition time becomes `now` (RFC 3339) only if
 * the status changed. An unchanged condition returns the same list, so that the status write can be skipped.
 */
export function setCondition(
  conditions: readonly StatusCondition[],
  observed: ObservedCondition,
  now: string,
): readonly StatusCondition[] {
  const at = conditions.findIndex(({ type }) => type === observed.type);
  const before = conditions[at];
  const lastTransitionTime = before?.status === observed.status ? before.lastTransitionTime : now;
  const next: StatusCondition = { ...observed, lastTransitionTime };
  if (before === undefined) return [...conditions, next];
  if (isSameCondition(before, next)) return conditions;
  return conditions.map((condition, i) => (i === at ? next : condition));
}

/** Returns true if the condition reports a problem or unfinished work. Unknown does not count as True. */
export function isConditionAbnormal({ type, status }: Pick<StatusCondition, "type" | "status">): boolean {
  return ABNORMAL_TRUE_CONDITIONS.includes(type) ? status === "True" : status !== "True";
}

function isSameCondition(a: StatusCondition, b: StatusCondition): boolean {
  return (
    a.status === b.status &&
    a.reason === b.reason &&
    a.message === b.message &&
    a.observedGeneration === b.observedGeneration
  );
}

const MEMBER_REASONS: readonly string[] = [
  "NoPrimary",
  "NoQuorum",
  "NoMajority",
  "NoSpareVoter",
  "Broken",
  "Diverged",
  "Corrupt",
  "Full",
];

/** Whether `status.nextStep` is the remedy for a condition. Stalled is Broken only for a replica cluster's link. */
export const isAboutMembers = ({
  type,
  reason,
}: {
  readonly type: string;
  readonly reason: string;
}): boolean => MEMBER_REASONS.includes(reason) && !(type === "Stalled" && reason === "Broken");

/** Separates a condition's own message from the advice that is appended to it. */
export const NEXT_STEP_INTRODUCTION = " Next step: ";
