import { expect, test } from "vitest";
import type { MySQLDatabaseSpec } from "../../api/kinds/mysqldatabase";
import {
  getAdmissionMessages,
  getDeletionMessages,
  buildSampleResource,
  buildRetailCluster,
  createFakeReader,
} from "../../test/samples/webhookResources";
import { databaseAdmission } from "./admission";

const database = (spec: Omit<MySQLDatabaseSpec, "cluster"> = {}, name = "orders") =>
  buildSampleResource({ kind: "MySQLDatabase", spec: { cluster: "shop", ...spec }, metadata: { name } });

const AVOID = "Avoid mysql, sys, information_schema, performance_schema and porpoise*.";

test.each([
  { name: "mysql", expectedMessage: `spec.name: the name is reserved; got mysql. ${AVOID}` },
  { name: "SYS", expectedMessage: `spec.name: the name is reserved; got SYS. ${AVOID}` },
  {
    name: "information_schema",
    expectedMessage: `spec.name: the name is reserved; got information_schema. ${AVOID}`,
  },
  {
    name: "porpoise_state",
    expectedMessage: `spec.name: the name is reserved; got porpoise_state. ${AVOID}`,
  },
])("$expectedMessage", async ({ name, expectedMessage }) => {
  expect(await getAdmissionMessages(databaseAdmission, database({ name }))).toEqual([expectedMessage]);
});

test("accepts a name that only starts with a reserved name", async () => {
  expect(await getAdmissionMessages(databaseAdmission, database({ name: "mysql_shop" }))).toEqual([]);
});

test("rejects a second resource for the same database", async () => {
  const reader = createFakeReader(buildRetailCluster(), database());
  expect(
    await getAdmissionMessages(databaseAdmission, database({ name: "orders" }, "mine"), { reader }),
  ).toEqual([
    "spec.name: orders in cluster shop is already managed by MySQLDatabase retail/orders. Edit that resource instead.",
  ]);
  expect(
    await getAdmissionMessages(databaseAdmission, database({ readOnly: true }), {
      previous: database(),
      reader,
    }),
  ).toEqual([]);
});

test("reports whether a deletion drops the database", async () => {
  expect(await getDeletionMessages(databaseAdmission, database())).toEqual([
    "plan: delete: only this resource; database orders is kept in MySQL",
  ]);
  expect(await getDeletionMessages(databaseAdmission, database({ deletionPolicy: "delete" }))).toEqual([
    "plan: delete: database orders with all its tables",
  ]);
});

test("reports that ensure: absent drops the database", async () => {
  const next = database({ ensure: "absent" });
  const expectedMessage = "plan: delete: database orders with all its tables";
  expect(await getAdmissionMessages(databaseAdmission, next, { previous: database() })).toEqual([
    expectedMessage,
  ]);
  expect(await getAdmissionMessages(databaseAdmission, next, { previous: next })).toEqual([]);
  const failed = { ...database({ deletionPolicy: "delete" }), status: { phase: "Failed" } };
  expect(await getDeletionMessages(databaseAdmission, failed)).toEqual([
    `${expectedMessage}, if this resource created it`,
  ]);
});

test("requires an encrypted cluster for an encrypted database", async () => {
  expect(await getAdmissionMessages(databaseAdmission, database({ encrypted: true }))).toEqual([
    "spec.encrypted: cluster shop has no spec.encryption; got true. Remove it, or use an encrypted cluster.",
  ]);
  const reader = createFakeReader(buildRetailCluster({ encryption: { keyring: { secretName: "vault" } } }));
  expect(await getAdmissionMessages(databaseAdmission, database({ encrypted: true }), { reader })).toEqual(
    [],
  );
});
