/** Builds the status of a MySQLUser or MySQLDatabase. */
import type { DeclaredObjectState } from "../../../api/wire/accountsReport";
import {
  HEALTHY_REASON,
  setCondition,
  type StatusCondition,
  type ConditionReason,
} from "../../../api/kinds/conditions";
import { getDatabaseName } from "../../../api/kinds/mysqldatabase";
import { getAccountName } from "../../../api/kinds/mysqluser";
import { formatRfc3339 } from "../../../lib/kube/time";
import type { ConditionFinding } from "../../core/reconciler/statusFacts";
import { isUserResource, type AccountResource } from "./resources";
import type { UserSecretsResult } from "./secrets";
import type { AccountApiFailure } from "./apiFailure";

export interface AccountReconcileOutcome {
  readonly phase: "Pending" | "Ready" | "Failed" | "Deleting";
  /** The reason of the Ready condition. */
  readonly reason: ConditionReason;
  readonly message: string;
  /** Set if the user must intervene. */
  readonly isStuck?: true;
  readonly hosts?: readonly string[];
  /** If absent, these fields of the status stay as they are. */
  readonly replication?: Pick<Status, "replicatedFrom" | "counterpart">;
}

/** The limit in the CRD schema. */
const MAX_MESSAGE_LENGTH = 4_000;

/** Use this when the blocker resolves automatically or lies outside this resource. */
export const buildPendingOutcome = (
  object: AccountResource,
  reason: ConditionReason,
  message: string,
): AccountReconcileOutcome => ({
  phase: object.metadata.deletionTimestamp === undefined ? "Pending" : "Deleting",
  reason,
  message,
});

/** `message` comes from MySQL or from the validation rules. */
export const buildRejectedOutcome = (object: AccountResource, message: string): AccountReconcileOutcome => ({
  phase: object.metadata.deletionTimestamp === undefined ? "Failed" : "Deleting",
  reason: "Refused",
  message,
  isStuck: true,
});

/** An API request that Kubernetes rejected needs the user's intervention. Other failures are only retried. */
export const buildApiFailureOutcome = (
  object: AccountResource,
  { reason, message }: AccountApiFailure,
): AccountReconcileOutcome => ({
  ...buildPendingOutcome(object, reason, message),
  ...(reason !== "Unreachable" && { isStuck: true }),
});

export function buildOutcomeFromAgentState(
  object: AccountResource,
  state: DeclaredObjectState,
): AccountReconcileOutcome {
  const { why, hosts = [] } = state;
  if (state.state === "refused")
    return { ...buildRejectedOutcome(object, why ?? "MySQL rejected the change."), hosts };
  const subject = isUserResource(object)
    ? `Account ${getAccountName(object)}`
    : `Database ${getDatabaseName(object)}`;
  const message =
    state.state === "absent"
      ? [`${subject} does not exist in MySQL.`, why].flatMap((one) => one ?? []).join(" ")
      : `${subject} exists in MySQL and matches the spec.`;
  return { phase: "Ready", reason: HEALTHY_REASON, message, hosts, replication: {} };
}

type Status = NonNullable<AccountResource["status"]>;

function withReplication(status: Status, replication: AccountReconcileOutcome["replication"]): Status {
  if (!replication) return status;
  const { replicatedFrom: _source, counterpart: _counterpart, ...others } = status;
  const { replicatedFrom, counterpart } = replication;
  return {
    ...others,
    ...(replicatedFrom !== undefined && { replicatedFrom }),
    ...(counterpart !== undefined && { counterpart }),
  };
}

export function buildAccountResourceStatus(
  object: AccountResource,
  { phase, reason, message, isStuck, hosts, replication }: AccountReconcileOutcome,
  { now, secretsResult }: { readonly now: Date; readonly secretsResult?: UserSecretsResult },
): Status {
  const { status = {}, metadata } = object;
  const isGood = reason === HEALTHY_REASON;
  const text = message.slice(0, MAX_MESSAGE_LENGTH);
  const stuck: ConditionFinding = isStuck
    ? { type: "Stalled", status: "True", reason, message: text }
    : { type: "Stalled", status: "False", reason: HEALTHY_REASON, message: "No manual action is needed." };
  const findings: readonly ConditionFinding[] = [
    { type: "Ready", status: isGood ? "True" : "False", reason, message: text },
    stuck,
  ];
  const existing = (status.conditions ?? []) as readonly StatusCondition[];
  const observedGeneration = metadata.generation ?? 1;
  const conditions = findings.reduce(
    (list, one) => setCondition(list, { ...one, observedGeneration }, formatRfc3339(now)),
    existing,
  );
  const common = { ...withReplication(status, replication), phase, observedGeneration, conditions };
  if (!isUserResource(object)) return { ...common, name: getDatabaseName(object) };
  const login = secretsResult && "secret" in secretsResult ? secretsResult : undefined;
  return {
    ...common,
    name: getAccountName(object),
    ...(hosts && { hosts: [...hosts].sort() }),
    ...(login && {
      secret: login.secret,
      binding: { name: login.secret },
      passwordChangedAt: formatRfc3339(new Date(login.record.changedAt)),
    }),
  };
}
