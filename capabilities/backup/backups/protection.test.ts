/** Tests through the sweep that `keep` and `expires` delete a backup only with evidence that it is dispensable. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import type { KubeObject } from "../../../lib/kube/objects";
import { KubeError } from "../../../lib/kube/port";
import { BackupTestHarness, SUCCESSFUL_BACKUP_RESULT } from "../../../test/kit/controller/backupHarness";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import {
  buildDailyBackup as backup,
  buildIdleSchedule,
  buildServingCluster,
  onDay,
} from "../../../test/kit/controller/retentionFixtures";
import { buildSucceededBackupStatus } from "./status";

const DAY_MS = 86_400_000;
const EXPIRING = { spec: { expires: "1d" } };
const SNAPSHOT = {
  apiVersion: "snapshot.storage.k8s.io/v1",
  kind: "VolumeSnapshot",
  metadata: { name: "disk", namespace: "retail" },
};

let harness: BackupTestHarness;
beforeEach(() => {
  harness = new BackupTestHarness();
  harness.nowMs = Date.parse(onDay(20));
  harness.kube.put(buildServingCluster("real"));
});
const put = (...objects: readonly KubeObject[]): void =>
  objects.forEach((object) => harness.kube.put(object));
async function sweepAfterDays(days = 0): Promise<string[]> {
  harness.nowMs += days * DAY_MS;
  await harness.sweep();
  return harness.kube
    .all("MySQLBackup")
    .map(({ metadata }) => metadata.name)
    .sort();
}

describe.each([
  ["keep", {}, [buildIdleSchedule({ keep: { last: 1 } })]],
  ["expires", EXPIRING, []],
])("%s", (_, { spec }: { readonly spec?: object }, schedules) => {
  const add = (name: string, day: number, more: Parameters<typeof backup>[2] = {}): void =>
    put(backup(name, day, { ...more, spec: { ...spec, ...more.spec } }));
  beforeEach(() => {
    put(...schedules);
    add("older", 1);
    add("real", 2);
  });

  test("keeps a deleted cluster's backups for seven days, and its last one indefinitely", async () => {
    put(buildServingCluster("empty"));
    add("successor", 3, { folder: "empty" });
    expect(await sweepAfterDays()).toEqual(["older", "real", "successor"]);
    expect(await sweepAfterDays(6)).toEqual(["older", "real", "successor"]);
    expect(await sweepAfterDays(2)).toEqual(["real", "successor"]);
    expect(harness.backup("real")?.status?.keptBecause).toBe(
      "This is the last complete backup in a store of a former history of cluster retail/shop. It is kept until you delete it.",
    );
  });

  test.each([
    ["a partial dump", { spec: { method: "dump", databases: ["small"] } }],
    ["a snapshot", { status: { snapshot: "disk" } }],
    ["a guest's backup", { namespace: "guest" }],
    ["a backup from the future", { status: { startTime: onDay(29), dataTime: onDay(29) } }],
  ] as const)("does not replace the last complete backup with %s", async (_kind, more) => {
    put(buildServingCluster("real", {}, { allowedNamespaces: ["guest"] }));
    put(SNAPSHOT);
    add("newer", 3, more);
    expect(await sweepAfterDays()).toContain("real");
    expect(harness.backup("older")).toBeUndefined();
  });

  test("remembers the timelines of a cluster that has since been deleted", async () => {
    put(buildServingCluster("real", { backup: { timelineStarts: [onDay(3)] } }));
    add("forked", 4);
    await sweepAfterDays();
    harness.kube.objects.delete("MySQLCluster retail/shop");
    await sweepAfterDays();
    expect(await sweepAfterDays(8)).toEqual(["forked", "real"]);
    expect(harness.backup("forked")?.status?.timelineStart).toBe(onDay(3));
  });

  test("deletes nothing while a new cluster of that name has no ID", async () => {
    put(buildSampleCluster());
    expect(await sweepAfterDays()).toEqual(["older", "real"]);
  });

  test.each([30, -30])("deletes nothing while the controller's clock is %d minutes off", async (minutes) => {
    harness.clockSkewMs = minutes * 60_000;
    expect(await sweepAfterDays()).toEqual(["older", "real"]);
    expect(harness.events("Refused")).toEqual([
      expect.stringContaining("clock differs from the API server's"),
    ]);
    harness.clockSkewMs = 0;
    expect(await sweepAfterDays()).toEqual(["real"]);
  });

  test("deletes nothing if the restores cannot be listed", async () => {
    const list = harness.kube.list.bind(harness.kube);
    harness.kube.list = (query) =>
      query.kind === "MySQLRestore" && query.namespace !== undefined
        ? Promise.reject(new KubeError(403, "list", "forbidden"))
        : list(query);
    expect(await sweepAfterDays()).toEqual(["older", "real"]);
  });

  test("deletes nothing if the newer backup was deleted after the list", async () => {
    const dryRunCreate = harness.kube.dryRunCreate.bind(harness.kube);
    harness.kube.dryRunCreate = (object) => {
      harness.kube.objects.delete("MySQLBackup retail/real");
      return dryRunCreate(object);
    };
    expect(await sweepAfterDays()).toEqual(["older"]);
  });

  test.each([{ backup: "older" }, { store: "main", path: "real" }, { store: "main", path: "real/base" }])(
    "waits for a MySQLRestore of %o",
    async (source) => {
      const restore: MySQLRestore = {
        apiVersion: "porpoise.dev/v1",
        kind: "MySQLRestore",
        metadata: { name: "back", namespace: "retail" },
        spec: { cluster: "shop", ...source },
      };
      put(restore);
      expect(await sweepAfterDays()).toEqual(["older", "real"]);
      harness.kube.putStatus(restore, { phase: "Accepted" });
      expect(await sweepAfterDays()).toEqual(["real"]);
    },
  );

  test("waits for a new cluster of another name that restores the backup", async () => {
    const copy = buildSampleCluster({ bootstrap: { restore: { backup: "older" } } }, { name: "copy" });
    put(copy);
    expect(await sweepAfterDays()).toEqual(["older", "real"]);
    harness.kube.putStatus(copy, { term: 1 });
    expect(await sweepAfterDays()).toEqual(["real"]);
  });
});

test("a trusted namespace's backup replaces the owner's", async () => {
  put(buildServingCluster("real", {}, { trustedNamespaces: ["vault"] }));
  put(backup("own", 1, EXPIRING), backup("trusted", 2, { namespace: "vault" }));
  expect(await sweepAfterDays()).toEqual(["trusted"]);
});

test("a schedule that was re-created for another cluster leaves the first one's backups alone", async () => {
  put(buildIdleSchedule({ cluster: "till", keep: { last: 1 } }), backup("a", 1), backup("b", 2));
  put(backup("c", 3, { folder: "till", spec: { cluster: "till" } }));
  expect(await sweepAfterDays()).toEqual(["a", "b", "c"]);
});

test("keptBecause is set only while a backup is overdue", async () => {
  put(backup("only", 1, EXPIRING));
  await sweepAfterDays();
  const kept = harness.backup("only") as MySQLBackup;
  expect(kept.status?.keptBecause).toContain("until a newer one replaces it");
  harness.kube.update(kept, { spec: { expires: "90d" } });
  await sweepAfterDays();
  expect(harness.backup("only")?.status?.keptBecause).toBeUndefined();
});

test.each([
  ["has lost its labels", undefined],
  ["cannot be read", new KubeError(403, "get", "forbidden")],
])("a backup does not fail because its VolumeSnapshot %s", async (_, error) => {
  put(backup("snap", 1, { status: { snapshot: "disk" } }));
  put(SNAPSHOT);
  const get = harness.kube.get.bind(harness.kube);
  harness.kube.get = (ref) => (error && ref.kind === "VolumeSnapshot" ? Promise.reject(error) : get(ref));
  await sweepAfterDays();
  expect(harness.backup("snap")?.status?.phase).toBe("Succeeded");
  expect(harness.jobs()).toEqual([]);
});

test.each([
  ["the end of the copy", onDay(5, "03:00:00"), onDay(5, "03:00:00"), onDay(5, "03:00:00")],
  ["the start if the Job's clock is ahead", onDay(29), onDay(5), onDay(5, "04:00:00")],
  ["the start if the Job's clock is behind", onDay(1), onDay(5), onDay(5, "04:00:00")],
])("the time of a backup's data is %s", (_, jobTime, dataTime, endTime) => {
  const result = { ...SUCCESSFUL_BACKUP_RESULT, dataAt: jobTime, endedAt: jobTime };
  const status = buildSucceededBackupStatus(backup("x", 5), result, new Date(onDay(5, "04:00:00")));
  expect(status).toMatchObject({ dataTime, endTime });
});

test.each([
  ["behind", onDay(1)],
  ["ahead", onDay(29)],
])("a backup is dated correctly although the controller's clock is %s", (_, wrong) => {
  const right = onDay(5, "02:32:00");
  const result = { ...SUCCESSFUL_BACKUP_RESULT, begunAt: right, dataAt: right, endedAt: right };
  const running = backup("x", 5, { status: { startTime: wrong } });
  expect(buildSucceededBackupStatus(running, result, new Date(wrong))).toMatchObject({
    startTime: right,
    dataTime: right,
    endTime: right,
  });
});
