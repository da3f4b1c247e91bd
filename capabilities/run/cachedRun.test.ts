import { expect, test } from "vitest";
import { Cache } from "../../kube/cache";
import { Applier, holds } from "../../kube/apply";
import { reconcile } from "./reconcile";
import { describeWatches } from "../rights";
import { listCachedKinds } from "../watching";
import { CachedRuns } from "./cachedRun";
import { FakeKube } from "../../testkit/controller/fakes";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { PlayedArchive } from "../../testkit/controller/playedArchive";
import { STORES } from "../../testkit/controller/playedBackups";
import { PlayedCluster } from "../../testkit/controller/playedCluster";
import type { Page, Query, Watchable, WatchEvent } from "../../kube/port";

/** A watch source that delivers changes only when the test calls `deliver`. */
class Watched implements Watchable {
  private readonly streams: { query: Query; event: (event: WatchEvent) => void }[] = [];
  lists = 0;
  constructor(private readonly kube: FakeKube) {}

  async page(query: Query): Promise<Page> {
    this.lists += 1;
    return { items: this.kube.all(query.kind), resourceVersion: "1" };
  }

  watch(query: Query, _from: string, heard: Parameters<Watchable["watch"]>[2]): Promise<void> {
    heard.open();
    this.streams.push({ query, event: (event) => heard.event(event) });
    return new Promise((resolve) => heard.signal.addEventListener("abort", () => resolve()));
  }

  /** Sends an event for every current object. */
  deliver(): void {
    for (const { query, event } of this.streams)
      this.kube.all(query.kind).forEach((object) => event({ type: "MODIFIED", object }));
  }
}

async function atRest(world = new PlayedCluster(), spec: MySQLClusterSpec = {}) {
  await world.ready(spec);
  const watched = new Watched(world.kube);
  const cache = new Cache(watched, [], {
    hooks: { changed: () => undefined, failed: () => undefined },
    kinds: listCachedKinds(describeWatches()),
    told: [],
  });
  cache.start();
  expect(await cache.whenSynced(1_000)).toBe(true);
  world.ports = {
    ...world.ports,
    applier: new Applier(
      world.kube,
      () => world.nowMs,
      (ref) => cache.get(ref),
    ),
  };
  const resting = new CachedRuns(cache, reconcile);
  const asked: string[] = [];
  const kube = new Proxy(world.kube, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name);
      if (typeof value !== "function" || !/^(get|list|apply|create|patch|delete)/.test(String(name)))
        return value;
      return (...args: unknown[]) => {
        asked.push(String(name));
        return (value as (...all: unknown[]) => unknown).apply(target, args);
      };
    },
  });
  const run = async () => {
    world.nowMs += 30_000;
    asked.length = 0;
    await resting.run({ ...world.ports, kube }, "retail/shop");
    return [...asked];
  };
  await run();
  await run();
  watched.deliver();
  return { world, watched, cache, run, resting };
}

/** Sets the number of executed transactions on all members. */
function commit({ agents: { members } }: PlayedCluster, count: number): void {
  const executed = `0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10:1-${count}`;
  for (const [name, member] of members) members.set(name, { ...member, executed, received: executed });
}

test("makes no API request for an idle cluster", async () => {
  const { run, watched, cache } = await atRest();
  const lists = watched.lists;
  expect(await run()).toEqual([]);
  expect(await run()).toEqual([]);
  expect(watched.lists).toBe(lists);
  cache.stop();
});

test("updates the recovery window with one request, and only after new commits", async () => {
  const world = new PlayedArchive();
  await world.sweep();
  const { run, watched, cache } = await atRest(world, { backup: STORES });
  world.startPod();
  watched.deliver();
  const committed = async (): Promise<readonly string[]> => {
    const to = new Date(world.nowMs + 25_000).toISOString();
    world.says({ from: "2026-11-20T00:00:00Z", to, lastCommit: to });
    watched.deliver();
    return run();
  };
  await committed();
  watched.deliver();
  await run();
  watched.deliver();
  expect(await committed()).toEqual(["patchStatus"]);
  watched.deliver();
  expect(await run()).toEqual([]);
  expect(await committed()).toEqual(["patchStatus"]);
  cache.stop();
});

