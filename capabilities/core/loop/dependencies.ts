import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { ValidationProblem } from "../../../api/kinds/problem";
import type { ApprovalKeyProvider } from "../../../api/wire/signedApprovals";
import type { AgentBundle, AgentClient } from "../../../lib/agentClient/client";
import type { ControllerSettings } from "../cluster/settings";
import type { KubeObjectApplier } from "../../../lib/kube/apply";
import type { ControllerLogger } from "../../../lib/kube/log";
import type { Reconciler } from "../reconciler/reconciler";
import type { KubeClient } from "../../../lib/kube/port";
import type { CacheReader } from "../reconciler/clusterLookup";
import type { ReconcileMetricsRecorder } from "../metrics/metrics";

/**
 * Runs the admission rules again, in case the webhook was down. With `previous`, the update rules run too.
 */
export type ClusterValidator = (
  cluster: MySQLCluster,
  previous?: MySQLCluster,
) => readonly ValidationProblem[];

export interface ReconcileDependencies {
  readonly kube: KubeClient;
  /** The watch cache, which may be stale (cacheHints.ts). */
  readonly cache?: CacheReader;
  readonly agents: AgentClient;
  readonly applier: KubeObjectApplier;
  readonly settings: ControllerSettings;
  readonly validate: ClusterValidator;
  /** Verifies what admission has approved. Without it, no new approval is accepted. */
  readonly approvalKey?: ApprovalKeyProvider;
  /** The reconcilers in execution order (reconcilerOrder.ts). */
  readonly reconcilers: readonly Reconciler[];
  /** The intent last sent to each agent, by pod UID. */
  readonly lastIntentByPod: Map<string, string>;
  /** This release's agent bundle. Absent if the controller's image has none. */
  readonly bundle?: AgentBundle;
  /** When the bundle was sent to each pod UID, in Unix ms. */
  readonly bundleSentAtByPod: Map<string, number>;
  readonly log?: ControllerLogger;
  readonly metricsRecorder?: ReconcileMetricsRecorder;
  now(): Date;
}

/** Returns "namespace/name", which is the key in the work queue. */
export function getQueueKey({
  metadata,
}: {
  readonly metadata: { readonly name: string; readonly namespace?: string };
}): string {
  return `${metadata.namespace ?? ""}/${metadata.name}`;
}
