/** Tests which restores hold back retention, for both the expiry of backups and the pruning of the archive. */
import { expect, test } from "vitest";
import { buildClusterLabels } from "../../../api/kinds/labels";
import { API_VERSION } from "../../../api/kinds/names";
import type { ClusterStoreEntry } from "../../../api/kinds/storeLocation";
import { BackupTestHarness } from "../../../test/kit/controller/backupHarness";
import { buildDailyBackup, buildServingCluster } from "../../../test/kit/controller/retentionFixtures";
import { listHeldPaths } from "../archive/holds";

const BUCKET = { name: "main", s3: { bucket: "shop" } };
const SHARED = { name: "main", ref: { name: "shared", namespace: "retail" } };
const CLAIM = { name: "main", pvc: { claimName: "backups" } };

interface HoldCase {
  readonly namespace: string;
  readonly ageHours?: number;
  readonly podPhase?: string;
  readonly store?: ClusterStoreEntry;
  readonly ownerStore?: ClusterStoreEntry;
}

const RUNNING = { ageHours: 100, podPhase: "Running" };
const withEndpoints = (owner: string | undefined, reader: string): HoldCase => ({
  ...RUNNING,
  namespace: "other",
  ownerStore: { name: "main", s3: { bucket: "shop", endpoint: owner } },
  store: { name: "main", s3: { bucket: "shop", endpoint: reader } },
});
const CASES: readonly (readonly [string, HoldCase, boolean])[] = [
  ["is pending in the owner's namespace", { namespace: "retail", ageHours: 23 }, true],
  ["is pending in a trusted namespace", { namespace: "vault" }, true],
  ["is pending in a namespace that is only allowed", { namespace: "guest" }, false],
  ["is pending in an unlisted namespace", { namespace: "other" }, false],
  ["is pending with a shared store", { namespace: "drill", store: SHARED }, true],
  ["names a store that is not shared with it", { namespace: "other", store: SHARED, ...RUNNING }, false],
  ["has been pending for a day", { namespace: "retail", ageHours: 24 }, false],
  [
    "has been pending for a day with a shared store",
    { namespace: "drill", store: SHARED, ageHours: 24 },
    false,
  ],
  ["has had a pending pod for a day", { namespace: "retail", ageHours: 24, podPhase: "Pending" }, false],
  ["has been running for days", { namespace: "retail", ...RUNNING }, true],
  ["reads the same bucket from an unlisted namespace", { namespace: "other", ...RUNNING }, true],
  ["reads another server", withEndpoints(undefined, "https://s3.example.com"), false],
  ["reads its own Service of the same name", withEndpoints("http://minio", "http://minio"), false],
  [
    "reads the owner's Service",
    withEndpoints("http://minio:9000", "https://minio.retail.svc.cluster.local/"),
    true,
  ],
  ["names Amazon's endpoint", withEndpoints(undefined, "https://s3.eu-west-2.amazonaws.com"), true],
  ["has an invalid endpoint", withEndpoints(undefined, "http://["), false],
  [
    "reads another bucket",
    { namespace: "other", store: { name: "main", s3: { bucket: "own" } }, ...RUNNING },
    false,
  ],
  [
    "reads its own claim of the same name",
    { namespace: "other", store: CLAIM, ownerStore: CLAIM, ...RUNNING },
    false,
  ],
];

test.each(
  ["MySQLRestore", "new cluster"].flatMap((kind) =>
    CASES.map(
      ([title, input, holds]) =>
        [kind, `${title} ${holds ? "holds back" : "does not delay"}`, input, holds] as const,
    ),
  ),
)("a %s that %s retention", async (kind, _title, input, holds) => {
  const { namespace, ageHours = 0, podPhase, store = BUCKET, ownerStore = SHARED } = input;
  const harness = new BackupTestHarness();
  const { kube } = harness;
  const creationTimestamp = new Date(harness.nowMs - ageHours * 3_600_000).toISOString();
  const metadata = { name: "copy", namespace, creationTimestamp };
  const put = (objectKind: string, fields: object) =>
    kube.put({ apiVersion: API_VERSION, kind: objectKind, metadata, ...fields });
  const access = { allowedNamespaces: ["guest"], trustedNamespaces: ["vault"] };
  const cluster = buildServingCluster(
    "real",
    {},
    { ...access, backup: { stores: [ownerStore], archive: { enabled: false } } },
  );
  kube.put(cluster);
  kube.put(buildDailyBackup("overdue", 1, { spec: { expires: "1d" }, status: { store: ownerStore } }));
  kube.put(buildDailyBackup("newest", 2));
  put("MySQLBackupStore", { metadata: SHARED.ref, spec: { s3: BUCKET.s3, allowedNamespaces: ["drill"] } });
  const restore = { store: "main", path: "real", to: { latest: true } };
  const backup = { stores: [store] };
  if (kind === "MySQLRestore") {
    put("MySQLCluster", { spec: { backup } });
    put(kind, {
      spec: { cluster: "copy", ...restore },
      status: { phase: podPhase ? "Preparing" : "Pending" },
    });
  } else put("MySQLCluster", { spec: { backup, bootstrap: { restore } } });
  const labels = buildClusterLabels("copy", "restore");
  if (podPhase)
    put("Pod", { apiVersion: "v1", metadata: { ...metadata, labels }, status: { phase: podPhase } });

  await harness.sweep();
  const held = await listHeldPaths(
    { kube, cluster, now: new Date(harness.nowMs) },
    { folder: "real", store: "main" },
  );
  expect(harness.listLiveBackupNames().includes("overdue")).toBe(holds);
  expect(held.includes("real")).toBe(holds);
});
