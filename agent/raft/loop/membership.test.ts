/** Tests the choice of a switchover target and the leader's report about its peers. */
import { describe, expect, test } from "vitest";
import {
  MEMBER_B,
  MEMBER_C,
  THREE_VOTER_CONFIG,
  RAFT_CLUSTER_ID,
  sampleLeaderState,
  sampleRaftState,
  SAMPLE_NOW_MS,
  samplePeerState,
} from "../../../test/samples/raft";
import type { RaftState } from "../core/types";
import { buildMembershipChangeStatus, buildPeerStatuses } from "./peerStatus";
import { buildRaftStatusReport } from "./report";
import { selectRaftSwitchoverTarget } from "./switchoverTarget";

const withB = (more: Parameters<typeof samplePeerState>[1]): RaftState =>
  sampleLeaderState({ peers: { [MEMBER_B]: samplePeerState(MEMBER_B, more) } });
const health = (lagMs: number) => ({ serving: true, lagMs, address: "" });

describe("selecting a switchover target", () => {
  test.each<[string, Parameters<typeof withB>[0], string]>([
    [
      "lagging",
      { health: health(12_340) },
      "x-1 has 12.3 s of replication lag, and writes would be blocked for as long (the limit is 2.0 s)",
    ],
    ["unresponsive", { lastReplyAt: SAMPLE_NOW_MS - 5_000 }, "x-1 has not responded for 5.0 s"],
    ["not following", { receivingTerm: 0 }, "x-1 is not replicating from the primary yet"],
    ["abstaining", { abstain: true }, "x-1 cannot be elected until it has caught up"],
  ])("fails when the target is %s", (_name, peer, reason) => {
    expect(selectRaftSwitchoverTarget(withB(peer), "x-1", SAMPLE_NOW_MS)).toEqual({ reason });
  });

  const refusals: { name: string; state: RaftState; to?: string; reason: string }[] = [
    {
      name: "the target has never responded",
      state: withB({}),
      to: "x-2",
      reason: "x-2 has not responded since the last election",
    },
    {
      name: "the target is a witness",
      state: sampleLeaderState({}, { durable: { config: { ...THREE_VOTER_CONFIG, witnesses: [MEMBER_C] } } }),
      to: "x-2",
      reason: "x-2 is a witness and has no data",
    },
    {
      name: "the target is unknown",
      state: sampleLeaderState(),
      to: "x-9",
      reason: "x-9 is not an instance of this cluster; its voters are x-0, x-1, x-2",
    },
    {
      name: "the target is a read replica",
      state: sampleLeaderState({}, { state: { intent: buildIntent([{ name: "r-0", role: "learner" }]) } }),
      to: "r-0",
      reason: "r-0 is a read replica and cannot become the primary",
    },
    {
      name: "the target is still joining",
      state: sampleLeaderState({}, { state: { nonVoters: [{ id: "x-3.d", dataless: false }] } }),
      to: "x-3",
      reason: "x-3 is not a voter yet",
    },
    {
      name: "the target is the leader",
      state: sampleLeaderState(),
      to: "x-0",
      reason: "x-0 is already the primary",
    },
    {
      name: "this member is not the leader",
      state: sampleRaftState(),
      to: "x-1",
      reason: "x-0 is not the primary",
    },
    {
      name: "no voter is eligible",
      state: withB({ receivingTerm: 0 }),
      reason: "x-1 is not replicating from the primary yet; x-2 has not responded since the last election",
    },
  ];
  test.each(refusals)("fails when $name", ({ state, to, reason }) => {
    expect(selectRaftSwitchoverTarget(state, to, SAMPLE_NOW_MS)).toEqual({ reason });
  });

  test("returns the requested instance, or by default the one with the least lag", () => {
    const state = sampleLeaderState({
      peers: {
        [MEMBER_B]: samplePeerState(MEMBER_B, { health: health(900) }),
        [MEMBER_C]: samplePeerState(MEMBER_C),
      },
    });
    expect(selectRaftSwitchoverTarget(state, "x-1", SAMPLE_NOW_MS)).toEqual({ to: "x-1" });
    expect(selectRaftSwitchoverTarget(state, undefined, SAMPLE_NOW_MS)).toEqual({ to: "x-2" });
  });
});

function buildIntent(members: NonNullable<RaftState["intent"]>["members"]): RaftState["intent"] {
  return { clusterId: RAFT_CLUSTER_ID, members, initialised: true };
}

test("only the leader reports its peers, including unresponsive ones", () => {
  const state = sampleLeaderState(
    { peers: { [MEMBER_B]: samplePeerState(MEMBER_B, { health: health(40) }) } },
    {
      durable: { config: { ...THREE_VOTER_CONFIG, witnesses: [MEMBER_C] } },
      state: { nonVoters: [{ id: "r-0.e", dataless: false }] },
    },
  );
  expect(buildPeerStatuses(state, SAMPLE_NOW_MS)).toEqual([
    {
      memberId: MEMBER_B,
      name: "x-1",
      role: "voter",
      answeredMsAgo: 100,
      receiving: true,
      canVote: true,
      lagMs: 40,
    },
    { memberId: MEMBER_C, name: "x-2", role: "witness", answeredMsAgo: undefined, receiving: false },
    { memberId: "r-0.e", name: "r-0", role: "learner", answeredMsAgo: undefined, receiving: false },
  ]);
  expect(buildPeerStatuses(sampleRaftState(), SAMPLE_NOW_MS)).toBeUndefined();
});

test("a membership change reports when its stage started and what it is waiting for", () => {
  const change = {
    kind: "add",
    member: "x-3.d",
    stage: "holding",
    stageStartedAt: SAMPLE_NOW_MS - 2_000,
  } as const;
  expect(buildMembershipChangeStatus(sampleLeaderState({ change }), SAMPLE_NOW_MS, 10_000)).toEqual({
    kind: "add",
    member: "x-3.d",
    stage: "holding",
    since: "1970-01-01T00:00:08.000Z",
    waitsFor: "x-3 and the other voters to receive all committed transactions",
  });
  expect(buildMembershipChangeStatus(sampleLeaderState(), SAMPLE_NOW_MS, 10_000)).toBeUndefined();
});

test("only the leader reports why a membership change has not started", () => {
  const reasonIn = (state: RaftState): string | undefined =>
    buildRaftStatusReport({ state, now: SAMPLE_NOW_MS, wallClockMs: 10_000, gateOpen: true, snapshot: {} })
      .waitsFor;
  const members = ["x-0", "x-1", "x-2", "x-3"].map((name) => ({ name, role: "voter" }) as const);
  const wanted = { clusterId: RAFT_CLUSTER_ID, members, initialised: true };
  const waiting = sampleLeaderState({}, { state: { intent: wanted } });
  expect(reasonIn(waiting)).toBe("x-3 to connect to the primary");
  expect(reasonIn(sampleLeaderState())).toBeUndefined();
  expect(reasonIn(sampleRaftState({ state: { intent: wanted } }))).toBeUndefined();
});
