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

interface RunnerFixture {
  readonly runner: RaftRunner;
  /** The calls that the ports received, in order. */
  readonly seen: string[];
  readonly timers: { ms: number; fire: () => void; cancelled: boolean }[];
  readonly fatal: unknown[];
  saved(): void;
  now: number;
  /** How long the publisher reports the node proxies to be busy. */
  proxiesBusyMs: number;
}

/** Creates a runner whose core responds to each event with the next entry of `script`. */
function createFixture(
  script: readonly (readonly [Partial<RaftState>, readonly RaftAction[]])[],
  deadlines: (number | undefined)[] = [],
): RunnerFixture {
  const seen: string[] = [];
  const timers: RunnerFixture["timers"] = [];
  const fatal: unknown[] = [];
  const lines = [...script];
  const pending: (() => void)[] = [];
  const mysql = {
    start: (term, verb) => seen.push(`verb ${verb.verb} ${term}`),
    supersede: (term) => seen.push(`supersede ${term}`),
    beat: (until) => seen.push(`beat ${until}`),
    watchdog: (armed) => {
      seen.push(`watchdog ${armed}`);
      return new Promise<void>((resolve) => pending.push(resolve));
    },
  } satisfies Partial<MysqldActionPort>;
  const result: RunnerFixture = {
    seen,
    timers,
    fatal,
    now: 1000,
    proxiesBusyMs: 0,
    saved: () => pending.shift()?.(),
    runner: undefined as never,
  };
  const clock: ClockPort = {
    now: () => result.now,
    chance: () => 0.5,
    after(ms, fire) {
      const timer = { ms, fire, cancelled: false };
      timers.push(timer);
      return () => void (timer.cancelled = true);
    },
  };
  const runner = createRaftRunner(start, {
    core: {
      step: (state, event: RaftEvent) => {
        seen.push(`step ${event.type}`);
        const line = lines.shift();
        if (!line) throw new Error("bug: no line for the event");
        return [{ ...state, ...line[0] }, line[1]];
      },
      getNextTimerDeadline: () => deadlines.shift(),
    },
    store: {
      save: (durable) => {
        seen.push(`save ${durable.term}`);
        return new Promise<void>((resolve) => pending.push(resolve));
      },
    },
    mysql: mysql as unknown as MysqldActionPort,
    peers: { send: (to) => seen.push(`send ${to}`), sendByName: (to) => seen.push(`sendByName ${to}`) },
    publisher: {
      publishPrimary: (term) => seen.push(`publish ${term}`),
      announce: (told) => seen.push(`tell ${told.what}`),
      follow: () => undefined,
      busyMs: () => result.proxiesBusyMs,
    },
    gate: { open: (term) => seen.push(`gate open ${term}`), close: () => seen.push("gate close") },
    clock,
    log: silentLog,
    exit: (clean) => Promise.resolve(void seen.push(`exit ${clean}`)),
    fatal: (error) => fatal.push(error),
  });
  return Object.assign(result, { runner });
}

const flushEventLoop = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test("I3, I4: later messages and events wait until the state is on disk", async () => {
  const { runner, seen, saved } = createFixture([
    [{}, [send("a"), { do: "persist", durable: { ...start.durable, term: 7 } }, send("b")]],
    [{}, [send("c")]],
  ]);
  runner.post({ type: "timer" });
  runner.post({ type: "shutdown" });
  await flushEventLoop();
  expect(seen).toEqual(["step timer", "send a", "save 7"]);
  saved();
  await flushEventLoop();
  expect(seen).toEqual(["step timer", "send a", "save 7", "send b", "step shutdown", "send c"]);
});

test("only a switchover is deferred until the Services can be updated without delay", async () => {
  const made = createFixture([
    [{}, []],
    [{}, []],
  ]);
  const { runner, seen, timers } = made;
  made.proxiesBusyMs = 700;
  runner.post({ type: "transfer", reason: "asked for" });
  runner.post({ type: "timer" });
  await flushEventLoop();
  expect(seen).toEqual(["step timer"]);
  expect(timers.map(({ ms }) => ms)).toEqual([700]);
  timers[0]?.fire();
  await flushEventLoop();
  expect(seen).toEqual(["step timer", "step transfer"]);
});

test("a mysqld action is started in order but not awaited", async () => {
  const { runner, seen } = createFixture([
    [
      {},
      [
        { do: "verb", term: 3, verb: { verb: "stopReceiver" } },
        send("b"),
        { do: "closeGate" },
        { do: "lease", until: 9 },
      ],
    ],
  ]);
  runner.post({ type: "timer" });
  await flushEventLoop();
  expect(seen).toEqual(["step timer", "verb stopReceiver 3", "send b", "gate close", "beat 9"]);
});

