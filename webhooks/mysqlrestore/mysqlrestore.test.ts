import { describe, expect, test } from "vitest";
import type { MySQLRestoreSpec } from "../../api/kinds/mysqlrestore";
import {
  unavailableReader,
  buildPlatformCluster,
  getAdmissionMessages,
  getDeletionMessages,
  buildSampleResource,
  buildRetailCluster,
  createFakeReader,
} from "../../test/samples/webhookResources";
import { restoreAdmission } from "./admission";

const admit = getAdmissionMessages.bind(undefined, restoreAdmission);
const restore = (spec: Omit<MySQLRestoreSpec, "cluster"> = {}, status?: object) =>
  buildSampleResource({
    kind: "MySQLRestore",
    spec: { cluster: "shop", backup: "nightly", confirm: "shop", ...spec },
    status,
  });
const nightly = (status: object = {}) =>
  buildSampleResource({
    kind: "MySQLBackup",
    spec: { cluster: "shop" },
    metadata: { name: "nightly" },
    status,
  });
const AS_PLANNED =
  "the current data is set aside until you accept or revert; clients are interrupted for a few seconds";
const PLANNED = `plan: restore: the data of shop is replaced with backup nightly; ${AS_PLANNED}`;
const plannedUntil = (time: string) => PLANNED.replace("nightly", `nightly plus transactions up to ${time}`);
const archived = buildRetailCluster(
  {},
  { backup: { restorableFrom: "2026-11-13T02:30:00Z", restorableTo: "2026-11-21T20:00:30Z" } },
);

describe("confirm", () => {
  const review = (spec: Omit<MySQLRestoreSpec, "cluster">, cluster = buildRetailCluster()) =>
    admit(restore(spec), { reader: createFakeReader(cluster, nightly()) });

  test("rejects a restore without confirmation", async () => {
    expect(await review({ confirm: undefined })).toEqual([
      'spec.confirm: confirmation is required to replace the data of running cluster shop; got "". Set confirm: shop.',
    ]);
  });

  test("requires the cluster's own name, even if the cluster is stopped", async () => {
    expect(await review({ confirm: "shop2" }, buildRetailCluster({ stopped: true }))).toEqual([
      "spec.confirm: confirmation is required to replace the data of stopped cluster shop; got shop2. Set confirm: shop.",
    ]);
    expect(await review({ confirm: "shop" })).toEqual([PLANNED]);
  });
});

describe("restoring a replica cluster", () => {
  const follower = buildRetailCluster({}, { replicaOf: { source: "retail/west", state: "Following" } });
  const review = (spec: Omit<MySQLRestoreSpec, "cluster">, cluster = follower) =>
    admit(restore(spec), { reader: createFakeReader(cluster, nightly()) });
  const copy = { backup: undefined, followed: true };

  test("accepts its source cluster but rejects a backup", async () => {
    expect(await review({})).toEqual([
      "spec.cluster: shop is a replica of retail/west. Restore the source cluster instead.",
    ]);
    expect(await review(copy)).toEqual([expect.stringMatching(/^plan: /)]);
  });

  test("rejects followed on a cluster without a source", async () => {
    expect(await review(copy, buildRetailCluster())).toEqual([
      "spec.followed: shop is not a replica of another MySQLCluster. Restore from a backup instead.",
    ]);
  });
});

describe("to.time", () => {
  const review = (time: string, backup = nightly(), cluster = archived) =>
    admit(restore({ to: { time } }), { reader: createFakeReader(cluster, backup) });

  test("rejects a time before the recovery window", async () => {
    expect(await review("2026-11-01T00:00Z")).toEqual([
      "spec.to.time: is outside the recovery window; got 2026-11-01T00:00Z. Choose 2026-11-13T02:30Z or later.",
    ]);
  });

  test.each([
    {
      time: "2026-11-21T20:00:31Z",
      expected:
        "spec.to.time: is outside the recovery window; got 2026-11-21T20:00:31Z. Choose 2026-11-21T20:00:30Z or earlier.",
    },
    {
      time: "2026-02-30T00:00Z",
      expected: "spec.to.time: is not a valid date; got 2026-02-30T00:00Z. Check the day and month.",
    },
  ])("$expected", async ({ time, expected }) => {
    expect(await review(time)).toEqual([expected]);
  });

  test("allows for a status that is minutes old while archiving is active", async () => {
    const { backup } = archived.status as { readonly backup: object };
    const alive = { ...archived, status: { ...archived.status, backup: { ...backup, archiveLag: "12s" } } };
    const reviewTime = (time: string) => review(time, nightly(), alive);
    expect(await reviewTime("2026-11-21T20:05:00Z")).toEqual([plannedUntil("2026-11-21T20:05:00Z")]);
    expect(await reviewTime("2026-11-21T20:07:00Z")).toEqual([
      "spec.to.time: is outside the recovery window; got 2026-11-21T20:07:00Z. Choose 2026-11-21T20:00:30Z or earlier.",
    ]);
  });

  test("rejects a time before the end of the named backup", async () => {
    const later = nightly({ endTime: "2026-11-20T03:00:00Z" });
    expect(await review("2026-11-15T00:00Z", later)).toEqual([
      "spec.to.time: is outside the recovery window; got 2026-11-15T00:00Z. Choose 2026-11-20T03:00Z or later.",
    ]);
  });

  test.each(["2026-11-13T02:30Z", "2026-11-21T20:00:30Z", "2026-11-20T01:00:00+02:00"])(
    "%s is restorable",
    async (time) => {
      expect(await review(time)).toEqual([plannedUntil(time)]);
    },
  );

  test("accepts any time if the recovery window is unknown", async () => {
    const time = "2020-01-01T00:00Z";
    expect(await admit(restore({ to: { time } }), { reader: unavailableReader })).toEqual([
      plannedUntil(time),
    ]);
  });
});

