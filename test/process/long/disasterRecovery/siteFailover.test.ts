/**
 * The source site fails over while a commit waits for its acknowledgement. The new primary never had that
 * transaction, so the replica site must not have it either. Real agents, mysqlds and links.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { SITE_WAIT_TIMEOUT_MS, TwoSiteHarness } from "../../../kit/process/twoSites";
import { freezeProcess } from "../../../kit/faults/freeze";

const sites = new TwoSiteHarness(146);

beforeAll(() => sites.start({ a: 3, b: 1 }));
afterAll(() => sites.close());

const readIds = async (instance: LoopbackInstance): Promise<unknown[]> =>
  (await instance.sql("SELECT id FROM app.ids ORDER BY id")).map(({ id }) => id);

test("does not forward an unacknowledged commit that a failover discards", async () => {
  const source = sites.clusters.a;
  await source.waitForVoters(
    source.instances.map(({ name }) => name),
    SITE_WAIT_TIMEOUT_MS,
  );
  const primary = await sites.leader("a");
  const follower = await sites.leader("b");
  const client = await primary.connect();
  await client.query("INSERT INTO app.ids VALUES ('before')");
  await waitUntil(
    "the first row at the replica site",
    async () => (await readIds(follower)).length === 1,
    SITE_WAIT_TIMEOUT_MS,
  );

  // A frozen mysqld acknowledges nothing, while its agent keeps the primary's lease alive.
  const replicas = source.instances.filter((each) => each !== primary);
  const frozen = await Promise.all(replicas.map((each) => each.mysqldPid()));
  for (const pid of frozen) await freezeProcess(pid);
  const outcome = client.query("INSERT INTO app.ids VALUES ('unacknowledged')").then(
    () => "OK",
    () => "error",
  );
  await waitUntil("the commit is in the primary's binary log", async () => {
    const { Log_name: log } = (await primary.sql("SHOW BINARY LOGS")).at(-1)!;
    return (await readFile(join(primary.directory, "data/mysql", String(log)))).includes("unacknowledged");
  });
  // The link sends heartbeats while it holds a transaction back, and also after it has forwarded one.
  const heartbeats = async (): Promise<number> => {
    const [row] = await follower.sql(
      "SELECT count_received_heartbeats count FROM performance_schema.replication_connection_status WHERE channel_name = 'site'",
    );
    return Number(row?.["count"]);
  };
  const before = await heartbeats();
  await waitUntil("two more heartbeats of the link", async () => (await heartbeats()) >= before + 2);

  expect(await Promise.race([outcome, Promise.resolve("waiting")])).toBe("waiting");

  // Killing the frozen replicas discards the transaction in their socket buffers.
  await Promise.all(source.instances.map((each) => each.kill()));
  expect(await outcome).toBe("error");
  await Promise.all(replicas.map((each) => each.start()));
  const successor = await source.waitForPrimary({ ready: 2, limitMs: SITE_WAIT_TIMEOUT_MS });
  await successor.sql("INSERT INTO app.ids VALUES ('after')");
  expect(await readIds(successor)).toEqual(["after", "before"]);
  expect(await readIds(follower)).not.toContain("unacknowledged");
  await waitUntil(
    "the new primary's row at the replica site",
    async () => (await readIds(follower)).includes("after"),
    SITE_WAIT_TIMEOUT_MS,
  );
  expect(await readIds(follower)).toEqual(["after", "before"]);
});
