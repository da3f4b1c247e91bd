/**
 * Tests the plans and reports for declared accounts and databases. test/process/long/accounts/declaredAccounts.test.ts
 * runs them against MySQL.
 */
import { describe, expect, test } from "vitest";
import type { DesiredAccounts, DesiredDatabase, DesiredUser } from "../../../api/wire/users";
import { resolvePrivileges } from "../../../api/plan/privileges";
import { scopeCoversDatabase, parseGrantScope } from "../../../api/mysql/scopes";
import type { MysqldServer } from "../../mysqld/server";
import type { MysqlSession } from "../../mysqld/connections/session";
import { planDatabaseChanges, type ExistingDatabases } from "./databases";
import { detectAccountDrift } from "./detectDrift";
import { retainUnchangedResourceStates } from "./report";

const LIMITS = { connections: 0, queriesPerHour: 0, updatesPerHour: 0, connectionsPerHour: 0 };
const user = (name: string, more: Partial<DesiredUser> = {}): DesiredUser => ({
  owner: `retail/${name}`,
  name,
  present: true,
  adopt: false,
  hosts: ["%"],
  hashes: ["h"],
  require: "none",
  grants: [],
  roles: [],
  limits: LIMITS,
  locked: false,
  ...more,
});

test.each([
  { written: "shop.*", text: "`shop`.*", literal: "`shop`.*" },
  { written: "a_b.*", text: "`a\\_b`.*", literal: "`a_b`.*" },
  { written: "a\\_b.*", text: "`a\\_b`.*", literal: "`a_b`.*" },
  { written: "tenant%.*", text: "`tenant%`.*", literal: "`tenant%`.*" },
  { written: "a\\%.*", text: "`a\\%`.*", literal: "`a%`.*" },
  { written: "a_b.t_1", text: "`a_b`.`t_1`", literal: "`a_b`.`t_1`" },
  { written: "*.*", text: "*.*", literal: "*.*" },
  { written: "a`b.*", text: "`a``b`.*", literal: "`a``b`.*" },
])("quotes the grant scope $written with and without partial_revokes", ({ written, text, literal }) => {
  expect([parseGrantScope(written, false).text, parseGrantScope(written, true).text]).toEqual([
    text,
    literal,
  ]);
});

test.each([
  ["*.*", "shop", true],
  ["`shop`.*", "shop", true],
  ["`a\\_b`.*", "aXb", false],
  ["`a_b`.*", "aXb", true],
  ["`t%`.*", "tenant", true],
  ["`shop`.`t`", "shop", false],
])("grant scope %s covers database %s: %s", (scope, database, expected) => {
  expect(scopeCoversDatabase(scope, database)).toBe(expected);
});

test("accepts privilege names in any case, with spaces or underscores", () => {
  const scope = "shop.*";
  const privileges = ["select", "CREATE_VIEW", "lock  tables", "USAGE"];
  const { privileges: found, dynamicPrivileges } = resolvePrivileges([
    { scope, privileges },
    { scope: "*.*", privileges: ["xa recover admin"], grantOption: true },
  ]);
  expect([...found].map(([scope, names]) => [scope, [...names]])).toEqual([
    ["`shop`.*", ["SELECT", "CREATE VIEW", "LOCK TABLES"]],
    ["*.*", ["GRANT OPTION"]],
  ]);
  expect([...dynamicPrivileges]).toEqual([["XA_RECOVER_ADMIN", true]]);
});

describe("drift detection", () => {
  const batches: (readonly string[])[] = [];
  const session = {
    batch: async (statements: readonly string[]) => {
      batches.push(statements);
      return statements.map(() => []);
    },
  } as unknown as MysqlSession;
  const system = { username: "porpoise", password: "p" };
  const server = { options: { secrets: async () => ({ system }) } } as unknown as MysqldServer;
  const database = { owner: "retail/shop", name: "shop", present: true, adopt: false, readOnly: false };

  test.each([1, 500])("needs two round trips for a user count of %i", async (count) => {
    batches.length = 0;
    const users = Array.from({ length: count }, (_, at) => user(`u${at}`));
    const wanted: DesiredAccounts = { clusterId: "c", revision: "1", users, databases: [database] };
    const { orderedPlans } = await detectAccountDrift(server, session, wanted);
    expect(orderedPlans).toHaveLength(count + 1);
    expect(batches.map((statements) => statements.length)).toEqual([11, 2]);
  });

  test("reads thousands of users in batches without blocking the event loop", async () => {
    batches.length = 0;
    let turns = 0;
    const turn = setInterval(() => (turns += 1), 0);
    const users = Array.from({ length: 1_200 }, (_, at) => user(`u${at}`));
    const { users: found } = await detectAccountDrift(server, session, {
      clusterId: "c",
      revision: "1",
      users,
      databases: [],
      policy: { history: 1 },
    });
    clearInterval(turn);
    expect(found.map(({ owner }) => owner)).toEqual(users.map(({ owner }) => owner));
    expect(batches.map((statements) => statements.length)).toEqual([12, 9, 9]);
    expect(turns).toBeGreaterThan(3);
  });
});

