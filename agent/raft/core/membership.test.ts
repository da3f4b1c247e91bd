import { describe, expect, test } from "vitest";
import {
  SERVER_UUID_B,
  RAFT_CLUSTER_ID,
  SAMPLE_NOW_MS,
  MEMBER_A,
  MEMBER_B,
  MEMBER_C,
  THREE_VOTER_CONFIG,
  sampleFollowerRole,
  sampleHeartbeat,
  sampleHeartbeatReply,
  RAFT_STEP_INPUT,
  sampleLeaderState,
  sampleRaftState,
  samplePeerState,
  listPersistedStates,
  listSentMessages,
  SAMPLE_RAFT_TUNING,
  summariseRaftActions,
} from "../../../test/samples/raft";
import { applyEvent, deliverMessage, receiveHeartbeat, summariseStep } from "../../../test/samples/raftSteps";
import {
  step,
  describeMembershipWait,
  type RaftAction,
  type RaftEvent,
  type HeartbeatReply,
  type LeaderRole,
  type RemovedVoter,
  type PeerProgress,
  type RaftState,
  type IntendedMember,
} from "./index";
import { buildMarkerGtid } from "./logComparison";
import { reconcileMembership } from "./membership";

const d = "x-3.d";
const w = "w-0.w";
const voters = (...names: string[]): IntendedMember[] => names.map((name) => ({ name, role: "voter" }));
const intent = (...members: IntendedMember[]) => ({ clusterId: RAFT_CLUSTER_ID, members, initialised: true });
const M1 = buildMarkerGtid(RAFT_CLUSTER_ID, 7, 1);
const M2 = buildMarkerGtid(RAFT_CLUSTER_ID, 7, 2);

/** Applies the events in order, and returns the final state and all actions. */
function applyEvents(state: RaftState, ...events: RaftEvent[]): readonly [RaftState, readonly RaftAction[]] {
  return events.reduce<readonly [RaftState, readonly RaftAction[]]>(
    ([current, all], event) => {
      const [next, actions] = applyEvent(current, event);
      return [next, [...all, ...actions]];
    },
    [state, []],
  );
}

const getMysqldActions = (actions: readonly RaftAction[]): unknown[] =>
  actions.flatMap((action) => (action.do === "mysqld" ? [action.mysqldAction] : []));
const asLeader = (state: RaftState): LeaderRole => state.role as LeaderRole;
const indexPeers = (...list: PeerProgress[]) => Object.fromEntries(list.map((one) => [one.id, one]));

/** Returns the open leader of a, b and c, with a non-voter that is following it. */
const withObserver = (
  change: { peers?: PeerProgress[]; left?: RemovedVoter[]; k?: number } = {},
): RaftState =>
  sampleLeaderState(
    {
      peers: indexPeers(
        samplePeerState(MEMBER_B),
        samplePeerState(MEMBER_C),
        ...(change.peers ?? [samplePeerState(d, { acknowledging: false })]),
      ),
    },
    {
      durable: { config: { ...THREE_VOTER_CONFIG, k: change.k ?? 1 }, removedVoters: change.left ?? [] },
      state: {
        intent: intent(...voters("x-0", "x-1", "x-2", "x-3")),
        nonVoters: [{ id: d, dataless: false }],
      },
    },
  );

