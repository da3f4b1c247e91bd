/** In a drain the leader serves on while the nodes' proxies may lag, and no longer once a client has come. */
import { expect, test } from "vitest";
import { healthyCluster, newLeader } from "./healthyCluster";
import { healAndSettle } from "./scenarios";

function ending(inDrain: boolean) {
  const { sim, leader, f1, f2 } = healthyCluster();
  const { term } = leader.durable;
  sim.run(300);
  leader.shutdown(5_000, inDrain);
  const handsOverWithin = (ms: number) => sim.reaches(ms, () => leader.durable.term > term);
  return { sim, leader, others: [f1, f2], handsOverWithin };
}

test("a pod that is only deleted waits for nobody", () => {
  expect(ending(false).handsOverWithin(500)).toBe(true);
});

test.each([true, false])("a drained leader commits until a client comes (%s), or for a second", (comes) => {
  const { sim, leader, others, handsOverWithin } = ending(true);
  expect(handsOverWithin(800)).toBe(false);
  const outcomes: string[] = [];
  leader.mysqld.write("client", (outcome) => outcomes.push(outcome));
  expect(handsOverWithin(100)).toBe(false);
  expect(outcomes).toEqual(["ok"]);
  if (comes) for (const one of others) one.post({ type: "clientCame" });
  expect(handsOverWithin(comes ? 100 : 600)).toBe(true);
  sim.runUntil("another opens", 300, newLeader(sim, leader));
  healAndSettle(sim);
});
