import { describe, expect, test } from "vitest";
import type { MySQLBackupSpec } from "../../api/kinds/mysqlbackup";
import { deaf, platformCluster, said, saidToDeletion, sample, shopCluster, world } from "../common/sample";
import { admission } from "./admission";

const backup = (spec: Omit<Partial<MySQLBackupSpec>, "cluster"> = {}, name = "nightly", status?: object) =>
  sample({
    kind: "MySQLBackup",
    spec: { cluster: "shop", ...spec },
    metadata: { name },
    ...(status && { status }),
  });
const SUCCEEDED = { phase: "Succeeded", location: "s3://shop-mysql/nightly" };

test("warns if the named store does not exist", async () => {
  expect(await said(admission, backup({ store: "main" }))).toEqual([
    "advice: store main of cluster shop does not exist. Porpoise will wait until it is created.",
  ]);
  const reader = world(shopCluster({ backup: { stores: [{ name: "main" }] } }));
  expect(await said(admission, backup({ store: "main" }), { reader })).toEqual([]);
  expect(await said(admission, backup(), { reader })).toEqual([]);
});

test("warns if the cluster has no backup store", async () => {
  expect(await said(admission, backup())).toEqual([
    "advice: the default backup store of cluster shop does not exist. Porpoise will wait until it is created.",
  ]);
});

test("rejects a custom backup path", async () => {
  expect(await said(admission, backup({ path: "shop/monday" }))).toContain(
    "spec.path: not supported yet; got shop/monday. Remove it.",
  );
});

describe("scratch volume", () => {
  const storageClass = (name: string, reclaimPolicy: string, type = "gp3") =>
    ({
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name },
      spec: {},
      provisioner: "ebs.csi.aws.com",
      parameters: { type },
      reclaimPolicy,
    }) as never;
  const stores = [{ name: "main" }];
  const keeps = shopCluster({ storage: { storageClass: "keep" }, backup: { stores } });

  test("warns if the StorageClass retains volumes", async () => {
    const reader = world(keeps, storageClass("keep", "Retain"), storageClass("cold", "Delete", "sc1"));
    expect(await said(admission, backup(), { reader })).toEqual([
      "advice: StorageClass keep has reclaim policy Retain, so every backup leaves its scratch volume behind. Set the cluster's spec.backup.scratch.storageClass.",
    ]);
  });

  test("does not warn if an equivalent StorageClass deletes volumes", async () => {
    const reader = world(keeps, storageClass("keep", "Retain"), storageClass("gp3", "Delete"));
    expect(await said(admission, backup(), { reader })).toEqual([]);
  });
});

test("returns only the access error to a disallowed namespace", async () => {
  const own = { cluster: "shop", clusterNamespace: "platform", store: "main" };
  const stranger = sample({
    kind: "MySQLBackup",
    spec: { ...own, path: "monday" },
    metadata: { name: "x" },
  });
  const reader = world(platformCluster([]));
  expect(await said(admission, stranger, { reader })).toEqual([
    expect.stringMatching(/^spec\.clusterNamespace: .*allowedNamespaces/),
  ]);
  const good = sample({
    kind: "MySQLBackup",
    spec: { ...own, deletionPolicy: "delete" },
    metadata: { name: "x" },
    status: SUCCEEDED,
  });
  expect(await saidToDeletion(admission, good, reader)).toEqual([
    "plan: delete: x and its data at s3://shop-mysql/nightly",
  ]);
});

describe("deletion", () => {
  const gone = backup({ deletionPolicy: "delete" }, "nightly", SUCCEEDED);

  test("warns when the last backup is deleted", async () => {
    const running = backup({}, "running", { phase: "Running" });
    expect(await saidToDeletion(admission, gone, world(shopCluster(), gone, running))).toEqual([
      "advice: nightly is the last backup of shop. After this deletion, the cluster cannot be restored.",
      "plan: delete: nightly and its data at s3://shop-mysql/nightly",
    ]);
  });

  test("shows only the plan when another backup remains", async () => {
    const other = backup({}, "weekly", SUCCEEDED);
    expect(await saidToDeletion(admission, gone, world(shopCluster(), gone, other))).toEqual([
      "plan: delete: nightly and its data at s3://shop-mysql/nightly",
    ]);
  });

  test("reports that retained data is kept", async () => {
    const kept = backup({}, "nightly", SUCCEEDED);
    expect(await saidToDeletion(admission, kept, world(shopCluster(), kept))).toEqual([
      "plan: delete: nightly; its data is kept at s3://shop-mysql/nightly",
    ]);
  });

  test("omits the last-backup warning when other backups cannot be read", async () => {
    expect(await saidToDeletion(admission, gone, deaf)).toEqual([
      "plan: delete: nightly and its data at s3://shop-mysql/nightly",
    ]);
  });
});
