import { expect, test } from "vitest";
import {
  getAdmissionMessages,
  getDeletionMessages,
  buildSampleResource,
} from "../../test/samples/webhookResources";
import { backupStoreAdmission } from "./admission";

const store = (spec: object) =>
  buildSampleResource({ kind: "MySQLBackupStore", spec, metadata: { name: "main" } });

test("accepts any store that passes the schema, and adds no metadata", async () => {
  const main = store({ s3: { bucket: "mysql" } });
  expect(await getAdmissionMessages(backupStoreAdmission, main)).toEqual([]);
  expect(backupStoreAdmission.buildDefaults(main as never, { user: "ada" })).toEqual({});
});

test("reports that deleting a store keeps its data", async () => {
  expect(
    await getDeletionMessages(backupStoreAdmission, store({ s3: { bucket: "mysql", prefix: "/prod/" } })),
  ).toEqual([
    "plan: delete: main; the data at s3://mysql/prod is kept, but clusters can no longer back up to this store",
  ]);
});

test("warns that restricted namespaces cannot mount an NFS store", async () => {
  expect(
    await getAdmissionMessages(backupStoreAdmission, store({ nfs: { server: "nas", path: "/exports" } })),
  ).toEqual([
    "advice: pods cannot mount NFS volumes in namespaces that enforce restricted Pod Security (docs/backup.md).",
  ]);
});
