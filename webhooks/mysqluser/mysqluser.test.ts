import { describe, expect, test } from "vitest";
import type { MySQLUserSpec } from "../../api/kinds/mysqluser";
import {
  buildPlatformCluster,
  getAdmissionMessages,
  getDeletionMessages,
  buildSampleResource,
  buildRetailCluster,
  createFakeReader,
} from "../../test/samples/webhookResources";
import { userAdmission } from "./admission";
import { describeUserChange } from "./plan";

const admit = getAdmissionMessages.bind(undefined, userAdmission);
type Spec = Omit<MySQLUserSpec, "cluster">;
const user = (spec: Spec = {}, metadata: object = {}) =>
  buildSampleResource({ kind: "MySQLUser", spec: { cluster: "shop", ...spec }, metadata });
const grant = (scope: string, ...privileges: string[]): Spec => ({ grants: [{ scope, privileges }] });

const reservedName = (field: string, got: string) =>
  `spec.${field}: the name is reserved; got ${got}. Avoid root, mysql.* and porpoise*.`;
const unsafePrivilege = (got: string, index = 0) =>
  `spec.grants[${index}].privileges: is not allowed, because it can bypass the fencing that prevents split brain; got ${got}. Use preset: admin.`;
const reservedScope = (got: string) =>
  `spec.grants[0].scope: is reserved; got ${got}. Set preset: readOnly, or choose a different scope.`;

interface Case {
  readonly name?: string;
  readonly spec: Spec;
  readonly expected: string;
}

const DENIED: Case[] = [
  { spec: { name: "root" }, expected: reservedName("name", "root") },
  { spec: { name: "mysql.session" }, expected: reservedName("name", "mysql.session") },
  { spec: { name: "Porpoise_agent" }, expected: reservedName("name", "Porpoise_agent") },
  { name: "root", spec: {}, expected: reservedName("name", "root") },
  { spec: { roles: ["reader", "root"] }, expected: reservedName("roles[1]", "root") },
  { spec: grant("shop.*", "SUPER"), expected: unsafePrivilege("SUPER") },
  { spec: grant("*.*", "SYSTEM_VARIABLES__ADMIN"), expected: unsafePrivilege("SYSTEM_VARIABLES__ADMIN") },
  {
    spec: grant("shop.*", "ROLE_ADMIN"),
    expected:
      'spec.grants[0].privileges: must be a privilege on a database or table; got ROLE_ADMIN on shop.*. It applies to the whole server, so remove it or grant it on "*.*".',
  },
  {
    spec: {
      grants: [
        { scope: "shop.*", preset: "readOnly" },
        { scope: "*.*", privileges: ["clone_admin"] },
      ],
    },
    expected: unsafePrivilege("clone_admin", 1),
  },
  {
    spec: grant("*.*", "TABLE_ENCRYPTION_ADMIN"),
    expected:
      "spec.grants[0].privileges: is not allowed, because it can bypass spec.encryption; got TABLE_ENCRYPTION_ADMIN. Remove it.",
  },
  { spec: grant("*.*", "ALL"), expected: unsafePrivilege("ALL on *.*") },
  { spec: grant("*.*", "all  privileges"), expected: unsafePrivilege("all privileges on *.*") },
  { spec: grant("mysql.*", "UPDATE"), expected: reservedScope("mysql.*") },
  { spec: grant("m%.*", "SELECT", "INSERT"), expected: reservedScope("m%.*") },
  { spec: { grants: [{ scope: "mysql.user", preset: "readWrite" }] }, expected: reservedScope("mysql.user") },
];

describe("MySQLUser validation", () => {
  test.each(DENIED)("$expected", async ({ spec, name = "shop-api", expected }) => {
    expect(await admit(user(spec, { name }))).toEqual([expected]);
  });

  test.each([
    "SYSTEM_USER",
    "SHUTDOWN",
    "SYSTEM_VARIABLES_ADMIN",
    "SESSION_VARIABLES_ADMIN",
    "PERSIST_RO_VARIABLES_ADMIN",
    "BINLOG_ADMIN",
    "CONNECTION_ADMIN",
    "REPLICATION_SLAVE_ADMIN",
    "GROUP_REPLICATION_ADMIN",
    "GROUP_REPLICATION_STREAM",
    "INNODB_REDO_LOG_ENABLE",
    "FILE",
  ])("rejects the privilege %s", async (privilege) => {
    const expected = unsafePrivilege(privilege);
    expect(await admit(user(grant("*.*", privilege)))).toEqual([expected]);
  });

  /** A regular expression would take minutes on this input, and block all other admission requests. */
  test("handles a scope with many wildcards quickly", async () => {
    const scope = `${"%".repeat(63)}x.*`;
    const grants = Array.from({ length: 64 }, () => ({ scope, privileges: ["INSERT"] }));
    expect(await admit(user({ grants }))).toEqual([]);
  });

  test("reports all problems together", async () => {
    const spec = { name: "root", grants: [{ scope: "*.*", privileges: ["SUPER", "SHUTDOWN"] }] };
    expect(await admit(user(spec))).toHaveLength(3);
  });
});

