/** Tests point-in-time recovery to a time after the last backup and before an accidental DELETE and DROP. */
import { afterAll, beforeAll, expect } from "vitest";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../testkit/cluster/create";
import { awaitHealthy, readCluster, type ClusterRef } from "../../../testkit/cluster/read";
import { awaitArchive, backUp, countOf, deleteBackup, makeClaim, query, RESTORE_MS } from "../backups";
import { NAMESPACE, scenario, WHOLE_MS } from "../shop";

const DIARY: ClusterRef = { namespace: NAMESPACE, name: "diary" };
const AGAIN: ClusterRef = { namespace: NAMESPACE, name: "diary-again" };
const CLAIM = "diary-backups";
const backup = {
  stores: [{ name: "disk", pvc: { claimName: CLAIM, path: "mysql" } }],
  archive: { interval: "5s" },
};
/** One instance is enough, because other tests cover clones and failovers. */
const ALONE = { instances: 1, deletion: { volumes: "delete" } };
const WRITTEN = 500;

beforeAll(async () => {
  await ensureNamespace(NAMESPACE);
  await makeClaim(CLAIM);
  await applyCluster(DIARY, { ...ALONE, backup });
  await awaitHealthy(DIARY, { deadlineMs: WHOLE_MS, instances: 1 });
}, 600_000);

afterAll(async () => {
  await deleteBackup("diary-first");
  await deleteCluster(AGAIN);
  await deleteCluster(DIARY);
}, 300_000);

async function write(from: number): Promise<void> {
  const pages = Array.from({ length: WRITTEN }, (_, each) => `(${from + each}, 'page ${from + each}')`);
  await query(DIARY, `INSERT INTO pages VALUES ${pages.join()}`);
}

async function now(): Promise<string> {
  const [row] = await query(DIARY, "SELECT DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%H:%i:%s.%fZ') at");
  return String(row?.["at"]);
}

scenario(
  "point-in-time recovery restores the data from before a mistake into a new cluster",
  async () => {
    await query(DIARY, "CREATE TABLE pages (id INT PRIMARY KEY, text VARCHAR(40))");
    await write(0);
    await backUp("diary-first", { cluster: DIARY.name });
    await write(WRITTEN);
    const before = await now();
    await query(DIARY, "DELETE FROM pages WHERE id % 2 = 0");
    await query(DIARY, "DROP TABLE pages");
    const after = Date.parse(await now());

    const { clusterId = "" } = (await readCluster(DIARY))?.status ?? {};
    // The status reports the recovery window in whole seconds.
    await awaitArchive(DIARY, after - 1_000);
    await applyCluster(AGAIN, {
      ...ALONE,
      backup,
      bootstrap: { restore: { store: "disk", path: clusterId, to: { time: before } } },
    });
    await awaitHealthy(AGAIN, { deadlineMs: RESTORE_MS, instances: 1 });
    expect(await countOf(AGAIN, "pages")).toBe(2 * WRITTEN);
    const { restored } = (await readCluster(AGAIN))?.status ?? {};
    expect(restored).toMatchObject({ path: expect.stringContaining(`${clusterId}/base/`) });
    expect(Date.parse(restored?.to ?? "")).toBeLessThanOrEqual(Date.parse(before));
    await query(AGAIN, "INSERT INTO pages VALUES (-1, 'it goes on')");
  },
  AGAIN,
);
