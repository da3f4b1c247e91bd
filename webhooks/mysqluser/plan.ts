/** Describes the accounts and privileges that a change or deletion removes from MySQL. */
import { getAccountName, listGrants, type MySQLUser } from "../../api/kinds/mysqluser";
import { listRevokedPrivileges } from "../../api/plan/privileges";
import { createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";
import type { AdmissionChange } from "../common/admission";
import { deferUntilPromotion, describeReplicatedDeletion } from "../common/replicatedPlan";
import { listUserAccounts, hasCreatedAccount } from "./account";
import type { UserAdmissionFacts } from "./facts";

export function describeUserChange({
  next,
  previous,
}: AdmissionChange<MySQLUser, UserAdmissionFacts>): ValidationProblem[] {
  if (previous === undefined || previous.spec.ensure === "absent") return [];
  return deferUntilPromotion(previous, describeLostAccess(previous, next));
}

function describeLostAccess(previous: MySQLUser, next: MySQLUser): ValidationProblem[] {
  if (next.spec.ensure === "absent") return describeDroppedAccounts(previous);
  const hosts = listUserAccounts(previous).filter((one) => !listUserAccounts(next).includes(one));
  const roles = (previous.spec.roles ?? []).filter((role) => !next.spec.roles?.includes(role));
  const lost = listRevokedPrivileges(listGrants(previous.spec), listGrants(next.spec));
  return [
    ...(next.spec.locked && !previous.spec.locked ? [describeLock(next)] : []),
    ...(hosts.length > 0 ? [describeDrop(hosts)] : []),
    ...lost.map(({ grantScope, names }) => `revoke: ${names.join(", ")} on ${grantScope}`),
    ...(roles.length > 0 ? [`revoke: role ${roles.join(", ")}`] : []),
  ].map((text) => createPlanEntry([], text));
}

/** Only MySQL knows whether an account is a definer, which the agent keeps (docs/adr/0117). */
const describeDrop = (accounts: readonly string[]): string =>
  `delete: account ${accounts.join(", ")} in MySQL, unless it is the definer of a view or stored program`;

const describeLock = (user: MySQLUser): string =>
  `revoke: the logins and sessions of ${listUserAccounts(user).join(", ")}, by locking it`;

export function describeUserDeletion(user: MySQLUser): ValidationProblem[] {
  const replicated = describeReplicatedDeletion(user, `account ${getAccountName(user)}`);
  if (replicated) return replicated;
  if (user.spec.deletionPolicy === "lock" && user.spec.ensure !== "absent")
    return [createPlanEntry([], describeLock(user))];
  if (user.spec.deletionPolicy !== "retain") return describeDroppedAccounts(user);
  return [
    createPlanEntry([], `delete: only this resource; MySQL keeps ${listUserAccounts(user).join(", ")}`),
  ];
}

function describeDroppedAccounts(user: MySQLUser): ValidationProblem[] {
  const { status } = user;
  // Without a phase, the controller may be creating the accounts right now. A replica cluster reports no hosts.
  const isKnown = status?.phase !== undefined && status.replicatedFrom === undefined;
  if (isKnown && !hasCreatedAccount(user))
    return [createPlanEntry([], "delete: only this resource, which has not created an account in MySQL")];
  const accounts = isKnown
    ? (status.hosts ?? []).map((host) => `${getAccountName(user)}@${host}`)
    : listUserAccounts(user);
  return [createPlanEntry([], describeDrop(accounts))];
}
