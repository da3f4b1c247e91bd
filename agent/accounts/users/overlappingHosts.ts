/**
 * Handles accounts with one user name whose hosts may match the same client. MySQL logs the client in to the first
 * of them even if it is locked, and gives the session the database privileges of any (docs/adr/0117). Pure.
 */
import { formatCidrHost, hostMayShadow, hostsMayOverlap, isLocalHost } from "../../../api/mysql/accountHosts";
import {
  formatDeclaredScope,
  formatExactDatabaseScope,
  GLOBAL_SCOPE,
  scopeContainsScope,
} from "../../../api/mysql/scopes";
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

type ScopedPrivileges = readonly (readonly [scope: string, names: ReadonlySet<string>])[];

/** Returns a scope in which a session of `account` would gain privileges. Global privileges are never shared. */
function findGainedScope(account: MysqlAccountState, offered: ScopedPrivileges): string | undefined {
  const has = (scope: string, name: string): boolean =>
    [...account.privileges].some(([own, names]) => names.has(name) && scopeContainsScope(own, scope));
  const [scope] =
    offered.find(([one, names]) => one !== GLOBAL_SCOPE && [...names].some((name) => !has(one, name))) ?? [];
  return scope && formatDeclaredScope(scope);
}

/** `hasClients` means that clients of `declared` can log in as `other`. A local account has no application as a client. */
function findSharedScopes(
  other: ExistingMysqlAccount,
  declared: MysqlAccountState,
  hasClients: boolean,
): Partial<Record<"given" | "taken", string>> {
  if (isLocalHost(other.host)) return {};
  const routines = other.routines.map(
    (one) => [formatExactDatabaseScope(one.database), one.privileges] as const,
  );
  return {
    given: findGainedScope(declared, [...other.privileges, ...routines]),
    taken: hasClients ? findGainedScope(other, [...declared.privileges]) : undefined,
  };
}

export interface NamesakeConflict {
  readonly account: ExistingMysqlAccount;
  /** The declared clients would get more than the spec says, so the declared accounts must be locked. */
  readonly givesPrivileges: boolean;
  /** Its own clients would get the declared privileges, so those must be withheld. */
  readonly takesPrivileges: boolean;
  /** An adoption has left it out, so it must be locked. */
  readonly isLeftOut: boolean;
  readonly message: string;
}

/**
 * Compares the declared accounts with one that the resource does not own. If another MySQLUser declares that account,
 * that one gives way when it would gain privileges. `adopts` means that the resource may take over the others.
 */
export function findNamesakeConflict(
  other: ExistingMysqlAccount,
  declared: readonly MysqlAccountState[],
  { adopts, isDeclared }: Readonly<Record<"adopts" | "isDeclared", boolean>>,
): NamesakeConflict | undefined {
  const overlapping = declared.filter(({ host }) => hostsMayOverlap(host, other.host));
  const [affected] = overlapping;
  if (!affected || declared.some(({ host }) => host === other.host)) return undefined;
  const isLeftOut = adopts && !isDeclared && !other.isClosed;
  const mayLogIn = !isDeclared && !isLeftOut && !other.locked;
  const isPreferred = overlapping.some(({ host }) => hostMayShadow(other.host, host));
  const { given, taken } = findSharedScopes(other, affected, mayLogIn && isPreferred);
  const effects = [
    isLeftOut && "is locked because the adoption left it out",
    given && `shares its privileges on ${given} with the clients of ${affected.host}`,
    taken && `would get the privileges of this MySQLUser on ${taken}`,
  ].filter(Boolean);
  if (effects.length === 0) return undefined;
  const remedy = isDeclared
    ? `Change the name, hosts or grants of this MySQLUser or of ${other.owner}.`
    : "Drop that account, or add its host to spec.hosts and set spec.adopt: true.";
  return {
    account: other,
    givesPrivileges: given !== undefined,
    takesPrivileges: taken !== undefined,
    isLeftOut,
    message: `Account ${other.user}@${other.host} does not belong to this MySQLUser, and ${effects.join(", and ")}. ${remedy}`,
  };
}
