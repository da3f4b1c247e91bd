/** Expands a declared user into its desired MySQL accounts, one per host. */
import type { PasswordPolicy, WantedUser } from "../../api/wire/users";
import { grantedBy } from "../../api/plan/privileges";
import { accountText, type AccountState } from "./mysqlAccounts";
import { userTerms } from "./terms";

/** ssl_type of mysql.user. */
const TLS: Readonly<Record<WantedUser["require"], string>> = { none: "", ssl: "ANY", x509: "X509" };

/** The server state that determines how accounts and grants are written. */
export interface Terrain {
  /** True if partial_revokes is on, which disables wildcards in database names. */
  readonly literal: boolean;
  /** The existing databases. They are needed only if a user's grant patterns overlap. */
  readonly databases?: readonly string[];
  /** The names of accounts that are granted to others as roles. */
  readonly roles?: ReadonlySet<string>;
  readonly policy?: PasswordPolicy | undefined;
}

export function wantedAccounts(
  user: WantedUser,
  { literal, databases = [], roles: granted, policy }: Terrain,
): readonly AccountState[] {
  const withRoles = user.roles.length > 0 || user.locked || granted?.has(user.name) === true;
  const rights = grantedBy(user.grants, { literal, databases, withRoles });
  const roles = new Set(user.roles.map((role) => accountText(role, "%")));
  return hostsOf(user).map((host) => ({
    ...rights,
    user: user.name,
    host,
    hashes: user.hashes,
    tls: (user.require === "x509" ? user.subject : undefined) ?? TLS[user.require],
    limits: user.limits,
    locked: user.locked,
    terms: userTerms(user, policy),
    roles,
    defaultRoles: roles,
  }));
}

/** MySQL keeps hosts in lower case. */
export const hostsOf = ({ hosts }: Pick<WantedUser, "hosts">): readonly string[] => [
  ...new Set(hosts.map((host) => host.toLowerCase())),
];
