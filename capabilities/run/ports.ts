/** The dependencies of a reconcile. */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { Problem } from "../../api/kinds/problem";
import type { ApprovalKey } from "../../api/wire/signedApprovals";
import type { AgentBundle, Agents } from "../../agentClient/agents";
import type { Settings } from "../cluster/settings";
import type { Applier } from "../../kube/apply";
import type { Log } from "../../kube/log";
import type { Reconciler } from "./reconciler";
import type { Meter } from "./runReconcilers";
import type { Kube } from "../../kube/port";

/**
 * Runs the admission rules again, in case the webhook was down. With `previous`, the update rules run too.
 */
export type Rules = (cluster: MySQLCluster, previous?: MySQLCluster) => readonly Problem[];

export interface Ports {
  readonly kube: Kube;
  readonly agents: Agents;
  readonly applier: Applier;
  readonly settings: Settings;
  readonly rules: Rules;
  /** Verifies what admission has approved. Without it, no new approval is accepted. */
  readonly approvalKey?: ApprovalKey;
  /** The reconcilers in execution order (reconcilerOrder.ts). */
  readonly reconcilers: readonly Reconciler[];
  /** The intent last sent to each agent, by pod UID. */
  readonly lastIntentByPod: Map<string, string>;
  /** This release's agent bundle. Absent if the controller's image has none. */
  readonly bundle?: AgentBundle;
  /** When the bundle was sent to each pod UID, in Unix ms. */
  readonly bundleSentAtByPod: Map<string, number>;
  readonly log?: Log;
  readonly meter?: Meter;
  now(): Date;
}

/** Returns "namespace/name", which is the key in the work queue. */
export function keyOf({
  metadata,
}: {
  readonly metadata: { readonly name: string; readonly namespace?: string };
}): string {
  return `${metadata.namespace ?? ""}/${metadata.name}`;
}
