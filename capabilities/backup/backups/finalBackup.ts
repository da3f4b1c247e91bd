/**
 * Implements `spec.deletion.finalBackup`. A deleted cluster keeps running until a backup has succeeded, and
 * failed backups are retried. Nothing can be created in a terminating namespace, so there the deletion
 * proceeds immediately.
 */
import { getErrorMessage } from "../../../utils/errorMessage";
import { CLEANUP_FINALIZER, ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { coversAllDatabases, MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { API_VERSION } from "../../../api/kinds/names";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import { isAwaitingFinalBackup } from "../../core/cluster/lifecycle/deletionProtection";
import { isDefinitiveApiRejection, isNamespaceTerminatingError } from "../../../lib/kube/errors";
import { recordKubeEvents } from "../../../lib/kube/events";
import type { ControllerLogger } from "../../../lib/kube/log";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { formatRfc3339 } from "../../../lib/kube/time";
import type { ClusterStatusContext, ConditionFinding } from "../../core/reconciler/statusFacts";
import type { FinalBackupWait } from "../../core/reconciler/observedBackups";
import { ensureFullStop } from "../jobs/progress";
import { isBackupFinished } from "./status";
import { formatBackupNameTimestamp } from "./schedule";
import { isRecreatedBackup } from "../../../api/wire/recordAnnotation";

type Backup = MySQLBackup & KubeObject;

const RETRY_DELAY_MS = 600_000;

type FinalBackupStep =
  | { readonly action: "allowDeletion"; readonly backup: string }
  | { readonly action: "create" }
  | ({ readonly action: "wait" } & FinalBackupWait);

/** `attempts` are the final backups created for this cluster so far. Pure. */
export function decideFinalBackupStep(attempts: readonly MySQLBackup[], now: Date): FinalBackupStep {
  const present = attempts.filter(
    (one) => one.metadata.deletionTimestamp === undefined && !isRecreatedBackup(one),
  );
  const good = present.find(({ status }) => status?.phase === "Succeeded");
  if (good) return { action: "allowDeletion", backup: good.metadata.name };
  const open = present.find((one) => !isBackupFinished(one));
  if (open)
    return {
      action: "wait",
      message: `Backup ${open.metadata.name}: ${getStatusMessage(open)}`,
      isStuck: false,
    };
  const endedMs = (one: MySQLBackup): number => Date.parse(one.status?.endTime ?? "") || 0;
  const [last] = [...present].sort((a, b) => endedMs(b) - endedMs(a));
  if (!last || now.getTime() - endedMs(last) >= RETRY_DELAY_MS) return { action: "create" };
  const again = `Retrying at ${formatRfc3339(new Date(endedMs(last) + RETRY_DELAY_MS))}.`;
  return {
    action: "wait",
    message: `Backup ${last.metadata.name} failed: ${ensureFullStop(getStatusMessage(last))} ${again}`,
    isStuck: true,
  };
}

const getStatusMessage = ({ status }: MySQLBackup): string =>
  status?.conditions?.find(({ type }) => type === "Complete")?.message ?? "Waiting to start.";

interface FinalBackupDependencies {
  readonly kube: Pick<KubeClient, "list" | "create" | "get" | "patch" | "delete">;
  readonly log?: ControllerLogger | undefined;
  readonly now: Date;
}

/** Returns what the deletion is waiting for, or undefined if it can proceed. */
export async function reconcileFinalBackup(
  dependencies: FinalBackupDependencies,
  cluster: DefaultedCluster,
): Promise<FinalBackupWait | undefined> {
  if (!isAwaitingFinalBackup(cluster)) return undefined;
  const { kube, now } = dependencies;
  const { namespace, uid = "" } = cluster.metadata;
  const labels = { [LABEL.final]: uid };
  const query = { apiVersion: API_VERSION, kind: MYSQLBACKUP_KIND, namespace, labels };
  const attempts = (await kube.list<Backup>(query)).filter((one) => isFinal(one, cluster));
  const step = decideFinalBackupStep(attempts, now);
  if (step.action === "wait") return step;
  if (step.action === "allowDeletion") return allowDeletion(dependencies, cluster, step.backup);
  const finalBackup = buildFinalBackup(cluster, now);
  try {
    await kube.create(finalBackup);
  } catch (error) {
    if (isNamespaceTerminatingError(error)) return allowDeletion(dependencies, cluster, undefined);
    if (!isDefinitiveApiRejection(error)) throw error;
    return {
      message: `Failed to create the MySQLBackup: ${ensureFullStop(getErrorMessage(error))}`,
      isStuck: true,
    };
  }
  for (const failed of attempts) await kube.delete(toObjectRef(failed), failed.metadata.uid);
  return { message: `Created MySQLBackup ${finalBackup.metadata.name}.`, isStuck: false };
}

/**
 * Anyone can set the label, so a final backup must also be a full backup of this cluster with the generated
 * name.
 */
function isFinal({ metadata, spec }: Backup, { metadata: { name, namespace } }: DefaultedCluster): boolean {
  const isOwn = spec.cluster === name && (spec.clusterNamespace ?? namespace) === namespace;
  return isOwn && coversAllDatabases({ spec }) && new RegExp(`^${name}-final-\\d{12}$`).test(metadata.name);
}

function buildFinalBackup(
  { metadata: { name, namespace, uid = "" } }: DefaultedCluster,
  now: Date,
): MySQLBackup {
  return {
    apiVersion: API_VERSION,
    kind: MYSQLBACKUP_KIND,
    metadata: {
      name: `${name}-final-${formatBackupNameTimestamp(now)}`,
      namespace,
      labels: { [LABEL.cluster]: name, [LABEL.final]: uid },
      finalizers: [CLEANUP_FINALIZER],
    },
    spec: { cluster: name },
  };
}

/** Records that the deletion may proceed. The next reconcile removes the cluster. */
async function allowDeletion(
  { kube, log, now }: FinalBackupDependencies,
  cluster: DefaultedCluster,
  backup: string | undefined,
): Promise<undefined> {
  const { name, resourceVersion } = cluster.metadata;
  const annotations = { [ANNOTATION.finalBackup]: backup ?? "none" };
  await kube.patch(toObjectRef(cluster), { metadata: { resourceVersion, annotations } });
  if (backup === undefined) {
    log?.warn({ cluster: name }, "skipping the final backup because the namespace is being deleted");
    return;
  }
  const message = `Final backup ${backup} succeeded. Deleting cluster ${name}.`;
  await recordKubeEvents({ kube, log }, cluster, [{ reason: "Succeeded", message }], now);
}

/** Builds the condition that explains why the deletion is waiting. Pure. */
export function buildFinalBackupConditions({
  cluster,
  observed,
}: Pick<ClusterStatusContext, "cluster" | "observed">): readonly ConditionFinding[] {
  if (!isAwaitingFinalBackup(cluster)) return [];
  const { paused } = cluster.spec;
  const held = paused
    ? "The backup cannot start while the cluster is paused."
    : "The backup's state is currently unknown.";
  const { message, isStuck } = observed.backups?.finalBackupWait ?? { message: held, isStuck: true };
  const summary = `The deletion of ${cluster.metadata.name} is waiting for a final backup. ${message}`;
  const remedy = "Set spec.deletion.finalBackup: false to delete the cluster without a backup.";
  return [
    {
      type: isStuck ? "Stalled" : "Reconciling",
      status: "True",
      reason: "FinalBackup",
      message: `${summary.slice(0, 3_900)} ${remedy}`,
    },
  ];
}