test.each<{ title: string; spec: Spec }>([
  { title: "all privileges on a database", spec: grant("shop.*", "ALL") },
  {
    title: "the privileges for change data capture",
    spec: grant("*.*", "REPLICATION SLAVE", "REPLICATION CLIENT"),
  },
  { title: "reading the grant tables", spec: grant("mysql.*", "SELECT") },
  { title: "a database whose name starts with mysql", spec: grant("mysql2.*", "ALL") },
  { title: "a table named mysql", spec: grant("shop.mysql", "INSERT") },
  { title: "an underscore, which is not a wildcard", spec: grant("mysq_.*", "INSERT") },
  { title: "an escaped underscore", spec: grant("mysq\\_.*", "INSERT") },
  { title: "presets", spec: { grants: [{ scope: "*.*", preset: "admin", grantOption: true }] } },
  { title: "names that only resemble reserved names", spec: { name: "rooter", roles: ["mysql_reader"] } },
])("accepts $title", async ({ spec }) => {
  expect(await admit(user(spec))).toEqual([]);
});

describe("account ownership", () => {
  const api = user({ name: "api" }, { name: "api" });
  const text =
    "spec.name: api@% in cluster shop is already managed by MySQLUser retail/api. Edit that resource instead.";
  const withApi = createFakeReader(buildRetailCluster(), api);

  test("rejects a second MySQLUser for the same account", async () => {
    expect(await admit(user({ name: "api" }), { reader: withApi })).toEqual([text]);
  });

  test("rejects a duplicate in another allowed namespace", async () => {
    const own = buildSampleResource({
      kind: "MySQLUser",
      spec: { cluster: "shop", clusterNamespace: "platform", name: "api" },
      metadata: { name: "mine", namespace: "sales" },
    });
    const otherUser = buildSampleResource({
      kind: "MySQLUser",
      spec: { cluster: "shop", clusterNamespace: "platform" },
      metadata: { name: "api" },
    });
    for (const admitted of [["retail", "sales"], ["*"]]) {
      const reader = createFakeReader(buildPlatformCluster(admitted), otherUser);
      expect(await admit(own, { reader })).toEqual([text]);
    }
  });

  test("accepts the same name with another host or cluster", async () => {
    expect(await admit(user({ name: "api", hosts: ["10.1.%"] }), { reader: withApi })).toEqual([]);
    const other = user({ name: "api", clusterNamespace: "platform" });
    const reader = createFakeReader(buildRetailCluster(), buildPlatformCluster(["retail"]), api);
    expect(await admit(other, { reader })).toEqual([]);
  });

  test("checks added hosts but not existing ones", async () => {
    const before = user({ name: "api", hosts: ["10.1.%"] });
    const after = user({ name: "api", hosts: ["10.1.%", "%"] });
    expect(await admit(after, { previous: before, reader: withApi })).toEqual([text]);
    const locked = user({ name: "api", locked: true });
    expect(await admit(locked, { previous: user({ name: "api" }), reader: withApi })).toEqual([
      "plan: revoke: the logins and sessions of api@%, by locking it",
    ]);
  });

  test("gives the account to the older resource when the controller revalidates", async () => {
    const at = (second: number, name: string) =>
      user(
        { name: "api" },
        { name, creationTimestamp: `2026-11-21T00:00:0${second}Z`, resourceVersion: "7" },
      );
    const reader = createFakeReader(buildRetailCluster(), at(1, "api"), at(2, "late"));
    expect(await admit(at(1, "api"), { reader })).toEqual([]);
    expect(await admit(at(2, "late"), { reader })).toEqual([text]);
  });

  test("rejects a new resource created in the same second as the owner", async () => {
    const stored = { creationTimestamp: "2026-11-21T00:00:00Z", resourceVersion: "7" };
    const reader = createFakeReader(buildRetailCluster(), user({ name: "api" }, { name: "api", ...stored }));
    const fresh = { name: "aaa", creationTimestamp: "2026-11-21T00:00:00Z" };
    expect(await admit(user({ name: "api" }, fresh), { reader })).toEqual([text]);
  });
});

