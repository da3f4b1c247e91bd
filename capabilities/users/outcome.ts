/** Builds the status of a MySQLUser or MySQLDatabase. */
import type { DeclaredState } from "../../api/wire/accountsReport";
import { GOOD, setCondition, type Condition, type Reason } from "../../api/kinds/conditions";
import { databaseName } from "../../api/kinds/mysqldatabase";
import { accountName } from "../../api/kinds/mysqluser";
import { rfc3339 } from "../../kube/time";
import type { Finding } from "../run/status/facts";
import { isUser, type Declared } from "./kind";
import type { Prepared } from "./secrets";
import type { Trouble } from "./trouble";

export interface Outcome {
  readonly phase: "Pending" | "Ready" | "Failed" | "Deleting";
  /** The reason of the Ready condition. */
  readonly reason: Reason;
  readonly message: string;
  /** Set if the user must intervene. */
  readonly isStuck?: true;
  readonly hosts?: readonly string[];
}

/** The limit in the CRD schema. */
const MESSAGE_MAX = 4_000;

/** Use this when the blocker resolves automatically or lies outside this resource. */
export const waiting = (object: Declared, reason: Reason, message: string): Outcome => ({
  phase: object.metadata.deletionTimestamp === undefined ? "Pending" : "Deleting",
  reason,
  message,
});

/** `message` comes from MySQL or from the validation rules. */
export const refused = (object: Declared, message: string): Outcome => ({
  phase: object.metadata.deletionTimestamp === undefined ? "Failed" : "Deleting",
  reason: "Refused",
  message,
  isStuck: true,
});

/** An API request that Kubernetes rejected needs the user's intervention. Other failures are only retried. */
export const troubled = (object: Declared, { reason, message }: Trouble): Outcome => ({
  ...waiting(object, reason, message),
  ...(reason !== "Unreachable" && { isStuck: true }),
});

export function outcomeOf(object: Declared, state: DeclaredState): Outcome {
  const { why, hosts = [] } = state;
  if (state.state === "refused") return { ...refused(object, why ?? "MySQL rejected the change."), hosts };
  const what = isUser(object) ? `Account ${accountName(object)}` : `Database ${databaseName(object)}`;
  const message =
    state.state === "absent"
      ? [`${what} does not exist in MySQL.`, why].flatMap((one) => one ?? []).join(" ")
      : `${what} exists in MySQL and matches the spec.`;
  return { phase: "Ready", reason: GOOD, message, hosts };
}

type Status = NonNullable<Declared["status"]>;

export function statusOf(
  object: Declared,
  { phase, reason, message, isStuck, hosts }: Outcome,
  { now, prepared }: { readonly now: Date; readonly prepared?: Prepared },
): Status {
  const { status = {}, metadata } = object;
  const isGood = reason === GOOD;
  const text = message.slice(0, MESSAGE_MAX);
  const stuck: Finding = isStuck
    ? { type: "Stalled", status: "True", reason, message: text }
    : { type: "Stalled", status: "False", reason: GOOD, message: "No manual action is needed." };
  const said: readonly Finding[] = [
    { type: "Ready", status: isGood ? "True" : "False", reason, message: text },
    stuck,
  ];
  const known = (status.conditions ?? []) as readonly Condition[];
  const observedGeneration = metadata.generation ?? 1;
  const conditions = said.reduce(
    (list, one) => setCondition(list, { ...one, observedGeneration }, rfc3339(now)),
    known,
  );
  const common = { ...status, phase, observedGeneration, conditions };
  if (!isUser(object)) return { ...common, name: databaseName(object) };
  const login = prepared && "secret" in prepared ? prepared : undefined;
  return {
    ...common,
    name: accountName(object),
    ...(hosts && { hosts: [...hosts].sort() }),
    ...(login && {
      secret: login.secret,
      binding: { name: login.secret },
      passwordChangedAt: rfc3339(new Date(login.record.changedAt)),
    }),
  };
}
