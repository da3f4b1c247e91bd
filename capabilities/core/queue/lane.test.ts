/** A namespace with many clusters or unresponsive agents must not delay other namespaces. */
import { expect, test } from "vitest";
import { FairQueueLane } from "./lane";
import { WorkQueue } from "./queue";

const settle = () => new Promise<void>((resolve) => setImmediate(resolve));

function queue(maxConcurrent: number, maxPerNamespace?: number) {
  const ran: string[] = [];
  const ends: (() => void)[] = [];
  const run = (key: string) =>
    new Promise<undefined>((end) => {
      ran.push(key);
      ends.push(() => end(undefined));
    });
  const options = {
    maxConcurrent,
    baseBackoffMs: 1_000,
    maxBackoffMs: 5_000,
    ...(maxPerNamespace !== undefined && { maxPerNamespace }),
  };
  const subject = new WorkQueue({ run, onFailure: () => undefined }, options);
  const next = async () => {
    ends.shift()?.();
    await settle();
  };
  return { subject, ran, next };
}

test("alternates between namespaces, however many keys one of them has", async () => {
  const { subject, ran, next } = queue(1);
  for (let i = 0; i < 1_000; i++) subject.add(`sales/c${i}`);
  subject.add("retail/shop");
  expect(subject.depth).toBe(1_000);
  for (let i = 0; i < 3; i++) await next();
  expect(ran).toEqual(["sales/c0", "sales/c1", "retail/shop", "sales/c2"]);
});

test("keeps a worker free for other namespaces", async () => {
  const { subject, ran, next } = queue(4, 3);
  for (let i = 0; i < 10; i++) subject.add(`sales/c${i}`, i % 2 === 0 ? "change" : "routine");
  await settle();
  expect(ran).toHaveLength(3);
  subject.add("retail/shop", "routine");
  await settle();
  expect(ran.at(-1)).toBe("retail/shop");
  await next();
  expect(ran).toHaveLength(5);
});

test("finds the oldest key across namespaces", () => {
  const lane = new FairQueueLane();
  expect(lane.oldestAddedAtMs).toBeUndefined();
  lane.add("a/1", 7);
  lane.add("b/1", 5);
  lane.add("a/2", 9);
  expect([lane.size, lane.oldestAddedAtMs, lane.addedAtMs("a/2")]).toEqual([3, 5, 9]);
  lane.delete("b/1");
  expect([lane.size, lane.oldestAddedAtMs, lane.addedAtMs("b/1")]).toEqual([2, 7, undefined]);
});
