/**
 * Handles accounts with one user name whose hosts may match the same client. MySQL logs the client in to the first
 * of them even if it is locked, and gives the session the database privileges of any (docs/adr/0117). Pure.
 */
import { formatCidrHost, hostMayShadow, hostsMayOverlap } from "../../../api/mysql/accountHosts";
import { formatDeclaredScope, GLOBAL_SCOPE, scopeContainsScope } from "../../../api/mysql/scopes";
import type { DesiredUser } from "../../../api/wire/users";
import type { AccountName, ExistingMysqlAccount, MysqlAccountState } from "./mysqlAccounts";

/**
 * Repeats in CIDR notation each declared host whose clients a closed account would refuse, because MySQL prefers the
 * longest prefix. `foreign` are the namesakes that the resource does not own.
 */
export function listSubstituteHosts(
  declared: readonly string[],
  closed: readonly string[],
  foreign: readonly AccountName[],
): string[] {
  const taken = [...declared, ...foreign.map(({ host }) => host)];
  const substitutes = declared
    .filter((host) => closed.some((one) => hostMayShadow(one, host)))
    .flatMap((host) => formatCidrHost(host) ?? []);
  return [...new Set(substitutes)].filter((host) => !taken.includes(host));
}

/** Reports the hosts whose clients a closed account may still refuse. `hosts` includes the substitutes. */
export function describeShadowedHosts(
  user: string,
  hosts: readonly string[],
  closed: readonly string[],
  prefersWiderCidr = false,
): string[] {
  const notation = prefersWiderCidr ? "single addresses" : "networks in CIDR notation";
  const isSubstitute = (host: string): boolean =>
    hosts.some((one) => one !== host && formatCidrHost(one) === host);
  const declared = hosts.filter((host) => !isSubstitute(host));
  return declared.flatMap((host) => {
    const forms = hosts.filter((one) => one === host || one === formatCidrHost(host));
    const shadow = closed.find((one) => forms.every((form) => hostMayShadow(one, form, prefersWiderCidr)));
    return shadow === undefined
      ? []
      : `Clients of ${host} may be refused, because MySQL prefers the locked account ${user}@${shadow}, which is kept for its stored objects. Drop or reassign these objects, or write the host as ${notation}.`;
  });
}

/** Reports an account of another owner, or of none, through which the declared clients get more than the spec says. */
export function describeNamesake(
  other: ExistingMysqlAccount,
  desired: readonly MysqlAccountState[],
  { adopt }: Pick<DesiredUser, "adopt">,
): string[] {
  const affected = desired.find(({ host }) => hostsMayOverlap(host, other.host));
  if (!affected || desired.some(({ host }) => host === other.host)) return [];
  const isDeclared = (scope: string, name: string): boolean =>
    [...affected.privileges].some(([own, names]) => names.has(name) && scopeContainsScope(own, scope));
  const [shared] =
    [...other.privileges].find(
      ([scope, names]) => scope !== GLOBAL_SCOPE && [...names].some((name) => !isDeclared(scope, name)),
    ) ?? [];
  if (shared === undefined && (!adopt || other.locked)) return [];
  const effect =
    shared === undefined
      ? "can still log in"
      : `shares its privileges on ${formatDeclaredScope(shared)} with the clients of ${affected.host}`;
  return [
    `Account ${other.user}@${other.host} does not belong to this MySQLUser, and ${effect}. Drop that account, or add its host to spec.hosts and set spec.adopt: true.`,
  ];
}
