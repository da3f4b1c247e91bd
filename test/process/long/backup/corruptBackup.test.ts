/** The backup Job checks the pages that CLONE delivers. */
import { open } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  buildJobEncryptionConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { startRelaxedCluster } from "../../../kit/loopback/steps";

const TABLES = { plain: "", zlib: "COMPRESSION='zlib'", lz4: "COMPRESSION='lz4'", zip: "KEY_BLOCK_SIZE=4" };
const ROWS =
  "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 900) SELECT i, REPEAT(SHA2(i, 256), 9) FROM n";

test("backs up an encrypted instance under writes and DDL, and fails once one bit of a table is flipped", async () => {
  const encryptionKey = "a key that is long enough";
  const cluster = await startRelaxedCluster({ subnet: 241, members: 1, encryptionKey });
  onTestFinished(() => cluster.close());
  const source = await cluster.waitForPrimary({ limitMs: 200_000 });
  await source.sql("CREATE DATABASE shop");
  for (const [name, clause] of Object.entries({ ...TABLES, orders: "STATS_AUTO_RECALC=0" })) {
    await source.sql(`CREATE TABLE shop.${name} (id INT PRIMARY KEY, t TEXT) ${clause}`);
    await source.sql(`INSERT INTO shop.${name} ${ROWS}`);
  }
  const backUp = (uid: string) => {
    const store = getDirectoryStore(cluster);
    const config = prepareBackupJobConfig(cluster, source, {
      store,
      uid,
      encryption: buildJobEncryptionConfig(cluster, uid),
    });
    return startBackupJobProcess(cluster.directory, "backup", config);
  };

  const job = backUp("11111111");
  const isCopying = () =>
    job.child.exitCode === null && !job.lines().some(({ phase }) => phase === "checking");
  for (let round = 0; round < 500 && isCopying(); round += 1)
    for (const name of Object.keys(TABLES)) {
      await source.sql(`UPDATE shop.${name} SET t = REVERSE(t) WHERE id % 20 = ${round % 20}`);
      await source.sql(`ALTER TABLE shop.${name} ${round % 2 === 0 ? "ADD KEY k (t(50))" : "DROP KEY k"}`);
    }
  const good = await job.exit;
  expect(good.code, JSON.stringify(good.result)).toBe(0);

  await source.sql("FLUSH TABLES shop.orders FOR EXPORT");
  const file = await open(join(source.directory, "data/mysql/shop/orders.ibd"), "r+");
  const offset = 20 * 16_384 + 5_000;
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, offset);
  await file.write(Buffer.of(buffer[0] ^ 1), 0, 1, offset);
  await file.close();
  const bad = await backUp("22222222").exit;
  expect(JSON.stringify(bad.result)).toContain("page 20 of table shop.orders");
  expect(bad.code).not.toBe(0);
});
