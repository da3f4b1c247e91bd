/**
 * Once the agents have confirmed that all of them support scrypt (mysqld/accountDigests.ts), the cluster
 * stores no fast password hashes.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { LoopbackCluster } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { waitUntil } from "../../../kit/waits";

let cluster: LoopbackCluster;
beforeAll(async () => {
  cluster = await LoopbackCluster.start({ net: 45, template: true, ...RELAXED_FAILOVER_TIMING });
});
afterAll(() => cluster.close());

const SCRYPT_ACCOUNTS = [
  "app:app",
  "root:root",
  "system:porpoise",
  "system:porpoise_link",
  "system:porpoise_repl",
];

test("every member stores account digests with scrypt", async () => {
  await cluster.waitForPrimary();
  const read = (slow: string): string =>
    `SELECT name FROM porpoise.account WHERE name LIKE '%:%' AND digest ${slow} 'scrypt:%' ORDER BY name`;
  for (const instance of cluster.instances) {
    await waitUntil(
      "its accounts",
      async () => (await instance.sql(read("LIKE"))).length === SCRYPT_ACCOUNTS.length,
    );
    expect((await instance.sql(read("LIKE"))).map(({ name }) => name)).toEqual(SCRYPT_ACCOUNTS);
    expect(await instance.sql(read("NOT LIKE"))).toEqual([]);
  }
});
