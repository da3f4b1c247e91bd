/**
 * Plans how a declared user reads the binary log (docs/adr/0151). Its own accounts get the privilege only with
 * direct access. Otherwise each has a streaming account, which has the privilege and the account as its role. Pure.
 */
import { getStreamingUsername, listResourceLimits, STREAM_PRIVILEGE } from "../../../api/mysql/binlogAccount";
import { quoteAccount } from "../../../api/mysql/quote";
import { GLOBAL_SCOPE } from "../../../api/mysql/scopes";
import { hasAdminPreset, mayReadBinlog } from "../../../api/plan/privileges";
import type { BinlogAccess, DesiredUser } from "../../../api/wire/users";
import { listEffectiveGrants } from "./desiredAccounts";
import type { AccountName, ExistingMysqlAccount, MysqlAccountState } from "./mysqlAccounts";
import { buildUserPasswordOptions } from "./passwordPolicy";

const hasStreamPrivilege = ({ privileges }: MysqlAccountState): boolean =>
  privileges.get(GLOBAL_SCOPE)?.has(STREAM_PRIVILEGE) === true;

/** Only an account that was given the privilege without a recorded choice may keep it. */
function resolveBinlogAccess(
  requested: BinlogAccess | undefined,
  found: ExistingMysqlAccount | undefined,
): BinlogAccess | undefined {
  if (requested !== "keep" && requested !== "keepWhileUsed") return requested;
  const hasChoice = found?.binlogAccess === "direct" || found?.binlogAccess === "gateway";
  return found && !found.isClosed && !hasChoice && hasStreamPrivilege(found) ? requested : "gateway";
}

/** Gives the account the privilege to stream, or takes it away. `found` is the account as it is in MySQL. */
export function applyBinlogAccess(
  account: MysqlAccountState,
  user: DesiredUser,
  found: ExistingMysqlAccount | undefined,
): MysqlAccountState {
  const isEligible = hasStreamPrivilege(account) || hasAdminPreset(listEffectiveGrants(user, {}));
  if (!isEligible) return account;
  const binlogAccess = resolveBinlogAccess(user.binlogAccess, found);
  const names = new Set(account.privileges.get(GLOBAL_SCOPE));
  if (binlogAccess === "gateway") names.delete(STREAM_PRIVILEGE);
  else names.add(STREAM_PRIVILEGE);
  return { ...account, binlogAccess, privileges: new Map(account.privileges).set(GLOBAL_SCOPE, names) };
}

/** The gateway cannot present a client's certificate. */
const usesGateway = (user: DesiredUser): boolean =>
  user.binlogAccess !== undefined &&
  user.binlogAccess !== "direct" &&
  user.require !== "x509" &&
  mayReadBinlog(listEffectiveGrants(user, {}));

export const needsStreamingAccounts = (user: DesiredUser): boolean =>
  usesGateway(user) && listResourceLimits(user.limits).length === 0;

/** Admission rejects this, except in a stored resource and where the privilege comes from a role. */
export function describeLimitsBehindGateway(user: DesiredUser): string[] {
  const fields = listResourceLimits(user.limits).map((name) => `spec.limits.${name}`);
  if (fields.length === 0 || !usesGateway(user)) return [];
  return [
    `Account ${user.name} cannot read the binary log through the binlog Service, because MySQL would count those sessions separately. Remove ${fields.join(" and ")}, or set spec.binlogAccess: direct.`,
  ];
}

export const quoteStreamingAccount = ({ user, host }: AccountName): string =>
  quoteAccount(getStreamingUsername(user), host);

/**
 * It needs no lock, policy or TLS rule, because the gateway first logs the client in to `account`. The client then
 * has its session, and must not be able to give it a password that would work without the gateway.
 */
export function buildStreamingAccount(
  account: MysqlAccountState,
  hashes: readonly string[],
): MysqlAccountState {
  const roles = new Set([quoteAccount(account.user, account.host)]);
  return {
    user: getStreamingUsername(account.user),
    host: account.host,
    hashes,
    tls: "",
    limits: account.limits,
    locked: false,
    passwordOptions: { ...buildUserPasswordOptions({}), requiresCurrent: true },
    privileges: new Map([[GLOBAL_SCOPE, new Set([STREAM_PRIVILEGE])]]),
    dynamicPrivileges: new Map(),
    roles,
    defaultRoles: roles,
  };
}
