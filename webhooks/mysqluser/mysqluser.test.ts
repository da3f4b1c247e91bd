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

type Spec = Omit<MySQLUserSpec, "cluster">;
const user = (spec: Spec = {}, metadata: object = {}) =>
  buildSampleResource({ kind: "MySQLUser", spec: { cluster: "shop", ...spec }, metadata });
const grant = (scope: string, ...privileges: string[]): Spec => ({ grants: [{ scope, privileges }] });

interface Case {
  readonly name?: string;
  readonly spec: Spec;
  readonly expectedMessage: string;
}

const DENIED: Case[] = [
  {
    spec: { name: "root" },
    expectedMessage: "spec.name: the name is reserved; got root. Avoid root, mysql.* and porpoise*.",
  },
  {
    spec: { name: "mysql.session" },
    expectedMessage: "spec.name: the name is reserved; got mysql.session. Avoid root, mysql.* and porpoise*.",
  },
  {
    spec: { name: "Porpoise_agent" },
    expectedMessage:
      "spec.name: the name is reserved; got Porpoise_agent. Avoid root, mysql.* and porpoise*.",
  },
  {
    name: "root",
    spec: {},
    expectedMessage: "spec.name: the name is reserved; got root. Avoid root, mysql.* and porpoise*.",
  },
  {
    spec: { roles: ["reader", "root"] },
    expectedMessage: "spec.roles[1]: the name is reserved; got root. Avoid root, mysql.* and porpoise*.",
  },
  {
    spec: grant("shop.*", "SUPER"),
    expectedMessage:
      "spec.grants[0].privileges: is not allowed, because it can bypass the fencing that prevents split brain; got SUPER. Use preset: admin.",
  },
  {
    spec: {
      grants: [
        { scope: "shop.*", preset: "readOnly" },
        { scope: "*.*", privileges: ["clone_admin"] },
      ],
    },
    expectedMessage:
      "spec.grants[1].privileges: is not allowed, because it can bypass the fencing that prevents split brain; got clone_admin. Use preset: admin.",
  },
  {
    spec: grant("*.*", "ALL"),
    expectedMessage:
      "spec.grants[0].privileges: is not allowed, because it can bypass the fencing that prevents split brain; got ALL on *.*. Use preset: admin.",
  },
  {
    spec: grant("*.*", "all  privileges"),
    expectedMessage:
      "spec.grants[0].privileges: is not allowed, because it can bypass the fencing that prevents split brain; got all privileges on *.*. Use preset: admin.",
  },
  {
    spec: grant("mysql.*", "UPDATE"),
    expectedMessage:
      "spec.grants[0].scope: is reserved; got mysql.*. Set preset: readOnly, or choose a different scope.",
  },
  {
    spec: grant("m%.*", "SELECT", "INSERT"),
    expectedMessage:
      "spec.grants[0].scope: is reserved; got m%.*. Set preset: readOnly, or choose a different scope.",
  },
  {
    spec: { grants: [{ scope: "mysql.user", preset: "readWrite" }] },
    expectedMessage:
      "spec.grants[0].scope: is reserved; got mysql.user. Set preset: readOnly, or choose a different scope.",
  },
];

