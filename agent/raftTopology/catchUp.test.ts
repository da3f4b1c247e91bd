import { expect, test } from "vitest";
import { b, c, config, leader, NOW, peer } from "../../test/samples/raft";
import type { Leader, Peer, State } from "../raft/types";
import { catchUpAfter, NO_CATCH_UP } from "./catchUp";
import { phaseSentence } from "./phase";

const health = (lagMs: number, serving = true) => ({ serving, lagMs, address: "10.0.0.3" });
const learner = "x-3.d";

function led(third: Partial<Peer>, role: Partial<Leader> = {}) {
  const peers = {
    [b]: peer(b, { health: health(500) }),
    [c]: peer(c, { health: health(4_000), ...third }),
    [learner]: peer(learner, { health: health(60_000) }),
  };
  return leader({ phase: "open", peers, ...role });
}

const catchUpOf = (state: State, now: number, askedMs: number) =>
  catchUpAfter(NO_CATCH_UP, state, { now, askedMs }).slowed;

/**
 * Returns the instances that writes are throttled for after `seconds` at 1,000 commits per second. The third
 * voter starts to lag at `fromS`.
 */
function unasked(seconds: number, { fromS = 0, change = (state: State) => state } = {}) {
  let catchUp = NO_CATCH_UP;
  for (let ms = 0; ms <= seconds * 1_000; ms += 200) {
    const now = NOW + ms;
    const state = led({ answeredAt: now, ...(ms < fromS * 1_000 && { health: health(0) }) });
    const seen = { ...state, observedAt: now, received: `aaaaaaaa-0000-4000-8000-000000000001:1-${ms + 1}` };
    catchUp = catchUpAfter(catchUp, change(seen), { now, askedMs: undefined });
  }
  return catchUp.slowed?.instances;
}

test("by default, writes are throttled for 30 s after a lagging voter rejoins", () => {
  expect([0.2, 1, 29, 31].map((seconds) => unasked(seconds))).toEqual([
    undefined,
    ["x-2"],
    ["x-2"],
    undefined,
  ]);
});

test("by default, writes are not throttled for a voter that lags later, or with the async topology", () => {
  expect(unasked(40, { fromS: 35 })).toBeUndefined();
  const change = (state: State) => ({
    ...state,
    durable: { ...state.durable, config: { ...config, lossy: true } },
  });
  expect(unasked(5, { change })).toBeUndefined();
});

test("a configured delay throttles writes for a lagging voter, and the primary reports it", () => {
  const catchUp = catchUpOf(led({}), NOW, 20);
  expect(catchUp).toEqual({ delayMs: 20, instances: ["x-2"] });
  expect(phaseSentence(led({}), { catchUp })).toBe(
    "primary in term 7, open for writes; delaying commits by 20 ms so that x-2 can catch up (failover.catchUpDelay)",
  );
});

test.each([
  ["the delay is 0", led({}), 0],
  ["the voter has caught up", led({ health: health(0) }), 20],
  ["the voter's applier has stopped", led({ health: health(4_000, false) }), 20],
  ["the voter is receiving from another leader", led({ receiving: config.term - 1 }), 20],
  ["the voter is unresponsive", led({ answeredAt: NOW - 60_000 }), 20],
  ["the leader is switching over", led({}, { phase: "quiescing" }), 20],
])("writes are not throttled when %s", (_why, state, delayMs) => {
  expect(catchUpOf(state, NOW, delayMs)).toBeUndefined();
});
