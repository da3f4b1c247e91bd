/** The inputs from which the status is built, and helpers for building conditions. */
import { GOOD, type ConditionType, type Reason } from "../../../api/kinds/conditions";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { isStopped, type Cluster } from "../../cluster/cluster";
import type { Members } from "../../cluster/members/members";
import type { Settings } from "../../cluster/settings";
import type { Observed } from "../observed";

export type Status = NonNullable<MySQLCluster["status"]>;
export type Phase = NonNullable<Status["phase"]>;
export type Condition = NonNullable<Status["conditions"]>[number];

/** A condition without its lastTransitionTime. */
export interface Finding {
  readonly type: ConditionType;
  readonly status: "True" | "False" | "Unknown";
  readonly reason: Reason;
  readonly message: string;
}

/**
 * A problem that an administrator must resolve. Refused is reserved for validation errors, because the update
 * rules run again while it is set (previousSpec.ts), and admission allows the fields that it names to be
 * reverted. A rejection by the API server is QuotaExceeded or Forbidden (errors.ts).
 */
export interface Blocker {
  readonly reason: "Refused" | "NameTaken" | "ForeignVolumes" | "QuotaExceeded" | "Forbidden";
  readonly message: string;
}

export interface Facts {
  readonly cluster: Cluster;
  readonly observed: Partial<Observed>;
  readonly members: Members;
  readonly clusterId: string;
  readonly formerClusterIds: readonly string[];
  readonly initialised: boolean;
  readonly blocker?: Blocker;
  readonly settings: Settings;
  readonly now: Date;
}

/** The limit in the CRD schema. */
const MESSAGE_MAX = 4_000;

export const good = (type: ConditionType, message: string): Finding => ({
  type,
  status: "True",
  reason: GOOD,
  message,
});

export const bad = (type: ConditionType, reason: Reason, message: string): Finding => ({
  type,
  status: "False",
  reason,
  message: message.slice(0, MESSAGE_MAX),
});

/** Reports that the cluster cannot progress without intervention. */
export const stuck = (reason: Reason, message: string): Finding => ({
  type: "Stalled",
  status: "True",
  reason,
  message: message.slice(0, MESSAGE_MAX),
});

/** A condition that depends on running members is Unknown while the cluster is stopped. */
export function whileRunning(type: ConditionType, { cluster }: Facts, find: () => Finding): Finding {
  if (!isStopped(cluster)) return find();
  return { type, status: "Unknown", reason: GOOD, message: "The cluster is stopped." };
}

export const namesOf = (instances: readonly { readonly name: string }[]): string =>
  instances.map(({ name }) => name).join(", ");

export function conditionIn(status: Status | undefined, type: ConditionType): Condition | undefined {
  return status?.conditions?.find((one) => one.type === type);
}
