/** Checks that the status reports the recovery window of the binary log archive correctly during faults. */
import { chmodSync, existsSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { KubeObject } from "../../../kube/objects";
import { TABLE } from "../../../testkit/clients/member";
import { Writers } from "../../../testkit/clients/writers";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../testkit/cluster/create";
import { awaitHealthy, kube, readCluster, type ClusterRef } from "../../../testkit/cluster/read";
import { FAULTS, incident } from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import { backUp, countOf, deleteBackup, makeClaim } from "../backups";
import { patchSpec } from "../members";
import { NAMESPACE, scenario, UNHURRIED, WHOLE_MS } from "../shop";

const JOURNAL: ClusterRef = { namespace: NAMESPACE, name: "journal" };
const CLAIM = "journal-logs";
const FOLDER = "mysql";
/** Covers one archive interval and two controller polls. */
const TOLD_MS = 60_000;
/** An unavailable store is reported after five minutes or ten intervals, whichever is longer. */
const LATE_MS = 300_000;

const store = { name: "disk", pvc: { claimName: CLAIM, path: FOLDER } };
let writers: Writers;

beforeAll(async () => {
  await ensureNamespace(NAMESPACE);
  await makeClaim(CLAIM);
  await applyCluster(JOURNAL, {
    deletion: { volumes: "delete" },
    backup: { stores: [store], archive: { interval: "5s" } },
  });
  await awaitHealthy(JOURNAL, { deadlineMs: WHOLE_MS });
  writers = await Writers.start(JOURNAL, { ...UNHURRIED, writers: 1 });
}, 600_000);

afterAll(async () => {
  await writers?.stop();
  await deleteBackup("journal-first");
  await deleteCluster(JOURNAL);
}, 300_000);

type BackupStatus = NonNullable<NonNullable<MySQLCluster["status"]>["backup"]>;

/** Waits until what was committed by now can be restored. */
async function restorableNow(deadlineMs = TOLD_MS): Promise<BackupStatus> {
  const now = Date.now();
  return waitFor(`a restore to ${new Date(now).toISOString()}`, { deadlineMs, everyMs: 1_000 }, async () => {
    const { backup = {}, conditions = [] } = (await readCluster(JOURNAL))?.status ?? {};
    const reached = Date.parse(backup.restorableTo ?? "");
    const told = conditions.find(({ type }) => type === "Recoverable")?.message ?? "";
    return reached >= now - 1_000 ? { value: backup } : `${JSON.stringify(backup)} ${told}`;
  });
}

/** Returns the host directory that backs the store's volume. */
async function folderOfStore(): Promise<string> {
  const claim = await kube().get<KubeObject & { readonly spec: { readonly volumeName: string } }>({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    namespace: NAMESPACE,
    name: CLAIM,
  });
  const volume = await kube().get<
    KubeObject & { readonly spec: Readonly<Record<string, { path?: string }>> }
  >({
    apiVersion: "v1",
    kind: "PersistentVolume",
    name: claim?.spec.volumeName ?? "",
  });
  const path = volume?.spec["local"]?.path ?? volume?.spec["hostPath"]?.path ?? "";
  const folder = join(path, FOLDER);
  if (!existsSync(folder)) throw new Error(`${CLAIM}: no directory ${folder} on this machine`);
  return folder;
}

scenario(
  "after the first backup, the recovery window reaches to within a minute of now",
  async () => {
    await backUp("journal-first", { cluster: JOURNAL.name });
    const { restorableFrom = "", archiveLag } = await restorableNow();
    expect(Date.parse(restorableFrom)).toBeLessThan(Date.now());
    expect(archiveLag).toMatch(/^\d+s$/);
  },
  JOURNAL,
);

scenario(
  "the archive has no gap after a failover",
  async () => {
    const from = (await restorableNow()).restorableFrom;
    await incident(JOURNAL, writers, FAULTS["mysqld-sigkill"]);
    const rows = await countOf(JOURNAL, TABLE);
    expect(rows).toBeGreaterThan(0);
    expect((await restorableNow()).restorableFrom).toBe(from);
  },
  JOURNAL,
);

scenario(
  "a store outage is reported after five minutes, and archiving resumes without a gap",
  async () => {
    const before = await restorableNow();
    const folder = await folderOfStore();
    chmodSync(folder, 0);
    try {
      const { message } = await waitFor(
        "ArchiveBehind",
        { deadlineMs: LATE_MS + 2 * TOLD_MS, everyMs: 2_000 },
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
    const after = await restorableNow(2 * TOLD_MS);
    expect(after.restorableFrom).toBe(before.restorableFrom);
  },
  JOURNAL,
);

scenario(
  "disabling the archive removes its Deployment and restarts no MySQL pod",
  async () => {
    const uids = async () =>
      (await awaitHealthy(JOURNAL, { deadlineMs: WHOLE_MS })).pods.map(({ uid }) => uid);
    const before = await uids();
    await patchSpec(JOURNAL, { backup: { archive: { enabled: false } } });
    const ref = { apiVersion: "apps/v1", kind: "Deployment", namespace: NAMESPACE, name: "journal-archive" };
    await waitFor("the Deployment to be deleted", { deadlineMs: TOLD_MS, everyMs: 500 }, async () =>
      (await kube().get(ref)) ? "it still exists" : { value: undefined },
    );
    expect(await uids()).toEqual(before);
  },
  JOURNAL,
);
