/** Plans the changes for one declared user. */
import type { WantedLogin, WantedUser } from "../../api/wire/users";
import { isHashOf } from "../../api/mysql/passwordHash";
import type { Account } from "../mysqld/options";
import type { Change } from "./change";
import { changes, creation, passwordChanges } from "./changes";
import { accountText, type AccountState, type FoundAccount } from "./mysqlAccounts";
import { hostsOf, wantedAccounts, type Terrain } from "./wanted";

/** The plan for one resource. If it has neither `changes` nor `why`, MySQL already matches the resource. */
export interface Decision {
  readonly owner: string;
  /** The statements to run, in order. */
  readonly changes: readonly Change[];
  /** A message about anything that cannot be applied. */
  readonly why?: string;
  /** True if the account or database should not exist. */
  readonly isAbsent: boolean;
  readonly hosts?: readonly string[];
  /** For a user: true if all its accounts exist with the desired passwords. */
  readonly hasPasswords?: boolean;
}

export interface Surroundings extends Terrain {
  readonly accounts: ReadonlyMap<string, FoundAccount>;
  /** All declared MySQLUsers. An account that belongs to one of them cannot be adopted by another. */
  readonly owners: ReadonlySet<string>;
  /** Returns a message if the name is reserved. */
  readonly reserved: (name: string) => string | undefined;
}

export function decideUser(user: WantedUser, around: Surroundings): Decision {
  const { owner, name } = user;
  const reserved = [name, ...user.roles].flatMap((one) => around.reserved(one) ?? []);
  if (reserved.length > 0)
    return { owner, changes: [], why: reserved[0], isAbsent: !user.present, hosts: [] };
  const own = [...around.accounts.values()].filter((one) => one.user === name && one.owner === owner);
  return user.present ? decidePresent(user, own, around) : decideAbsent(user, own, around);
}

function decidePresent(user: WantedUser, own: readonly FoundAccount[], around: Surroundings): Decision {
  const { owner } = user;
  const wanted = wantedAccounts(user, around);
  const each = wanted.map((account) => decideAccount(account, user, around));
  const why = each.flatMap((one) => one.why ?? []);
  return {
    owner,
    changes: [...each.flatMap((one) => one.changes), ...drops(surplus(own, hostsOf(user)))],
    ...(why.length > 0 && { why: why.join(" ") }),
    isAbsent: false,
    hosts: own.map(({ host }) => host),
    hasPasswords: wanted.every((one) => hasPasswords(one, around)),
  };
}

function hasPasswords({ user, host, hashes }: AccountState, { accounts }: Surroundings): boolean {
  const found = accounts.get(accountText(user, host))?.hashes ?? [];
  return found.length === hashes.length && found.every((hash, at) => hash === hashes[at]);
}

function decideAccount(
  wanted: AccountState,
  { owner, adopt }: WantedUser,
  around: Surroundings,
): Pick<Decision, "changes" | "why"> {
  const found = around.accounts.get(accountText(wanted.user, wanted.host));
  if (found === undefined) return { changes: creation(wanted, owner) };
  const foreign = whose(found, owner, around);
  if (foreign === undefined || (adopt && foreign.isFree)) return { changes: changes(wanted, found, owner) };
  return { changes: [], why: foreign.text };
}

/** Plans only password changes. `account` comes from the Secret as it is mounted in this pod. */
export function decideLogin(
  { owner, name, hashes }: WantedLogin,
  accounts: Surroundings["accounts"],
  account: Account | undefined,
): Decision {
  const found = account ? [...accounts.values()].filter(({ user }) => user === name) : [];
  const changes = found.flatMap((one) => passwordChanges(accountText(name, one.host), hashes, one.hashes));
  const isDone = found.length > 0 && changes.length === 0;
  // If a user changed the Secret while the controller was unavailable, the controller's request is stale.
  const isOld = !isDone && !hashes.some((hash) => account && isHashOf(hash, account.password));
  return { owner, changes: isOld ? [] : changes, isAbsent: false, hasPasswords: isDone };
}

/** Drops only the resource's own accounts and, with `adopt`, those that have no other owner. */
function decideAbsent(user: WantedUser, own: readonly FoundAccount[], around: Surroundings): Decision {
  const { owner, name, adopt } = user;
  const others = hostsOf(user).flatMap((host) => {
    const found = around.accounts.get(accountText(name, host));
    const foreign = found && whose(found, owner, around);
    return foreign ? [{ found, foreign }] : [];
  });
  const taken = others.filter(({ foreign }) => adopt && foreign.isFree).map(({ found }) => found);
  const left = others.filter(({ found }) => !taken.includes(found)).map(({ foreign }) => foreign.text);
  const gone = [...own, ...taken];
  return {
    owner,
    changes: drops(gone),
    ...(left.length > 0 && { why: left.join(" ") }),
    isAbsent: true,
    hosts: gone.map(({ host }) => host),
  };
}

/** Returns undefined if the account belongs to `owner`. `isFree` means that it can be adopted. */
function whose(
  { user, host, owner: other }: FoundAccount,
  owner: string,
  { owners }: Surroundings,
): { readonly isFree: boolean; readonly text: string } | undefined {
  if (other === owner) return undefined;
  const who = `${user}@${host}`;
  if (other !== undefined && owners.has(other))
    return { isFree: false, text: `Account ${who} belongs to MySQLUser ${other}.` };
  const text = `Account ${who} already exists in MySQL and was not created by this MySQLUser. Set spec.adopt: true to adopt it.`;
  return { isFree: true, text };
}

const surplus = (own: readonly FoundAccount[], hosts: readonly string[]): FoundAccount[] =>
  own.filter(({ host }) => !hosts.includes(host));

const drops = (accounts: readonly FoundAccount[]): Change[] =>
  accounts.map(({ user, host }) => {
    const who = accountText(user, host);
    return { sql: `DROP USER IF EXISTS ${who}`, what: `${who} dropped`, dropped: user };
  });
