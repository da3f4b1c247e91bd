/** Expands a declared user into its desired MySQL accounts, one per host. */
import { quoteAccount } from "../../../api/mysql/quote";
import type { PasswordPolicy, DesiredUser } from "../../../api/wire/users";
import { resolvePrivileges } from "../../../api/plan/privileges";
import { type MysqlAccountState } from "./mysqlAccounts";
import { buildUserPasswordOptions } from "./passwordPolicy";

/** ssl_type of mysql.user. */
const TLS: Readonly<Record<DesiredUser["require"], string>> = { none: "", ssl: "ANY", x509: "X509" };

/** The server state that determines how accounts and grants are written. */
export interface DesiredAccountContext {
  /** True if partial_revokes is on, which disables wildcards in database names. */
  readonly partialRevokes: boolean;
  /** The existing databases. They are needed only if a user's grant patterns overlap. */
  readonly databases?: readonly string[];
  /** The names of accounts that are granted to others as roles. */
  readonly roles?: ReadonlySet<string>;
  readonly policy?: PasswordPolicy | undefined;
}

export function buildDesiredAccounts(
  user: DesiredUser,
  { partialRevokes, databases = [], roles: granted, policy }: DesiredAccountContext,
): readonly MysqlAccountState[] {
  const usesRoles = user.roles.length > 0 || user.locked || granted?.has(user.name) === true;
  const grants = resolvePrivileges(user.grants, { partialRevokes, databases, usesRoles });
  const roles = new Set(user.roles.map((role) => quoteAccount(role, "%")));
  return normaliseAccountHosts(user).map((host) => ({
    ...grants,
    user: user.name,
    host,
    hashes: user.hashes,
    tls: (user.require === "x509" ? user.subject : undefined) ?? TLS[user.require],
    limits: user.limits,
    locked: user.locked,
    passwordOptions: buildUserPasswordOptions(user, policy),
    roles,
    defaultRoles: roles,
    sealedLogin: user.sealedLogin,
  }));
}

/** MySQL keeps hosts in lower case. */
export const normaliseAccountHosts = ({ hosts }: Pick<DesiredUser, "hosts">): readonly string[] => [
  ...new Set(hosts.map((host) => host.toLowerCase())),
];
