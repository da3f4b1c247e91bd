/**
 * The reasons of the Kubernetes events that Porpoise emits, each with its type. A Warning needs an
 * administrator's attention.
 */

export const EVENT_TYPE_BY_REASON = {
  Created: "Normal",
  PrimaryElected: "Normal",
  SwitchedOver: "Normal",
  SwitchoverDropped: "Warning",
  FailedOver: "Warning",
  Fenced: "Warning",
  RepeatedStalls: "Warning",
  WritesBlocked: "Warning",
  SessionLimitEnforced: "Warning",
  SessionLimitExceeded: "Warning",
  SessionLimitsUnavailable: "Warning",
  QuorumLost: "Warning",
  QuorumRegained: "Normal",
  MysqldEnded: "Warning",
  MemberJoined: "Normal",
  MemberRemoved: "Normal",
  ReplacingMember: "Warning",
  ReplacementWithheld: "Warning",
  Recovered: "Warning",
  Rewound: "Warning",
  GtidsReset: "Warning",
  Cloned: "Normal",
  RecoveredAfterPowerLoss: "Normal",
  PowerLossRecoveryFailed: "Warning",
  CloneFailed: "Warning",
  Diverged: "Warning",
  TransactionsDiscarded: "Warning",
  Restarted: "Normal",
  ConfigApplied: "Normal",
  DurabilityChanged: "Normal",
  VolumeGrown: "Normal",
  DataCorrupt: "Warning",
  DiskFilling: "Warning",
  VolumeDeleted: "Warning",
  CertificateRenewed: "Normal",
  PasswordsRotated: "Normal",
  Stopped: "Normal",
  Started: "Normal",
  BackupPassedOver: "Warning",
  RestoreWarning: "Warning",
  WrittenAfterCutover: "Warning",
  ArchiveGap: "Warning",
  ArchiveWhole: "Normal",
  ArchiveIncomplete: "Warning",
  ArchiveNotPruned: "Warning",
  LogsKept: "Warning",
  LogsReleased: "Normal",
  LogsGivenUp: "Warning",
  CopyDetected: "Warning",
  Refused: "Warning",
  // Accounts and databases.
  Dropped: "Normal",
  Locked: "Normal",
  GrantsWaiting: "Warning",
  DefinerKept: "Warning",
  ObjectsBroken: "Warning",
  // One-off actions: backups, restores, operations and scheduled runs.
  Queued: "Normal",
  Succeeded: "Normal",
  Failed: "Warning",
  Expired: "Normal",
  Missed: "Warning",
  SourceVolumeDeleted: "Warning",
  Accepted: "Normal",
  Reverted: "Normal",
  Cancelled: "Normal",
} as const satisfies Record<string, "Normal" | "Warning">;

export type EventReason = keyof typeof EVENT_TYPE_BY_REASON;

/** The content of an event. The code that records it supplies the involved object. */
export interface ClusterEvent {
  readonly reason: EventReason;
  readonly message: string;
}