describe("adding a voter", () => {
  test.each([
    ["catchingUp", 2_000],
    ["holding", 32_000],
  ] as const)(
    "a fifth addition that is abandoned at the stage %s delays the next by %i ms",
    (stage, delayMs) => {
      const state = withObserver({ peers: [samplePeerState(d, { abstain: true })] });
      const change = { kind: "add", member: d, stage, stageStartedAt: SAMPLE_NOW_MS } as const;
      const role = { ...asLeader(state), change, abandonedAdditions: 4 };
      const [abandoned] = reconcileMembership({ ...state, role }, RAFT_STEP_INPUT);
      expect(asLeader(abandoned).nextChangeAt).toBe(SAMPLE_NOW_MS + delayMs);
    },
  );

  test("the member catches up, k is raised, a marker reaches k others including the member, and then it joins", () => {
    const [begun, first] = applyEvents(
      withObserver(),
      sampleHeartbeatReply(MEMBER_B),
      sampleHeartbeatReply(MEMBER_B),
    );
    expect(asLeader(begun).change).toMatchObject({ kind: "add", member: d, stage: "catchingUp", marker: M1 });
    expect(getMysqldActions(first)).toEqual([{ name: "mark", forMember: MEMBER_A, marker: M1 }]);
    const caughtUp = sampleHeartbeatReply(d, {
      received: `${RAFT_CLUSTER_ID}:1-7,${M1}`,
      acknowledging: false,
    });
    // The marker's commit is still waiting. With a higher k it would wait for the member that has not joined
    // yet, and the next marker would wait behind it.
    expect(getMysqldActions(applyEvents(begun, caughtUp)[1])).toEqual([]);
    const marked = { type: "marked", term: 7, marker: M1, to: MEMBER_A } as const;
    const [raising, second] = applyEvents(begun, caughtUp, marked);
    expect(getMysqldActions(second)).toEqual([{ name: "setAcks", requiredAcks: 2 }]);
    const [holding, third] = applyEvents(
      raising,
      { type: "acksSet", term: 7, requiredAcks: 2 },
      sampleHeartbeatReply(MEMBER_B),
    );
    expect(getMysqldActions(third)).toEqual([{ name: "mark", forMember: MEMBER_A, marker: M2 }]);
    const has = (from: string) =>
      sampleHeartbeatReply(from, { received: `${RAFT_CLUSTER_ID}:1-7,${M1},${M2}` });
    const [waits] = applyEvents(holding, has(MEMBER_B), has(MEMBER_C));
    expect(asLeader(waits).change?.stage).toBe("holding");
    const [added, fourth] = applyEvents(holding, has(MEMBER_B), has(d));
    expect(added.durable.config).toMatchObject({
      version: 2,
      voters: [MEMBER_A, MEMBER_B, MEMBER_C, d],
      k: 2,
    });
    expect(summariseRaftActions(fourth)).toContain("tell MemberJoined");
    expect(listSentMessages(fourth)).toContainEqual(expect.objectContaining({ type: "heartbeat" })); // Immediately.
    const on = (from: string) => sampleHeartbeatReply(from, { configVersion: 2 });
    expect(asLeader(applyEvents(added, on(MEMBER_B))[0]).change?.stage).toBe("spreading");
    expect(asLeader(applyEvents(added, on(MEMBER_B), on(MEMBER_C))[0]).change).toBeUndefined();
  });

  const none: { name: string; state: RaftState; events?: RaftEvent[] }[] = [
    {
      name: "the member is not following",
      state: withObserver({ peers: [samplePeerState(d, { receivingTerm: 0 })] }),
    },
    {
      name: "the member is abstaining",
      state: withObserver({ peers: [samplePeerState(d, { abstain: true })] }),
    },
    {
      name: "the member is unresponsive",
      state: withObserver({ peers: [samplePeerState(d, { lastReplyAt: SAMPLE_NOW_MS - 5_000 })] }),
    },
    {
      name: "the member has not responded since it was added to the intent",
      state: {
        ...withObserver(),
        intent: { ...intent(...voters("x-0", "x-1", "x-2", "x-3")), since: SAMPLE_NOW_MS - 50 },
      },
    },
    { name: "k does not match the configuration", state: withObserver({ k: 2 }) },
    {
      name: "a removed voter may still acknowledge",
      state: withObserver({ left: [{ member: "x-9.z", address: "" }] }),
    },
    {
      name: "too few voters have persisted the configuration",
      state: {
        ...withObserver({ peers: [samplePeerState(d)] }),
        role: {
          ...asLeader(withObserver()),
          peers: indexPeers(
            samplePeerState(MEMBER_B, { configVersion: 0 }),
            samplePeerState(MEMBER_C, { configVersion: 0 }),
            samplePeerState(d),
          ),
        },
      },
      events: [sampleHeartbeatReply(d)],
    },
    {
      name: "the intent belongs to another cluster",
      state: { ...withObserver(), intent: { ...intent(...voters("x-3")), clusterId: SERVER_UUID_B } },
    },
  ];
  test.each(none)(
    "does not start while $name",
    ({
      state,
      events = [sampleHeartbeatReply(MEMBER_B, { configVersion: state.durable.config?.version })],
    }) => {
      expect(asLeader(applyEvents(state, ...events)[0]).change).toBeUndefined();
    },
  );

  test("k is lowered again if the member does not receive the marker in time", () => {
    const [holding] = applyEvents(
      withObserver(),
      sampleHeartbeatReply(MEMBER_B),
      sampleHeartbeatReply(MEMBER_B),
      sampleHeartbeatReply(d, { received: `${RAFT_CLUSTER_ID}:1-7,${M1}` }),
      { type: "acksSet", term: 7, requiredAcks: 2 },
      sampleHeartbeatReply(MEMBER_B),
    );
    const late = { ...RAFT_STEP_INPUT, now: SAMPLE_NOW_MS + 1_600 };
    const fresh = { ...asLeader(holding), round: 20, rounds: [{ round: 20, sentAt: SAMPLE_NOW_MS + 1_590 }] };
    const [, actions] = [MEMBER_B, MEMBER_C, d].reduce<readonly [RaftState, readonly RaftAction[]]>(
      ([current, all], from) => {
        const [next, more] = step(current, sampleHeartbeatReply(from, { round: 20 }), late);
        return [next, [...all, ...more]];
      },
      [{ ...holding, role: fresh }, []],
    );
    expect(getMysqldActions(actions)).toEqual([{ name: "setAcks", requiredAcks: 1 }]);
  });

  test("a new voter follows again with acknowledgements, and a removed voter immediately stops acknowledging", () => {
    const observer = sampleRaftState({
      durable: { config: { ...THREE_VOTER_CONFIG, voters: [MEMBER_B, MEMBER_C] } },
      state: { role: sampleFollowerRole(MEMBER_B, { acknowledge: false }) },
    });
    const joined = receiveHeartbeat(observer, { config: { ...THREE_VOTER_CONFIG, version: 2 } });
    expect(getMysqldActions(joined[1])).toMatchObject([{ name: "follow", acknowledge: true }]);
    const voter = sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B) } });
    const message = sampleHeartbeat({
      config: { ...THREE_VOTER_CONFIG, version: 2, voters: [MEMBER_B, MEMBER_C] },
    });
    const [left, actions] = deliverMessage(voter, message);
    expect(getMysqldActions(actions)).toMatchObject([
      { name: "stopReceiver" },
      { name: "follow", acknowledge: false },
    ]);
    const [, silent] = applyEvent(left, { type: "receiverStopped", term: 7, received: "" });
    expect(listSentMessages(silent)).toMatchObject([
      { type: "heartbeatReply", acknowledging: false, configVersion: 2 },
    ]);
  });
});

