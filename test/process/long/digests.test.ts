/**
 * Once the agents have confirmed that all of them support scrypt (mysqld/accountDigests.ts), the cluster
 * stores no fast password hashes.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { Cluster } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { waitUntil } from "../../../testkit/waits";

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.start({ net: 45, template: true, ...PATIENT });
});
afterAll(() => cluster.close());

const SLOW = ["app:app", "root:root", "system:porpoise", "system:porpoise_link", "system:porpoise_repl"];

test("every member stores account digests with scrypt", async () => {
  await cluster.settled();
  const read = (slow: string): string =>
    `SELECT name FROM porpoise.account WHERE name LIKE '%:%' AND digest ${slow} 'scrypt:%' ORDER BY name`;
  for (const instance of cluster.instances) {
    await waitUntil("its accounts", async () => (await instance.sql(read("LIKE"))).length === SLOW.length);
    expect((await instance.sql(read("LIKE"))).map(({ name }) => name)).toEqual(SLOW);
    expect(await instance.sql(read("NOT LIKE"))).toEqual([]);
  }
});
