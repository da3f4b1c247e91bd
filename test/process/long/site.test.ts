/**
 * Two clusters with the same data, by real agents, mysqlds and links: what one commits the other has, and the
 * writes go there and back under writers, through a failover on either side.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { waitUntil } from "../../../testkit/waits";
import { TwoSites, type Site } from "../twoSites";
import { outageMs, Writer } from "../writers";

/** Between two rows: on full cores a follower applies no faster than unhindered writers write. */
const PAUSE_MS = 100;

const sites = new TwoSites(61);
let writers: Writer[] = [];
let writing: Site = "a";

beforeAll(() => sites.start({ a: 1, b: 1 }), 400_000);
afterAll(async () => {
  await Promise.all(writers.map((writer) => writer.stop()));
  await sites.close();
});

test("the writes go there and back, through the end of a mysqld on each side: no acknowledged row is lost", async () => {
  await sites.follows("b");
  writers = [1, 2].map(
    (each) => new Writer({ endpoint: () => sites.clusters[writing].endpoint() }, `w${each}`, PAUSE_MS),
  );
  for (const [to, former] of [
    ["b", "a"],
    ["a", "b"],
  ] as const) {
    const since = performance.now();
    await sites.moveTo(to);
    writing = to;
    await sites.follows(former);
    console.log(`${to} takes the writes: ${outageMs(writers, since)} ms without`);
    process.kill(await (await sites.leader(former)).mysqldPid(), "SIGKILL");
    await sites.follows(former);
  }
  await Promise.all(writers.map((writer) => writer.stop()));
  const acknowledged = writers.flatMap(({ acks }) => acks.map(({ id }) => id));
  expect(acknowledged.length).toBeGreaterThan(20);
  for (const site of ["a", "b"] as const) {
    const leader = await sites.leader(site);
    await waitUntil(`${site} has every row`, async () => {
      const rows = await leader.sql("SELECT id FROM app.ids");
      const there = new Set(rows.map(({ id }) => id));
      return acknowledged.every((id) => there.has(id));
    });
  }
  const sums = await Promise.all(
    (["a", "b"] as const).map(async (site) => (await sites.leader(site)).sql("CHECKSUM TABLE app.ids")),
  );
  expect(sums[0]).toEqual(sums[1]);
}, 400_000);
