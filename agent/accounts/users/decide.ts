/** Plans the changes for one declared user. */
import { hostIncludes, hostsMayOverlap } from "../../../api/mysql/accountHosts";
import { quoteAccount } from "../../../api/mysql/quote";
import type { AccountHandover, DesiredLogin, DesiredUser } from "../../../api/wire/users";
import { matchesPasswordHash } from "../../../api/mysql/passwordHash";
import type { MysqlCredentials } from "../../mysqld/options";
import type { DeclaredResourcePlan } from "./resourcePlan";
import { planAccountUpdate, planAccountCreation, planCompromise, planPasswordChanges } from "./changes";
import { type MysqlAccountState, type ExistingMysqlAccount } from "./mysqlAccounts";
import { normaliseAccountHosts, buildDesiredAccounts, type DesiredAccountContext } from "./desiredAccounts";
import { describeShadowedHosts, findNamesakeConflict, listSubstituteHosts } from "./overlappingHosts";
import { isOwnedBy, isSameNamespace, takesOverCopy } from "./ownership";
import {
  applyBinlogAccess,
  buildStreamingAccount,
  describeLimitsBehindGateway,
  needsStreamingAccounts,
  quoteStreamingAccount,
} from "./streamingAccounts";
import {
  planAccountDrop,
  planAccountLock,
  planKeptDefiner,
  planKeptStreamingAccount,
} from "./surplusAccounts";

export interface UserPlanContext extends DesiredAccountContext {
  readonly accounts: ReadonlyMap<string, ExistingMysqlAccount>;
  /** All declared MySQLUsers. An account that belongs to one of them cannot be adopted by another. */
  readonly owners: ReadonlySet<string>;
  readonly handover?: AccountHandover;
  readonly checkReservedName: (name: string) => string | undefined;
  /** The digest of the stored objects of each user@host that defines any. */
  readonly definers?: ReadonlyMap<string, string>;
  /** As in api/mysql/series.ts. */
  readonly prefersWiderCidr?: boolean | undefined;
  /** Returns the password hashes of streaming accounts. If absent, none is planned. */
  readonly listStreamingHashes?: () => readonly string[];
}

/** A present user without hashes keeps the passwords of its existing accounts. If it has none, none is created. */
export function planUserChanges(user: DesiredUser, context: UserPlanContext): DeclaredResourcePlan {
  const { owner, name, present } = user;
  const reserved = context.checkReservedName(name);
  if (reserved !== undefined)
    return { owner, changes: [], problem: reserved, shouldBeAbsent: !present, hosts: [] };
  const namesakes = [...context.accounts.values()].filter((one) => one.user === name);
  const owned = namesakes.filter((one) => isOwnAccount(one, user, context));
  if (!present) return planAbsentUser(user, owned, context);
  const foreignAccount =
    user.isTenant && namesakes.find((one) => !owned.includes(one) && !isSameNamespace(one.owner, owner));
  if (!foreignAccount) return planBesideNamesakes(user, namesakes, owned, context);
  // A session gets the database privileges of every account with its user name whose host matches the client.
  const locked = planLockedUser({ ...user, hashes: [], grants: [] }, owned, context);
  const effect = owned.length === 0 ? "was not created" : "is locked";
  const problem = `Account ${name} ${effect}, because it would share the privileges of ${name}@${foreignAccount.host}, which does not belong to this namespace. Choose another name.`;
  return { ...locked, problem };
}

/** Adds no host, because MySQL could prefer the new account to a namesake, and so refuse that one's clients. */
function planLockedUser(
  user: DesiredUser,
  owned: readonly ExistingMysqlAccount[],
  context: UserPlanContext,
): DeclaredResourcePlan {
  const hosts = normaliseAccountHosts(user).filter((host) =>
    context.accounts.has(quoteAccount(user.name, host)),
  );
  return planPresentUser({ ...user, hosts, locked: true }, owned, context);
}