test("a new declaration invalidates only the reported states of changed resources", () => {
  const document = (...users: readonly DesiredUser[]): DesiredAccounts => ({
    clusterId: "c",
    revision: "1",
    users,
    databases: [],
  });
  const former = document(user("same"), user("edited"), user("refused"), user("gone"));
  const next = document(user("new"), user("same"), user("edited", { locked: true }), user("refused"));
  const states = former.users.map(({ owner }) => ({
    owner,
    state: owner.endsWith("refused") ? ("refused" as const) : ("applied" as const),
  }));
  const report = { isComplete: true, users: states, databases: [] };
  const known = (before?: DesiredAccounts, after = next) =>
    retainUnchangedResourceStates(report, before, after).users.map(({ owner }) => owner);
  expect(known(former)).toEqual(["retail/same"]);
  expect(known(former, { ...next, policy: { failedLogins: 3 } })).toEqual([]);
  expect(known(undefined)).toEqual([]);
});

const NOTHING: ExistingDatabases = { databases: new Map(), owners: new Map() };
const shop: DesiredDatabase = {
  owner: "retail/shop",
  name: "shop",
  present: true,
  adopt: false,
  readOnly: false,
};
const existing = { charset: "utf8mb4", collation: "utf8mb4_0900_ai_ci", readOnly: false, encrypted: false };

test.each<{
  name: string;
  desired?: Partial<DesiredDatabase>;
  existing?: Partial<ExistingDatabases>;
  sql: string[];
}>([
  {
    name: "records the owner before creating a database",
    sql: [
      "REPLACE INTO porpoise.declared_database (name, owner) VALUES ('shop', 'retail/shop')",
      "CREATE DATABASE `shop`",
    ],
  },
  {
    name: "leaves a matching database unchanged",
    desired: { charset: "utf8mb4" },
    existing: { databases: new Map([["shop", existing]]), owners: new Map([["shop", "retail/shop"]]) },
    sql: [],
  },
  {
    name: "leaves an unmanaged database unchanged",
    existing: { databases: new Map([["shop", existing]]) },
    sql: [],
  },
  {
    name: "does not drop an unmanaged database",
    desired: { present: false },
    existing: { databases: new Map([["shop", existing]]) },
    sql: [],
  },
  {
    name: "makes a read-only database writable only if its defaults can be changed",
    desired: { collation: "utf8mb4_bin", readOnly: true },
    existing: {
      databases: new Map([["shop", { ...existing, readOnly: true }]]),
      owners: new Map([["shop", "retail/shop"]]),
    },
    sql: ["ALTER DATABASE `shop` READ ONLY = 0 COLLATE 'utf8mb4_bin'", "ALTER DATABASE `shop` READ ONLY = 1"],
  },
  {
    name: "enables default encryption",
    desired: { encrypted: true },
    existing: { databases: new Map([["shop", existing]]), owners: new Map([["shop", "retail/shop"]]) },
    sql: ["ALTER DATABASE `shop` ENCRYPTION 'Y'"],
  },
  {
    name: "keeps encryption if the resource does not specify it",
    existing: {
      databases: new Map([["shop", { ...existing, encrypted: true }]]),
      owners: new Map([["shop", "retail/shop"]]),
    },
    sql: [],
  },
  { name: "does not drop a database that does not exist", desired: { present: false }, sql: [] },
])("the database plan $name", ({ desired, existing, sql }) => {
  const { changes } = planDatabaseChanges({ ...shop, ...desired }, { ...NOTHING, ...existing }, new Set());
  expect(changes.map((change) => change.sql)).toEqual(sql);
});
