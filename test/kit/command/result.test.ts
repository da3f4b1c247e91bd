import { expect, test } from "vitest";
import { describeHostMachine, summariseMeasurements } from "./result";
import { createSeededRandom } from "../random";

test("summarises measurements in one rounded row, or in no row if there are none", () => {
  expect(summariseMeasurements("mysqld-sigkill", "ms", [900, 800.00049])).toEqual([
    { row: "mysqld-sigkill", unit: "ms", n: 2, p50: 800, p95: 900, p99: 900, max: 900 },
  ]);
  expect(summariseMeasurements("node-lost", "ms", [])).toEqual([]);
});

test("the machine's description is one line", () => {
  expect(describeHostMachine()).toMatch(/^\d+ x .+, \d+ GiB, Linux \S+, Node v\d+\.\d+\.\d+$/);
});

test("createSeededRandom repeats its sequence only for the same seed", () => {
  const draw = (seed: number) => Array.from({ length: 5 }, createSeededRandom(seed));
  expect(draw(7)).toEqual(draw(7));
  expect(draw(7)).not.toEqual(draw(8));
  for (const value of draw(7)) expect(value >= 0 && value < 1).toBe(true);
});