describe("MySQLUser validation", () => {
  test.each(DENIED)("$expectedMessage", async ({ spec, name = "shop-api", expectedMessage }) => {
    expect(await getAdmissionMessages(userAdmission, user(spec, { name }))).toEqual([expectedMessage]);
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
    const expectedMessage = `spec.grants[0].privileges: is not allowed, because it can bypass the fencing that prevents split brain; got ${privilege}. Use preset: admin.`;
    expect(await getAdmissionMessages(userAdmission, user(grant("*.*", privilege)))).toEqual([
      expectedMessage,
    ]);
  });

  /** A regular expression would take minutes on this input, and block all other admission requests. */
  test("handles a scope with many wildcards quickly", async () => {
    const scope = `${"%".repeat(63)}x.*`;
    const grants = Array.from({ length: 64 }, () => ({ scope, privileges: ["INSERT"] }));
    expect(await getAdmissionMessages(userAdmission, user({ grants }))).toEqual([]);
  });

  test("reports all problems together", async () => {
    const spec = { name: "root", grants: [{ scope: "*.*", privileges: ["SUPER", "SHUTDOWN"] }] };
    expect(await getAdmissionMessages(userAdmission, user(spec))).toHaveLength(3);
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
  expect(await getAdmissionMessages(userAdmission, user(spec))).toEqual([]);
});

describe("account ownership", () => {
  const api = user({ name: "api" }, { name: "api" });
  const text =
    "spec.name: api@% in cluster shop is already managed by MySQLUser retail/api. Edit that resource instead.";
  const withApi = createFakeReader(buildRetailCluster(), api);

  test("rejects a second MySQLUser for the same account", async () => {
    expect(await getAdmissionMessages(userAdmission, user({ name: "api" }), { reader: withApi })).toEqual([
      text,
    ]);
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
      expect(await getAdmissionMessages(userAdmission, own, { reader })).toEqual([text]);
    }
  });

  test("accepts the same name with another host or cluster", async () => {
    expect(
      await getAdmissionMessages(userAdmission, user({ name: "api", hosts: ["10.1.%"] }), {
        reader: withApi,
      }),
    ).toEqual([]);
    const other = user({ name: "api", clusterNamespace: "platform" });
    const reader = createFakeReader(buildRetailCluster(), buildPlatformCluster(["retail"]), api);
    expect(await getAdmissionMessages(userAdmission, other, { reader })).toEqual([]);
  });

  test("checks added hosts but not existing ones", async () => {
    const before = user({ name: "api", hosts: ["10.1.%"] });
    const after = user({ name: "api", hosts: ["10.1.%", "%"] });
    expect(await getAdmissionMessages(userAdmission, after, { previous: before, reader: withApi })).toEqual([
      text,
    ]);
    const locked = user({ name: "api", locked: true });
    expect(
      await getAdmissionMessages(userAdmission, locked, { previous: user({ name: "api" }), reader: withApi }),
    ).toEqual([]);
  });

  test("gives the account to the older resource when the controller revalidates", async () => {
    const at = (second: number, name: string) =>
      user(
        { name: "api" },
        { name, creationTimestamp: `2026-11-21T00:00:0${second}Z`, resourceVersion: "7" },
      );
    const reader = createFakeReader(buildRetailCluster(), at(1, "api"), at(2, "late"));
    expect(await getAdmissionMessages(userAdmission, at(1, "api"), { reader })).toEqual([]);
    expect(await getAdmissionMessages(userAdmission, at(2, "late"), { reader })).toEqual([text]);
  });

  test("rejects a new resource created in the same second as the owner", async () => {
    const stored = { creationTimestamp: "2026-11-21T00:00:00Z", resourceVersion: "7" };
    const reader = createFakeReader(buildRetailCluster(), user({ name: "api" }, { name: "api", ...stored }));
    const fresh = { name: "aaa", creationTimestamp: "2026-11-21T00:00:00Z" };
    expect(await getAdmissionMessages(userAdmission, user({ name: "api" }, fresh), { reader })).toEqual([
      text,
    ]);
  });
});

test("does not read the password Secret", async () => {
  const next = user({ password: { secretName: "api-password" } });
  const requests: string[] = [];
  const here = createFakeReader(buildRetailCluster());
  const get: typeof here.get = async (kind, ...named) => (requests.push(kind), here.get(kind, ...named));
  expect(await getAdmissionMessages(userAdmission, next, { reader: { ...here, get } })).toEqual([]);
  expect(requests).toEqual(["MySQLCluster"]);
});

test.each<{ title: string; before: Spec; after: Spec; expectedMessages: string[] }>([
  {
    title: "removing a database grant",
    before: { grants: [{ scope: "shop_eu.*", preset: "readOnly" }] },
    after: { grants: [] },
    expectedMessages: ["plan: revoke: SELECT, SHOW VIEW on shop_eu.*"],
  },
  {
    title: "narrowing a grant to one table",
    before: { grants: [{ scope: "shop.*", preset: "readOnly" }] },
    after: { grants: [{ scope: "shop.orders", preset: "readOnly" }] },
    expectedMessages: ["plan: revoke: SELECT, SHOW VIEW on shop.*"],
  },
  {
    title: "widening a grant",
    before: grant("shop.orders", "SELECT"),
    after: grant("sh%.*", "SELECT", "INSERT"),
    expectedMessages: [],
  },
  {
    title: "removing a host, a role and a global privilege",
    before: { ...grant("*.*", "PROCESS", "BACKUP_ADMIN"), hosts: ["%", "10.1.%"], roles: ["reader"] },
    after: grant("*.*", "PROCESS"),
    expectedMessages: [
      "plan: delete: account shop-api@10.1.% in MySQL",
      "plan: revoke: BACKUP_ADMIN on *.*",
      "plan: revoke: role reader",
    ],
  },
  {
    title: "setting ensure: absent",
    before: grant("shop.*", "SELECT"),
    after: { ensure: "absent" },
    expectedMessages: ["plan: delete: account shop-api@% in MySQL"],
  },
])("the plan lists the access that is lost by $title", async ({ before, after, expectedMessages }) => {
  expect(await getAdmissionMessages(userAdmission, user(after), { previous: user(before) })).toEqual(
    expectedMessages,
  );
});

test("deleting a failed MySQLUser drops only the accounts that it created", async () => {
  const refused = { ...user({ name: "app" }), status: { phase: "Failed", hosts: [] } };
  expect(await getDeletionMessages(userAdmission, refused)).toEqual([
    "plan: delete: only this resource, which has not created an account in MySQL",
  ]);
  const half = { ...user({ hosts: ["%", "10.1.%"] }), status: { phase: "Failed", hosts: ["%"] } };
  expect(await getDeletionMessages(userAdmission, half)).toEqual([
    "plan: delete: account shop-api@% in MySQL",
  ]);
});

test("reports whether a deletion drops the accounts", async () => {
  const two = { name: "api", hosts: ["10.1.%", "10.2.%"] };
  expect(await getDeletionMessages(userAdmission, user(two))).toEqual([
    "plan: delete: account api@10.1.%, api@10.2.% in MySQL",
  ]);
  expect(await getDeletionMessages(userAdmission, user({ deletionPolicy: "retain" }))).toEqual([
    "plan: delete: only this resource; MySQL keeps shop-api@%",
  ]);
});
