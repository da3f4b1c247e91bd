import { expect, test } from "vitest";
import type { MysqldActionPort } from "../mysqld/port";
import type { ClockPort } from "./ports";
import { silentLog } from "../../runtime/log";
import { createRaftRunner, type RaftRunner } from "./runner";
import { createDurableRaftState, createInitialRaftState, computeElectionTuning } from "../core";
import type { RaftAction, RaftEvent, RaftState } from "../core/types";

const tuning = computeElectionTuning({ heartbeatMs: 150, electionTimeoutMs: 1000 }, true);
const start: RaftState = createInitialRaftState(createDurableRaftState("shop-0.aaaa"), tuning);
const hello = { type: "hello", clusterId: "", from: "shop-0.aaaa", empty: true, dataless: false } as const;
const send = (to: string): RaftAction => ({ do: "send", to, message: hello });
const NO_CHANGE = [{}, []] as const;

interface RunnerFixture {
  readonly runner: RaftRunner;
  readonly calls: string[];
  readonly timers: { ms: number; fire: () => void; cancelled: boolean }[];
  readonly fatalErrors: unknown[];
  finishSave(): void;
  now: number;
  /** How long the publisher reports the node proxies to be busy. */
  proxiesBusyMs: number;
}

/** Creates a runner whose core responds to each event with the next entry of `script`. */
function createFixture(
  script: readonly (readonly [Partial<RaftState>, readonly RaftAction[]])[],
  deadlines: (number | undefined)[] = [],
): RunnerFixture {
  const calls: string[] = [];
  const timers: RunnerFixture["timers"] = [];
  const fatalErrors: unknown[] = [];
  const lines = [...script];
  const pending: (() => void)[] = [];
  const mysql = {
    start: (term, action) => calls.push(`verb ${action.name} ${term}`),
    supersede: (term) => calls.push(`supersede ${term}`),
    suspend: () => calls.push("suspend"),
    renewLease: (until) => calls.push(`beat ${until}`),
    setWatchdogArmed: (armed) => {
      calls.push(`watchdog ${armed}`);
      return new Promise<void>((resolve) => pending.push(resolve));
    },
  } satisfies Partial<MysqldActionPort>;
  const result: RunnerFixture = {
    calls,
    timers,
    fatalErrors,
    now: 1000,
    proxiesBusyMs: 0,
    finishSave: () => pending.shift()?.(),
    runner: undefined as never,
  };
  const clock: ClockPort = {
    now: () => result.now,
    random: () => 0.5,
    runAfter(ms, fire) {
      const timer = { ms, fire, cancelled: false };
      timers.push(timer);
      return () => void (timer.cancelled = true);
    },
  };
  const runner = createRaftRunner(start, {
    core: {
      step: (state, event: RaftEvent) => {
        calls.push(`step ${event.type}`);
        const line = lines.shift();
        if (!line) throw new Error("bug: no line for the event");
        return [{ ...state, ...line[0] }, line[1]];
      },
      getNextTimerDeadline: () => deadlines.shift(),
    },
    store: {
      save: (durable) => {
        calls.push(`save ${durable.term}`);
        return new Promise<void>((resolve) => pending.push(resolve));
      },
    },
    mysql,
    peers: {
      send: (to) => calls.push(`send ${to}`),
      sendByName: (to) => calls.push(`sendByName ${to}`),
      probe: () => Promise.resolve("unreachable"),
    },
    publisher: {
      publishPrimary: (term) => calls.push(`publish ${term}`),
      publishBeforeSwitchover: (term) => calls.push(`publish ahead ${term}`),
      announce: (event) => calls.push(`tell ${event.type}`),
      onMemberChange: () => undefined,
      getProxyDelayMs: () => result.proxiesBusyMs,
    },
    gate: { open: (term) => calls.push(`gate open ${term}`), close: () => calls.push("gate close") },
    clock,
    log: silentLog,
    exit: (clean) => Promise.resolve(void calls.push(`exit ${clean}`)),
    onFatalError: (error) => fatalErrors.push(error),
  });
  return Object.assign(result, { runner });
}

const flushEventLoop = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

function tick(runner: RaftRunner): Promise<void> {
  runner.post({ type: "timer" });
  return flushEventLoop();
}

test("I3, I4: later messages and events wait until the state is on disk", async () => {
  const { runner, calls, finishSave } = createFixture([
    [{}, [send("a"), { do: "persist", durable: { ...start.durable, term: 7 } }, send("b")]],
    [{}, [send("c")]],
  ]);
  runner.post({ type: "timer" });
  runner.post({ type: "shutdown" });
  await flushEventLoop();
  expect(calls).toEqual(["step timer", "send a", "save 7"]);
  finishSave();
  await flushEventLoop();
  expect(calls).toEqual(["step timer", "send a", "save 7", "send b", "step shutdown", "send c"]);
});