test("writes volatile values every five minutes, and rereads everything once an hour", async () => {
  const { world, run, watched, cache } = await atRest();
  commit(world, 1_000);
  await run();
  watched.deliver();
  const calls: string[][] = [];
  for (let sweep = 1; sweep <= 120; sweep += 1) {
    commit(world, 1_000 + sweep);
    calls.push(await run());
    watched.deliver();
  }
  expect(calls.filter((asked) => asked.join() === "patchStatus")).toHaveLength(11);
  expect(calls.filter((asked) => asked.includes("list"))).toHaveLength(1);
  expect(calls.filter((asked) => asked.length === 0)).toHaveLength(108);
  cache.stop();
});

test("does not write volatile values over a version that the watch has not delivered", async () => {
  const { world, run, cache } = await atRest();
  world.change({ instances: 5 });
  commit(world, 1_000);
  for (let sweep = 1; sweep <= 10; sweep += 1) await run();
  expect(world.sets()).toHaveLength(5);
  cache.stop();
});

test("reads from the API server before any write", async () => {
  const { world, watched, run, cache } = await atRest();
  world.change({ instances: 5 });
  expect(await run()).toEqual([]); // The watch has not delivered the change yet.
  watched.deliver();
  const asked = await run();
  expect(asked[0]).toBe("get");
  expect(asked).toContain("list");
  expect(world.sets()).toHaveLength(5);
  cache.stop();
});

test("updates the status when an agent's report no longer matches the cache", async () => {
  const { world, run, cache } = await atRest();
  // The primary steps down, while the stored status still says Ready.
  const before = world.agents.members.get("shop-0")!;
  world.agents.members.set("shop-0", { ...before, role: "replica" });
  const asked = await run();
  expect(asked).toContain("patchStatus");
  expect(world.cluster().status?.phase).not.toBe("Ready");
  cache.stop();
});

test("bypasses the cache when a list returns another version of the cluster", async () => {
  const { world, resting, run, cache } = await atRest();
  world.change({ instances: 5 });
  resting.verify(world.kube.all("MySQLCluster"), world.nowMs + 30_000);
  expect(await run()).toContain("patchStatus");
  expect(world.sets()).toHaveLength(5);
  cache.stop();
});

test("treats changed or missing fields as drift, but not additional ones", () => {
  const wanted = { a: 1, list: [{ x: 1 }], none: {}, gone: null };
  expect(holds({ a: 1, b: 2, list: [{ x: 1, y: 2 }] }, wanted)).toBe(true);
  expect(holds({ a: 2, list: [{ x: 1 }] }, wanted)).toBe(false);
  expect(holds({ a: 1, list: [{ x: 1 }, { x: 2 }] }, wanted)).toBe(false);
  expect(holds({ a: 1, list: [{ x: 1 }], gone: 1 }, wanted)).toBe(false);
  expect(holds(undefined, wanted)).toBe(false);
});

test("reapplies an object only when it has drifted", async () => {
  const kube = new FakeKube();
  let nowMs = 0;
  const applier = new Applier(
    kube,
    () => nowMs,
    () => kube.find("Service n/x"),
  );
  const object = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "x", namespace: "n" },
    spec: { a: 1 },
  };
  const count = async () => {
    nowMs += 30_000;
    kube.calls.length = 0;
    await applier.all([object]);
    return kube.calls.length;
  };
  expect(await count()).toBe(1);
  expect(await count()).toBe(0);
  const stored = kube.find<typeof object>("Service n/x")!;
  kube.put({ ...stored, spec: { a: 2 } } as never);
  expect(await count()).toBe(1);
  expect(await count()).toBe(0);
  const turned = { ...object, spec: { a: 2, b: 1 } };
  await applier.all([turned]);
  kube.calls.length = 0;
  const again = { ...turned, spec: { b: 1, a: 2 } };
  await applier.all([again]);
  expect(kube.calls).toEqual([]);
  // Without Porpoise's marker, the previously applied fields are unknown, so the object is applied again.
  kube.put({ ...object, metadata: { ...object.metadata } });
  expect(await count()).toBe(1);
});
