import { expect, test } from "vitest";
import { INITIAL_AGENT_RESTART_BACKOFF, planAgentRestart } from "./backoff";
import { isProcessDying, procStatShowsExit } from "./earlyExitDetection";
import {
  selectBundleToRun,
  recordAgentExit,
  createStableBundleState,
  promoteCanaryBundle,
  recordAgentStart,
  stageCanaryBundle,
} from "./bundles";
import { readSupervisorOptions } from "./options";
import { createLineSplitter } from "./protocol";
import { parseProcessActivity } from "./suspension";
import { DISARMED_WATCHDOG, evaluateLease, armWatchdog, extendWatchdogLease } from "./watchdog";

const getWatchdogRemainingMs = (watchdog, now) => evaluateLease(watchdog, now).recheckAfterMs;

test("I7: the watchdog suspends mysqld when its lease expires, and kills it when that has lasted too long", () => {
  const armed = { armed: true, expiresAt: 1_000, maxSuspendMs: 3_000 };
  expect(evaluateLease(armed, 999)).toEqual({ action: "run", recheckAfterMs: 1 });
  expect(evaluateLease(armed, 1_000)).toEqual({ action: "suspend", recheckAfterMs: 3_000 });
  expect(evaluateLease(armed, 4_000)).toEqual({ action: "kill" });
});

test.each([
  ["S", false],
  ["R", false],
  ["T", true],
  ["Z", true],
])("reads state %s and the CPU time of a process whose name contains parentheses", (state, isStopped) => {
  const stat = `7 (my) sqld) ${state} 1 7 7 0 -1 4194560 900 0 3 0 120 35 0 0 35 15 40 0`;
  expect(parseProcessActivity(stat)).toEqual({ isStopped, ticks: 155 });
});

test("I7: without a time for suspension, the watchdog kills an armed mysqld when its lease expires, and not before", () => {
  const armed = armWatchdog(extendWatchdogLease(DISARMED_WATCHDOG, 1_000, 600), 1_100, 200);
  expect(getWatchdogRemainingMs(armed, 1_100)).toBe(500);
  expect(getWatchdogRemainingMs(armed, 1_599)).toBe(1);
  expect(evaluateLease(armed, 1_600)).toEqual({ action: "kill" });
});

test("a heartbeat extends the lease and never shortens it", () => {
  const armed = armWatchdog(DISARMED_WATCHDOG, 0, 300);
  expect(getWatchdogRemainingMs(extendWatchdogLease(armed, 200, 600), 200)).toBe(600);
  expect(getWatchdogRemainingMs(extendWatchdogLease(armed, 0, 10), 0)).toBe(300);
});

test("arming without a heartbeat grants the grace period, and arming again does not renew it", () => {
  const armed = armWatchdog(DISARMED_WATCHDOG, 1_000, 300);
  expect(getWatchdogRemainingMs(armed, 1_000)).toBe(300);
  expect(getWatchdogRemainingMs(armWatchdog(armed, 1_250, 300), 1_250)).toBe(50);
});

test("a disarmed watchdog never fires, however old the last heartbeat is", () => {
  expect(getWatchdogRemainingMs(DISARMED_WATCHDOG, 1e9)).toBeUndefined();
  expect(getWatchdogRemainingMs(extendWatchdogLease(DISARMED_WATCHDOG, 0, 1), 1e9)).toBeUndefined();
});

test("restarts a crashed agent immediately the first time, then with a backoff of up to 5 s", () => {
  let backOff = INITIAL_AGENT_RESTART_BACKOFF;
  const waits: number[] = [];
  for (let crash = 0; crash < 9; crash += 1) {
    const { waitMs, next } = planAgentRestart(backOff, 50);
    waits.push(waitMs);
    backOff = next;
  }
  expect(waits).toEqual([0, 100, 200, 400, 800, 1_600, 3_200, 5_000, 5_000]);
  expect(planAgentRestart(backOff, 10_000).waitMs).toBe(0);
});

test("reverts to the stable bundle and records why after a canary bundle exits three times", () => {
  // The running agent exits to make way for the canary. That does not count as a failure.
  let bundles = recordAgentExit(
    stageCanaryBundle(recordAgentStart(createStableBundleState("agent.js")), "next.js"),
    "code 0",
  );
  for (const end of [1, 2]) {
    bundles = recordAgentExit(recordAgentStart(bundles), `code ${end}`);
    expect(selectBundleToRun(bundles)).toBe("next.js");
  }
  bundles = recordAgentExit(recordAgentStart(bundles), "code 3");
  expect([selectBundleToRun(bundles), bundles.rejectionReason]).toEqual([
    "agent.js",
    "the new agent exited shortly after starting on all 3 attempts; last exit: code 3",
  ]);
  expect(recordAgentExit(bundles, "SIGTERM")).toBe(bundles);
  expect(stageCanaryBundle(bundles, "other.js").rejectionReason).toBeUndefined();
});

test("a canary bundle that keeps running replaces the stable one", () => {
  const bundles = promoteCanaryBundle(
    recordAgentStart(stageCanaryBundle(createStableBundleState("agent.js"), "next.js")),
  );
  expect(selectBundleToRun(recordAgentExit(bundles, "code 1"))).toBe("agent.js");
  // The running agent was started from the path that the next canary will use.
  const next = stageCanaryBundle(bundles, "next.js");
  expect(recordAgentExit(next, "code 0")).toBe(next);
});

test("reassembles protocol lines from chunks", () => {
  const split = createLineSplitter();
  expect(split('{"a":')).toEqual([]);
  expect(split('1}\n{"b":2}\n{"c"')).toEqual(['{"a":1}', '{"b":2}']);
  expect(split(":3}\n")).toEqual(['{"c":3}']);
});

test("reads the supervisor's options from the environment and rejects malformed values", () => {
  const { args, bundle } = readSupervisorOptions({}, "/porpoise/node", "/porpoise").agent;
  expect([args[0], bundle]).toEqual(["/porpoise/node", "/porpoise/agent.js"]);
  const given = readSupervisorOptions({ PORPOISE_AGENT_COMMAND: '["a","b"]' }, "n", "d").agent;
  expect(given).toEqual({ args: ["a", "b"] });
  expect(() => readSupervisorOptions({ PORPOISE_SHUTDOWN_LIMIT_MS: "5s" }, "n", "d")).toThrow(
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
  expect(procStatShowsExit(stat)).toBe(ending);
});

test("neither a running process nor a missing one is reported as dying", () => {
  expect(isProcessDying(process.pid)).toBe(false);
  expect(isProcessDying(0)).toBe(false);
});
