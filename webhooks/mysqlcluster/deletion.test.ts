import { expect, test } from "vitest";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { PorpoiseResource } from "../../api/kinds/object";
import { formatValidationProblem } from "../../api/kinds/problem";
import {
  unavailableReader,
  buildPlatformCluster,
  getDeletionMessages,
  buildSampleResource,
  buildRetailCluster,
  createFakeReader,
} from "../../test/samples/webhookResources";
import { clusterAdmission } from "./admission";
import { validateCluster } from "./validate";

const backups = (count: number, spec: object = {}, namespace = "retail"): PorpoiseResource[] =>
  Array.from({ length: count }, (_, i) =>
    buildSampleResource({
      kind: "MySQLBackup",
      spec: { cluster: "shop", ...spec },
      metadata: { name: `nightly-${i}`, namespace },
    }),
  );
const reviewDeletion = (cluster: PorpoiseResource, ...existing: PorpoiseResource[]) =>
  getDeletionMessages(clusterAdmission, cluster, createFakeReader(cluster, ...existing));

test("reports that volumes and backups are kept", async () => {
  expect(await reviewDeletion(buildRetailCluster(), ...backups(12))).toEqual([
    "plan: delete: 3 instances; volumes and 12 backups are kept",
  ]);
});

test("reports that a volume deleted while in use is lost, regardless of the spec", async () => {
  const members = [{ name: "shop-1", role: "replica" as const, ready: true, volumeDeleted: true }];
  expect(await reviewDeletion(buildRetailCluster({}, { members }))).toEqual([
    "plan: delete: 3 instances; volumes are kept",
    "plan: irreversible: data-shop-1-0 is lost with its pod, because the PVC was deleted while in use",
  ]);
});

test("reports that volumes are deleted if requested, but backups are kept", async () => {
  const cluster = buildRetailCluster({ instances: 1, deletion: { volumes: "delete" } });
  expect(await reviewDeletion(cluster, ...backups(1))).toEqual([
    "plan: delete: 1 instance and its volume; 1 backup is kept",
    "plan: irreversible: commits made after the last backup copied the data are lost, because binary logs are not archived",
  ]);
});

test.each([
  [
    "the last backup",
    { volumes: "delete" },
    false,
    /after the last backup \(completed at 2026-11-21T02:30:00Z\)/,
  ],
  ["the final backup", { volumes: "delete", finalBackup: true }, false, /after the final backup has copied/],
  ["nothing if binary logs are archived", { volumes: "delete" }, true, /^$/],
  ["nothing if the volumes are kept", { volumes: "retain" }, false, /^$/],
] as const)("as the start of the lost commits, names %s", async (_, deletion, enabled, expected) => {
  const backup = { stores: [{ name: "disk", pvc: { claimName: "backups" } }], archive: { enabled } };
  const cluster = buildRetailCluster({ deletion, backup }, { backup: { last: "2026-11-21T02:30:00Z" } });
  expect((await reviewDeletion(cluster)).slice(1).join()).toMatch(expected);
});

test("announces a final backup, and requires a store for it", async () => {
  const deletion = { finalBackup: true };
  const stores = [{ name: "disk", pvc: { claimName: "backups" } }];
  expect(await reviewDeletion(buildRetailCluster({ deletion, backup: { stores } }))).toEqual([
    "plan: delete, after a final backup: 3 instances; volumes are kept",
  ]);
  expect(
    validateCluster(buildRetailCluster({ deletion }) as MySQLCluster).map(formatValidationProblem),
  ).toEqual([
    "spec.deletion.finalBackup: requires a backup store; got true. Add a store to spec.backup.stores.",
  ]);
});

test("counts backups in allowed namespaces, but not those of other clusters", async () => {
  const crossNamespace = backups(2, { clusterNamespace: "platform" }, "retail");
  const unrelated = backups(1, {}, "platform").map((one) => ({ ...one, spec: { cluster: "other" } }));
  expect(
    await reviewDeletion(
      buildPlatformCluster(["retail"]),
      ...crossNamespace,
      ...unrelated,
      ...backups(3, {}, "sales"),
    ),
  ).toEqual(["plan: delete: 3 instances; volumes and 2 backups are kept"]);
});

test("still describes the volumes when backups cannot be listed", async () => {
  expect(await getDeletionMessages(clusterAdmission, buildRetailCluster(), unavailableReader)).toEqual([
    "plan: delete: 3 instances; volumes are kept",
  ]);
});

test.each([
  ["system:serviceaccount:kube-system:namespace-controller", 0],
  ["system:serviceaccount:kube-system:generic-garbage-collector", 1],
  ["system:serviceaccount:retail:namespace-controller", 1],
])("answers the deletion of a protected cluster by %s with %d errors", async (user, errors) => {
  const cluster = buildRetailCluster({ deletion: { protect: true } });
  expect(await clusterAdmission.reviewDeletion(cluster, createFakeReader(cluster), user)).toHaveLength(
    errors,
  );
});
