/** All that a run is given from outside. */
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
 * What is wrong with this object: the webhooks' rules again, lest the webhook was down.
 * `previous` is what exists of it, where the rules about changes are to be asked.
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
  /** The features, in the order in which they run (reconcilerOrder.ts). */
  readonly reconcilers: readonly Reconciler[];
  /** Last intent of each agent, by pod UID. */
  readonly lastIntentByPod: Map<string, string>;
  /** The agent that this release brings; undefined = none was found in the controller's image. */
  readonly bundle?: AgentBundle;
  /** When it was sent to a pod (by UID), ms since 1970. */
  readonly bundleSentAtByPod: Map<string, number>;
  readonly log?: Log;
  readonly meter?: Meter;
  now(): Date;
}

/** "namespace/name", the work queue's key. */
export function keyOf({
  metadata,
}: {
  readonly metadata: { readonly name: string; readonly namespace?: string };
}): string {
  return `${metadata.namespace ?? ""}/${metadata.name}`;
}
