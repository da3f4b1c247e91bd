import { expect, test } from "vitest";
import { sumMetricSamples } from "./prometheusText";
import { scheduleThroughputRound, computeThroughputRatios, type ThroughputSample } from "./rounds";

const TEXT = `# HELP calls_total what
# TYPE calls_total counter
calls_total{verb="GET",path="/a,b"} 3
calls_total{verb="WATCH",path="x"} 100
calls_total{verb="PUT",path="a\\"b"} 2.5
calls_total_more{verb="GET"} 50
other 7
`;

test("sums the samples of a counter whose labels match", () => {
  expect(sumMetricSamples(TEXT, "calls_total", ({ verb }) => verb !== "WATCH")).toBe(5.5);
  expect(sumMetricSamples(TEXT, "other", () => true)).toBe(7);
  expect(sumMetricSamples(TEXT, "absent", () => true)).toBe(0);
});

test("a round runs every setup once per writer count, and rotates which setup goes first", () => {
  expect(scheduleThroughputRound(["a", "b", "c"], [1, 8], 1)).toEqual([
    ["b", 1],
    ["c", 1],
    ["a", 1],
    ["b", 8],
    ["c", 8],
    ["a", 8],
  ]);
});

const listConsecutivePairs = (setups: string[], rounds: number): string[] =>
  Array.from({ length: rounds }, (_, round) => {
    const turns = scheduleThroughputRound(setups, [8], round).map(([setupName]) => setupName);
    return turns.slice(1).map((setupName, at) => `${turns[at]}${setupName}`);
  }).flat();

test("each of four setups follows every other setup once in four rounds", () => {
  const pairs = listConsecutivePairs(["a", "b", "c", "d"], 4);
  expect(pairs.sort().join(" ")).toBe("ab ac ad ba bc bd ca cb cd da db dc");
});

test.each(["abcd", "abcde"])("each of the setups %s follows every other setup equally often", (names) => {
  const setups = names.split("");
  const pairs = listConsecutivePairs(setups, 2 * setups.length);
  const all = setups.flatMap((first) => setups.filter((next) => next !== first).map((next) => first + next));
  expect(pairs.sort()).toEqual([...all, ...all].sort());
});

test("throughput ratios compare samples from the same round", () => {
  const sample = (setupName: string, round: number, commitsPerSecond: number): ThroughputSample => ({
    setupName,
    writers: 8,
    round,
    commitsPerSecond,
    p50Ms: 1,
    p99Ms: 2,
    untilIdleMs: 500,
  });
  const samples = [
    sample("alone", 0, 100),
    sample("porpoise", 0, 80),
    sample("alone", 1, 50),
    sample("porpoise", 1, 45),
    sample("porpoise", 2, 9),
  ];
  expect(computeThroughputRatios(samples, ["porpoise", "alone"], 8)).toEqual([0.8, 0.9]);
});
