/** The rules for local statements that the simulation (test/sim/scenarios.repair.ts) does not observe. */
import { expect, test } from "vitest";
import { SAMPLE_NOW_MS, sampleRaftState } from "../../../test/samples/raft";
import { step } from "./step";

const UUID = "00000000-0000-4000-8000-000000000001";
const gtids = `${UUID}:1`;
const observed = { type: "observed", received: gtids, health: { serving: false, lagMs: 0, address: "" } };
const apply = (state, event, afterMs = 0) => step(state, event, { now: SAMPLE_NOW_MS + afterMs, random: 0 });
const reads = ([, actions]) => actions.some((one) => one.mysqldAction?.name === "classify");

test("a quarantined member reads its transaction again after a read error, and is then released", () => {
  const first = apply(
    sampleRaftState({ durable: { errantGtids: gtids }, state: { serverUuid: UUID } }),
    observed,
  );
  expect(reads(first)).toBe(true);
  const [unread] = apply(first[0], { type: "classified", term: 1, gtids, harmless: "" });
  expect(unread.durable.errantGtids).toBe(gtids);
  expect(reads(apply(unread, observed, 200))).toBe(false);
  const second = apply(unread, observed, 10_000);
  expect(reads(second)).toBe(true);
  const [released] = apply(second[0], { type: "classified", term: 1, gtids, harmless: gtids }, 10_000);
  expect(released.durable.errantGtids).toBe("");
});

test("I1: a member whose GTIDs were reset abstains until it is cloned, even without a leader", () => {
  const [, actions] = apply(sampleRaftState({}), { type: "gtidsReset" });
  expect(actions).toMatchObject([{ do: "persist", durable: { abstain: true, cloning: true } }]);
});

test("the polls of an idle follower are not stalls, even with the shortest election timeout", () => {
  let state = sampleRaftState({});
  state = { ...state, tuning: { ...state.tuning, leaseMs: 199 } };
  for (let ms = 0; ms < 10_000; ms += 400) [state] = apply(state, observed, ms);
  expect(state.stalls).toBeUndefined();
});
