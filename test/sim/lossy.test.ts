/** `topology: async` (protocol.md, Asynchronous clusters): what is lost is named, and no planned change loses any. */
import { describe, expect, test } from "vitest";
import { healthyCluster, newLeader } from "./healthyCluster";
import { runSchedule, settle, shrink, transcript } from "./schedule";
import type { Simulation } from "./simulation";

const SEEDS = 60;

describe("under faults only named transactions are lost, and the cluster comes to rest", () => {
  test.each([
    ["three", { voters: 3, spares: 1 }, 0],
    ["three that wait for a dead primary", { voters: 3 }, 3_000],
    ["five", { voters: 5 }, 0],
    ["two and a witness", { voters: 2, witness: true }, 0],
  ] as const)("%s", (_, shape, waitMs) => {
    const options = { shape, lossy: { waitMs } };
    let [lost, acknowledged] = [0, 0];
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const verdict = runSchedule(seed, options);
      lost += verdict.lost;
      acknowledged += verdict.acknowledged;
      if (verdict.failure === undefined) continue;
      const least = shrink(verdict, options);
      expect.fail(`seed ${seed}: ${verdict.failure}\n${transcript(least, options, 80)}`);
    }
    // Something was at stake, and little of it.
    expect(lost).toBeGreaterThan(0);
    expect(lost / acknowledged).toBeLessThan(0.05);
  });
});

const lossy = { waitMs: 0 };
const isOpenAs = (sim: Simulation, wanted: boolean) => (): boolean =>
  sim.whyUnsettled() === undefined && (sim.openLeader()?.durable.config?.lossy === true) === wanted;

describe.each([1, 2, 3, 4, 5, 6, 7, 8])("seed %i", (seed) => {
  test("a planned hand-over loses nothing", () => {
    const { sim, leader } = healthyCluster({ seed, lossy });
    leader.post({ type: "transfer", reason: "asked for" });
    sim.runUntil("another opens", 5_000, newLeader(sim, leader));
    settle(sim);
    expect(sim.judge.lost).toBe(0);
  });

  test("with no replica that has everything it is given up, and the same member goes on", () => {
    const { sim, leader, followers } = healthyCluster({ seed, lossy });
    // They hear the leader, and receive nothing from its mysqld.
    for (const { name } of followers) leader.mysqld.exclude(name);
    sim.run(300);
    const { term } = leader.durable;
    leader.post({ type: "transfer", reason: "asked for" });
    sim.runUntil("it opens again", 5_000, () => sim.openLeader() === leader && leader.durable.term > term);
    settle(sim);
    expect(sim.judge.lost).toBe(0);
  });

  test("commits wait again under writers once the spec says so, and are held from then on", () => {
    const { sim } = healthyCluster({ seed, lossy });
    const { term } = sim.judge.newest;
    sim.controller.lossy = undefined;
    sim.runUntil("they wait", 5_000, isOpenAs(sim, false));
    sim.run(500);
    expect(sim.judge.acknowledged.at(-1)?.isLossy).toBe(false);
    sim.controller.lossy = lossy;
    sim.runUntil("they do not", 5_000, isOpenAs(sim, true));
    sim.run(500);
    expect(sim.judge.acknowledged.at(-1)?.isLossy).toBe(true);
    expect(sim.judge.newest.term).toBe(term);
    settle(sim);
  });
});
