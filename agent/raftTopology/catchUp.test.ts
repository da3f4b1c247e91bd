import { expect, test } from "vitest";
import { b, c, config, leader, NOW, peer } from "../../test/samples/raft";
import type { Leader, Peer } from "../raft/types";
import { catchUpOf } from "./catchUp";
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

test("writers are slowed for a voter that is behind, and the primary says so", () => {
  const catchUp = catchUpOf(led({}), NOW, 20);
  expect(catchUp).toEqual({ delayMs: 20, instances: ["x-2"] });
  expect(phaseSentence(led({}), { catchUp })).toBe(
    "primary of term 7, open for writes; commits take 20 ms longer for x-2 to catch up (failover.catchUpDelay)",
  );
});

test.each([
  ["nobody has asked for it", led({}), undefined],
  ["it has caught up", led({ health: health(0) }), 20],
  ["its applier stands still", led({ health: health(4_000, false) }), 20],
  ["it receives from another", led({ receiving: config.term - 1 }), 20],
  ["it is silent", led({ answeredAt: NOW - 60_000 }), 20],
  ["the leader hands over", led({}, { phase: "quiescing" }), 20],
])("not where %s", (_why, state, delayMs) => {
  expect(catchUpOf(state, NOW, delayMs)).toBeUndefined();
});
