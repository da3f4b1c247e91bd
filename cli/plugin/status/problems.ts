/** Lists a cluster's unhealthy conditions, each with a recommended action. */
import {
  isAboutMembers,
  NEXT_STEP_INTRODUCTION,
  CONDITION_REASONS,
  HEALTHY_REASON,
  isConditionAbnormal,
  type CONDITIONS_BY_KIND,
  type ConditionType,
} from "../../../api/kinds/conditions";
import type { MySQLCluster, MySQLClusterStatusConditionsItem } from "../../../api/kinds/mysqlcluster";
import { isExpectedWhileStarting } from "./starting";

const NO_ACTION = "none, this resolves automatically";
/** Stands for the cluster's name and namespace in a command. */
const CLUSTER = "{cluster}";
const SHOW_LOGS = `kubectl porpoise logs ${CLUSTER}`;
const EDIT_SPEC = `kubectl edit mysql ${CLUSTER}`;
const TAKE_BACKUP = `kubectl porpoise backup ${CLUSTER}`;
const SKIP_FINAL_BACKUP = `kubectl patch mysql ${CLUSTER} --type=merge -p '{"spec":{"deletion":{"finalBackup":false}}}'`;
const CHECK_RENEWAL = "check that the controller is running and can renew the certificate";

/** PrimaryReachable is Unknown with these reasons, which is normal behind a NetworkPolicy. */
const UNPROBED_REASONS = ["NeverReached", "ProbeDisabled"] as const;

/** Ready is excluded because it repeats the reasons of the other conditions. */
type ClusterConditions = Exclude<(typeof CONDITIONS_BY_KIND)["MySQLCluster"][number], "Ready">;
type ClusterReason = Exclude<
  (typeof CONDITION_REASONS)[ClusterConditions][number],
  (typeof UNPROBED_REASONS)[number]
>;