test("I7: arming the watchdog is awaited before mysqld opens, but disarming is not awaited", async () => {
  const { runner, seen, saved } = createFixture([
    [
      {},
      [
        { do: "watchdog", armed: true },
        { do: "verb", term: 3, verb: { verb: "open" } },
      ],
    ],
    [{}, [{ do: "watchdog", armed: false }, send("b")]],
  ]);
  runner.post({ type: "timer" });
  await flushEventLoop();
  expect(seen).toEqual(["step timer", "watchdog true"]);
  saved();
  await flushEventLoop();
  expect(seen.slice(2)).toEqual(["verb open 3"]);
  runner.post({ type: "timer" });
  await flushEventLoop();
  expect(seen.slice(3)).toEqual(["step timer", "watchdog false", "send b"]);
});

test("a higher term kills older statements before any action", async () => {
  const { runner, seen } = createFixture([[{ durable: { ...start.durable, term: 4 } }, [send("b")]]]);
  runner.post({ type: "timer" });
  await flushEventLoop();
  expect(seen).toEqual(["step timer", "supersede 4", "send b"]);
});

test("the runner keeps one timer for the next deadline and resets it only when the deadline changes", async () => {
  const w = createFixture(
    [
      [{}, []],
      [{}, []],
      [{}, []],
      [{}, []],
    ],
    [1150, 1150, 1200, undefined],
  );
  w.runner.post({ type: "timer" });
  w.runner.post({ type: "timer" });
  await flushEventLoop();
  expect(w.timers.map(({ ms }) => ms)).toEqual([150]);
  w.now = 1100;
  w.runner.post({ type: "timer" });
  await flushEventLoop();
  expect(w.timers.map(({ ms, cancelled }) => [ms, cancelled])).toEqual([
    [150, true],
    [100, false],
  ]);
  w.now = 1200;
  w.timers[1]?.fire();
  await flushEventLoop();
  expect(w.seen.length).toBe(4);
  expect(w.timers.length).toBe(2);
});

test("publishing opens the gate, and the loop keeps running while mysqld stops", async () => {
  const { runner, seen } = createFixture([
    [
      {},
      [
        { do: "publish", term: 5 },
        { do: "exit", clean: true },
      ],
    ],
    [{}, [send("the leader")]],
  ]);
  runner.post({ type: "timer" });
  await flushEventLoop();
  runner.post({ type: "timer" });
  await flushEventLoop();
  expect(seen.slice(0, 4)).toEqual(["step timer", "gate open 5", "publish 5", "exit true"]);
  expect(seen.slice(4)).toEqual(["step timer", "send the leader"]);
});

test("an exception in the core is fatal and stops all further processing", async () => {
  const { runner, seen, fatal } = createFixture([]);
  runner.post({ type: "timer" });
  await flushEventLoop();
  runner.post({ type: "timer" });
  await flushEventLoop();
  expect(fatal).toHaveLength(1);
  expect(seen).toEqual(["step timer"]);
});

test("the history records the duration of each election phase and the previous primary", async () => {
  const leader = (phase: string): Partial<RaftState> =>
    ({
      role: { role: "leader", phase, peers: {}, cause: "leader-silent", reason: "the leader was silent" },
    }) as unknown as Partial<RaftState>;
  const follower = {
    role: { role: "follower", leader: "shop-1.bbbb", answeredAt: 900, follow: "done", heard: { open: true } },
  } as Partial<RaftState>;
  const candidate = {
    role: { role: "preCandidate", term: 1, votes: [], transfer: 0, cause: "leader-silent", since: 0 },
  } as Partial<RaftState>;
  const w = createFixture([
    [follower, []],
    [candidate, []],
    [leader("draining"), []],
    [leader("opening"), []],
    [leader("open"), []],
  ]);
  for (const now of [1000, 1700, 1710, 1750, 1800]) {
    w.now = now;
    w.runner.post({ type: "timer" });
    await flushEventLoop();
  }
  const { lastFailover, outageMs, electionsStarted, electionsWon } = w.runner.history();
  expect(lastFailover).toMatchObject({ from: "shop-1.bbbb", to: "shop-0.aaaa", reason: "leader-silent" });
  expect(lastFailover?.phasesMs).toEqual({ preCandidate: 10, draining: 40, opening: 50, total: 100 });
  expect({ outageMs, electionsStarted, electionsWon }).toEqual({
    outageMs: 900,
    electionsStarted: 1,
    electionsWon: 1,
  });
});
