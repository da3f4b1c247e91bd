/** The rules for corrupt members that the simulation (test/sim/corruption.test.ts) does not observe. */
import { expect, test } from "vitest";
import {
  MEMBER_A,
  MEMBER_B,
  MEMBER_C,
  SAMPLE_NOW_MS,
  THREE_VOTER_CONFIG,
  sampleFollowerRole,
  sampleHeartbeat,
  sampleLeaderState,
  samplePeerState,
  sampleRaftState,
} from "../../../test/samples/raft";
import { applyEvent } from "../../../test/samples/raftSteps";
import { selectRaftSwitchoverTarget } from "../loop/switchoverTarget";

test.each([
  ["a voter uses an intact leader", { donor: MEMBER_B }, true, undefined],
  [
    "a voter uses a corrupt leader that cannot open without it",
    { donor: MEMBER_B, isCorrupt: true, open: false },
    true,
    undefined,
  ],
  ["a voter keeps its data while a corrupt leader is open", { donor: MEMBER_B, isCorrupt: true }, true, true],
  ["a voter does not fall back to a corrupt leader", { donor: MEMBER_C, isCorrupt: true }, true, true],
  ["a new member never uses a corrupt leader", { donor: MEMBER_B, isCorrupt: true }, false, true],
])("for a clone, %s", (_, heartbeat, isVoter, avoidsLeader) => {
  const role = sampleFollowerRole(MEMBER_B, {
    lastHeartbeat: sampleHeartbeat({ from: MEMBER_B, ...heartbeat }),
  });
  const config = { ...THREE_VOTER_CONFIG, ...(!isVoter && { voters: [MEMBER_B, MEMBER_C] }) };
  const state = sampleRaftState({ durable: { config }, state: { role } });
  const [, actions] = applyEvent(state, { type: "rebuild" });
  const clones = actions.flatMap((one) =>
    one.do === "mysqld" && one.mysqldAction.name === "clone" ? one.mysqldAction : [],
  );
  expect(clones.map((clone) => clone.avoidsLeader)).toEqual([avoidsLeader]);
});

test("a corrupt replica reports that it serves no reads, even before mysqld has closed", () => {
  const health = { serving: true, lagMs: 0, address: "" };
  const state = sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B), health } });
  const [corrupt] = applyEvent(state, { type: "corruption", isCorrupt: true });
  const [observed] = applyEvent(corrupt, { type: "observed", received: state.received, health });
  expect([corrupt.health.serving, observed.health.serving]).toEqual([false, false]);
});

test("a corrupt sole voter stands without delay", () => {
  const state = sampleRaftState({
    durable: { config: { ...THREE_VOTER_CONFIG, voters: [MEMBER_A], k: 0 } },
    state: { isCorrupt: true, deadlines: { election: SAMPLE_NOW_MS } },
  });
  expect(applyEvent(state, { type: "timer" })[0].role.role).toBe("preCandidate");
});

test("there is no switchover target if all replicas are corrupt", () => {
  const peers = Object.fromEntries(
    [MEMBER_B, MEMBER_C].map((id) => [id, samplePeerState(id, { isCorrupt: true })]),
  );
  expect(selectRaftSwitchoverTarget(sampleLeaderState({ peers }), undefined, SAMPLE_NOW_MS)).toEqual({
    reason: "x-1 has corrupt data; x-2 has corrupt data",
  });
});
