/** The inputs from which the status is built, and helpers for building conditions. */
import { HEALTHY_REASON, type ConditionType, type ConditionReason } from "../../../api/kinds/conditions";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { isStopRequested, type DefaultedCluster } from "../cluster/cluster";
import type { ClusterMembers } from "../cluster/members/members";
import type { ControllerSettings } from "../cluster/settings";
import type { ObservedClusterState } from "./observed";

export type ClusterStatus = NonNullable<MySQLCluster["status"]>;
export type ClusterPhase = NonNullable<ClusterStatus["phase"]>;
export type ClusterCondition = NonNullable<ClusterStatus["conditions"]>[number];

/** A condition without its lastTransitionTime. */
export interface ConditionFinding {
  readonly type: ConditionType;
  readonly status: "True" | "False" | "Unknown";
  readonly reason: ConditionReason;
  readonly message: string;
  /** For `status.remedies`: a clause in lower case, if the reason alone does not say what to do. */
  readonly remedy?: string;
}

/**
 * A problem that an administrator must resolve. Refused is reserved for validation errors, because the update
 * rules run again while it is set (previousSpec.ts), and admission allows the fields that it names to be
 * reverted. A rejection by the API server is QuotaExceeded or Forbidden (errors.ts).
 */
export interface ReconcileBlocker {
  readonly reason: "Refused" | "NameTaken" | "ForeignVolumes" | "QuotaExceeded" | "Forbidden";
  readonly message: string;
}

export interface ClusterStatusContext {
  readonly cluster: DefaultedCluster;
  readonly observed: Partial<ObservedClusterState>;
  readonly members: ClusterMembers;
  readonly clusterId: string;
  readonly formerClusterIds: readonly string[];
  readonly initialised: boolean;
  readonly blocker?: ReconcileBlocker;
  /** Describes the API requests that failed in this reconcile. */
  readonly apiErrors?: string;
  readonly settings: ControllerSettings;
  readonly now: Date;
}

/** The limit in the CRD schema. */
const MAX_MESSAGE_LENGTH = 4_000;

export const trueCondition = (type: ConditionType, message: string): ConditionFinding => ({
  type,
  status: "True",
  reason: HEALTHY_REASON,
  message,
});

export const falseCondition = (
  type: ConditionType,
  reason: ConditionReason,
  message: string,
): ConditionFinding => ({ type, status: "False", reason, message: message.slice(0, MAX_MESSAGE_LENGTH) });

/** Reports that the cluster cannot progress without intervention. */
export const stalledCondition = (reason: ConditionReason, message: string): ConditionFinding => ({
  type: "Stalled",
  status: "True",
  reason,
  message: message.slice(0, MAX_MESSAGE_LENGTH),
});

/** A condition that depends on running members is Unknown while the cluster is stopped. */
export function evaluateConditionUnlessStopped(
  type: ConditionType,
  { cluster }: ClusterStatusContext,
  find: () => ConditionFinding,
): ConditionFinding {
  if (!isStopRequested(cluster)) return find();
  return { type, status: "Unknown", reason: HEALTHY_REASON, message: "The cluster is stopped." };
}

export const joinInstanceNames = (instances: readonly { readonly name: string }[]): string =>
  instances.map(({ name }) => name).join(", ");

export function findClusterCondition(
  status: ClusterStatus | undefined,
  type: ConditionType,
): ClusterCondition | undefined {
  return status?.conditions?.find((one) => one.type === type);
}
