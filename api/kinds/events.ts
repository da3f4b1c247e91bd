/**
 * Reasons of the events we write about any kind, each with its sort: Warning wants a human's eye. What is not
 * supported yet has its reasons here, too; no code writes those.
 */

export const EVENTS = {
  Created: "Normal",
  PrimaryElected: "Normal",
  SwitchedOver: "Normal",
  SwitchoverDropped: "Warning",
  FailedOver: "Warning",
  Fenced: "Warning",
  WritesBlocked: "Warning",
  QuorumLost: "Warning",
  QuorumRegained: "Normal",
  MysqldEnded: "Warning",
  MemberJoined: "Normal",
  MemberRemoved: "Normal",
  Recovered: "Warning",
  Rewound: "Warning",
  Cloned: "Normal",
  CloneFailed: "Warning",
  Diverged: "Warning",
  TransactionsDiscarded: "Warning",
  Restarted: "Normal",
  ConfigApplied: "Normal",
  ConfigUndone: "Warning",
  VolumeGrown: "Normal",
  DiskFilling: "Warning",
  VolumeDeleted: "Warning",
  Upgraded: "Normal",
  CertificateRenewed: "Normal",
  PasswordsRotated: "Normal",
  Stopped: "Normal",
  Started: "Normal",
  BackupPassedOver: "Warning",
  Promoted: "Normal",
  Demoted: "Normal",
  ArchiveGap: "Warning",
  ArchiveWhole: "Normal",
  LogsKept: "Warning",
  LogsReleased: "Normal",
  LogsGivenUp: "Warning",
  Refused: "Warning",
  // Accounts and databases.
  Granted: "Normal",
  Revoked: "Normal",
  Dropped: "Normal",
  // Acts: backups, restores, operations, the runs of a schedule.
  Queued: "Normal",
  Succeeded: "Normal",
  Failed: "Warning",
  Expired: "Normal",
  Missed: "Warning",
  Accepted: "Normal",
  Reverted: "Normal",
} as const satisfies Record<string, "Normal" | "Warning">;

export type EventReason = keyof typeof EVENTS;

/** An event before it is one: about which object is said where it is recorded. */
export interface ClusterEvent {
  readonly reason: EventReason;
  readonly message: string;
}