/** docs/troubleshooting.md describes each reason in more detail. */
const ACTION_BY_REASON: Readonly<Record<ClusterReason, string>> = {
  Creating: NO_ACTION,
  Scaling: NO_ACTION,
  Updating: NO_ACTION,
  Restarting: NO_ACTION,
  Restoring: NO_ACTION,
  Growing: NO_ACTION,
  Lagging: "wait for replication to catch up",
  NotPublished: NO_ACTION,
  ServiceUnreachable:
    "check the network to the primary Service; switch over if only the primary's node is affected",
  RestartPending: "none, unless spec.update.strategy is onDelete; in that case, delete the pods",
  WindowPending: "none, the change is applied in the next maintenance window",
  NoPrimary: `wait for the election or bring back a missing member, and do not delete any volume; for details, run: ${SHOW_LOGS}`,
  NoQuorum: "bring back one of the listed members, and do not delete any volume",
  NoMajority: "bring back or rebuild a missing member, and keep the primary's volume",
  CertificateMismatch: "restore the CA Secret, or wait for the pods to load the new certificates",
  NoSpareVoter: "bring back the missing member",
  SingleInstance: "set spec.instances to 3",
  TwoVoters: "set spec.instances to 3, or add a witness",
  SharedNode: "spread the members across more nodes",
  SharedZone: "spread the members across more zones",
  OneZone: "bring up an instance in another zone",
  ExternalAcknowledger: "make the external replica asynchronous",
  DataSafetyFixMissing: "the agents are replaced automatically; see status.rollout.waitingFor",
  LossyAsync: "set spec.topology to raft if a failover must not lose commits",
  CopiedAccounts: "wait, or follow the instructions in the message (docs/disaster-recovery.md)",
  ReadOnly:
    "if spec.readOnly is set, set it to false to accept writes; otherwise, see status.replicaOf.message",
  Stopped: "set spec.stopped to false to start the cluster",
  Broken: `follow any instructions in the message, or wait for the repair command that appears here; for details, run: ${SHOW_LOGS}`,
  Diverged: "review the errant transactions (docs/recover.md)",
  BlockedBySession: "end the blocking transaction in its application, or run the command in the message",
  Rejected: "correct the rejected setting",
  Expiring: CHECK_RENEWAL,
  Expired: CHECK_RENEWAL,
  Filling: "free up space or expand the volumes",
  Full: "free up space or expand the volumes",
  SlowDisk: "follow the instructions in the message (docs/failover.md)",
  WriteProbeFailed: `if clients cannot write either, run: kubectl porpoise switchover ${CLUSTER}`,
  Deleted: "follow the instructions in the message",
  Corrupt: "follow the instructions in the message (docs/storage.md)",
  GrowFailed: `ask your storage administrator to let the volume expand, or revert spec.storage.size with: ${EDIT_SPEC}`,
  NoStore: "add a backup store to spec.backup.stores",
  ArchiveGap: `take a new backup with: ${TAKE_BACKUP}`,
  ArchiveBehind: "check the backup store and the archive pod",
  BackupOverdue: `check the schedule, and take a backup with: ${TAKE_BACKUP}`,
  BackupFailed: `check the backup store and the error in the message, then run: ${TAKE_BACKUP}`,
  Refused: "correct the field named in the message",
  NameTaken: "remove the conflicting object, or use another cluster name",
  OlderReplicaCluster: "upgrade the replica cluster first, or revert spec.version",
  UpgradeBlocked: "fix the reported problems, or revert spec.version",
  VolumeUnavailable: "correct or revert the storage settings (docs/storage.md)",
  ForeignVolumes: "check which cluster the volumes belong to (docs/deletion.md)",
  DataLost: "restore a backup into a new cluster",
  QuotaExceeded: "ask your Kubernetes administrator to raise the quota",
  Forbidden: "ask your Kubernetes administrator about the policy or permission in the message",
  SecretIncomplete: "add the missing Secret or key",
  SecretMissing: "if this persists, check the Stalled condition and the Secret named in the message",
  SecretInvalid: "correct the certificate in the Secret",
  IssuerFailed: "check cert-manager and the issuer",
  Unschedulable: "add node capacity, or reduce the resource requests or placement constraints",
  ImagePull: "check the image name and the image pull secrets",
  PodsTooOld: "replace the pods as the message describes",
  PreflightFailed: "correct the field that the message names, or revert the change",
  ContainerFailing: "read the log of the container, then correct or remove it",
  AgentUnreachable: "check the network between the controller and the MySQL pods",
  RestoreFailed: `make the backup and its store available (docs/restore.md), or correct spec.bootstrap with: ${EDIT_SPEC}`,
  InitFailed: `correct the SQL files or the source server (docs/dumps.md), or correct spec.bootstrap with: ${EDIT_SPEC}`,
  DataDiffers: "remove the cause of the difference, or accept it with the command in the message",
  HeldAfterRestore: `check the restored data, then run: kubectl porpoise restore ${CLUSTER} --release-events`,
  CheckOnly: `remove checkOnly to start the copy; to read the report first, run: kubectl porpoise preflight ${CLUSTER}`,
  Checking: NO_ACTION,
  ProblemsFound: `apply the fixes in the report of: kubectl porpoise preflight ${CLUSTER}`,
  Error: `check the address and credentials of the source server, then run: kubectl porpoise preflight ${CLUSTER}`,
  PasswordCompromised: "store a different password in the Secret",
  SecretOutdated: "store the current password, or a new one, in the Secret",
  HostBehindProxy: "connect these accounts to the primary Service, or change their hosts to %",
  DefinerKept: "drop the objects, or give them another definer with kubectl porpoise users reassign",
  WrittenAfterCutover: "stop the clients of the former source, and copy their changes (docs/migration.md)",
  StartupFailed: `correct the option, key, table or volume that the error names; for the full error, run: ${SHOW_LOGS}`,
  OutOfMemory: "raise spec.resources.limits.memory",
  SuspectKey: "save the exact key, and rotate to a random one",
  PlainTablespaces: "restart the cluster, or drop the listed tables",
  FinalBackup: `wait for the backup, which is retried if it fails; to delete the cluster without one, run: ${SKIP_FINAL_BACKUP}`,
  FinalArchive: `check the backup store and the archive pod; to delete the cluster without archiving its last commits, run: ${SKIP_FINAL_BACKUP}`,
  VersionEnding: "upgrade MySQL by changing spec.version",
  VersionEnded: "upgrade MySQL by changing spec.version",
  Protected: "set spec.deletion.protect to false to allow the deletion",
};