/** Changes another account only if the resource may adopt it. Otherwise the resource's own accounts give way. */
function planBesideNamesakes(
  user: DesiredUser,
  namesakes: readonly ExistingMysqlAccount[],
  owned: readonly ExistingMysqlAccount[],
  context: UserPlanContext,
): DeclaredResourcePlan {
  const adopts = user.adopt && !user.isTenant && user.hashes.length > 0;
  const conflicts = namesakes
    .filter((one) => !owned.includes(one))
    .flatMap((other) => {
      const isDeclared = other.owner !== undefined && context.owners.has(other.owner);
      return findNamesakeConflict(other, buildDesiredAccounts(user, context), { adopts, isDeclared }) ?? [];
    });
  if (conflicts.length === 0) return planPresentUser(user, owned, context);
  const withholds = conflicts.some((one) => one.takesPrivileges);
  const mustLock = withholds || conflicts.some((one) => one.givesPrivileges);
  const plan = mustLock
    ? planLockedUser({ ...user, grants: withholds ? [] : user.grants }, owned, context)
    : planPresentUser(user, owned, context);
  const locks = conflicts.flatMap((one) => (one.isLeftOut && planAccountLock(one.account)) || []);
  const why = [
    plan.problem,
    ...conflicts.map(({ message }) => message),
    mustLock && `Until then, this MySQLUser cannot log in${withholds ? " and has no privileges" : ""}.`,
  ];
  return { ...plan, changes: [...locks, ...plan.changes], problem: why.filter(Boolean).join(" ") };
}

/**
 * A closed account would otherwise have been dropped, so it is free for a new resource in its namespace. That
 * resource must take it if they may share clients, which would otherwise get its database privileges.
 */
const isOwnAccount = (
  account: ExistingMysqlAccount,
  user: DesiredUser,
  { handover, owners }: UserPlanContext,
): boolean =>
  isOwnedBy(account.owner, user, handover) ||
  takesOverCopy(account, user, owners) ||
  (account.isClosed === true &&
    user.hashes.length > 0 &&
    isSameNamespace(account.owner, user.owner) &&
    normaliseAccountHosts(user).some((host) => hostsMayOverlap(host, account.host)));

function planPresentUser(
  user: DesiredUser,
  owned: readonly ExistingMysqlAccount[],
  context: UserPlanContext,
): DeclaredResourcePlan {
  const { owner } = user;
  const closedRoles = user.roles.filter((role) => context.closedAccounts?.has(quoteAccount(role, "%")));
  const checkRole = (role: string): string | undefined =>
    context.checkReservedName(role) ??
    (closedRoles.includes(role)
      ? `The role ${role} has been dropped. Remove it from spec.roles.`
      : undefined);
  const roles = user.roles.filter((role) => checkRole(role) === undefined);
  // An account that no resource declares, such as a retained one, may have this one as a role.
  const usesRoles = closedRoles.length > 0 || owned.some(({ grantees }) => grantees.length > 0);
  const others = [...context.accounts.values()].filter(
    (one) => one.user === user.name && !owned.includes(one),
  );
  const written = normaliseAccountHosts(user);
  const closedHosts = [
    ...owned.filter(
      (one) => isDefiner(one, context) && !written.some((host) => hostIncludes(host, one.host)),
    ),
    ...others.filter(({ isClosed }) => isClosed),
  ]
    .map(({ host }) => host)
    .filter((host) => !written.includes(host));
  const hosts = [...written, ...listSubstituteHosts(written, closedHosts, others)];
  const declared = buildDesiredAccounts(
    { ...user, roles, hosts },
    usesRoles ? { ...context, roles: new Set([user.name]) } : context,
  ).map((one) => applyBinlogAccess(one, user, context.accounts.get(quoteAccount(one.user, one.host))));
  const mayCreate =
    user.hashes.length > 0 && (owned.length > 0 || !user.roles.some(context.checkReservedName));
  const desired = mayCreate ? declared : keepExistingLogins(declared, owned, { ...user, ...context });
  const plans = desired.map((account) => planAccount(account, user, context));
  const surplus = owned.filter(({ host }) => !hosts.includes(host));
  const removals = planRemovals(user, { surplus, desired, owned }, context);
  const why = [
    ...user.roles.flatMap((role) => checkRole(role) ?? []),
    ...plans.flatMap((one) => one.problem ?? []),
    ...describeShadowedHosts(user.name, hosts, closedHosts, context.prefersWiderCidr),
    ...describeLimitsBehindGateway(user),
  ];
  const hasAllPasswords = mayCreate && desired.every((one) => hasPasswords(one, context));
  return {
    owner,
    ...removals,
    changes: [...plans.flatMap((one) => one.changes), ...removals.changes],
    ...(why.length > 0 && { problem: why.join(" ") }),
    shouldBeAbsent: false,
    hosts: listOpenHosts(owned),
    hasPasswords: hasAllPasswords,
    hasEndedSessions: hasAllPasswords && user.compromisedAt !== undefined,
    isLocked: user.locked && owned.every(({ locked }) => locked),
  };
}

