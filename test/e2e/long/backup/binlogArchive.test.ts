/** Checks that the status reports the recovery window of the binary log archive correctly during faults. */
import { chmodSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import type { MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import type { BackupManifest } from "../../../../api/wire/backups";
import type { KubeObject } from "../../../../lib/kube/objects";
import { WRITE_LOAD_TABLE } from "../../../kit/clients/member";
import { WriteLoadGenerator } from "../../../kit/clients/writers";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import {
  waitForHealthyCluster,
  getSandboxKubeClient,
  readCluster,
  type ClusterRef,
} from "../../../kit/cluster/read";
import { PRIMARY_FAULT_INJECTORS, measureFaultImpact } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import { createBackupAndWait, countTableRows, deleteBackup, createBackupClaim } from "../../support/backups";
import { patchClusterSpec } from "../../support/members";
import {
  E2E_NAMESPACE,
  clusterTest,
  LIGHT_WRITE_LOAD,
  HEALTHY_TIMEOUT_MS,
} from "../../support/sharedCluster";

const JOURNAL: ClusterRef = { namespace: E2E_NAMESPACE, name: "journal" };
const CLAIM = "journal-logs";
const FOLDER = "mysql";
/** Covers one archive interval and two controller polls. */
const STATUS_TIMEOUT_MS = 60_000;
/** An unavailable store is reported after five minutes or ten intervals, whichever is longer. */
const ARCHIVE_BEHIND_MS = 300_000;

const store = { name: "disk", pvc: { claimName: CLAIM, path: FOLDER } };
let writers: WriteLoadGenerator;

beforeAll(async () => {
  await createBackupClaim(CLAIM);
  await applyCluster(JOURNAL, {
    deletion: { volumes: "delete" },
    backup: { stores: [store], archive: { interval: "5s" } },
  });
  await waitForHealthyCluster(JOURNAL, { deadlineMs: HEALTHY_TIMEOUT_MS });
  writers = await WriteLoadGenerator.start(JOURNAL, { ...LIGHT_WRITE_LOAD, writers: 1 });
}, 600_000);

afterAll(async () => {
  await writers?.stop();
  await deleteBackup("journal-first");
  await deleteBackup("journal-second");
  await deleteCluster(JOURNAL);
}, 300_000);

type BackupStatus = NonNullable<NonNullable<MySQLCluster["status"]>["backup"]>;

/** Waits until what was committed by now can be restored. */
async function waitUntilRestorable(deadlineMs = STATUS_TIMEOUT_MS): Promise<BackupStatus> {
  const now = Date.now();
  return waitFor(
    `a restore to ${new Date(now).toISOString()}`,
    { deadlineMs, intervalMs: 1_000 },
    async () => {
      const { backup = {}, conditions = [] } = (await readCluster(JOURNAL))?.status ?? {};
      const reached = Date.parse(backup.restorableTo ?? "");
      const message = conditions.find(({ type }) => type === "Recoverable")?.message ?? "";
      return reached >= now - 1_000 ? { value: backup } : `${JSON.stringify(backup)} ${message}`;
    },
  );
}

/** Returns the host directory that backs the store's volume. */
async function findStoreDirectory(): Promise<string> {
  const claim = await getSandboxKubeClient().get<
    KubeObject & { readonly spec: { readonly volumeName: string } }
  >({ apiVersion: "v1", kind: "PersistentVolumeClaim", namespace: E2E_NAMESPACE, name: CLAIM });
  const volume = await getSandboxKubeClient().get<
    KubeObject & { readonly spec: Readonly<Record<string, { path?: string }>> }
  >({ apiVersion: "v1", kind: "PersistentVolume", name: claim?.spec.volumeName ?? "" });
  const path = volume?.spec["local"]?.path ?? volume?.spec["hostPath"]?.path ?? "";
  const folder = join(path, FOLDER);
  if (!existsSync(folder)) throw new Error(`${CLAIM}: no directory ${folder} on this machine`);
  return folder;
}

/** Makes a backup two hours older, because `keep` is at least one hour. */
function backdateManifest(file: string): void {
  const manifest = JSON.parse(readFileSync(file, "utf8")) as BackupManifest;
  const endedAt = new Date(Date.parse(manifest.endedAt) - 2 * 3_600_000).toISOString();
  const times = { begunAt: endedAt, dataAt: endedAt, endedAt, lastTransaction: undefined };
  writeFileSync(file, JSON.stringify({ ...manifest, ...times }));
}

clusterTest(
  "after the first backup, the recovery window reaches to within a minute of now",
  async () => {
    await createBackupAndWait("journal-first", { cluster: JOURNAL.name });
    const { restorableFrom = "", archiveLag } = await waitUntilRestorable();
    expect(Date.parse(restorableFrom)).toBeLessThan(Date.now());
    expect(archiveLag).toMatch(/^\d+s$/);
  },
  JOURNAL,
);

clusterTest(
  "the archive has no gap after a failover",
  async () => {
    const from = (await waitUntilRestorable()).restorableFrom;
    await measureFaultImpact(JOURNAL, writers, PRIMARY_FAULT_INJECTORS["mysqld-sigkill"]);
    const rows = await countTableRows(JOURNAL, WRITE_LOAD_TABLE);
    expect(rows).toBeGreaterThan(0);
    expect((await waitUntilRestorable()).restorableFrom).toBe(from);
  },
  JOURNAL,
);

clusterTest(
  "a store outage is reported after five minutes, and archiving resumes without a gap",
  async () => {
    const before = await waitUntilRestorable();
    const folder = await findStoreDirectory();
    chmodSync(folder, 0);
    try {
      const { message } = await waitFor(
        "ArchiveBehind",
        { deadlineMs: ARCHIVE_BEHIND_MS + 2 * STATUS_TIMEOUT_MS, intervalMs: 2_000 },
        async () => {
          const { conditions = [] } = (await readCluster(JOURNAL))?.status ?? {};
          const found = conditions.find(({ reason }) => reason === "ArchiveBehind");
          return found ? { value: found } : "no condition has that reason";
        },
      );
      expect(message).toMatch(/^No binary logs have been archived since .*\. Cause: .*(EACCES|permission)/i);
    } finally {
      chmodSync(folder, 0o755);
    }
    const after = await waitUntilRestorable(2 * STATUS_TIMEOUT_MS);
    expect(after.restorableFrom).toBe(before.restorableFrom);
  },
  JOURNAL,
);

clusterTest(
  "the archiver prunes up to the newest old backup once the controller has answered its request",
  async () => {
    await createBackupAndWait("journal-second", { cluster: JOURNAL.name });
    const { clusterId = "" } = (await readCluster(JOURNAL))?.status ?? {};
    const folder = join(await findStoreDirectory(), clusterId);
    for (const name of readdirSync(join(folder, "base")))
      backdateManifest(join(folder, "base", name, "manifest.json"));
    const log = join(folder, "log");
    const hasFirstSegment = (): boolean => readdirSync(log).some((name) => name.startsWith("0000000001"));
    expect(hasFirstSegment()).toBe(true);
    // The change replaces the archiver, which checks the store when it starts.
    await patchClusterSpec(JOURNAL, { backup: { archive: { keep: "1h" } } });
    await waitFor("pruning", { deadlineMs: 3 * STATUS_TIMEOUT_MS, intervalMs: 1_000 }, async () =>
      hasFirstSegment() ? "segment 1 is still stored" : { value: undefined },
    );
    expect((await waitUntilRestorable()).restorableFrom).toBeDefined();
  },
  JOURNAL,
);

clusterTest(
  "disabling the archive removes its Deployment and restarts no MySQL pod",
  async () => {
    const uids = async () =>
      (await waitForHealthyCluster(JOURNAL, { deadlineMs: HEALTHY_TIMEOUT_MS })).pods.map(({ uid }) => uid);
    const before = await uids();
    await patchClusterSpec(JOURNAL, { backup: { archive: { enabled: false } } });
    const ref = {
      apiVersion: "apps/v1",
      kind: "Deployment",
      namespace: E2E_NAMESPACE,
      name: "journal-archive",
    };
    await waitFor(
      "the Deployment to be deleted",
      { deadlineMs: STATUS_TIMEOUT_MS, intervalMs: 500 },
      async () => ((await getSandboxKubeClient().get(ref)) ? "it still exists" : { value: undefined }),
    );
    expect(await uids()).toEqual(before);
  },
  JOURNAL,
);
