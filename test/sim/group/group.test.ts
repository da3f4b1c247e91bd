/** Tests the agents' Group Replication decisions under random faults. `GROUP_SEEDS=n` runs more seeds. */
import { expect, test } from "vitest";
import { random, type Random } from "../../../testkit/random";
import { TICK_MS, World } from "./world";

const SEEDS = Number(process.env["GROUP_SEEDS"] ?? 60);

function run(world: World, ms: number, each: () => void = () => undefined): void {
  for (let passed = 0; passed < ms; passed += TICK_MS) {
    each();
    world.tick();
  }
}

const whole = (world: World): boolean =>
  world.nodes.every((node) => world.standingOf(node) === "in") && world.primary() !== undefined;

/** Injects about one fault every two seconds. */
function fault(world: World, chance: Random): void {
  const node = world.nodes[Math.floor(chance() * world.nodes.length)];
  const what = chance();
  if (!node || what > 0.12) return;
  if (what < 0.03) world.kill(node);
  else if (what < 0.07) world.start(node);
  else if (what < 0.08) for (const one of world.nodes) world.kill(one);
  else if (what < 0.09) world.cut = new Set([node]);
  else if (what < 0.11) world.cut.clear();
  else world.write(true);
}

function story(seed: number, size: number): World {
  const chance = random(seed);
  const world = new World(size, chance);
  run(world, 10_000);
  expect(whole(world)).toBe(true);
  run(world, 90_000, () => {
    fault(world, chance);
    world.write();
  });
  world.cut.clear();
  for (const node of world.nodes) if (!node.isUp) world.start(node);
  run(world, 40_000, () => world.write());
  return world;
}

test.each([3, 5])(
  "a group of %i members recovers from random faults without losing an acknowledged row",
  (size) => {
    let foundings = 0;
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const world = story(seed, size);
      const orders = world.nodes.map(
        (node) => `${node.id} ${world.standingOf(node)} ${JSON.stringify(node.order)}`,
      );
      expect(whole(world), `seed ${seed}: ${orders.join("; ")}`).toBe(true);
      const primary = world.primary();
      const held = new Set([...(primary?.disk ?? []), ...(primary?.memory ?? [])]);
      expect(
        [...world.acknowledged].filter((n) => !held.has(n)),
        `seed ${seed}`,
      ).toEqual([]);
      foundings += world.foundings.length;
    }
    // The faults must be hard enough to matter.
    expect(foundings).toBeGreaterThan(2 * SEEDS);
  },
);