const listOpenHosts = (accounts: readonly ExistingMysqlAccount[]): string[] =>
  accounts.filter(({ isClosed }) => !isClosed).map(({ host }) => host);

function keepExistingLogins(
  declared: readonly MysqlAccountState[],
  owned: readonly ExistingMysqlAccount[],
  { require, accounts }: Pick<DesiredUser, "require"> & Pick<UserPlanContext, "accounts">,
): MysqlAccountState[] {
  const open = owned.filter(({ isClosed }) => !isClosed);
  return declared.flatMap((desired) => {
    const existing = accounts.get(quoteAccount(desired.user, desired.host));
    if (existing && !owned.includes(existing)) return [];
    // A new host gets the passwords of the others, because it may replace them.
    const found = open.find((one) => one === existing) ?? open[0];
    if (!found) return [];
    const tls = require === "x509" && found.tls.startsWith("/") ? found.tls : desired.tls;
    return [{ ...desired, hashes: found.hashes, tls, compromisedAt: undefined }];
  });
}

function hasPasswords(desired: MysqlAccountState, { accounts }: UserPlanContext): boolean {
  const found = accounts.get(quoteAccount(desired.user, desired.host));
  return found !== undefined && planLoginChanges(desired, found).length === 0;
}

const planLoginChanges = (
  { hashes, compromisedAt }: Pick<MysqlAccountState, "hashes" | "compromisedAt">,
  found: ExistingMysqlAccount,
): DeclaredResourcePlan["changes"] => [
  ...planPasswordChanges(quoteAccount(found.user, found.host), hashes, found.hashes),
  ...planCompromise(compromisedAt, found, hashes),
];

function planAccount(
  desired: MysqlAccountState,
  user: DesiredUser,
  context: UserPlanContext,
): Pick<DeclaredResourcePlan, "changes" | "problem"> {
  const { owner } = user;
  const found = context.accounts.get(quoteAccount(desired.user, desired.host));
  const foreign = found && findOwnershipConflict(found, user, context);
  if (foreign && !foreign.isAdopted) return { changes: [], problem: foreign.message };
  const hashes = needsStreamingAccounts(user) ? context.listStreamingHashes?.() : undefined;
  const changes = [desired, ...(hashes ? [buildStreamingAccount(desired, hashes)] : [])].flatMap((one) => {
    const existing = context.accounts.get(quoteAccount(one.user, one.host));
    return existing ? planAccountUpdate(one, existing, owner) : planAccountCreation(one, owner);
  });
  return { changes };
}

/** Plans only password changes. `account` comes from the Secret as it is mounted in this pod. */
export function planSecretAccountPasswords(
  login: DesiredLogin,
  accounts: UserPlanContext["accounts"],
  account: MysqlCredentials | undefined,
): DeclaredResourcePlan {
  const { owner, name, hashes, compromisedAt } = login;
  const found = account ? [...accounts.values()].filter(({ user }) => user === name) : [];
  const changes = found.flatMap((one) => planLoginChanges(login, one));
  const isDone = found.length > 0 && changes.length === 0;
  // If a user changed the Secret while the controller was unavailable, the controller's request is stale. A
  // compromised password cannot wait until this pod has the new Secret.
  const isMounted = (hash: string): boolean =>
    account !== undefined && matchesPasswordHash(hash, account.password);
  const isUrgent = found.some(
    (one) =>
      planCompromise(compromisedAt, one).length > 0 ||
      (one.compromisedHashes.some(isMounted) && one.hashes.some(isMounted)),
  );
  const isOld =
    !isDone &&
    !isUrgent &&
    (!hashes.some(isMounted) || found.some((one) => one.compromisedHashes.some(isMounted)));
  const hasEndedSessions = isDone && compromisedAt !== undefined;
  return {
    owner,
    changes: isOld ? [] : changes,
    shouldBeAbsent: false,
    hasPasswords: isDone,
    hasEndedSessions,
  };
}

