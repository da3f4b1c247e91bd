/**
 * Rotates the master keys under write load while members are killed at random times. Each must restart on its
 * own data and have every acknowledged row.
 */
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { createSeededRandom } from "../../../kit/random";
import { sleep, waitUntil } from "../../../kit/waits";
import { NO_DATA_LOSS, checkDataIntegrity, UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";

const LONG_MS = 300_000;
const seed = Number(process.env["SEED"] ?? Date.now() % 100_000);
const next = createSeededRandom(seed);

let cluster: LoopbackCluster;
let writers: readonly UniqueIdWriter[] = [];
beforeAll(async () => {
  console.log(`SEED=${seed}`);
  cluster = await startRelaxedCluster({ subnet: 211, encryptionKey: "a key of some length" });
  await initialiseForWriters(cluster, LONG_MS);
  writers = [1, 2].map((each) => new UniqueIdWriter(cluster, `w${each}`, 20));
});
afterAll(async () => {
  await Promise.all(writers.map((writer) => writer.stop()));
  await cluster.close();
});

/** Simulates node loss: kills the agent and mysqld and deletes the in-memory files. */
async function killPod(instance: LoopbackInstance): Promise<void> {
  await instance.kill();
  await rm(instance.tmpfsDirectory, { recursive: true, force: true });
}

const readSealedKeyring = ({ directory }: LoopbackInstance): Promise<string> =>
  readFile(join(directory, "data/mysql/keyring.sealed"), "utf8");

/** Restarts the member, killing it once or twice within seconds of the new keys reaching the volume. */
async function restartWithCrashes(instance: LoopbackInstance, keyRotation: string): Promise<void> {
  await killPod(instance);
  for (let left = 1 + Math.floor(next() * 2); left > 0; left -= 1) {
    const before = await readSealedKeyring(instance);
    await instance.start();
    const hasNew = async (): Promise<boolean> => {
      const now = await readSealedKeyring(instance);
      return now !== before || now.includes(keyRotation); // The rotation may have finished already.
    };
    await waitUntil("new keys on the volume", hasNew, LONG_MS);
    await sleep(next() ** 2 * 6_000);
    await killPod(instance);
  }
  await instance.start();
}

test("two master key rotations complete although members are killed during each", async () => {
  for (const year of [2026, 2027]) {
    const keyRotation = `${year}-01-01T00:00:00Z`;
    await cluster.putIntent({ keyRotation });
    for (const instance of cluster.instances) {
      await restartWithCrashes(instance, keyRotation);
      await cluster.waitForPrimary({ limitMs: LONG_MS });
      expect((await instance.status()).keyring?.rotation).toBe(keyRotation);
    }
  }
  await Promise.all(writers.map((writer) => writer.stop()));
  expect(writers.every(({ acks }) => acks.length > 100)).toBe(true);
});

test("after key rotation, all members recover every row from a simultaneous crash", async () => {
  await Promise.all(cluster.instances.map(killPod));
  await Promise.all(cluster.instances.map((instance) => instance.start()));
  const primary = await cluster.waitForPrimary({ limitMs: LONG_MS });
  expect(await checkDataIntegrity(cluster, primary, writers)).toEqual(NO_DATA_LOSS);
  for (const { logFile } of cluster.instances)
    expect(await readFile(logFile, "utf8")).not.toContain("mysqld failed to start");
});