test("a former leader stores the addresses of removed voters, so that excluding them later needs no DNS", () => {
  const led = sampleRaftState({
    durable: { config: { ...THREE_VOTER_CONFIG, voters: [MEMBER_A, MEMBER_B, MEMBER_C, d] }, lastWonTerm: 6 },
    state: { role: sampleFollowerRole(MEMBER_B) },
  });
  const news = {
    config: { ...THREE_VOTER_CONFIG, version: 2, voters: [MEMBER_B, MEMBER_C, MEMBER_A] },
    addresses: { [d]: "10.0.0.4" },
  };
  const [left] = receiveHeartbeat(led, news);
  expect(left.durable.removedVoters).toEqual([{ member: d, address: "10.0.0.4" }]);
});

describe("removing a voter", () => {
  const four = { ...THREE_VOTER_CONFIG, voters: [MEMBER_A, MEMBER_B, MEMBER_C, d], k: 2 };
  const wanted = intent(...voters("x-0", "x-1", "x-2"));
  const state = sampleLeaderState(
    {
      requiredAcks: 2,
      peers: indexPeers(
        samplePeerState(MEMBER_B),
        samplePeerState(MEMBER_C),
        samplePeerState(d, { health: { serving: true, lagMs: 0, address: "10.0.0.4" } }),
      ),
    },
    { durable: { config: four }, state: { intent: wanted } },
  );
  const on = (from: string, more: Partial<HeartbeatReply> = {}) =>
    sampleHeartbeatReply(from, { configVersion: 2, ...more });

  test.each([
    ["keeps the voter once its lease has expired", 0, 1],
    ["removes the voter while its lease is valid", 1, 2],
  ])("I12: the leader %s", (_, remainingMs, version) => {
    const role = { ...asLeader(state), leaseUntil: SAMPLE_NOW_MS + remainingMs };
    const [next] = reconcileMembership({ ...state, role }, RAFT_STEP_INPUT);
    expect(next.durable.config?.version).toBe(version);
  });

  test("the voter leaves and stops acknowledging, a marker reaches the others, and only then is k lowered", () => {
    const [removed, first] = applyEvents(state, sampleHeartbeatReply(MEMBER_B));
    expect(removed.durable).toMatchObject({
      config: { version: 2, voters: [MEMBER_A, MEMBER_B, MEMBER_C], k: 2 },
      removedVoters: [{ member: d, address: "10.0.0.4" }],
    });
    expect(listPersistedStates(first).at(-1)?.config?.voters).toEqual([MEMBER_A, MEMBER_B, MEMBER_C]);
    expect(removed.nonVoters).toEqual([{ id: d, dataless: false }]);
    const [waits, second] = applyEvents(removed, on(MEMBER_B), on(MEMBER_C), on(MEMBER_B));
    expect(asLeader(waits).change?.stage).toBe("silencing");
    expect(getMysqldActions(second)).toEqual([]);
    const [marking, third] = applyEvents(waits, on(d, { acknowledging: false }), on(MEMBER_B), on(MEMBER_C));
    expect(marking.durable.removedVoters).toEqual([]);
    expect(getMysqldActions(third)).toEqual([{ name: "mark", forMember: MEMBER_A, marker: M1 }]);
    const [lowering] = applyEvents(marking, on(MEMBER_B, { received: `${RAFT_CLUSTER_ID}:1-7,${M1}` }));
    expect(lowering.durable.config).toMatchObject({ version: 3, k: 1 });
    const [, last] = applyEvents(lowering, sampleHeartbeatReply(MEMBER_C, { configVersion: 3 }));
    expect(getMysqldActions(last)).toEqual([{ name: "setAcks", requiredAcks: 1 }]);
  });

  test("an unresponsive voter is excluded, and unlocked once it reports that it no longer acknowledges", () => {
    const gone = {
      ...state,
      role: {
        ...asLeader(state),
        peers: {
          ...asLeader(state).peers,
          [d]: samplePeerState(d, {
            lastReplyAt: SAMPLE_NOW_MS - 9_000,
            health: { serving: true, lagMs: 0, address: "10.0.0.4" },
          }),
        },
      },
    };
    const [shut, actions] = applyEvents(gone, sampleHeartbeatReply(MEMBER_B), on(MEMBER_B), on(MEMBER_C));
    expect(getMysqldActions(actions)).toEqual([{ name: "exclude", member: d, address: "10.0.0.4" }]);
    const [marking, more] = applyEvents(shut, { type: "excluded", term: 7, member: d }, on(MEMBER_B));
    expect(getMysqldActions(more)).toEqual([{ name: "mark", forMember: MEMBER_A, marker: M1 }]);
    const [, back] = applyEvents(marking, on(d, { acknowledging: false }));
    expect(getMysqldActions(back)).toEqual([{ name: "admit", member: d, address: "10.0.0.4" }]);
  });

  test("waits for a pending addition, because the remaining voters may be fewer than they appear", () => {
    const coming = {
      ...intent(...voters("x-0", "x-1", "x-2"), { name: "w-0", role: "witness" }),
      since: SAMPLE_NOW_MS - 50,
    };
    const nonVoters = [{ id: w, dataless: true }];
    const withWitness = { ...state, intent: coming, nonVoters };
    const role = {
      ...asLeader(state),
      peers: { ...asLeader(state).peers, [w]: samplePeerState(w, { receivingTerm: 0 }) },
    };
    const [waits] = applyEvents({ ...withWitness, role }, sampleHeartbeatReply(MEMBER_B));
    expect(waits.durable.config?.voters).toEqual([MEMBER_A, MEMBER_B, MEMBER_C, d]);
    expect(asLeader(waits).change).toBeUndefined();
    const [adds] = applyEvents(waits, sampleHeartbeatReply(w, { dataless: true, receiving: 0 }));
    expect(adds.durable.config?.voters.includes(w) || asLeader(adds).change?.member === w).toBe(true);
  });

  test("does not start if the remaining voters could not elect or commit", () => {
    const dead = samplePeerState(MEMBER_C, { lastReplyAt: SAMPLE_NOW_MS - 9_000 });
    const three = sampleLeaderState(
      { peers: indexPeers(samplePeerState(MEMBER_B), dead) },
      { state: { intent: intent(...voters("x-0", "x-2")) } },
    );
    const [after] = applyEvents(three, sampleHeartbeatReply(MEMBER_B));
    expect(asLeader(after).change).toBeUndefined();
    expect(describeMembershipWait(after, SAMPLE_NOW_MS)).toBe(
      "enough healthy voters to keep a quorum after removing x-1",
    );
  });

  test("the old member ID of a wiped volume is removed once the new member follows", () => {
    const fresh = "x-1.new";
    const peers = indexPeers(
      samplePeerState(MEMBER_B, { lastReplyAt: SAMPLE_NOW_MS - 9_000 }),
      samplePeerState(MEMBER_C),
      samplePeerState(fresh, { acknowledging: false }),
    );
    const wiped = sampleLeaderState(
      { peers },
      {
        state: {
          intent: intent(...voters("x-0", "x-1", "x-2")),
          nonVoters: [{ id: fresh, dataless: false }],
        },
      },
    );
    expect(applyEvents(wiped, sampleHeartbeatReply(MEMBER_C))[0].durable.config?.voters).toEqual([
      MEMBER_A,
      MEMBER_C,
    ]);
  });

  test("a leader that is being removed transfers leadership to a voter in the intent", () => {
    const own = sampleLeaderState({}, { state: { intent: intent(...voters("x-1", "x-2")) } });
    const [after, actions] = applyEvents(own, sampleHeartbeatReply(MEMBER_B));
    expect(summariseRaftActions(actions)).toContain("verb quiesce");
    expect(asLeader(after)).toMatchObject({ phase: "quiescing", transferTo: "x-1" });
  });
});

