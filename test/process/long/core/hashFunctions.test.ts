/**
 * MD5() and SHA1() moved into a component in MySQL 9.6. They must be available on every member, before and
 * after a failover.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { waitUntil } from "../../../kit/waits";

const DIGESTS = [
  { md5: "0cc175b9c0f1b6a831c399e269772661", sha1: "86f7e437faa5a7fce15d1ddcb9eaeaea377667b8" },
];

let cluster: LoopbackCluster;

beforeAll(async () => {
  cluster = await LoopbackCluster.start({ net: 63, template: true, ...RELAXED_FAILOVER_TIMING });
  await cluster.waitForPrimary();
  await cluster.putIntent({ initialised: true });
});
afterAll(() => cluster.close());

async function asApplication(instance: LoopbackInstance, statement: string): Promise<unknown> {
  const client = await instance.connect();
  try {
    return (await client.query(statement))[0];
  } finally {
    client.destroy();
  }
}

test("MD5() and SHA1() work in queries and in views on every member", async () => {
  const primary = await cluster.waitForPrimary();
  await waitUntil("the application's account", () => asApplication(primary, "SELECT 1").then(() => true));
  expect(await asApplication(primary, "SELECT MD5('a') md5, SHA1('a') sha1")).toEqual(DIGESTS);
  await asApplication(primary, "CREATE VIEW digests AS SELECT MD5('a') md5, SHA1('a') sha1");
  for (const instance of cluster.instances)
    await waitUntil(`the view on ${instance.name}`, async () => {
      const rows = await instance.sql("SELECT md5, sha1 FROM app.digests");
      return JSON.stringify(rows) === JSON.stringify(DIGESTS);
    });
});

test("MD5() and SHA1() work on the new primary after a failover", async () => {
  const former = await cluster.waitForPrimary();
  const { term } = await former.status();
  process.kill(await former.mysqldPid(), "SIGKILL");
  const next = await cluster.waitForPrimary({ above: term });
  expect(next.name).not.toBe(former.name);
  expect(await asApplication(next, "SELECT md5, sha1 FROM digests")).toEqual(DIGESTS);
});
