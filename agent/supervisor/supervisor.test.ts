import { expect, test } from "vitest";
import { FIRST, onAgentExit } from "./backoff";
import { isDying, isEnding } from "./dying";
import { bundleToRun, onEnd, onlyProven, onProven, onStart, onTrial } from "./bundles";
import { readOptions } from "./options";
import { lineSplitter } from "./protocol";
import { DISARMED, msLeft, onArm, onBeat } from "./watchdog";

test("I7: the watchdog kills an armed mysqld when its lease expires, and not before", () => {
  const armed = onArm(onBeat(DISARMED, 1_000, 600), 1_100, 200);
  expect(msLeft(armed, 1_100)).toBe(500);
  expect(msLeft(armed, 1_599)).toBe(1);
  expect(msLeft(armed, 1_600)).toBe(0);
  expect(msLeft(armed, 9_999)).toBe(0);
});

test("a heartbeat extends the lease and never shortens it", () => {
  const armed = onArm(DISARMED, 0, 300);
  expect(msLeft(onBeat(armed, 200, 600), 200)).toBe(600);
  expect(msLeft(onBeat(armed, 0, 10), 0)).toBe(300);
});

test("arming without a heartbeat grants the grace period, and arming again does not renew it", () => {
  const armed = onArm(DISARMED, 1_000, 300);
  expect(msLeft(armed, 1_000)).toBe(300);
  expect(msLeft(onArm(armed, 1_250, 300), 1_250)).toBe(50);
});

test("a disarmed watchdog never fires, however old the last heartbeat is", () => {
  expect(msLeft(DISARMED, 1e9)).toBeUndefined();
  expect(msLeft(onBeat(DISARMED, 0, 1), 1e9)).toBeUndefined();
});

test("restarts a crashed agent immediately the first time, then with a backoff of up to 5 s", () => {
  let backOff = FIRST;
  const waits: number[] = [];
  for (let crash = 0; crash < 9; crash += 1) {
    const { waitMs, next } = onAgentExit(backOff, 50);
    waits.push(waitMs);
    backOff = next;
  }
  expect(waits).toEqual([0, 100, 200, 400, 800, 1_600, 3_200, 5_000, 5_000]);
  expect(onAgentExit(backOff, 10_000).waitMs).toBe(0);
});

test("reverts to the stable bundle and records why after a canary bundle exits three times", () => {
  // The running agent exits to make way for the canary. That does not count as a failure.
  let bundles = onEnd(onTrial(onStart(onlyProven("agent.js")), "next.js"), "code 0");
  for (const end of [1, 2]) {
    bundles = onEnd(onStart(bundles), `code ${end}`);
    expect(bundleToRun(bundles)).toBe("next.js");
  }
  bundles = onEnd(onStart(bundles), "code 3");
  expect([bundleToRun(bundles), bundles.refused]).toEqual([
    "agent.js",
    "the new agent exited shortly after starting on all 3 attempts; last exit: code 3",
  ]);
  expect(onEnd(bundles, "SIGTERM")).toBe(bundles);
  expect(onTrial(bundles, "other.js").refused).toBeUndefined();
});

test("a canary bundle that keeps running replaces the stable one", () => {
  const bundles = onProven(onStart(onTrial(onlyProven("agent.js"), "next.js")));
  expect(bundleToRun(onEnd(bundles, "code 1"))).toBe("agent.js");
  // The running agent was started from the path that the next canary will use.
  const next = onTrial(bundles, "next.js");
  expect(onEnd(next, "code 0")).toBe(next);
});

test("reassembles protocol lines from chunks", () => {
  const split = lineSplitter();
  expect(split('{"a":')).toEqual([]);
  expect(split('1}\n{"b":2}\n{"c"')).toEqual(['{"a":1}', '{"b":2}']);
  expect(split(":3}\n")).toEqual(['{"c":3}']);
});

test("reads the supervisor's options from the environment and rejects malformed values", () => {
  const { words, bundle } = readOptions({}, "/porpoise/node", "/porpoise").agent;
  expect([words[0], bundle]).toEqual(["/porpoise/node", "/porpoise/agent.js"]);
  const given = readOptions({ PORPOISE_AGENT_COMMAND: '["a","b"]' }, "n", "d").agent;
  expect(given).toEqual({ words: ["a", "b"] });
  expect(() => readOptions({ PORPOISE_SHUTDOWN_LIMIT_MS: "5s" }, "n", "d")).toThrow(
    /PORPOISE_SHUTDOWN_LIMIT_MS/,
  );
});

test.each([
  ["reports a zombie", "7 (mysqld) Z 1 7 7 0 -1 4194304 0", true],
  ["reports a main thread that is freeing the memory", "7 (mysqld) R 1 7 7 0 -1 4194308 0", true],
  ["ignores a running process", "7 (mysqld) S 1 7 7 0 -1 4194304 0", false],
  ["ignores a running process with parentheses in its name", "7 (a) Z (b) S 1 7 7 0 -1 4194304 0", false],
  ["ignores an empty stat file", "", false],
])("early exit detection %s", (_what, stat, ending) => {
  expect(isEnding(stat)).toBe(ending);
});

test("neither a running process nor a missing one is reported as dying", () => {
  expect(isDying(process.pid)).toBe(false);
  expect(isDying(0)).toBe(false);
});
