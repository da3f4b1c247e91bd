/** The plan for a new cluster, the plan for an in-place restore and the controller judge a source alike. */
import { describe, expect, test } from "vitest";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { MySQLRestore } from "../../api/kinds/mysqlrestore";
import type { PorpoiseResource } from "../../api/kinds/object";
import { formatAdmissionDenial } from "../../api/kinds/problem";
import { formatRestoreRequest } from "../../api/plan/dataOrigin";
import {
  buildRetailCluster,
  buildSampleResource,
  createFakeReader,
  unavailableReader,
} from "../../test/samples/webhookResources";
import { backupAdmission } from "../mysqlbackup/admission";
import { clusterAdmission } from "../mysqlcluster/admission";
import { restoreAdmission, validateRestore } from "../mysqlrestore/admission";

const at = (time: string) => `2026-01-21T${time}:00Z`;
const to = (time: string) => ({ to: { time: at(time) } });

/** The cluster was restored in place at 10:00, and the restore was reverted. */
const buildCluster = (backup: object = {}, spec: object = {}) =>
  buildRetailCluster(spec, {
    clusterId: "new",
    backup: {
      restorableFrom: at("11:00"),
      restorableTo: at("12:00"),
      formerWindows: [{ folder: "old", from: at("02:35"), to: at("09:59"), endTime: at("10:00") }],
      ...backup,
    },
  });
const buildBackup = (spec: object = {}, status: object = {}, name = "nightly") =>
  buildSampleResource({
    kind: "MySQLBackup",
    metadata: { name },
    spec: { cluster: "shop", ...spec },
    status: {
      phase: "Succeeded",
      path: "old/base/x",
      startTime: at("02:30"),
      endTime: at("02:35"),
      ...status,
    },
  });
const buildObject = (kind: string, name: string, fields: object, metadata: object = {}) =>
  ({ kind, metadata: { name, namespace: "retail", ...metadata }, ...fields }) as PorpoiseResource;
const buildRestore = (spec: object, status?: object) =>
  buildSampleResource({
    kind: "MySQLRestore",
    spec: { cluster: "shop", confirm: "shop", backup: "nightly", ...spec },
    status,
  }) as MySQLRestore;

/** Returns the denial, after checking that the controller gives the same. */
async function judgeInPlace(spec: object, cluster: PorpoiseResource, ...objects: PorpoiseResource[]) {
  const reader = createFakeReader(cluster, ...objects);
  const restore = buildRestore(spec);
  const denial = formatAdmissionDenial(await restoreAdmission.review(restore, undefined, reader));
  expect(formatAdmissionDenial(await validateRestore(restore, cluster as MySQLCluster, reader))).toBe(denial);
  return denial;
}

async function judgeNewCluster(restore: object, objects: PorpoiseResource[], annotations = {}) {
  const spec = { bootstrap: { restore: { backup: "nightly", ...restore } } };
  const next = buildSampleResource({ kind: "MySQLCluster", metadata: { name: "copy", annotations }, spec });
  return formatAdmissionDenial(await clusterAdmission.review(next, undefined, createFakeReader(...objects)));
}

