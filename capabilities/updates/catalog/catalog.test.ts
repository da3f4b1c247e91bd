/** Tests image catalogs and automatic patch upgrades through full reconciliations. */
import { beforeEach, describe, expect, test } from "vitest";
import { validateCatalogImage } from "../../../api/mysql/catalog";
import type { StatefulSet } from "../../../lib/kube/objects";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { resolvePatchUpgradeImage } from "./desiredImage";

let harness: ClusterTestHarness;

beforeEach(() => {
  harness = new ClusterTestHarness();
});

const putCatalog = (data: object, namespace = "retail"): void =>
  harness.kube.putAt(`ConfigMap ${namespace}/mysql`, { data });

/** Lists the distinct images of the StatefulSets. */
const images = (): unknown[] => {
  const all = harness.kube.all<StatefulSet>("StatefulSet");
  return [...new Set(all.map(({ spec }) => spec?.template.spec?.containers[0]?.image))];
};

async function reconcileTimes(times: number): Promise<void> {
  for (let run = 0; run < times; run++) {
    harness.syncStatefulSets();
    harness.simulateHealthyMembers();
    await harness.reconcile();
  }
}

test("a new cluster starts with the catalog's image and is updated when the catalog changes", async () => {
  putCatalog({ "9.7": "corp/mysql:9.7.4" });
  await harness.createCluster({ imageCatalog: "mysql" });
  expect(images()).toEqual([]);
  await harness.reconcile();
  expect(images()).toEqual(["corp/mysql:9.7.4"]);
  await reconcileTimes(3);
  expect(harness.cluster().status).toMatchObject({ phase: "Ready", image: "corp/mysql:9.7.4" });
  putCatalog({ "9.7": "corp/mysql:9.7.5" });
  await reconcileTimes(3);
  expect(images()).toEqual(["corp/mysql:9.7.5"]);
  expect(harness.listDeleteCalls("Pod")).toHaveLength(1);
});

describe("catalogs of the same name in both namespaces", () => {
  const [SHARED, LOCAL] = ["all/mysql:9.7.4", "own/mysql:9.7.4"];
  const start = async (...args: Parameters<typeof buildSampleCluster>) => {
    await harness.createCluster(...args);
    await reconcileTimes(4);
  };
  /** The annotation that release 0.3.0 wrote. */
  const buildLegacyMetadata = (image: string) => {
    const record = { source: "catalog mysql 9.7", image, at: "2026-01-01T00:00:00Z" };
    return { annotations: { "porpoise.dev/taken-image": JSON.stringify(record) } };
  };

  beforeEach(() => putCatalog({ "9.7": SHARED }, "pepr-system"));

  test.each([
    [undefined, SHARED],
    ["installation", SHARED],
    ["namespace", LOCAL],
  ] as const)("a new cluster with scope %s runs %s", async (imageCatalogScope, image) => {
    putCatalog({ "9.7": LOCAL });
    await start({ imageCatalog: "mysql", imageCatalogScope });
    expect(images()).toEqual([image]);
  });

  test.each([
    ["a new", {}],
    ["an existing", buildLegacyMetadata(SHARED)],
  ])(
    "%s cluster ignores a local catalog that appears later, even without the shared one",
    async (_, metadata) => {
      await start({ imageCatalog: "mysql" }, metadata);
      putCatalog({ "9.7": LOCAL });
      await reconcileTimes(2);
      await harness.kube.delete({
        apiVersion: "v1",
        kind: "ConfigMap",
        namespace: "pepr-system",
        name: "mysql",
      });
      await reconcileTimes(2);
      expect(images()).toEqual([SHARED]);
    },
  );

  test("an existing cluster keeps following its local catalog", async () => {
    putCatalog({ "9.7": LOCAL });
    await start({ imageCatalog: "mysql" }, buildLegacyMetadata(LOCAL));
    expect(images()).toEqual([LOCAL]);
    expect(harness.listDeleteCalls("Pod")).toEqual([]);
    putCatalog({ "9.7": "own/mysql:9.7.5" });
    await reconcileTimes(3);
    expect(images()).toEqual(["own/mysql:9.7.5"]);
  });
});

