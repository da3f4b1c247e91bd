/** Lists a cluster's unhealthy conditions, each with a recommended action. */
import {
  CONDITIONS,
  GOOD,
  isBad,
  type CONDITIONS_OF,
  type ConditionType,
  type NOT_TOLD_YET,
} from "../../../api/kinds/conditions";
import type { MySQLCluster, MySQLClusterStatusConditionsItem } from "../../../api/kinds/mysqlcluster";

const ITSELF = "ends by itself";
const YOU = "you";
const ADMINISTRATOR = "an administrator of Kubernetes";

/** Ready is excluded because it repeats the reasons of the other conditions. */
type ClusterConditions = Exclude<(typeof CONDITIONS_OF)["MySQLCluster"][number], "Ready">;
type ClusterReason = Exclude<(typeof CONDITIONS)[ClusterConditions][number], (typeof NOT_TOLD_YET)[number]>;

/** docs/troubleshooting.md describes each reason in more detail. */
const ENDED_BY: Readonly<Record<ClusterReason, string>> = {
  Creating: ITSELF,
  Scaling: ITSELF,
  Updating: ITSELF,
  Restoring: ITSELF,
  Growing: ITSELF,
  Lagging: ITSELF,
  NotPublished: ITSELF,
  RestartPending: `${ITSELF}; with update.strategy: onDelete you, by deleting the pods`,
  WindowPending: `${ITSELF}, in the next maintenance window`,
  NoPrimary: `${ITSELF} within seconds; with failover.auto: false you`,
  NoQuorum: "you, by bringing back a member that it names; delete no volume",
  NoSpareVoter: "you, by bringing back the missing member",
  SingleInstance: "you, with spec.instances: 3",
  TwoVoters: "you, with spec.instances: 3 or a witness",
  SharedNode: ADMINISTRATOR,
  SharedZone: ADMINISTRATOR,
  OneZone: ADMINISTRATOR,
  ExternalAcknowledger: "you, by making the external replica asynchronous",
  DataSafetyFixMissing: "you, with spec.update.agent: now",
  LossyAsync: "you, with spec.topology: raft",
  ReadOnly: "you, with spec.readOnly: false",
  Stopped: "you, with spec.stopped: false",
  Broken: YOU,
  Diverged: YOU,
  Rejected: YOU,
  Expiring: "whoever runs Porpoise's controller",
  Expired: "whoever runs Porpoise's controller",
  Filling: "you, by making room",
  Full: "you, by making room",
  Deleted: YOU,
  GrowFailed: YOU,
  NoStore: "you, with spec.backup.stores",
  ArchiveGap: "you, with a backup",
  ArchiveBehind: "whoever runs the store",
  BackupOverdue: "you, with a backup",
  BackupFailed: YOU,
  Refused: "you, by correcting the field",
  NameTaken: YOU,
  UpgradeBlocked: YOU,
  ForeignVolumes: YOU,
  DataLost: "you, with a new cluster from a backup",
  QuotaExceeded: "whoever set the quota",
  Forbidden: "whoever set the rule or the rights",
  SecretIncomplete: "you, by completing the Secret",
  SecretMissing: YOU,
  SecretInvalid: YOU,
  IssuerFailed: "whoever runs cert-manager",
  Unschedulable: `${ADMINISTRATOR}, or you with smaller requests`,
  ImagePull: YOU,
  AgentUnreachable: ADMINISTRATOR,
  RestoreFailed: YOU,
  InitFailed: YOU,
  StartupFailed: YOU,
  PlainTablespaces: YOU,
  FinalBackup: YOU,
  VersionEnding: "you, with spec.version",
  VersionEnded: "you, with spec.version",
  Protected: "you, with spec.deletion.protect: false",
};

export interface Wait {
  /** The condition type. */
  readonly about: string;
  readonly reason: string;
  readonly message: string;
  readonly since: string;
  readonly endedBy: string;
}

/** For a condition that a later release added, this version cannot tell which status is healthy. */
export const isUnknown = ({ type }: Pick<MySQLClusterStatusConditionsItem, "type">): boolean =>
  !(type in CONDITIONS);

export function waitsOf({ status: { conditions = [] } = {} }: MySQLCluster): Wait[] {
  // Many conditions of a stopped cluster are Unknown, which is expected and not a problem.
  const told = conditions.filter((one) => !isUnknown(one) && one.reason !== GOOD);
  const bad = told.filter((one) => isBad({ ...one, type: one.type as ConditionType }));
  // Ready repeats the reason and message of the first unhealthy condition.
  const isRepeated = (one: MySQLClusterStatusConditionsItem): boolean =>
    one.type === "Ready" && bad.some(({ type, reason }) => type !== "Ready" && reason === one.reason);
  return bad
    .filter((one) => !isRepeated(one))
    .map(({ type, reason, message, lastTransitionTime }) => ({
      ...{ about: type, reason, message, since: lastTransitionTime },
      endedBy: (ENDED_BY as Readonly<Record<string, string>>)[reason] ?? "see its message",
    }));
}