describe("a backup and its target", () => {
  const forked = { timelineEnds: [at("08:00")], timelineStarts: [at("08:30")] };
  const current = buildBackup({}, { path: "new/base/x" });

  test.each([
    ["a time from before a reverted restore", to("09:41"), buildCluster(), buildBackup()],
    [
      "that time, if its history's end is unknown",
      to("09:41"),
      buildCluster({ formerWindows: [] }),
      buildBackup(),
    ],
    [
      "that time by path",
      { ...to("09:41"), backup: undefined, store: "main", path: "old" },
      buildCluster(),
      buildBackup(),
    ],
    ["a time of an earlier timeline", to("07:00"), buildCluster(forked), current],
  ])("%s can be restored", async (_, spec, cluster, backup) => {
    expect(await judgeInPlace(spec, cluster, backup)).toBeUndefined();
    expect((await judgeNewCluster(spec, [cluster, backup])) ?? "").not.toContain("recovery window");
  });

  test.each([
    [
      "a time between two histories",
      to("10:01"),
      buildCluster(),
      buildBackup(),
      "Choose 2026-01-21T09:59Z or earlier",
    ],
    [
      "a time between two timelines",
      to("08:10"),
      buildCluster(forked),
      current,
      "Choose 2026-01-21T08:00Z or earlier",
    ],
    [
      "a dump with a target",
      to("09:41"),
      buildCluster(),
      buildBackup({ method: "dump" }),
      "nightly is a dump",
    ],
    [
      "a failed backup",
      {},
      buildCluster(),
      buildBackup({}, { phase: "Failed" }),
      "failed and cannot be restored",
    ],
  ])("%s is refused", async (_, spec, cluster, ...[backup, message]) => {
    expect(await judgeInPlace(spec, cluster, backup)).toContain(message);
    expect(await judgeNewCluster(spec, [cluster, backup])).toContain(message);
  });

  test("latest of a former history is refused until the missing commits are accepted", async () => {
    const spec = { to: { latest: true } };
    const objects = [buildCluster(), buildBackup()] as const;
    expect(await judgeInPlace(spec, ...objects)).toContain("acceptDifferences: [missingCommits]");
    expect(await judgeNewCluster(spec, [...objects])).toContain("acceptDifferences: [missingCommits]");
    expect(
      await judgeInPlace({ ...spec, acceptDifferences: ["missingCommits"] }, ...objects),
    ).toBeUndefined();
  });

  test("latest of a former history is refused in place by its path too", async () => {
    const judge = (path: string, fields = {}) =>
      judgeInPlace(
        { backup: undefined, store: "main", path, to: { latest: true }, ...fields },
        buildCluster(),
      );
    expect(await judge("old")).toContain("old belongs to a history that shop has abandoned");
    expect(await judge("old/base/x")).toContain("acceptDifferences: [missingCommits]");
    expect(await judge("old", { acceptDifferences: ["missingCommits"] })).toBeUndefined();
    expect(await judge("new")).toBeUndefined();
  });

  test("without a target, a former history is restored only if the path names one of its backups", async () => {
    const judge = (path: string, fields = {}) =>
      judgeInPlace({ backup: undefined, store: "main", path, ...fields }, buildCluster());
    for (const path of ["old", "old/base"])
      expect(await judge(path)).toContain(`spec.path: ${path} belongs to a history that shop has abandoned`);
    expect(await judge("old", { acceptDifferences: ["missingCommits"] })).toBeUndefined();
    expect(await judge("old/base/x")).toBeUndefined();
    expect(await judge("new")).toBeUndefined();
  });

  test("a backup that cannot be read is admitted, and the controller neither refuses nor starts it", async () => {
    const cluster = buildCluster();
    const reader = {
      ...unavailableReader,
      get: async <T>(kind: string) => (kind === "MySQLCluster" ? (cluster as T) : undefined),
    };
    const restore = buildRestore(to("09:41"));
    expect(formatAdmissionDenial(await restoreAdmission.review(restore, undefined, reader))).toBeUndefined();
    await expect(validateRestore(restore, cluster as MySQLCluster, reader)).rejects.toThrow(
      "cannot read MySQLBackup nightly",
    );
  });

  test("the window of the restored cluster does not apply to another cluster's backup", async () => {
    const other = buildBackup({ cluster: "prod" }, { path: "prod/base/x" });
    expect(await judgeInPlace(to("13:00"), buildCluster(), other)).toBeUndefined();
  });

  test("the window of the new history does not block the conclusion", async () => {
    const spec = { ...to("09:41"), backup: undefined, store: "main", path: "new" };
    const status = { phase: "AwaitingConclusion" };
    const [before, after] = [
      buildRestore(spec, status),
      buildRestore({ ...spec, conclude: "revert" }, status),
    ];
    expect(
      formatAdmissionDenial(await restoreAdmission.review(after, before, createFakeReader(buildCluster()))),
    ).toBeUndefined();
  });
});

