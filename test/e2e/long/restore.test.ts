/** Tests in-place restores after an accidental DELETE, and then reverts or accepts them. */
import { afterAll, beforeAll, expect } from "vitest";
import type { RowDataPacket } from "mysql2/promise";
import type { MySQLRestore, MySQLRestoreSpec } from "../../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../../api/kinds/names";
import type { KubeObject } from "../../../kube/objects";
import { applyManifests } from "../../../sandbox/kube";
import { appAccess, connectTo } from "../../../testkit/clients/access";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../testkit/cluster/create";
import { awaitHealthy, kube, readCluster, readPods, type ClusterRef } from "../../../testkit/cluster/read";
import { errorText } from "../../../testkit/errors";
import { waitFor } from "../../../testkit/waits";
import { backUp, deleteBackup, makeClaim, query, RESTORE_MS } from "../backups";
import { NAMESPACE, scenario, WHOLE_MS } from "../shop";

const TILL: ClusterRef = { namespace: NAMESPACE, name: "till" };
const ROWS = 500;

const refOf = (name: string) => ({
  apiVersion: API_VERSION,
  kind: "MySQLRestore",
  name,
  namespace: NAMESPACE,
});

async function countAll(): Promise<number[]> {
  const access = await appAccess(TILL);
  const counts = (await readPods(TILL)).map(async ({ ip = "" }) => {
    const connection = await connectTo(access, ip, 5_000);
    const [rows] = await connection.query<RowDataPacket[]>("SELECT COUNT(*) found FROM sales");
    connection.destroy();
    return Number(rows[0]?.["found"]);
  });
  return Promise.all(counts);
}

/** Waits until the replicas have caught up and every member has this many rows. */
const allHave = (rows: number): Promise<unknown> =>
  waitFor(`${rows} rows on every member`, { deadlineMs: WHOLE_MS, everyMs: 1_000 }, async () => {
    const counts = await countAll();
    return counts.length === 3 && counts.every((count) => count === rows)
      ? { value: counts }
      : counts.join(", ");
  });

/** Waits for the restore to reach a phase. Throws if it fails. */
const reaches = (name: string, wanted: string): Promise<MySQLRestore> =>
  waitFor(`${name} to be ${wanted}`, { deadlineMs: RESTORE_MS, everyMs: 1_000 }, async () => {
    const restore = await kube().get<MySQLRestore & KubeObject>(refOf(name));
    const { phase = "", conditions = [] } = restore?.status ?? {};
    const told = conditions.map(({ message }) => message).join(" ");
    if (phase === "Failed") throw new Error(`${name} has failed: ${told}`);
    return restore && phase === wanted ? { value: restore } : `${phase}: ${told}`;
  });

async function restore(name: string, more: Partial<MySQLRestoreSpec> = {}): Promise<void> {
  const { apiVersion, kind, ...metadata } = refOf(name);
  const spec: MySQLRestoreSpec = {
    cluster: TILL.name,
    backup: "till-monday",
    confirm: TILL.name,
    ...more,
  };
  await applyManifests([{ apiVersion, kind, metadata, spec }]);
  await reaches(name, "AwaitingConclusion");
  await awaitHealthy(TILL, { deadlineMs: RESTORE_MS });
}

const conclude = (name: string, word: "accept" | "revert"): Promise<unknown> =>
  kube().patch(refOf(name), { spec: { conclude: word } });

beforeAll(async () => {
  await ensureNamespace(NAMESPACE);
  await makeClaim("till-backups");
  await applyCluster(TILL, { backup: { stores: [{ name: "disk", pvc: { claimName: "till-backups" } }] } });
  await awaitHealthy(TILL, { deadlineMs: WHOLE_MS });
  // The primary creates the application account only after it becomes writable.
  await waitFor("the application's table", { deadlineMs: WHOLE_MS, everyMs: 1_000 }, () =>
    query(TILL, "CREATE TABLE IF NOT EXISTS sales (id INT PRIMARY KEY)").then(
      () => ({ value: true }),
      errorText,
    ),
  );
  const numbers = Array.from({ length: ROWS }, (_, id) => `(${id})`);
  await query(TILL, `INSERT INTO sales VALUES ${numbers.join()}`);
  await backUp("till-monday", { cluster: TILL.name });
}, 900_000);

afterAll(async () => {
  for (const name of ["single", "first", "second"]) await kube().delete(refOf(name));
  await deleteBackup("till-monday");
  await deleteCluster(TILL);
}, 300_000);

scenario(
  "a single database is restored online on every member, and the restore can be reverted",
  async () => {
    await query(TILL, `DELETE FROM sales WHERE id >= ${ROWS / 2}`);
    const { clusterId } = (await readCluster(TILL))?.status ?? {};
    await restore("single", { databases: ["app"] });
    await allHave(ROWS);
    await conclude("single", "revert");
    await reaches("single", "Reverted");
    await allHave(ROWS / 2);
    expect((await readCluster(TILL))?.status?.clusterId).toBe(clusterId);
    await query(TILL, `INSERT INTO sales SELECT id + ${ROWS / 2} FROM sales`);
  },
  TILL,
);

scenario(
  "an in-place restore brings back deleted rows on every member and can be reverted",
  async () => {
    await query(TILL, "INSERT INTO sales VALUES (-1), (-2)");
    await query(TILL, `DELETE FROM sales WHERE id >= ${ROWS / 2}`);
    const pods = (await readPods(TILL)).map(({ uid }) => uid).sort();
    await restore("first");
    expect(await countAll()).toEqual([ROWS, ROWS, ROWS]);
    await conclude("first", "revert");
    await reaches("first", "Reverted");
    await awaitHealthy(TILL, { deadlineMs: RESTORE_MS });
    const before = ROWS / 2 + 2;
    expect(await countAll()).toEqual([before, before, before]);
    expect((await readPods(TILL)).map(({ uid }) => uid).sort()).toEqual(pods);
  },
  TILL,
);

scenario(
  "accepting an in-place restore keeps the restored data and later writes",
  async () => {
    await restore("second");
    await query(TILL, "INSERT INTO sales VALUES (-3)");
    await conclude("second", "accept");
    await reaches("second", "Accepted");
    expect(await countAll()).toEqual([ROWS + 1, ROWS + 1, ROWS + 1]);
  },
  TILL,
);