describe("conclude", () => {
  const review = (phase: string, conclude: "accept" | "revert" = "accept", previous = restore()) =>
    admit(restore({ conclude }, { phase, instance: "shop-1", restoredTo: "2026-11-20T03:00Z" }), {
      previous,
      reader: createFakeReader(buildRetailCluster(), nightly()),
    });

  test("is rejected before phase AwaitingConclusion", async () => {
    expect(await review("Replaying")).toEqual([
      "spec.conclude: the restore is not ready to be accepted or reverted; got accept. Wait for phase AwaitingConclusion.",
    ]);
  });

  test("is accepted in phase AwaitingConclusion and reports what is lost", async () => {
    expect(await review("AwaitingConclusion")).toEqual([
      "plan: delete: the data from before the restore, on shop-1",
    ]);
    expect(await review("AwaitingConclusion", "revert")).toEqual([
      "plan: revert: the data from before the restore is reinstated; everything written to shop since the restore is lost",
    ]);
  });

  test("reports which data is kept if an unconcluded restore is deleted", async () => {
    const status = { phase: "AwaitingConclusion", instance: "shop-1" };
    expect(await getDeletionMessages(restoreAdmission, restore({}, status), unavailableReader)).toEqual([
      "plan: delete: shop-api; the restored data stays in use, and the previous data remains on shop-1",
    ]);
    expect(
      await getDeletionMessages(restoreAdmission, restore({}, { phase: "Accepted" }), unavailableReader),
    ).toEqual([]);
  });
});

test("warns if the backup does not exist", async () => {
  expect(await admit(restore())).toEqual([
    "advice: MySQLBackup nightly does not exist. Porpoise will wait until it is created.",
    PLANNED,
  ]);
});

test("warns if the store does not exist", async () => {
  const bare = { backup: undefined, store: "main", path: "retail/shop/nightly" };
  expect(await admit(restore(bare))).toEqual([
    "advice: store main of cluster shop does not exist. Porpoise will wait until it is created.",
    PLANNED.replace("backup nightly", "the backup at retail/shop/nightly"),
  ]);
});

test("warns if the backup belongs to another cluster", async () => {
  const other = buildSampleResource({
    kind: "MySQLBackup",
    spec: { cluster: "again" },
    metadata: { name: "nightly" },
  });
  expect(await admit(restore(), { reader: createFakeReader(buildRetailCluster(), other) })).toEqual([
    "advice: nightly is a backup of cluster again, not of shop.",
    PLANNED,
  ]);
});

test("returns only the access error to a disallowed namespace", async () => {
  const spec = {
    cluster: "shop",
    clusterNamespace: "platform",
    backup: "nightly",
    to: { time: "2026-01-01T00:00Z" },
  };
  const next = buildSampleResource({ kind: "MySQLRestore", spec: { ...spec, conclude: "accept" } });
  const cluster = { ...buildPlatformCluster([]), status: archived.status };
  expect(await admit(next, { reader: createFakeReader(cluster, nightly()) })).toEqual([
    expect.stringMatching(/^spec\.clusterNamespace: .*allowedNamespaces/),
  ]);
});

describe("restoring selected databases", () => {
  const databases = ["shop", "orders"];
  const reader = createFakeReader(buildRetailCluster(), nightly());

  test("reports that their current data is set aside", async () => {
    expect(await admit(restore({ databases }), { reader })).toEqual([
      "plan: restore: databases shop, orders in cluster shop; the current data is set aside until you accept or revert; other databases are not affected",
    ]);
    expect(await admit(restore({ databases: ["shop"] }), { reader, previous: restore() })).toEqual([]);
  });

  test("rejects system databases", async () => {
    expect(await admit(restore({ databases: ["shop", "mysql", "porpoise"] }), { reader })).toEqual([
      "spec.databases: is reserved; got mysql, porpoise. List only application databases.",
    ]);
  });

  test("limits accepting and reverting to those databases", async () => {
    const review = (conclude: "accept" | "revert") =>
      admit(
        restore({ databases, conclude }, { phase: "AwaitingConclusion", restoredTo: "2026-11-20T03:00Z" }),
        { previous: restore({ databases }), reader },
      );
    expect(await review("accept")).toEqual([
      "plan: delete: the data from before the restore of shop, orders",
    ]);
    expect(await review("revert")).toEqual([
      "plan: revert: the data from before the restore is reinstated; everything written to shop, orders since the restore is lost",
    ]);
  });
});

test("concluding a failed restore does not advise waiting", async () => {
  const status = { phase: "Failed" } as const;
  const lines = await admit(restore({ conclude: "accept" }, status), { previous: restore({}, status) });
  expect(lines.join()).toContain("It has failed, so it needs no conclusion.");
});
