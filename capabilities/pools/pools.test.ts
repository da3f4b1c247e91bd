import { expect, test } from "vitest";
import { MYSQLREADPOOL_KIND } from "../../api/kinds/mysqlreadpool";
import { API_VERSION } from "../../api/kinds/names";
import { PlayedCluster, portsOf } from "../../testkit/controller/playedCluster";
import { createTestReconcilers } from "../../testkit/controller/reconcilers";
import { PoolBook, type ReadPool } from "./book";

const scaled = (instances: number, more: Partial<ReadPool["metadata"]> = {}, pool = "eu"): ReadPool => ({
  apiVersion: API_VERSION,
  kind: MYSQLREADPOOL_KIND,
  metadata: { name: `shop-${pool}`, namespace: "retail", uid: "1", generation: 1, ...more },
  spec: { cluster: "shop", pool, instances },
});

async function pooled(): Promise<{ played: PlayedCluster; book: PoolBook; woken: string[] }> {
  const woken: string[] = [];
  const book = new PoolBook((key) => woken.push(key));
  const played = new PlayedCluster();
  played.ports = {
    ...portsOf(played.kube, played.agents, () => played.nowMs),
    reconcilers: createTestReconcilers({ pools: book }),
  };
  await played.ready({ readReplicas: [{ name: "eu" }] });
  return { played, book, woken };
}

const poolOf = (played: PlayedCluster) => played.cluster().spec.readReplicas?.[0];
const readPool = (played: PlayedCluster, name = "shop-eu") =>
  played.kube.find<ReadPool>(`${MYSQLREADPOOL_KIND} retail/${name}`);

test("applies the size of a MySQLReadPool to its pool and reports the status", async () => {
  const { played, book, woken } = await pooled();
  played.kube.put(scaled(3));
  book.note(scaled(3));
  expect(woken).toEqual(["retail/shop"]);
  await played.run();
  expect(poolOf(played)).toMatchObject({ name: "eu", instances: 3 });
  await played.run();
  expect(played.sets()).toContain("shop-eu-2");
  expect(readPool(played)?.status).toMatchObject({
    phase: "Scaling",
    selector: "porpoise.dev/cluster=shop,porpoise.dev/pool=eu",
  });
});

test("removes no instances when an edit of the cluster omits the pool's size", async () => {
  const { played, book } = await pooled();
  played.kube.put(scaled(2));
  book.note(scaled(2));
  for (let i = 0; i < 3; i += 1) await played.run();
  played.kubernetes();
  await played.run();
  played.change({ readReplicas: [{ name: "eu" }] });
  for (let i = 0; i < 3; i += 1) await played.run();
  expect(poolOf(played)).toMatchObject({ instances: 2 });
  expect(played.deleted("StatefulSet")).toEqual([]);
});

test("ignores a deleted MySQLReadPool that is still cached", async () => {
  const { played, book } = await pooled();
  book.note(scaled(3));
  await played.run();
  expect(poolOf(played)?.instances ?? 1).toBe(1);
  expect(book.of("retail/shop")).toEqual([]);
});

test("uses the older of two MySQLReadPools for one pool, and reports the conflict on the other", async () => {
  const { played, book } = await pooled();
  const second = scaled(5, { name: "other", uid: "2", creationTimestamp: "2026-11-02T00:00:00Z" });
  for (const one of [scaled(2, { creationTimestamp: "2026-11-01T00:00:00Z" }), second]) {
    played.kube.put(one);
    book.note(one);
  }
  await played.run();
  expect(poolOf(played)).toMatchObject({ instances: 2 });
  expect(readPool(played, "other")?.status?.conditions?.[0]?.message).toBe(
    "MySQLReadPool shop-eu already sets the size of pool eu. Delete one of the two.",
  );
});
