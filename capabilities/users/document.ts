/** Builds the document of desired accounts and databases that the leader's agent applies. */
import { createHash } from "node:crypto";
import type { WantedAccounts, WantedDatabase, WantedGrant, WantedUser } from "../../api/wire/users";
import { databaseName } from "../../api/kinds/mysqldatabase";
import { MySQLUserDefaults } from "../../api/generated/mysqluser";
import { accountName } from "../../api/kinds/mysqluser";
import { ownerOf, type Database, type User } from "./kind";

/** `hashes` is empty for an account that is to be dropped. `subject` is that of its client certificate. */
export function wantedUser(user: User, hashes: readonly string[], subject?: string): WantedUser {
  const { spec } = user;
  const {
    connections = 0,
    queriesPerHour = 0,
    updatesPerHour = 0,
    connectionsPerHour = 0,
  } = spec.limits ?? {};
  return {
    owner: ownerOf(user),
    name: accountName(user),
    present: isWanted(user),
    adopt: spec.adopt === true,
    hosts: spec.hosts ?? MySQLUserDefaults.hosts,
    hashes,
    require: spec.require ?? "none",
    ...(spec.password && { expires: true as const }),
    ...(subject !== undefined && { subject }),
    grants: (spec.grants ?? []).map(wantedGrant),
    roles: spec.roles ?? [],
    limits: { connections, queriesPerHour, updatesPerHour, connectionsPerHour },
    locked: spec.locked === true,
  };
}

const wantedGrant = ({
  scope,
  privileges,
  preset,
  grantOption = false,
}: NonNullable<User["spec"]["grants"]>[number]): WantedGrant => ({
  scope,
  grantOption,
  ...(privileges && { privileges }),
  ...(preset && { preset }),
});

export function wantedDatabase(database: Database): WantedDatabase {
  const { charset, collation, adopt, readOnly, encrypted } = database.spec;
  return {
    owner: ownerOf(database),
    name: databaseName(database),
    present: isWanted(database),
    adopt: adopt === true,
    ...(charset !== undefined && { charset }),
    ...(collation !== undefined && { collation }),
    ...(encrypted === true && { encrypted }),
    readOnly: readOnly === true,
  };
}

export const isWanted = ({ metadata, spec }: User | Database): boolean =>
  metadata.deletionTimestamp === undefined && spec.ensure !== "absent";

/** The revision is a hash of the content. The agent reports which revision it is applying. */
export function documentOf(
  clusterId: string,
  { users = [], databases = [], ...more }: Partial<Omit<WantedAccounts, "clusterId" | "revision">>,
): WantedAccounts {
  const byOwner = (a: { readonly owner: string }, b: { readonly owner: string }): number =>
    a.owner < b.owner ? -1 : 1;
  const content = {
    clusterId,
    users: [...users].sort(byOwner),
    databases: [...databases].sort(byOwner),
    ...more,
  };
  const revision = createHash("sha256").update(JSON.stringify(content)).digest("hex").slice(0, 32);
  return { ...content, revision };
}
