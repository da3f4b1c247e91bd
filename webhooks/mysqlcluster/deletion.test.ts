import { expect, test } from "vitest";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { ApiObject } from "../../api/kinds/object";
import { formatProblem } from "../../api/kinds/problem";
import { deaf, platformCluster, saidToDeletion, sample, shopCluster, world } from "../common/sample";
import { admission } from "./admission";
import { validateCluster } from "./validate";

const backups = (count: number, spec: object = {}, namespace = "retail"): ApiObject[] =>
  Array.from({ length: count }, (_, i) =>
    sample({
      kind: "MySQLBackup",
      spec: { cluster: "shop", ...spec },
      metadata: { name: `nightly-${i}`, namespace },
    }),
  );
const told = (cluster: ApiObject, ...there: ApiObject[]) =>
  saidToDeletion(admission, cluster, world(cluster, ...there));

test("reports that volumes and backups are kept", async () => {
  expect(await told(shopCluster(), ...backups(12))).toEqual([
    "plan: delete: 3 instances; volumes and 12 backups are kept",
  ]);
});

test("reports that a volume deleted while in use is lost, regardless of the spec", async () => {
  const members = [{ name: "shop-1", role: "replica" as const, ready: true, volumeDeleted: true }];
  expect(await told(shopCluster({}, { members }))).toEqual([
    "plan: delete: 3 instances; volumes are kept",
    "plan: irreversible: data-shop-1-0 is lost with its pod, because the PVC was deleted while in use",
  ]);
});

test("reports that volumes are deleted if requested, but backups are kept", async () => {
  const cluster = shopCluster({ instances: 1, deletion: { volumes: "delete" } });
  expect(await told(cluster, ...backups(1))).toEqual([
    "plan: delete: 1 instance and its volume; 1 backup is kept",
  ]);
});

test("announces a final backup, and requires a store for it", async () => {
  const deletion = { finalBackup: true };
  const stores = [{ name: "disk", pvc: { claimName: "backups" } }];
  expect(await told(shopCluster({ deletion, backup: { stores } }))).toEqual([
    "plan: delete, after a final backup: 3 instances; volumes are kept",
  ]);
  expect(validateCluster(shopCluster({ deletion }) as MySQLCluster).map(formatProblem)).toEqual([
    "spec.deletion.finalBackup: requires a backup store; got true. Add a store to spec.backup.stores.",
  ]);
});

test("counts backups in allowed namespaces, but not those of other clusters", async () => {
  const abroad = backups(2, { clusterNamespace: "platform" }, "retail");
  const stranger = backups(1, {}, "platform").map((one) => ({ ...one, spec: { cluster: "other" } }));
  expect(await told(platformCluster(["retail"]), ...abroad, ...stranger, ...backups(3, {}, "sales"))).toEqual(
    ["plan: delete: 3 instances; volumes and 2 backups are kept"],
  );
});

test("still describes the volumes when backups cannot be listed", async () => {
  expect(await saidToDeletion(admission, shopCluster(), deaf)).toEqual([
    "plan: delete: 3 instances; volumes are kept",
  ]);
});