test("a dump is restored in place only by the databases that it has", async () => {
  const dump = buildBackup({ method: "dump", databases: ["sales"] });
  expect(await judgeInPlace({}, buildCluster(), dump)).toContain("cannot replace all data in place");
  expect(await judgeInPlace({ databases: ["crm"] }, buildCluster(), dump)).toContain(
    "does not contain database crm",
  );
  expect(await judgeInPlace({ databases: ["sales"] }, buildCluster(), dump)).toBeUndefined();
});

test("a full restore needs an instance on a node that can attach the store's volume", async () => {
  const nodes = ["a", "b"].map((name) => buildObject("Node", name, {}, { labels: { host: name } }));
  const volumes = Object.entries({ backups: "a", "data-shop-0-0": "b", "data-shop-1-0": "a" }).flatMap(
    ([name, host]) => {
      const required = {
        nodeSelectorTerms: [{ matchExpressions: [{ key: "host", operator: "In", values: [host] }] }],
      };
      return [
        buildObject("PersistentVolumeClaim", name, { spec: { volumeName: name } }),
        buildObject("PersistentVolume", name, { spec: { nodeAffinity: { required } } }),
      ];
    },
  );
  const objects = [
    buildBackup({}, { store: { name: "main", pvc: { claimName: "backups" } } }),
    ...nodes,
    ...volumes,
  ];
  const judge = (instances: number, spec = {}) =>
    judgeInPlace(spec, buildCluster({}, { instances }), ...objects);
  expect(await judge(1)).toContain(
    "no node can attach both the store's volume backups and the member's volume data-shop-0-0",
  );
  expect(await judge(1, { databases: ["sales"] })).toBeUndefined();
  expect(await judge(2)).toBeUndefined();
});

test("a snapshot needs a snapshot class, unless a schedule takes it and must be seen to fail", async () => {
  const annotations = { "volume.kubernetes.io/storage-provisioner": "disks" };
  const claim = buildObject(
    "PersistentVolumeClaim",
    "data-shop-0-0",
    { spec: { volumeName: "v" } },
    { annotations },
  );
  const judge = async (driver: string, labels = {}) => {
    const reader = createFakeReader(
      buildCluster(),
      claim,
      buildObject("VolumeSnapshotClass", "c", { driver }),
    );
    const backup = buildSampleResource({
      kind: "MySQLBackup",
      metadata: { labels },
      spec: { cluster: "shop", method: "snapshot" },
    });
    return formatAdmissionDenial(await backupAdmission.review(backup, undefined, reader));
  };
  expect(await judge("other")).toBe(
    "spec.method: no VolumeSnapshotClass exists for disks; got snapshot. Set up volume snapshots, or take a physical backup (method: clone).",
  );
  expect(await judge("disks")).toBeUndefined();
  expect(await judge("other", { "porpoise.dev/schedule": "nightly" })).toBeUndefined();
});

describe("a new cluster", () => {
  test("is refused over retained volumes that hold other data", async () => {
    const claim = buildObject("PersistentVolumeClaim", "data-copy-0-0", {});
    expect(await judgeNewCluster({}, [buildBackup(), claim])).toContain(
      "kubectl delete pvc data-copy-0-0 -n retail",
    );
  });

  test("repeats a restore that its predecessor has outgrown only with the printed annotation", async () => {
    const bootstrapRestore = formatRestoreRequest({ backup: "nightly" });
    const later = buildBackup(
      { cluster: "copy" },
      { path: "copy/base/x", dataTime: at("20:00"), bootstrapRestore },
      "later",
    );
    const objects = [buildBackup(), later];
    const denial = await judgeNewCluster({}, objects);
    expect(denial).toContain("has newer data in backup later");
    const [, key = "", time] = /annotation (\S+): "(.*)"/.exec(denial!) ?? [];
    expect(await judgeNewCluster({}, objects, { [key]: time })).toBeUndefined();
    expect(await judgeNewCluster({}, objects, { [key]: at("03:00") })).toBeDefined();
    expect(await judgeNewCluster(to("09:41"), objects)).toBeUndefined();
  });
});