test.each([
  ["the catalog does not exist", undefined, /mysql does not exist\. Create a ConfigMap/],
  [
    "the catalog lacks the version",
    { "8.4": "corp/mysql:8.4" },
    /has no image for MySQL 9\.7\. Add the key "9\.7"/,
  ],
  ["the image has a mutable tag", { "9.7": "corp/mysql:latest" }, /uses the mutable tag latest/],
])("creates no pods and reports Stalled when %s", async (_, data, message) => {
  if (data) putCatalog(data);
  await harness.createCluster({ imageCatalog: "mysql" });
  expect(images()).toEqual([]);
  expect(harness.condition("Stalled")).toMatchObject({
    reason: "ImagePull",
    message: expect.stringMatching(message),
  });
});

test("a cluster keeps its image while another cluster is ahead of it in the update order", async () => {
  putCatalog({ "9.7": "corp/mysql:9.7.4" });
  await harness.createCluster({ imageCatalog: "mysql" });
  await reconcileTimes(3);
  const own = harness.cluster();
  harness.kube.put({ ...own, metadata: { ...own.metadata, name: "bank", uid: "b" } });
  putCatalog({ "9.7": "corp/mysql:9.7.5" });
  await reconcileTimes(2);
  expect(images()).toEqual(["corp/mysql:9.7.4"]);
  expect(harness.condition("ConfigApplied").message).toBe(
    "The update to image corp/mysql:9.7.5 is waiting for cluster retail/bank to be updated first.",
  );
});

describe("maintenance.upgrade: patch", () => {
  const cluster = (upgrade: "patch" | "none", version = "9.7") => ({
    ...buildSampleCluster({ version, maintenance: { upgrade } }),
    status: { version: "9.7.4" },
  });
  const next = (...of: Parameters<typeof cluster>) =>
    resolvePatchUpgradeImage(cluster(...of), "mysql", () => "9.7.5");

  test("selects the release's patch version only when an older patch is running", () => {
    expect(next("patch")).toEqual({ image: "mysql:9.7.5" });
    expect([next("none"), next("patch", "9.7.4")]).toEqual([undefined, undefined]);
    expect(resolvePatchUpgradeImage(cluster("patch"), "mysql", () => "9.7.4")).toBeUndefined();
  });

  test("a catalog update waits for the maintenance window", async () => {
    putCatalog({ "9.7": "corp/mysql:9.7.4" });
    const maintenance = { windows: [{ schedule: "0 3 * * *", duration: "2h" }], upgrade: "patch" } as const;
    await harness.createCluster({ imageCatalog: "mysql", maintenance });
    await reconcileTimes(3);
    putCatalog({ "9.7": "corp/mysql:9.7.5" });
    await reconcileTimes(2);
    expect(images()).toEqual(["corp/mysql:9.7.4"]);
    expect(harness.condition("ConfigApplied")).toMatchObject({
      reason: "WindowPending",
      message: expect.stringContaining("the maintenance window at 2026-11-22T03:00:00Z"),
    });
    harness.nowMs = Date.parse("2026-11-22T03:10:00Z");
    await reconcileTimes(2);
    expect(images()).toEqual(["corp/mysql:9.7.5"]);
  });
});

test.each([
  ["registry.example:5000/db/mysql:9.7.5", undefined],
  [`mysql@sha256:${"a".repeat(64)}`, undefined],
  ["registry.example:5000/mysql", "has neither a tag nor a digest"],
  ["mysql:latest", "uses the mutable tag latest"],
  ["my sql:9", "is not a valid image reference"],
])("validates the catalog entry %s", (image, fault) => expect(validateCatalogImage(image)).toBe(fault));
