import { expect, test } from "vitest";
import type { DesiredUser } from "../../../api/wire/users";
import { UNUSABLE_PASSWORD_HASH } from "../../../api/mysql/passwordHash";
import { planUserChanges } from "./decide";
import { buildDesiredAccounts } from "./desiredAccounts";
import type { ExistingMysqlAccount } from "./mysqlAccounts";

const USER: DesiredUser = {
  owner: "west/api-copy",
  name: "api",
  present: true,
  adopt: false,
  hosts: ["%"],
  hashes: ["new"],
  require: "none",
  grants: [{ scope: "`app`.*", privileges: ["SELECT"] }],
  roles: [],
  limits: { connections: 0, queriesPerHour: 0, updatesPerHour: 0, connectionsPerHour: 0 },
  locked: false,
};

const OTHER_DECLARED_OWNER = "west/other";

function planWithCopy(user: Partial<DesiredUser>, copy: Partial<ExistingMysqlAccount>) {
  const grants = [{ scope: "`app`.*", privileges: ["SELECT", "DELETE"] }];
  const account: ExistingMysqlAccount = {
    ...buildDesiredAccounts({ ...USER, grants }, { partialRevokes: false })[0],
    owner: "east/api",
    hashes: [UNUSABLE_PASSWORD_HASH],
    locked: true,
    isCopied: true,
    routines: [],
    compromisedHashes: [],
    grantees: [],
    ...copy,
  };
  const desired = { ...USER, ...user };
  const { changes } = planUserChanges(desired, {
    partialRevokes: false,
    accounts: new Map([[`'api'@'${account.host}'`, account]]),
    owners: new Set([desired.owner, OTHER_DECLARED_OWNER]),
    checkReservedName: () => undefined,
  });
  return changes.map(({ sql }) => sql);
}

test("a copied account gets its password and loses undeclared privileges before it is unlocked", () => {
  expect(planWithCopy({}, {})).toEqual([
    expect.stringContaining("AS 'new'"),
    expect.stringContaining("REVOKE DELETE"),
    expect.stringMatching(/ACCOUNT UNLOCK .*west\/api-copy.*porpoise_copied\\?":null/),
  ]);
});

test("a copy with an undeclared host is dropped, because MySQL would prefer it", () => {
  expect(planWithCopy({}, { host: "10.%" })).toContain("DROP USER IF EXISTS 'api'@'10.%'");
});

test.each<[string, Partial<DesiredUser>, Partial<ExistingMysqlAccount>, boolean]>([
  ["takes over a copy that was made in SQL", {}, { owner: undefined }, true],
  ["of a tenant takes over its namespace's copy", { isTenant: true }, { owner: "west/api" }, true],
  ["of a tenant leaves another namespace's copy", { isTenant: true }, {}, false],
  ["of a tenant leaves a copy that was made in SQL", { isTenant: true }, { owner: undefined }, false],
  ["leaves a copy whose former owner is declared", {}, { owner: OTHER_DECLARED_OWNER }, false],
  ["without a password leaves a copy", { hashes: [] }, {}, false],
  ["that is being deleted leaves a copy", { present: false }, {}, false],
  ["leaves a locked account that is no copy", {}, { isCopied: undefined }, false],
])("a MySQLUser %s", (_, user, copy, isTaken) => {
  expect(planWithCopy(user, copy).length > 0).toBe(isTaken);
});
