/** Plans the changes for one declared user. */
import { quoteAccount } from "../../../api/mysql/quote";
import type { AccountHandover, DesiredLogin, DesiredUser } from "../../../api/wire/users";
import { matchesPasswordHash } from "../../../api/mysql/passwordHash";
import type { MysqlCredentials } from "../../mysqld/options";
import type { DeclaredStateChange } from "./change";
import { planAccountUpdate, planAccountCreation, planPasswordChanges } from "./changes";
import { type MysqlAccountState, type ExistingMysqlAccount } from "./mysqlAccounts";
import { normaliseAccountHosts, buildDesiredAccounts, type DesiredAccountContext } from "./desiredAccounts";
import { isOwnedBy } from "./ownership";

/** Without `changes` and `problem`, MySQL already matches the resource. */
export interface DeclaredResourcePlan {
  readonly owner: string;
  readonly changes: readonly DeclaredStateChange[];
  readonly problem?: string;
  readonly shouldBeAbsent: boolean;
  readonly hosts?: readonly string[];
  /** For a user: true if all its accounts exist with the desired passwords. */
  readonly hasPasswords?: boolean;
}

export interface UserPlanContext extends DesiredAccountContext {
  readonly accounts: ReadonlyMap<string, ExistingMysqlAccount>;
  /** All declared MySQLUsers. An account that belongs to one of them cannot be adopted by another. */
  readonly owners: ReadonlySet<string>;
  readonly handover?: AccountHandover;
  readonly checkReservedName: (name: string) => string | undefined;
}

export function planUserChanges(user: DesiredUser, context: UserPlanContext): DeclaredResourcePlan {
  const { owner, name } = user;
  const reserved = [name, ...user.roles].flatMap((one) => context.checkReservedName(one) ?? []);
  if (reserved.length > 0)
    return { owner, changes: [], problem: reserved[0], shouldBeAbsent: !user.present, hosts: [] };
  const owned = [...context.accounts.values()].filter(
    (one) => one.user === name && isOwnedBy(one.owner, user, context.handover),
  );
  return user.present ? planPresentUser(user, owned, context) : planAbsentUser(user, owned, context);
}

function planPresentUser(
  user: DesiredUser,
  owned: readonly ExistingMysqlAccount[],
  context: UserPlanContext,
): DeclaredResourcePlan {
  const { owner } = user;
  const desired = buildDesiredAccounts(user, context);
  const plans = desired.map((account) => planAccount(account, user, context));
  const hosts = normaliseAccountHosts(user);
  const surplus = owned.filter(({ host }) => !hosts.includes(host));
  const why = plans.flatMap((one) => one.problem ?? []);
  return {
    owner,
    changes: [...plans.flatMap((one) => one.changes), ...planDrops(surplus)],
    ...(why.length > 0 && { problem: why.join(" ") }),
    shouldBeAbsent: false,
    hosts: owned.map(({ host }) => host),
    hasPasswords: desired.every((one) => hasPasswords(one, context)),
  };
}

function hasPasswords({ user, host, hashes }: MysqlAccountState, { accounts }: UserPlanContext): boolean {
  const found = accounts.get(quoteAccount(user, host))?.hashes ?? [];
  return found.length === hashes.length && found.every((hash, at) => hash === hashes[at]);
}

function planAccount(
  desired: MysqlAccountState,
  user: DesiredUser,
  context: UserPlanContext,
): Pick<DeclaredResourcePlan, "changes" | "problem"> {
  const { owner, adopt } = user;
  const found = context.accounts.get(quoteAccount(desired.user, desired.host));
  if (found === undefined) return { changes: planAccountCreation(desired, owner) };
  const foreign = findOwnershipConflict(found, user, context);
  if (foreign === undefined || (adopt && foreign.isAdoptable))
    return { changes: planAccountUpdate(desired, found, owner) };
  return { changes: [], problem: foreign.message };
}

/** Plans only password changes. `account` comes from the Secret as it is mounted in this pod. */
export function planSecretAccountPasswords(
  { owner, name, hashes }: DesiredLogin,
  accounts: UserPlanContext["accounts"],
  account: MysqlCredentials | undefined,
): DeclaredResourcePlan {
  const found = account ? [...accounts.values()].filter(({ user }) => user === name) : [];
  const changes = found.flatMap((one) =>
    planPasswordChanges(quoteAccount(name, one.host), hashes, one.hashes),
  );
  const isDone = found.length > 0 && changes.length === 0;
  // If a user changed the Secret while the controller was unavailable, the controller's request is stale.
  const isOld = !isDone && !hashes.some((hash) => account && matchesPasswordHash(hash, account.password));
  return { owner, changes: isOld ? [] : changes, shouldBeAbsent: false, hasPasswords: isDone };
}

/** Drops only the resource's own accounts and, with `adopt`, those that have no other owner. */
function planAbsentUser(
  user: DesiredUser,
  owned: readonly ExistingMysqlAccount[],
  context: UserPlanContext,
): DeclaredResourcePlan {
  const { owner, name, adopt } = user;
  const others = normaliseAccountHosts(user).flatMap((host) => {
    const found = context.accounts.get(quoteAccount(name, host));
    const foreign = found && findOwnershipConflict(found, user, context);
    return foreign ? [{ found, foreign }] : [];
  });
  const adopted = others.filter(({ foreign }) => adopt && foreign.isAdoptable).map(({ found }) => found);
  const left = others.filter(({ found }) => !adopted.includes(found)).map(({ foreign }) => foreign.message);
  const toDrop = [...owned, ...adopted];
  return {
    owner,
    changes: planDrops(toDrop),
    ...(left.length > 0 && { problem: left.join(" ") }),
    shouldBeAbsent: true,
    hosts: toDrop.map(({ host }) => host),
  };
}

/** Returns undefined if the account belongs to `declared`. `isAdoptable` means that it can be adopted. */
function findOwnershipConflict(
  { user, host, owner: other }: ExistingMysqlAccount,
  declared: DesiredUser,
  { owners, handover }: UserPlanContext,
): { readonly isAdoptable: boolean; readonly message: string } | undefined {
  if (isOwnedBy(other, declared, handover)) return undefined;
  const account = `${user}@${host}`;
  if (other !== undefined && owners.has(other))
    return { isAdoptable: false, message: `Account ${account} belongs to MySQLUser ${other}.` };
  const message = `Account ${account} already exists in MySQL and was not created by this MySQLUser. Set spec.adopt: true to adopt it.`;
  return { isAdoptable: true, message };
}

const planDrops = (accounts: readonly ExistingMysqlAccount[]): DeclaredStateChange[] =>
  accounts.map(({ user, host }) => {
    const account = quoteAccount(user, host);
    return { sql: `DROP USER IF EXISTS ${account}`, description: `${account} dropped`, droppedUser: user };
  });