test("only a switchover is deferred until the Services can be updated without delay", async () => {
  const fixture = createFixture([NO_CHANGE, NO_CHANGE]);
  const { runner, calls, timers } = fixture;
  fixture.proxiesBusyMs = 700;
  runner.post({ type: "transfer", reason: "asked for" });
  await tick(runner);
  expect(calls).toEqual(["step timer"]);
  expect(timers.map(({ ms }) => ms)).toEqual([700]);
  timers[0]?.fire();
  await flushEventLoop();
  expect(calls).toEqual(["step timer", "step transfer"]);
});

test("a mysqld action is started in order but not awaited", async () => {
  const stop: RaftAction = { do: "mysqld", term: 3, mysqldAction: { name: "stopReceiver" } };
  const { runner, calls } = createFixture([
    [{}, [stop, send("b"), { do: "closeGate" }, { do: "lease", until: 9 }]],
  ]);
  await tick(runner);
  expect(calls).toEqual(["step timer", "verb stopReceiver 3", "send b", "gate close", "beat 9"]);
});

test("I7: arming the watchdog is awaited before mysqld opens, but disarming is not awaited", async () => {
  const open: RaftAction = { do: "mysqld", term: 3, mysqldAction: { name: "open" } };
  const { runner, calls, finishSave } = createFixture([
    [{}, [{ do: "watchdog", armed: true }, open]],
    [{}, [{ do: "watchdog", armed: false }, send("b")]],
  ]);
  await tick(runner);
  expect(calls).toEqual(["step timer", "watchdog true"]);
  finishSave();
  await flushEventLoop();
  expect(calls.slice(2)).toEqual(["verb open 3"]);
  await tick(runner);
  expect(calls.slice(3)).toEqual(["step timer", "watchdog false", "send b"]);
});

test("a higher term kills older statements before any action", async () => {
  const { runner, calls } = createFixture([[{ durable: { ...start.durable, term: 4 } }, [send("b")]]]);
  await tick(runner);
  expect(calls).toEqual(["step timer", "supersede 4", "send b"]);
});

test("the runner keeps one timer for the next deadline and resets it only when the deadline changes", async () => {
  const harness = createFixture([NO_CHANGE, NO_CHANGE, NO_CHANGE, NO_CHANGE], [1150, 1150, 1200, undefined]);
  harness.runner.post({ type: "timer" });
  await tick(harness.runner);
  expect(harness.timers.map(({ ms }) => ms)).toEqual([150]);
  harness.now = 1100;
  await tick(harness.runner);
  expect(harness.timers.map(({ ms, cancelled }) => [ms, cancelled])).toEqual([
    [150, true],
    [100, false],
  ]);
  harness.now = 1200;
  harness.timers[1]?.fire();
  await flushEventLoop();
  expect(harness.calls.length).toBe(4);
  expect(harness.timers.length).toBe(2);
});

test("publishing opens the gate, and the loop keeps running while mysqld stops", async () => {
  const exit: RaftAction = { do: "exit", clean: true };
  const { runner, calls } = createFixture([
    [{}, [{ do: "publish", term: 5 }, exit]],
    [{}, [send("the leader")]],
  ]);
  await tick(runner);
  await tick(runner);
  expect(calls.slice(0, 4)).toEqual(["step timer", "gate open 5", "publish 5", "exit true"]);
  expect(calls.slice(4)).toEqual(["step timer", "send the leader"]);
});

test("an exception in the core is fatal and stops all further processing", async () => {
  const { runner, calls, fatalErrors } = createFixture([]);
  await tick(runner);
  await tick(runner);
  expect(fatalErrors).toHaveLength(1);
  expect(calls).toEqual(["step timer"]);
});

test("the history records the duration of each election phase and the previous primary", async () => {
  const leader = (phase: string): Partial<RaftState> =>
    ({
      role: { role: "leader", phase, peers: {}, cause: "leader-silent", reason: "the leader was silent" },
    }) as unknown as Partial<RaftState>;
  const follower = {
    role: {
      role: "follower",
      leader: "shop-1.bbbb",
      lastReplyAt: 900,
      followStatus: "done",
      lastHeartbeat: { open: true },
    },
  } as Partial<RaftState>;
  const candidate = {
    role: { role: "preCandidate", term: 1, votes: [], transferTerm: 0, cause: "leader-silent", startedAt: 0 },
  } as Partial<RaftState>;
  const harness = createFixture([
    [follower, []],
    [candidate, []],
    [leader("draining"), []],
    [leader("opening"), []],
    [leader("open"), []],
  ]);
  for (const now of [1000, 1700, 1710, 1750, 1800]) {
    harness.now = now;
    await tick(harness.runner);
  }
  const { lastFailover, outageMs, electionsStarted, electionsWon } = harness.runner.history();
  expect(lastFailover).toMatchObject({ from: "shop-1.bbbb", to: "shop-0.aaaa", reason: "leader-silent" });
  expect(lastFailover?.phasesMs).toEqual({ preCandidate: 10, draining: 40, opening: 50, total: 100 });
  expect({ outageMs, electionsStarted, electionsWon }).toEqual({
    outageMs: 900,
    electionsStarted: 1,
    electionsWon: 1,
  });
});
