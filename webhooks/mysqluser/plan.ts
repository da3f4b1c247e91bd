/** Describes the accounts and privileges that a change or deletion removes from MySQL. */
import { accountName, type MySQLUser } from "../../api/kinds/mysqluser";
import { lostBy } from "../../api/plan/privileges";
import { plan, type Problem } from "../../api/kinds/problem";
import type { Change } from "../common/admission";
import { accountsOf, isInMysql } from "./account";
import type { UserFacts } from "./facts";

export function planChange({ next, previous }: Change<MySQLUser, UserFacts>): Problem[] {
  if (previous === undefined || previous.spec.ensure === "absent") return [];
  if (next.spec.ensure === "absent") return dropped(previous);
  const hosts = accountsOf(previous).filter((one) => !accountsOf(next).includes(one));
  const roles = (previous.spec.roles ?? []).filter((role) => !next.spec.roles?.includes(role));
  const lost = lostBy(previous.spec.grants ?? [], next.spec.grants ?? []);
  return [
    ...(hosts.length > 0 ? [`delete: account ${hosts.join(", ")} in MySQL`] : []),
    ...lost.map(({ place, names }) => `revoke: ${names.join(", ")} on ${place}`),
    ...(roles.length > 0 ? [`revoke: role ${roles.join(", ")}`] : []),
  ].map((text) => plan([], text));
}

export function planDeletion(user: MySQLUser): Problem[] {
  if (user.spec.deletionPolicy !== "retain") return dropped(user);
  return [plan([], `delete: only this resource; MySQL keeps ${accountsOf(user).join(", ")}`)];
}

function dropped(user: MySQLUser): Problem[] {
  const { status } = user;
  // Without a phase, the controller may be creating the accounts right now.
  const isKnown = status?.phase !== undefined;
  if (isKnown && !isInMysql(user))
    return [plan([], "delete: only this resource, which has not created an account in MySQL")];
  const accounts = isKnown
    ? (status.hosts ?? []).map((host) => `${accountName(user)}@${host}`)
    : accountsOf(user);
  return [plan([], `delete: account ${accounts.join(", ")} in MySQL`)];
}
