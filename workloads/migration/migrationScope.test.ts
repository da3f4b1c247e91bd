/** Tests which accounts and statements are migrated, and the remedies given for managed services. */
import { expect, test } from "vitest";
import { planAccountMigration } from "./accounts";
import { evaluateMigrationSource } from "./preflight";
import type { ExternalAccount } from "./sourceAccounts";

const DESTINATION = { series: "9.7", lowerCaseTableNames: "0", owner: "app", users: ["api@%", "reader@%"] };
const API: ExternalAccount = {
  name: "api@%",
  userRow: { plugin: "caching_sha2_password", hash: "2441" },
  privilegeRows: [],
  roles: [],
};
const plan = (account: Partial<ExternalAccount>, destination = {}) =>
  planAccountMigration([{ ...API, ...account }], { ...DESTINATION, ...destination });

test("names a locked account whose password is not copied", () => {
  const locked = { ...API.userRow, account_locked: "Y" };
  expect(plan({ userRow: locked }).notes).toEqual([]);
  expect(plan({ userRow: { ...locked, plugin: "mysql_native_password" } }).notes).toEqual([
    expect.stringContaining("Account api@% is locked and gets a random password"),
  ]);
});

test.each<[Partial<ExternalAccount>, string]>([
  [{ name: "root@%" }, "The account name root@% is reserved"],
  [{ name: "app@10.%" }, "The account name app@10.% is reserved"],
  [{ userRow: { ...API.userRow, hash: "2441, other@localhost" } }, "not hexadecimal"],
  [{ userRow: undefined }, "The source has no account api@%"],
  [{ userRow: { plugin: "mysql_native_password", hash: "2A" } }, "to the Secret as password-api"],
  [{ userRow: { ...API.userRow, User_attributes: '{"Restrictions": []}' } }, "partial revokes"],
  [{ userRow: { ...API.userRow, User_attributes: '{"multi_factor_authentication": []}' } }, "multifactor"],
  [
    { privilegeRows: [{ what: "USAGE" }], roles: ["cloudsqlsuperuser@%"] },
    "List cloudsqlsuperuser@% in users",
  ],
])("blocks the migration of an account with %j", (more, expected) => {
  expect(plan(more).blockers.join()).toContain(expected);
});

test("does not migrate privileges that bypass fencing or write to system databases", () => {
  const privilegeRows: ExternalAccount["privilegeRows"] = [
    ...["SUPER", "CONNECTION_ADMIN", "PROCESS"].map((what) => ({ what })),
    ...["mysql", "my%", "porpoise", "sh`op"].map((db) => ({ what: "UPDATE", db })),
  ];
  const roles = ["reader@%", "dba@%"];
  const { grantStatements, notes } = plan({ privilegeRows, roles, defaultRoles: roles });
  expect(grantStatements).toEqual([
    "GRANT PROCESS ON *.* TO 'api'@'%'",
    "GRANT UPDATE ON `sh``op`.* TO 'api'@'%'",
    "GRANT 'reader'@'%' TO 'api'@'%'",
    "SET DEFAULT ROLE 'reader'@'%' TO 'api'@'%'",
  ]);
  expect(notes.join()).toMatch(
    /without SUPER, CONNECTION_ADMIN, its privileges on mysql, .+ without role dba@%\./,
  );
});

test("names only the privilege that is dropped from MariaDB's ALL PRIVILEGES on a database", () => {
  const privilegeRows = ["SELECT", "DELETE HISTORY"].map((what) => ({ what, db: "web" }));
  expect(plan({ privilegeRows }).notes).toEqual([
    "Account api@% is migrated without DELETE HISTORY on web. Change any client that depends on this before the cutover.",
  ]);
});

test("does not migrate privileges on excluded objects", () => {
  const privilegeRows = ["kept", "old"].map((name) => ({ what: "SELECT", db: "web", name }));
  const { grantStatements } = plan({ privilegeRows }, { exclude: { views: ["web.old"] } });
  expect(grantStatements).toEqual(["GRANT SELECT ON `web`.`kept` TO 'api'@'%'"]);
});

test("warns if the password in the Secret does not match the source's hash", () => {
  const hash = Buffer.from("*2470C0C06DEE42FD1618BB99005ADCA2EC9D1E19").toString("hex");
  const notesFor = (password: string) =>
    plan({ userRow: { plugin: "mysql_native_password", hash }, password }).notes;
  expect(notesFor("password").join()).not.toContain("is not the password");
  expect(notesFor("Password").join()).toContain("password-api in the Secret is not the password");
});

test.each<Record<string, string>>([{ plugin: "mysql_no_login" }, { max_user_connections: "-1" }])(
  "locks an account that cannot log in because of %j",
  (columns) => {
    const { blockers, createStatements } = plan({ userRow: { ...API.userRow, ...columns } });
    expect([blockers, createStatements]).toEqual([[], [expect.stringContaining(" ACCOUNT LOCK ")]]);
  },
);

const UNSUITABLE_VARIABLES = { version: "8.0.33", log_bin: "OFF", binlog_format: "MIXED" };
const facts = (variables: object) => ({
  variables: { ...UNSUITABLE_VARIABLES, ...variables },
  tables: [],
  grants: ["GRANT ALL PRIVILEGES ON *.* TO `m`@`%`"],
});

test.each([
  [{ basedir: "/rdsdbbin/mysql-8.0/" }, "in the source's parameter group"],
  [{ aurora_version: "3.05" }, "in the source's cluster parameter group"],
  [{ version: "8.0.33-google" }, "in the source's database flags"],
  [{ aad_auth_only: "OFF" }, "in the source's server parameters"],
])("does not suggest SET GLOBAL for a managed server with %j", (variables, where) => {
  const message = evaluateMigrationSource(facts(variables), DESTINATION).blockers.join(" ");
  expect(message).toContain(`Set binlog_format=ROW ${where}`);
  expect(message).not.toContain("SET GLOBAL");
});

test("a one-time copy does not require a binary log", () => {
  expect(evaluateMigrationSource({ ...facts({}), isOnce: true }, DESTINATION).blockers).toEqual([]);
});
