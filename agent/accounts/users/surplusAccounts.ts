/**
 * Plans the removal of accounts that are no longer declared. Views, routines, triggers and events fail without
 * their definer, so an account that defines any is closed instead of dropped (docs/adr/0117).
 */
import { getStreamingUsername } from "../../../api/mysql/binlogAccount";
import { isUnsafePrivilege } from "../../../api/mysql/grantRules";
import { UNUSABLE_PASSWORD_HASH } from "../../../api/mysql/passwordHash";
import { quoteAccount } from "../../../api/mysql/quote";
import type { DesiredUser } from "../../../api/wire/users";
import { hostIncludes } from "../../../api/mysql/accountHosts";
import type { DeclaredStateChange } from "./change";
import { planAccountUpdate } from "./changes";
import type { ExistingMysqlAccount, MysqlAccountState } from "./mysqlAccounts";
import { planRoleRevocation, withGrantees } from "./privilegeChanges";

export function planAccountLock(account: ExistingMysqlAccount): DeclaredStateChange | undefined {
  const name = quoteAccount(account.user, account.host);
  const sql = `ALTER USER IF EXISTS ${name} ACCOUNT LOCK`;
  return account.locked
    ? undefined
    : { sql, description: `${name} locked`, withdraws: withGrantees(account) };
}

export function planAccountDrop(account: ExistingMysqlAccount): DeclaredStateChange {
  const name = quoteAccount(account.user, account.host);
  return {
    sql: `DROP USER IF EXISTS ${name}`,
    description: `${name} dropped`,
    withdraws: withGrantees(account),
    // MySQL refuses to drop an account that mandatory_roles names.
    fallback: planAccountLock(account),
  };
}

/** A streaming account that defines objects keeps only its role. */
export const planKeptStreamingAccount = (
  account: ExistingMysqlAccount,
  { owner }: DesiredUser,
): readonly DeclaredStateChange[] =>
  planAccountUpdate(
    { ...account, privileges: new Map(), hashes: [UNUSABLE_PASSWORD_HASH], locked: true, isClosed: true },
    { ...account, routines: [] },
    owner,
  );

/** `declared` lists the user's desired accounts, and is empty if the user is to be dropped. */
export function planKeptDefiner(
  account: ExistingMysqlAccount,
  declared: readonly MysqlAccountState[],
  { owner, isTenant }: DesiredUser,
): readonly DeclaredStateChange[] {
  const { host } = account;
  // It admits no client that the declared host does not. Locked, it could refuse those clients.
  const wider = declared.find((one) => hostIncludes(one.host, host));
  if (wider) return planAccountUpdate({ ...wider, host }, account, owner);
  // A session gets the database privileges of every namesake that matches its host, so these follow the spec.
  const [sibling] = declared;
  const dynamicPrivileges = [...account.dynamicPrivileges].filter(
    ([name]) => !isTenant && !isUnsafePrivilege(name),
  );
  const closed: MysqlAccountState = {
    ...(sibling ?? { ...account, dynamicPrivileges: new Map(dynamicPrivileges) }),
    host,
    hashes: [UNUSABLE_PASSWORD_HASH],
    tls: "",
    locked: true,
    isClosed: true,
    sealedLogin: undefined,
    compromisedAt: undefined,
  };
  return [
    ...planAccountUpdate(closed, sibling ? account : { ...account, routines: [] }, owner),
    // The objects that a streaming account defines run with the privileges of its role.
    ...account.grantees
      .filter(({ user }) => user !== getStreamingUsername(account.user))
      .map((grantee) => planRoleRevocation(quoteAccount(account.user, host), grantee)),
  ];
}
