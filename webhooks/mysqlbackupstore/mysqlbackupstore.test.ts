import { expect, test } from "vitest";
import { said, saidToDeletion, sample } from "../common/sample";
import { admission } from "./admission";

const store = (spec: object) => sample({ kind: "MySQLBackupStore", spec, metadata: { name: "main" } });

test("accepts any store that passes the schema, and adds no metadata", async () => {
  const main = store({ s3: { bucket: "mysql" } });
  expect(await said(admission, main)).toEqual([]);
  expect(admission.defaults(main as never, { user: "ada" })).toEqual({});
});

test("reports that deleting a store keeps its data", async () => {
  expect(await saidToDeletion(admission, store({ s3: { bucket: "mysql", prefix: "/prod/" } }))).toEqual([
    "plan: delete: main; the data at s3://mysql/prod is kept, but clusters can no longer back up to this store",
  ]);
});

test("warns that restricted namespaces cannot mount an NFS store", async () => {
  expect(await said(admission, store({ nfs: { server: "nas", path: "/exports" } }))).toEqual([
    "advice: pods cannot mount NFS volumes in namespaces that enforce restricted Pod Security (docs/backup.md).",
  ]);
});
