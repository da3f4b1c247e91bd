/**
 * Implements `spec.deletion.finalBackup`. A deleted cluster keeps running until a backup has succeeded, and
 * failed backups are retried. Nothing can be created in a terminating namespace, so there the deletion
 * proceeds immediately.
 */
import { errorText } from "../../../api/kinds/errorText";
import { FINALIZER, ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { isOfAll, MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { API_VERSION } from "../../../api/kinds/names";
import type { Cluster } from "../../cluster/cluster";
import { awaitsBackup } from "../../cluster/protection";
import { isUndone } from "../../../kube/errors";
import { recordEvents } from "../../../kube/events";
import type { Log } from "../../../kube/log";
import { refOf, type KubeObject } from "../../../kube/objects";
import type { Kube } from "../../../kube/port";
import { rfc3339 } from "../../../kube/time";
import type { Facts, Finding } from "../../run/status/facts";
import { isLeavingNamespace } from "../jobs/launch";
import type { Awaited } from "../../run/observedBackups";
import { ensureFullStop } from "../jobs/progress";
import { isEnded } from "./record";
import { minuteOf } from "./schedule";

type Backup = MySQLBackup & KubeObject;

const AGAIN_MS = 600_000;

type Step =
  | { readonly do: "let go"; readonly backup: string }
  | { readonly do: "make" }
  | ({ readonly do: "wait" } & Awaited);

/** `attempts` are the final backups created for this cluster so far. Pure. */
export function nextStep(tries: readonly MySQLBackup[], now: Date): Step {
  const present = tries.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const good = present.find(({ status }) => status?.phase === "Succeeded");
  if (good) return { do: "let go", backup: good.metadata.name };
  const open = present.find((one) => !isEnded(one));
  if (open) return { do: "wait", message: `Backup ${open.metadata.name}: ${wordsOf(open)}`, isStuck: false };
  const endedMs = (one: MySQLBackup): number => Date.parse(one.status?.endTime ?? "") || 0;
  const [last] = [...present].sort((a, b) => endedMs(b) - endedMs(a));
  if (!last || now.getTime() - endedMs(last) >= AGAIN_MS) return { do: "make" };
  const again = `Retrying at ${rfc3339(new Date(endedMs(last) + AGAIN_MS))}.`;
  return {
    do: "wait",
    message: `Backup ${last.metadata.name} failed: ${ensureFullStop(wordsOf(last))} ${again}`,
    isStuck: true,
  };
}

const wordsOf = ({ status }: MySQLBackup): string =>
  status?.conditions?.find(({ type }) => type === "Complete")?.message ?? "Waiting to start.";

interface Ports {
  readonly kube: Pick<Kube, "list" | "create" | "get" | "patch" | "delete">;
  readonly log?: Log | undefined;
  readonly now: Date;
}

/** Returns what the deletion is waiting for, or undefined if it can proceed. */
export async function finalBackup(ports: Ports, cluster: Cluster): Promise<Awaited | undefined> {
  if (!awaitsBackup(cluster)) return undefined;
  const { kube, now } = ports;
  const { namespace, uid = "" } = cluster.metadata;
  const labels = { [LABEL.final]: uid };
  const of = { apiVersion: API_VERSION, kind: MYSQLBACKUP_KIND, namespace, labels };
  const tries = (await kube.list<Backup>(of)).filter((one) => isFinal(one, cluster));
  const step = nextStep(tries, now);
  if (step.do === "wait") return step;
  if (step.do === "let go") return letGo(ports, cluster, step.backup);
  const made = backupOf(cluster, now);
  try {
    await kube.create(made);
  } catch (error) {
    if (isLeavingNamespace(error)) return letGo(ports, cluster, undefined);
    if (!isUndone(error)) throw error;
    return {
      message: `Failed to create the MySQLBackup: ${ensureFullStop(errorText(error))}`,
      isStuck: true,
    };
  }
  for (const failed of tries) await kube.delete(refOf(failed), failed.metadata.uid);
  return { message: `Created MySQLBackup ${made.metadata.name}.`, isStuck: false };
}

/**
 * Anyone can set the label, so a final backup must also be a full backup of this cluster with the generated
 * name.
 */
function isFinal({ metadata, spec }: Backup, { metadata: { name, namespace } }: Cluster): boolean {
  const isOwn = spec.cluster === name && (spec.clusterNamespace ?? namespace) === namespace;
  return isOwn && isOfAll({ spec }) && new RegExp(`^${name}-final-\\d{12}$`).test(metadata.name);
}

function backupOf({ metadata: { name, namespace, uid = "" } }: Cluster, now: Date): MySQLBackup {
  return {
    apiVersion: API_VERSION,
    kind: MYSQLBACKUP_KIND,
    metadata: {
      name: `${name}-final-${minuteOf(now)}`,
      namespace,
      labels: { [LABEL.cluster]: name, [LABEL.final]: uid },
      finalizers: [FINALIZER],
    },
    spec: { cluster: name },
  };
}

/** Records that the deletion may proceed. The next reconcile removes the cluster. */
async function letGo(
  { kube, log, now }: Ports,
  cluster: Cluster,
  backup: string | undefined,
): Promise<undefined> {
  const { name, resourceVersion } = cluster.metadata;
  const annotations = { [ANNOTATION.finalBackup]: backup ?? "none" };
  await kube.patch(refOf(cluster), { metadata: { resourceVersion, annotations } });
  if (backup === undefined) {
    log?.warn({ cluster: name }, "skipping the final backup because the namespace is being deleted");
    return;
  }
  const message = `Final backup ${backup} succeeded. Deleting cluster ${name}.`;
  await recordEvents({ kube, ...(log && { log }) }, cluster, [{ reason: "Succeeded", message }], now);
}

/** Builds the condition that explains why the deletion is waiting. Pure. */
export function finalBackupFindings({
  cluster,
  observed,
}: Pick<Facts, "cluster" | "observed">): readonly Finding[] {
  if (!awaitsBackup(cluster)) return [];
  const { paused } = cluster.spec;
  const held = paused
    ? "The backup cannot start while the cluster is paused."
    : "The backup's state is currently unknown.";
  const { message, isStuck } = observed.backups?.final ?? { message: held, isStuck: true };
  const what = `The deletion of ${cluster.metadata.name} is waiting for a final backup. ${message}`;
  const wayOut = "Set spec.deletion.finalBackup: false to delete the cluster without a backup.";
  return [
    {
      type: isStuck ? "Stalled" : "Reconciling",
      status: "True",
      reason: "FinalBackup",
      message: `${what.slice(0, 3_900)} ${wayOut}`,
    },
  ];
}
