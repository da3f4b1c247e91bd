/** Shrinking the buffer pool must release memory before the container's limit can be lowered. */
import { afterEach, expect, test } from "vitest";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { startRelaxedCluster } from "../../../kit/loopback/steps";

const MIB = 2 ** 20;
let cluster: LoopbackCluster;
afterEach(() => cluster.close());

/** Returns mysqld's private memory as reported by the agent. */
const readMemoryMib = async (instance: LoopbackInstance): Promise<number> =>
  ((await instance.status()).mysqldBytes ?? 0) / MIB;

test("mysqld's reported memory usage falls when the buffer pool shrinks", async () => {
  const pool = (mib: number) => ({ innodb_buffer_pool_size: String(mib * MIB) });
  cluster = await startRelaxedCluster({ subnet: 57, members: 1 });
  const instance = await cluster.waitForPrimary();
  await cluster.putIntent({ initialised: true, onlineConfig: pool(512) });
  await waitUntil("a large pool", async () => (await instance.status()).options?.pending !== true);
  await instance.sql("CREATE TABLE porpoise.wide (id INT PRIMARY KEY AUTO_INCREMENT, pad LONGBLOB)");
  for (let i = 0; i < 12; i++)
    await instance.sql("INSERT INTO porpoise.wide (pad) VALUES (REPEAT(RANDOM_BYTES(1024), 16384))");
  await instance.sql("SELECT SUM(LENGTH(pad)) FROM porpoise.wide");
  const before = await readMemoryMib(instance);
  expect(before).toBeGreaterThan(200);
  await cluster.putIntent({ initialised: true, onlineConfig: pool(128) });
  await waitUntil(
    "memory to be released",
    async () => (await readMemoryMib(instance)) < before - 50,
    120_000,
  );
  expect((await instance.status()).role).toBe("primary");
});
