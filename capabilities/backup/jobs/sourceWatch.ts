/**
 * After the cutover of a migration, a Job watches the former source for writes (ADR 0096). The Job holds everything
 * that it needs, because the spec no longer describes the source.
 */
import { buildClusterLabels, LABEL } from "../../../api/kinds/labels";
import type { ClusterEvent } from "../../../api/kinds/events";
import { resourceNames } from "../../../api/kinds/names";
import { SOURCE_WRITE_SCHEMA, type SourceWatchConfig } from "../../../api/wire/link";
import { parseWireMessageJson } from "../../../api/wire/schema";
import { buildClusterOwnerReference, type Pod } from "../../../lib/kube/objects";
import { formatRfc3339 } from "../../../lib/kube/time";
import { buildBackupPodMetadata, buildStoreOnlyContainer, type BackupCommandInput, type Job } from "./jobs";
import { removeJob } from "./launch";
import { isStopRequested } from "../../core/cluster/cluster";
import { buildPodTemplate } from "../../core/cluster/pods/pod";
import type { PodVolumes } from "../../core/cluster/pods/volumes";
import { mayOwnAny } from "../../core/reconciler/cacheHints";
import type { ReconcileContext } from "../../core/reconciler/context";
import { resolveExternalSource } from "../../core/lookups/externalSource";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import type { ClusterStatusChange } from "../../core/reconciler/reconciler";
import {
  falseCondition,
  findClusterCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";
import { POD_TYPE } from "../../core/cluster/objects";

const COMPONENT = "source-watch";
export const SOURCE_WATCH_HOURS = 24;
const WATCH_SECONDS = SOURCE_WATCH_HOURS * 3_600;
/** A pod that was evicted is replaced, and reads the binary log again from the cutover. */
const MAX_POD_FAILURES = 20;

/** `gtids` are the transactions that the cluster had at the cutover. Returns what is missing, if anything is. */
export async function startSourceWatch(
  context: ReconcileContext,
  gtids: string,
): Promise<string | undefined> {
  const { cluster, kube, now } = context;
  const source = await resolveExternalSource(context, cluster.spec.replicaOf ?? {});
  if ("waitsFor" in source) return source.waitsFor;
  const until = formatRfc3339(new Date(now.getTime() + 1_000 * WATCH_SECONDS));
  await kube.create(buildSourceWatchJob(context, { ...source.config, gtids, until }, source.volumes));
  return undefined;
}

export function buildSourceWatchJob(
  { cluster, settings }: Pick<ReconcileContext, "cluster" | "settings">,
  config: SourceWatchConfig,
  secrets: readonly PodVolumes[],
): Job {
  const { name: clusterName, namespace } = cluster.metadata;
  const [name, labels] = [resourceNames.sourceWatch(clusterName), buildClusterLabels(clusterName, COMPONENT)];
  const input: BackupCommandInput = {
    name,
    labels,
    command: "watch-source",
    config,
    store: { location: {} },
  };
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name, namespace, labels, ownerReferences: [buildClusterOwnerReference(cluster)] },
    spec: {
      backoffLimit: MAX_POD_FAILURES,
      // The pod ends by itself. The deadline is for one that never starts.
      activeDeadlineSeconds: 2 * WATCH_SECONDS,
      ttlSecondsAfterFinished: 7 * WATCH_SECONDS,
      template: buildPodTemplate({
        settings,
        metadata: buildBackupPodMetadata(input),
        definition: {
          cluster,
          runsOnce: true,
          graceSeconds: 5,
          options: { tolerations: cluster.spec.pod.tolerations },
          serviceAccount: { automountServiceAccountToken: false },
          container: buildStoreOnlyContainer(input, { secrets }),
        },
      }),
    },
  };
}

export async function observeSourceWatch(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const { cluster, kube, name, namespace } = context;
  const query = { ...POD_TYPE, labels: { [LABEL.cluster]: name, [LABEL.component]: COMPONENT } };
  if (!mayOwnAny(context, query)) return {};
  const pods = await kube.list<Pod>({ ...query, namespace });
  const [sourceWrite] = pods.flatMap(({ status }) => {
    const result = parseWireMessageJson(
      SOURCE_WRITE_SCHEMA,
      status?.containerStatuses?.[0]?.state?.terminated?.message,
    );
    return typeof result === "string" ? [] : [result];
  });
  if (sourceWrite) return { sourceWrite };
  if (pods.length > 0 && isStopRequested(cluster))
    await removeJob(kube, { name: resourceNames.sourceWatch(name), namespace });
  return {};
}

/** The condition is never True, because a source that cannot be reached proves nothing. */
export function buildSourceWatchConditions({ cluster, observed }: ClusterStatusContext): ConditionFinding[] {
  if (!observed.sourceWrite) return [];
  const { server, object = "migrated data" } = observed.sourceWrite;
  const message = `The former source ${server} has committed a change to ${object} that this cluster does not have. Stop the clients that still use that server, and copy their changes from its binary log. Delete Job ${resourceNames.sourceWatch(cluster.metadata.name)} to clear this warning.`;
  return [falseCondition("FormerSourceIdle", "WrittenAfterCutover", message)];
}

export function buildSourceWatchEvents({ before, after }: ClusterStatusChange): ClusterEvent[] {
  const [was, is] = [before, after].map((status) => findClusterCondition(status, "FormerSourceIdle"));
  return is && !was ? [{ reason: "WrittenAfterCutover", message: is.message }] : [];
}
