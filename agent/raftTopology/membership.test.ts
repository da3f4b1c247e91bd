/** Tests the choice of a switchover target and the leader's report about its peers. */
import { describe, expect, test } from "vitest";
import { b, c, config, K, leader, member, NOW, peer } from "../../test/samples/raft";
import type { State } from "../raft/types";
import { changeOf, peersOf } from "./peerStatus";
import { reportOf } from "./report";
import { successorOf } from "./successor";

const withB = (more: Parameters<typeof peer>[1]): State => leader({ peers: { [b]: peer(b, more) } });
const health = (lagMs: number) => ({ serving: true, lagMs, address: "" });

describe("selecting a switchover target", () => {
  const refusals: { name: string; state: State; to?: string; reason: string }[] = [
    {
      name: "the target is lagging",
      state: withB({ health: health(12_340) }),
      to: "x-1",
      reason:
        "x-1 has 12.3 s of replication lag, and writes would be blocked for as long (the limit is 2.0 s)",
    },
    {
      name: "the target is unresponsive",
      state: withB({ answeredAt: NOW - 5_000 }),
      to: "x-1",
      reason: "x-1 has not responded for 5.0 s",
    },
    {
      name: "the target is not following",
      state: withB({ receiving: 0 }),
      to: "x-1",
      reason: "x-1 is not replicating from the primary yet",
    },
    {
      name: "the target is abstaining",
      state: withB({ abstain: true }),
      to: "x-1",
      reason: "x-1 cannot be elected until it has caught up",
    },
    {
      name: "the target has never responded",
      state: withB({}),
      to: "x-2",
      reason: "x-2 has not responded since the last election",
    },
    {
      name: "the target is a witness",
      state: leader({}, { durable: { config: { ...config, witnesses: [c] } } }),
      to: "x-2",
      reason: "x-2 is a witness and has no data",
    },
    {
      name: "the target is unknown",
      state: leader(),
      to: "x-9",
      reason: "x-9 is not an instance of this cluster; its voters are x-0, x-1, x-2",
    },
    {
      name: "the target is a read replica",
      state: leader({}, { state: { intent: intentOf([{ name: "r-0", role: "learner" }]) } }),
      to: "r-0",
      reason: "r-0 is a read replica and cannot become the primary",
    },
    {
      name: "the target is still joining",
      state: leader({}, { state: { observers: [{ id: "x-3.d", dataless: false }] } }),
      to: "x-3",
      reason: "x-3 is not a voter yet",
    },
    { name: "the target is the leader", state: leader(), to: "x-0", reason: "x-0 is already the primary" },
    { name: "this member is not the leader", state: member(), to: "x-1", reason: "x-0 is not the primary" },
    {
      name: "no voter is eligible",
      state: withB({ receiving: 0 }),
      reason: "x-1 is not replicating from the primary yet; x-2 has not responded since the last election",
    },
  ];
  test.each(refusals)("fails when $name", ({ state, to, reason }) => {
    expect(successorOf(state, to, NOW)).toEqual({ reason });
  });

  test("returns the requested instance, or by default the one with the least lag", () => {
    const state = leader({ peers: { [b]: peer(b, { health: health(900) }), [c]: peer(c) } });
    expect(successorOf(state, "x-1", NOW)).toEqual({ to: "x-1" });
    expect(successorOf(state, undefined, NOW)).toEqual({ to: "x-2" });
  });
});

function intentOf(members: NonNullable<State["intent"]>["members"]): State["intent"] {
  return { ...member().intent, clusterId: K, former: [], members, initialised: true } as State["intent"];
}

test("only the leader reports its peers, including unresponsive ones", () => {
  const state = leader(
    { peers: { [b]: peer(b, { health: health(40) }) } },
    {
      durable: { config: { ...config, witnesses: [c] } },
      state: { observers: [{ id: "r-0.e", dataless: false }] },
    },
  );
  expect(peersOf(state, NOW)).toEqual([
    { memberId: b, name: "x-1", role: "voter", answeredMsAgo: 100, receiving: true, lagMs: 40 },
    { memberId: c, name: "x-2", role: "witness", answeredMsAgo: undefined, receiving: false },
    { memberId: "r-0.e", name: "r-0", role: "learner", answeredMsAgo: undefined, receiving: false },
  ]);
  expect(peersOf(member(), NOW)).toBeUndefined();
});

test("a membership change reports when its stage started and what it is waiting for", () => {
  const change = { kind: "add", member: "x-3.d", stage: "holding", since: NOW - 2_000 } as const;
  expect(changeOf(leader({ change }), NOW, 10_000)).toEqual({
    kind: "add",
    member: "x-3.d",
    stage: "holding",
    since: "1970-01-01T00:00:08.000Z",
    waitsFor: "x-3 and the other voters to receive all committed transactions",
  });
  expect(changeOf(leader(), NOW, 10_000)).toBeUndefined();
});

test("only the leader reports why a membership change has not started", () => {
  const reasonIn = (state: State): string | undefined =>
    reportOf({ state, now: NOW, wall: 10_000, gateOpen: true, snapshot: {} }).waitsFor;
  const members = ["x-0", "x-1", "x-2", "x-3"].map((name) => ({ name, role: "voter" }) as const);
  const wanted = { clusterId: K, members, initialised: true };
  const waiting = leader({}, { state: { intent: wanted } });
  expect(reasonIn(waiting)).toBe("x-3 to connect to the primary");
  expect(reasonIn(leader())).toBeUndefined();
  expect(reasonIn(member({ state: { intent: wanted } }))).toBeUndefined();
});