/** Drops only the resource's own accounts and, with `adopt`, those that have no other owner. */
function planAbsentUser(
  user: DesiredUser,
  owned: readonly ExistingMysqlAccount[],
  context: UserPlanContext,
): DeclaredResourcePlan {
  const others = normaliseAccountHosts(user).flatMap((host) => {
    const found = context.accounts.get(quoteAccount(user.name, host));
    const foreign = found && findOwnershipConflict(found, user, context);
    return foreign ? [{ found, foreign }] : [];
  });
  const left = others.filter(({ foreign }) => !foreign.isAdopted).map(({ foreign }) => foreign.message);
  const surplus = [...owned, ...others.filter(({ foreign }) => foreign.isAdopted).map(({ found }) => found)];
  return {
    owner: user.owner,
    ...planRemovals(user, { surplus, desired: [], owned: surplus }, context),
    ...(left.length > 0 && { problem: left.join(" ") }),
    shouldBeAbsent: true,
    hosts: listOpenHosts(surplus),
  };
}

interface UserAccounts {
  readonly desired: readonly MysqlAccountState[];
  readonly owned: readonly ExistingMysqlAccount[];
  /** Those of `owned` that are no longer declared. */
  readonly surplus: readonly ExistingMysqlAccount[];
}

const listStreamingAccounts = (
  account: ExistingMysqlAccount,
  context: UserPlanContext,
): ExistingMysqlAccount[] =>
  [context.listStreamingHashes && context.accounts.get(quoteStreamingAccount(account))].flatMap(
    (one) => one ?? [],
  );

/** An account is also kept for the objects of its streaming account, which has it as a role. */
const isDefiner = (account: ExistingMysqlAccount, context: UserPlanContext): boolean =>
  [account, ...listStreamingAccounts(account, context)].some(({ user, host }) =>
    context.definers?.has(`${user}@${host}`),
  );

function planRemovals(
  user: DesiredUser,
  { desired, owned, surplus }: UserAccounts,
  context: UserPlanContext,
): Required<Pick<DeclaredResourcePlan, "changes" | "definers">> {
  const findStreaming = (account: ExistingMysqlAccount) => listStreamingAccounts(account, context);
  const surplusStreaming = (needsStreamingAccounts(user) ? surplus : owned).flatMap(findStreaming);
  const definers = [...owned, ...owned.flatMap(findStreaming)].flatMap((account) => {
    const objectsDigest = context.definers?.get(`${account.user}@${account.host}`);
    const isKept = surplus.includes(account) || surplusStreaming.includes(account);
    return objectsDigest === undefined ? [] : [{ account, objectsDigest, isKept }];
  });
  const changes = [
    ...surplusStreaming.flatMap((account) =>
      definers.some((one) => one.account === account)
        ? planKeptStreamingAccount(account, user)
        : planAccountDrop(account),
    ),
    ...surplus.flatMap((account) =>
      isDefiner(account, context) ? planKeptDefiner(account, desired, user) : planAccountDrop(account),
    ),
  ];
  return { changes, definers };
}

/** Returns undefined if the account belongs to `declared`. `isAdopted` means that `declared` takes it over. */
function findOwnershipConflict(
  found: ExistingMysqlAccount,
  declared: DesiredUser,
  context: UserPlanContext,
): { readonly isAdopted: boolean; readonly message: string } | undefined {
  if (isOwnAccount(found, declared, context)) return undefined;
  const { user, host, owner: other } = found;
  const account = `${user}@${host}`;
  if (other !== undefined && context.owners.has(other))
    return { isAdopted: false, message: `Account ${account} belongs to MySQLUser ${other}.` };
  const message = `Account ${account} already exists in MySQL and was not created by this MySQLUser. Set spec.adopt: true to adopt it.`;
  return { isAdopted: declared.adopt && !declared.isTenant, message };
}
