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
import type { SecretProblem, UserSecretsResult } from "./secrets";
import type { AccountApiFailure } from "./apiFailure";

export interface AccountReconcileOutcome {
  readonly phase: "Pending" | "Ready" | "Failed" | "Deleting";
  /** The reason of the Ready condition. */
  readonly reason: ConditionReason;
  readonly message: string;
  /** Set if the user must intervene. */
  readonly isStuck?: true;
  readonly hosts?: readonly string[];
  /** Omitting this leaves the lists in the status unchanged. */
  readonly findings?: AccountFindings;
  /** The compromise request that MySQL has carried out. */
  readonly compromisedAt?: string;
  /** If absent, these fields of the status stay as they are. */
  readonly replication?: Pick<Status, "replicatedFrom" | "counterpart"> & {
    readonly outdatedGeneration?: number;
    readonly notAtSource?: boolean;
  };
}

const FINDING_FIELDS = ["waitingGrants", "keptDefiners", "brokenObjects"] as const;
export type AccountFindings = Pick<DeclaredObjectState, (typeof FINDING_FIELDS)[number]>;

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

/**
 * These last until the user changes a Secret or deletes a Service. A missing Secret may be applied next, and Flux and
 * Helm fail as soon as a resource is Stalled.
 */
const STUCK_REASONS: readonly ConditionReason[] = ["SecretOutdated", "PasswordCompromised", "NameTaken"];

export const buildSecretProblemOutcome = (
  object: AccountResource,
  { reason, message }: SecretProblem,
): AccountReconcileOutcome => ({
  ...buildPendingOutcome(object, reason, message),
  ...(STUCK_REASONS.includes(reason) && { isStuck: true }),
});

export function buildOutcomeFromAgentState(
  object: AccountResource,
  state: DeclaredObjectState,
): AccountReconcileOutcome {
  const { why, hosts = [] } = state;
  const observed = { hosts, findings: state };
  const notes = describeFindings(object, state);
  const join = (...sentences: (string | undefined)[]): string =>
    [...sentences, ...notes].filter(Boolean).join(" ");
  if (state.state === "refused")
    return { ...buildRejectedOutcome(object, join(why ?? "MySQL rejected the change.")), ...observed };
  if (state.state === "blocked") {
    const message = why ?? "Waiting for a lock that another session holds.";
    return { ...buildPendingOutcome(object, "BlockedBySession", message), hosts: state.hosts };
  }
  const subject = isUserResource(object)
    ? `Account ${getAccountName(object)}`
    : `Database ${getDatabaseName(object)}`;
  const absence = state.keptDefiners?.length ? "cannot log in" : "does not exist in MySQL";
  const presence = state.waitingGrants?.length ? "exists in MySQL" : "exists in MySQL and matches the spec";
  const message =
    state.state === "absent" ? join(`${subject} ${absence}.`, why) : join(`${subject} ${presence}.`);
  return { phase: "Ready", reason: HEALTHY_REASON, message, ...observed, replication: {} };
}

const MAX_NAMED_FINDINGS = 3;

export const summariseFindings = (items: readonly string[], limit = MAX_NAMED_FINDINGS): string =>
  `${items.slice(0, limit).join("; ")}${items.length > limit ? ` and ${items.length - limit} more` : ""}`;

const formatReassignCommand = ({ metadata }: AccountResource): string =>
  `kubectl porpoise users reassign ${metadata.name} --to=ACCOUNT -n ${metadata.namespace}`;

export const describeKeptDefiners = (object: AccountResource, items: readonly string[]): string =>
  `A removed account is kept as the definer of ${summariseFindings(items)}. Drop these objects, or run: ${formatReassignCommand(object)}.`;

export const describeBrokenObjects = (object: AccountResource, items: readonly string[]): string =>
  `These objects cannot run: ${summariseFindings(items)}. Grant the privileges, or run: ${formatReassignCommand(object)}.`;

/** The user stays Ready, because the tool that creates the tables may be waiting for that. */
export const describeWaitingGrants = (object: AccountResource, items: readonly string[]): string =>
  `These grants give no access until their tables exist: ${summariseFindings(items)}. Create the tables, or correct spec.grants of ${object.metadata.name}.`;

function describeFindings(
  object: AccountResource,
  { waitingGrants = [], keptDefiners = [], brokenObjects = [] }: AccountFindings,
): string[] {
  return [
    waitingGrants.length > 0 && describeWaitingGrants(object, waitingGrants),
    keptDefiners.length > 0 && describeKeptDefiners(object, keptDefiners),
    brokenObjects.length > 0 && describeBrokenObjects(object, brokenObjects),
  ].filter((one) => one !== false);
}

type Status = NonNullable<AccountResource["status"]>;

function withReplication(status: Status, replication: AccountReconcileOutcome["replication"]): Status {
  if (!replication) return status;
  const { replicatedFrom, counterpart, outdatedGeneration, notAtSource } = replication;
  const fields = Object.entries({ ...status, replicatedFrom, counterpart, outdatedGeneration, notAtSource });
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined));
}

function buildConditions({ reason, message, isStuck }: AccountReconcileOutcome): ConditionFinding[] {
  const isGood = reason === HEALTHY_REASON;
  const text = message.slice(0, MAX_MESSAGE_LENGTH);
  const idleMessage = isGood
    ? "No manual action is needed."
    : "The Ready condition says what this resource is waiting for.";
  const stuck: ConditionFinding = isStuck
    ? { type: "Stalled", status: "True", reason, message: text }
    : { type: "Stalled", status: "False", reason: HEALTHY_REASON, message: idleMessage };
  return [{ type: "Ready", status: isGood ? "True" : "False", reason, message: text }, stuck];
}

export function buildAccountResourceStatus(
  object: AccountResource,
  outcome: AccountReconcileOutcome,
  { now, secretsResult }: { readonly now: Date; readonly secretsResult?: UserSecretsResult },
): Status {
  const { phase, hosts, replication, findings: lists, compromisedAt } = outcome;
  const { status = {}, metadata } = object;
  const existing = (status.conditions ?? []) as readonly StatusCondition[];
  const observedGeneration = metadata.generation ?? 1;
  const conditions = buildConditions(outcome).reduce(
    (list, one) => setCondition(list, { ...one, observedGeneration }, formatRfc3339(now)),
    existing,
  );
  const common = { ...withReplication(status, replication), phase, observedGeneration, conditions };
  if (!isUserResource(object)) return { ...common, name: getDatabaseName(object) };
  const login = secretsResult && "secret" in secretsResult ? secretsResult : undefined;
  const removed: readonly string[] = [
    ...(lists ? FINDING_FIELDS : []),
    ...(object.spec.ensure === "absent" ? ["secret", "binding", "passwordChangedAt"] : []),
  ];
  const kept = Object.entries(common).filter(([field]) => !removed.includes(field));
  const found = FINDING_FIELDS.flatMap((field) =>
    lists?.[field]?.length ? [[field, lists[field]] as const] : [],
  );
  return {
    ...Object.fromEntries([...kept, ...found]),
    name: getAccountName(object),
    ...(compromisedAt !== undefined && { compromisedAt }),
    ...(hosts && { hosts: [...hosts].sort() }),
    ...(login && {
      secret: login.secret,
      binding: { name: login.secret },
      passwordChangedAt: formatRfc3339(new Date(login.record.changedAt)),
    }),
  };
}
