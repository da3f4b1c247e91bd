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

const admit = getAdmissionMessages.bind(undefined, databaseAdmission);
const database = (spec: Omit<MySQLDatabaseSpec, "cluster"> = {}, name = "orders") =>
  buildSampleResource({ kind: "MySQLDatabase", spec: { cluster: "shop", ...spec }, metadata: { name } });

const AVOID = "Avoid mysql, sys, information_schema, performance_schema and porpoise*.";

test.each(["mysql", "SYS", "information_schema", "porpoise_state"])("rejects the name %s", async (name) => {
  expect(await admit(database({ name }))).toEqual([`spec.name: the name is reserved; got ${name}. ${AVOID}`]);
});

test("accepts a name that only starts with a reserved name", async () => {
  expect(await admit(database({ name: "mysql_shop" }))).toEqual([]);
});

test("rejects a second resource for the same database", async () => {
  const reader = createFakeReader(buildRetailCluster(), database());
  expect(await admit(database({ name: "orders" }, "mine"), { reader })).toEqual([
    "spec.name: orders in cluster shop is already managed by MySQLDatabase retail/orders. Edit that resource instead.",
  ]);
  expect(await admit(database({ readOnly: true }), { previous: database(), reader })).toEqual([]);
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
  expect(await admit(next, { previous: database() })).toEqual([expectedMessage]);
  expect(await admit(next, { previous: next })).toEqual([]);
  const failed = { ...database({ deletionPolicy: "delete" }), status: { phase: "Failed" } };
  expect(await getDeletionMessages(databaseAdmission, failed)).toEqual([
    `${expectedMessage}, if this resource created it`,
  ]);
});

test("announces no drop in a replica cluster", async () => {
  const previous = { ...database({ deletionPolicy: "delete" }), status: { replicatedFrom: "retail/west" } };
  expect(await getDeletionMessages(databaseAdmission, previous)).toEqual([
    "plan: delete: only this resource, as long as the cluster is a replica; its source manages database orders",
  ]);
  expect(await admit(database({ ensure: "absent" }), { previous })).toEqual([
    "plan: delete: database orders with all its tables (not before this replica cluster is promoted)",
  ]);
});

test("requires an encrypted cluster for an encrypted database", async () => {
  expect(await admit(database({ encrypted: true }))).toEqual([
    "spec.encrypted: cluster shop has no spec.encryption; got true. Remove it, or use an encrypted cluster.",
  ]);
  const reader = createFakeReader(buildRetailCluster({ encryption: { keyring: { secretName: "vault" } } }));
  expect(await admit(database({ encrypted: true }), { reader })).toEqual([]);
});