export interface ClusterProblem {
  readonly conditionType: string;
  readonly reason: string;
  readonly message: string;
  readonly since: string;
  readonly action: string;
}

/** For a condition that a later release added, this version cannot tell which status is healthy. */
export const isUnknownConditionType = ({ type }: Pick<MySQLClusterStatusConditionsItem, "type">): boolean =>
  !(type in CONDITION_REASONS);

/** A final backup is the only work in progress that may need the user. */
const isProgress = ({ type, reason }: MySQLClusterStatusConditionsItem): boolean =>
  type === "Reconciling" ? reason !== HEALTHY_REASON && reason !== "FinalBackup" : reason === "Restarting";

/** Describes the changes that are proceeding normally, and whether they interrupt writes. */
export function listClusterProgress(cluster: MySQLCluster): string[] {
  const { conditions = [] } = cluster.status ?? {};
  const all = conditions
    .filter(
      (one) =>
        (one.type === "Reconciling" && isProgress(one)) ||
        (one.type === "Available" && (isProgress(one) || isExpectedWhileStarting(cluster, one))),
    )
    .map(({ message }) => message);
  // One condition can quote the other.
  return [...new Set(all)].filter((text) => !all.some((other) => other !== text && other.includes(text)));
}

/** The controller chooses every action that depends on the members' state (ADR 0149). */
function chooseAction(
  { metadata, status }: MySQLCluster,
  condition: MySQLClusterStatusConditionsItem,
): string {
  const { nextStep, remedies } = status ?? {};
  if (nextStep && isAboutMembers(condition)) return `${nextStep.message} Run: ${nextStep.command}`;
  const remedy = remedies?.find((one) => one.condition === condition.type);
  if (remedy) return remedy.action;
  const actions: Readonly<Record<string, string>> = ACTION_BY_REASON;
  const action = actions[condition.reason] ?? "see the message";
  return action.replace(CLUSTER, `${metadata.name} -n ${metadata.namespace}`);
}

export function listClusterProblems(cluster: MySQLCluster): ClusterProblem[] {
  const { phase, conditions = [] } = cluster.status ?? {};
  // Many conditions of a stopped cluster are Unknown, which is expected and not a problem.
  const candidates = conditions.filter(
    (one) => !isUnknownConditionType(one) && ![HEALTHY_REASON, ...UNPROBED_REASONS].includes(one.reason),
  );
  const bad = candidates.filter((one) => isConditionAbnormal({ ...one, type: one.type as ConditionType }));
  // Ready repeats the reason and message of the first unhealthy condition.
  const isRepeated = (one: MySQLClusterStatusConditionsItem): boolean =>
    one.type === "Ready" && bad.some(({ type, reason }) => type !== "Ready" && reason === one.reason);
  return bad
    .filter((one) => !isRepeated(one) && !isProgress(one) && !isExpectedWhileStarting(cluster, one))
    .filter(({ reason }) => reason !== "RestartPending" || phase !== "Updating")
    .map((one) => ({
      conditionType: one.type,
      reason: one.reason,
      message: one.message.split(NEXT_STEP_INTRODUCTION)[0] ?? "",
      since: one.lastTransitionTime,
      action: chooseAction(cluster, one),
    }));
}