describe("losing a data voter in a cluster with a witness", () => {
  const pair = { ...THREE_VOTER_CONFIG, voters: [MEMBER_A, MEMBER_B, w], witnesses: [w], k: 1 };
  const wanted = intent(...voters("x-0", "x-1"), { name: "w-0", role: "witness" });
  const silent = samplePeerState(MEMBER_B, {
    lastReplyAt: SAMPLE_NOW_MS - 9_000,
    followedAt: SAMPLE_NOW_MS - 9_000,
  });
  const witness = samplePeerState(w, { receivingTerm: 0, received: "", acknowledging: false });
  const cluster = (role: Partial<LeaderRole> = {}) =>
    sampleLeaderState(
      { peers: indexPeers(silent, witness), ...role },
      { durable: { config: pair }, state: { intent: wanted } },
    );

  test.each(["open", "gathering"] as const)(
    "in phase %s, the voter is removed, and semi-sync is disabled once two members have persisted k = 0",
    (phase) => {
      const [removed, first] = applyEvents(cluster({ phase }), sampleHeartbeatReply(w));
      expect(removed.durable.config).toMatchObject({ version: 2, voters: [MEMBER_A, w], k: 0 });
      expect(getMysqldActions(first)).toEqual([]);
      const [off, second] = applyEvents(removed, sampleHeartbeatReply(w, { configVersion: 2 }));
      expect(getMysqldActions(second)).toContainEqual({ name: "setAcks", requiredAcks: 0 });
      expect(summariseRaftActions(second)).not.toContain("verb barrier");
      if (phase === "open") return;
      const all: RaftEvent[] = [
        { type: "acksSet", term: 7, requiredAcks: 0 },
        { type: "excluded", term: 7, member: MEMBER_B },
      ];
      expect(summariseStep(applyEvents(off, ...all))).toContain("verb barrier");
    },
  );

  test("the voter is removed only after two election timeouts, and never without a witness", () => {
    const lately = samplePeerState(MEMBER_B, {
      followedAt: SAMPLE_NOW_MS - 2 * SAMPLE_RAFT_TUNING.electionMaxMs + 1,
    });
    expect(
      applyEvents(cluster({ peers: indexPeers(lately, witness) }), sampleHeartbeatReply(w))[0].durable.config
        ?.version,
    ).toBe(1);
    const three = sampleLeaderState({
      peers: indexPeers(
        silent,
        samplePeerState(MEMBER_C, { followedAt: SAMPLE_NOW_MS - 9_000, receivingTerm: 0 }),
      ),
    });
    expect(
      applyEvents(three, sampleHeartbeatReply(MEMBER_C, { receiving: 0 }))[0].durable.config?.version,
    ).toBe(1);
  });
});