test("does not read the password Secret", async () => {
  const next = user({ password: { secretName: "api-password" } });
  const requests: string[] = [];
  const here = createFakeReader(buildRetailCluster());
  const get: typeof here.get = async (kind, ...named) => (requests.push(kind), here.get(kind, ...named));
  expect(await admit(next, { reader: { ...here, get } })).toEqual([]);
  expect(requests).toEqual(["MySQLCluster"]);
});

test.each<{ title: string; before: Spec; after: Spec; expected: string[] }>([
  {
    title: "removing a database grant",
    before: { grants: [{ scope: "shop_eu.*", preset: "readOnly" }] },
    after: { grants: [] },
    expected: ["plan: revoke: SELECT, SHOW VIEW on shop_eu.*"],
  },
  {
    title: "narrowing a grant to one table",
    before: { grants: [{ scope: "shop.*", preset: "readOnly" }] },
    after: { grants: [{ scope: "shop.orders", preset: "readOnly" }] },
    expected: ["plan: revoke: SELECT, SHOW VIEW on shop.*"],
  },
  {
    title: "widening a grant",
    before: grant("shop.orders", "SELECT"),
    after: grant("sh%.*", "SELECT", "INSERT"),
    expected: [],
  },
  {
    title: "removing a host, a role and a global privilege",
    before: { ...grant("*.*", "PROCESS", "BACKUP_ADMIN"), hosts: ["%", "10.1.%"], roles: ["reader"] },
    after: grant("*.*", "PROCESS"),
    expected: [
      "plan: delete: account shop-api@10.1.% in MySQL, unless it is the definer of a view or stored program",
      "plan: revoke: BACKUP_ADMIN on *.*",
      "plan: revoke: role reader",
    ],
  },
  {
    title: "setting ensure: absent",
    before: grant("shop.*", "SELECT"),
    after: { ensure: "absent" },
    expected: [
      "plan: delete: account shop-api@% in MySQL, unless it is the definer of a view or stored program",
    ],
  },
])("the plan lists the access that is lost by $title", async ({ before, after, expected }) => {
  expect(await admit(user(after), { previous: user(before) })).toEqual(expected);
});

test("deleting a failed MySQLUser drops only the accounts that it created", async () => {
  const refused = { ...user({ name: "app" }), status: { phase: "Failed", hosts: [] } };
  expect(await getDeletionMessages(userAdmission, refused)).toEqual([
    "plan: delete: only this resource, which has not created an account in MySQL",
  ]);
  const half = { ...user({ hosts: ["%", "10.1.%"] }), status: { phase: "Failed", hosts: ["%"] } };
  expect(await getDeletionMessages(userAdmission, half)).toEqual([
    "plan: delete: account shop-api@% in MySQL, unless it is the definer of a view or stored program",
  ]);
});

test.each<Spec>([{}, { deletionPolicy: "lock" }])(
  "deleting a replica cluster's MySQLUser with %j leaves the account to the source",
  async (spec) => {
    const status = { phase: "Ready", hosts: ["%"], replicatedFrom: "retail/west" };
    const replicated = { ...user(spec), status };
    expect(await getDeletionMessages(userAdmission, replicated)).toEqual([
      "plan: delete: only this resource, as long as the cluster is a replica; its source manages account shop-api",
    ]);
  },
);

test("an edit of a replica cluster's MySQLUser announces no drop before a promotion", () => {
  const previous = { ...user({}), status: { phase: "Ready", replicatedFrom: "retail/west" } } as MySQLUser;
  const next = user({ ensure: "absent" }) as MySQLUser;
  expect(describeUserChange({ next, previous, facts: {} }).map(({ message }) => message)).toEqual([
    expect.stringMatching(/^delete: account shop-api@% .* \(not before this replica cluster is promoted\)$/),
  ]);
});

test("reports whether a deletion drops the accounts", async () => {
  const two = { name: "api", hosts: ["10.1.%", "10.2.%"] };
  expect(await getDeletionMessages(userAdmission, user(two))).toEqual([
    "plan: delete: account api@10.1.%, api@10.2.% in MySQL, unless it is the definer of a view or stored program",
  ]);
  expect(await getDeletionMessages(userAdmission, user({ deletionPolicy: "retain" }))).toEqual([
    "plan: delete: only this resource; MySQL keeps shop-api@%",
  ]);
});
