import { describe, expect, test } from "vitest";
import {
  SERVER_UUID_A,
  SERVER_UUID_C,
  RAFT_CLUSTER_ID,
  SAMPLE_NOW_MS,
  MEMBER_A,
  MEMBER_B,
  MEMBER_C,
  sampleCandidateRole,
  sampleHeartbeat,
  sampleHeartbeatReply,
  RAFT_STEP_INPUT,
  sampleLeaderState,
  sampleLeaderRole,
  sampleRaftState,
  samplePeerState,
  listSentMessages,
  SAMPLE_RAFT_TUNING,
  summariseRaftActions,
} from "../../../test/samples/raft";
import { applyEvent, deliverMessage, receiveHeartbeat, summariseStep } from "../../../test/samples/raftSteps";
import { getNextTimerDeadline, step, type LeaderRole, type RaftState } from "./index";

const role = (state: RaftState): LeaderRole => state.role as LeaderRole;

describe("winning an election", () => {
  test("the winner drains, persists its tail flag and immediately sends heartbeats", () => {
    const state = sampleRaftState({ durable: { vote: MEMBER_A }, state: { role: sampleCandidateRole() } });
    const [after, actions] = deliverMessage(state, {
      type: "voteReply",
      clusterId: RAFT_CLUSTER_ID,
      from: MEMBER_B,
      term: 7,
      granted: true,
    });
    expect(summariseRaftActions(actions)).toEqual([
      "verb drain",
      "persist",
      `send heartbeat ${MEMBER_B}`,
      `send heartbeat ${MEMBER_C}`,
    ]);
    expect(after.durable).toMatchObject({ lastWonTerm: 7, mayHaveTail: true, config: { term: 7 } });
    expect(listSentMessages(actions)[0]).toMatchObject({ receivable: false, open: false });
    expect(getNextTimerDeadline(after)).toBe(SAMPLE_NOW_MS + SAMPLE_RAFT_TUNING.heartbeatMs);
  });
});

describe("promotion", () => {
  const at = (phase: LeaderRole["phase"], more: Partial<LeaderRole> = {}): RaftState =>
    sampleLeaderState(
      { phase, ...more },
      { state: { role: sampleLeaderRole({ phase, ...more }), writable: phase !== "draining" } },
    );

  test("the winner is published once mysqld rejects clients, unless its drain will be long", () => {
    const closed = { type: "closedForDrain", term: 7 } as const;
    const state = at("draining");
    expect(summariseStep(applyEvent(state, closed))).toEqual(["publish"]);
    expect(summariseStep(applyEvent(state, { ...closed, term: 6 }))).toEqual([]);
    const late = { ...state, health: { ...state.health, lagMs: 5_000 } };
    expect(summariseStep(applyEvent(late, closed))).toEqual([]);
  });

  test("semi-sync is armed only after the drain, and from then on mysqld counts as writable", () => {
    const [after, actions] = applyEvent(at("draining"), { type: "drained", term: 7 });
    expect(summariseRaftActions(actions)).toEqual(["verb arm", "publish"]);
    expect(after.writable).toBe(true);
  });

  test("the barrier waits for k followers after semi-sync is enabled", () => {
    const [gathering, actions] = applyEvent(at("arming", { peers: {} }), { type: "armed", term: 7 });
    expect(listSentMessages(actions)[0]).toMatchObject({ receivable: true, open: false });
    expect(
      summariseStep(applyEvent(gathering, sampleHeartbeatReply(MEMBER_B, { receiving: 6 }))),
    ).not.toContain("verb barrier");
    expect(summariseStep(applyEvent(gathering, sampleHeartbeatReply(MEMBER_B)))).toContain("verb barrier");
  });

  test.each([
    { name: "is nearly caught up", reply: { received: `${RAFT_CLUSTER_ID}:1-5` }, writes: true },
    { name: "is abstaining", reply: { received: `${RAFT_CLUSTER_ID}:1-5`, abstain: true }, writes: false },
    {
      name: "has errant transactions",
      reply: { received: `${RAFT_CLUSTER_ID}:1-6,${SERVER_UUID_C}:1` },
      writes: false,
    },
    { name: "has no data", reply: { received: "" }, writes: false },
  ])("writes the barrier before connecting a follower that $name: $writes", ({ reply, writes }) => {
    const [, actions] = applyEvent(
      at("gathering", { peers: {} }),
      sampleHeartbeatReply(MEMBER_B, { receiving: 6, ...reply }),
    );
    expect(summariseRaftActions(actions).includes("verb barrier")).toBe(writes);
  });

  test("I5, I7: mysqld opens only with the barrier acknowledged, the watchdog armed and the lease held", () => {
    const [, actions] = applyEvent(at("barrier"), { type: "barrierAcked", term: 7 });
    expect(summariseRaftActions(actions)).toEqual(["watchdog on", "lease", "verb open"]);
  });

  test("a leader without a lease waits for a majority to respond before it opens", () => {
    const [waiting, actions] = applyEvent(at("barrier", { leaseUntil: SAMPLE_NOW_MS - 1 }), {
      type: "barrierAcked",
      term: 7,
    });
    expect(summariseRaftActions(actions)).not.toContain("verb open");
    expect(summariseStep(applyEvent(waiting, sampleHeartbeatReply(MEMBER_B)))).toContain("verb open");
  });

  test("an opened leader publishes itself, emits an event and notifies its followers", () => {
    const [after, actions] = applyEvent(at("opening"), { type: "opened", term: 7 });
    expect(summariseRaftActions(actions)).toEqual([
      "publish",
      "tell FailedOver",
      `send heartbeat ${MEMBER_B}`,
      `send heartbeat ${MEMBER_C}`,
    ]);
    expect(role(after).phase).toBe("open");
  });

  test.each(["drained", "armed", "barrierAcked", "opened"] as const)(
    "the result of an action from an older term (%s) is ignored",
    (type) => {
      const state = at("draining");
      expect(applyEvent(state, { type, term: 6 })).toEqual([state, []]);
    },
  );

  test("a failed step fences mysqld and transfers leadership", () => {
    const [after, actions] = applyEvent(at("barrier"), {
      type: "failed",
      term: 7,
      actionName: "barrier",
      reason: "x",
    });
    expect(after.role.role).toBe("follower");
    expect(summariseRaftActions(actions)).toContain("verb fence");
    expect(summariseRaftActions(actions).at(-1)).toMatch(/timeoutNow/);
  });
});

describe("I7: the lease", () => {
  test("is measured from when the leader sent the heartbeat that a majority replied to", () => {
    const [after] = applyEvent(
      sampleLeaderState({ leaseUntil: 0, peers: {} }),
      sampleHeartbeatReply(MEMBER_B),
    );
    expect(role(after).leaseUntil).toBe(SAMPLE_NOW_MS - 10 + SAMPLE_RAFT_TUNING.leaseMs);
  });

  test("is not extended by a reply to an older round or from an unknown member", () => {
    const before = sampleLeaderState();
    expect(role(applyEvent(before, sampleHeartbeatReply(MEMBER_B, { round: 3 }))[0]).leaseUntil).toBe(
      role(before).leaseUntil,
    );
    expect(role(applyEvent(before, sampleHeartbeatReply("x-9.z"))[0]).leaseUntil).toBe(
      role(before).leaseUntil,
    );
  });

  test("is still extended after a voter has echoed a higher round from an earlier term", () => {
    const before = sampleLeaderState({ leaseUntil: SAMPLE_NOW_MS + 1 });
    const [after] = applyEvent(before, sampleHeartbeatReply(MEMBER_B, { round: role(before).round + 40 }));
    expect(after).toEqual(before);
    const rounds = [{ round: role(before).round, sentAt: SAMPLE_NOW_MS }];
    const sent = { ...after, role: { ...role(after), rounds } };
    expect(role(applyEvent(sent, sampleHeartbeatReply(MEMBER_B))[0]).leaseUntil).toBeGreaterThan(
      SAMPLE_NOW_MS + 1,
    );
  });

  test("plus the time for fencing is shorter than the minimum election timeout", () => {
    expect(SAMPLE_RAFT_TUNING.leaseMs + 100).toBeLessThan(SAMPLE_RAFT_TUNING.electionMinMs);
  });

  test("may be acquired late while the leader is still closed to clients", () => {
    const ends = (phase: LeaderRole["phase"], waited: number): boolean => {
      const deadlines = { lease: SAMPLE_NOW_MS + waited };
      const state = sampleLeaderState(
        { phase, electedAt: SAMPLE_NOW_MS, leaseUntil: SAMPLE_NOW_MS + 400 },
        { state: { deadlines } },
      );
      return (
        step(state, { type: "timer" }, { ...RAFT_STEP_INPUT, now: SAMPLE_NOW_MS + waited })[0].role.role !==
        "leader"
      );
    };
    const longest = 4 * SAMPLE_RAFT_TUNING.electionMinMs;
    expect([399, longest - 1, longest].map((waited) => ends("leasing", waited))).toEqual([
      false,
      false,
      true,
    ]);
    expect([399, 400].map((waited) => ends("opening", waited))).toEqual([false, true]);
  });

  test("has its expiry scheduled as soon as the leader starts to open", () => {
    const leasing = sampleLeaderState(
      { phase: "leasing", leaseUntil: SAMPLE_NOW_MS - 1 },
      { state: { deadlines: { lease: SAMPLE_NOW_MS + 2_000 } } },
    );
    const [opening] = applyEvent(leasing, sampleHeartbeatReply(MEMBER_B));
    expect(role(opening).phase).toBe("opening");
    expect(opening.deadlines.lease).toBe(role(opening).leaseUntil);
  });

  test("on expiry stops heartbeats, fences mysqld, gives up the term and sends TimeoutNow to the best follower", () => {
    const state = sampleLeaderState(
      { leaseUntil: SAMPLE_NOW_MS - 1 },
      { state: { deadlines: { lease: SAMPLE_NOW_MS - 1, heartbeat: SAMPLE_NOW_MS - 1 } } },
    );
    const [after, actions] = applyEvent(state, { type: "timer" });
    expect(summariseRaftActions(actions)).toEqual(["closeGate", "verb fence", "tell Fenced"]);
    expect(after).toMatchObject({ role: { role: "follower" }, fencing: true });
    const [, fenced] = applyEvent(after, { type: "fenced", term: 7, killed: false });
    expect(summariseRaftActions(fenced)).toContain(`send timeoutNow ${MEMBER_B}`);
    expect(applyEvent(after, sampleHeartbeatReply(MEMBER_B))[0].role.role).toBe("follower");
    expect(after.deadlines.heartbeat).toBeUndefined();
  });
});

describe("losing leadership", () => {
  test("I3: a reply with a higher term makes the leader fence mysqld and persist that term", () => {
    const [after, actions] = applyEvent(sampleLeaderState(), sampleHeartbeatReply(MEMBER_B, { term: 9 }));
    expect(after.durable.term).toBe(9);
    expect(summariseRaftActions(actions)).toEqual(["closeGate", "verb fence", "tell Fenced", "persist"]);
  });

  test("when mysqld dies, the follower with the most transactions gets TimeoutNow before any disk write", () => {
    const peers = {
      [MEMBER_B]: samplePeerState(MEMBER_B),
      [MEMBER_C]: samplePeerState(MEMBER_C, { received: `${RAFT_CLUSTER_ID}:1-7,${SERVER_UUID_A}:1-5` }),
    };
    const [after, actions] = applyEvent(sampleLeaderState({ peers }), { type: "mysqldExited" });
    expect(summariseRaftActions(actions)).toEqual([
      "watchdog off",
      "closeGate",
      "tell Fenced",
      `send timeoutNow ${MEMBER_C}`,
    ]);
    expect(after).toMatchObject({ mysqld: "down", writable: false });
    expect(after.deadlines.leaderWait).toBe(SAMPLE_NOW_MS + SAMPLE_RAFT_TUNING.electionMaxMs);
  });

  test("a transfer target must be following, responsive and not abstaining", () => {
    const peers = {
      [MEMBER_B]: samplePeerState(MEMBER_B, { abstain: true }),
      [MEMBER_C]: samplePeerState(MEMBER_C, { lastReplyAt: SAMPLE_NOW_MS - 5_000 }),
    };
    expect(summariseStep(applyEvent(sampleLeaderState({ peers }), { type: "mysqldExited" }))).not.toContain(
      `send timeoutNow ${MEMBER_C}`,
    );
  });

  test("the leader names itself as donor only if no follower is healthy", () => {
    const timer = (state: RaftState) =>
      listSentMessages(
        applyEvent({ ...state, deadlines: { heartbeat: SAMPLE_NOW_MS } }, { type: "timer" })[1],
      )[0];
    expect(timer(sampleLeaderState())).toMatchObject({ type: "heartbeat", donor: MEMBER_B });
    expect(timer(sampleLeaderState({ peers: {} }))).toMatchObject({ donor: MEMBER_A });
    expect(sampleHeartbeat().type).toBe("heartbeat");
  });
});

describe("heartbeats report whether too few voters remain to replace the leader", () => {
  const nextHeartbeat = (peers: LeaderRole["peers"]): unknown =>
    listSentMessages(
      applyEvent(
        { ...sampleLeaderState({ peers }), deadlines: { heartbeat: SAMPLE_NOW_MS } },
        { type: "timer" },
      )[1],
    )[0];
  test.each([
    { description: "all voters are available", of: {}, needed: false },
    { description: "one voter is unresponsive", of: { lastReplyAt: SAMPLE_NOW_MS - 5_000 }, needed: true },
    { description: "one voter responds but cannot vote", of: { canVote: false }, needed: true },
  ])("$what: $needed", ({ of, needed }) => {
    expect(
      nextHeartbeat({ [MEMBER_B]: samplePeerState(MEMBER_B), [MEMBER_C]: samplePeerState(MEMBER_C, of) }),
    ).toMatchObject({ needed });
  });

  test.each([
    { instances: 3, isCpuStarved: true, needed: false },
    { instances: 5, isCpuStarved: false, needed: false },
    { instances: 5, isCpuStarved: true, needed: true },
  ])(
    "3 of $instances voters, CPU starvation $isCpuStarved: $needed",
    ({ instances, isCpuStarved, needed }) => {
      const peers = { [MEMBER_B]: samplePeerState(MEMBER_B), [MEMBER_C]: samplePeerState(MEMBER_C) };
      const names = [MEMBER_A, MEMBER_B, MEMBER_C, "new-3", "new-4"].map((id) => id.split(".")[0]);
      const members = names.slice(0, instances).map((name) => ({ name, role: "voter" }));
      const state = {
        ...sampleLeaderState({ peers }),
        intent: { clusterId: RAFT_CLUSTER_ID, members, initialised: true },
        deadlines: { heartbeat: SAMPLE_NOW_MS },
      };
      const [, actions] = step(state, { type: "timer" }, { ...RAFT_STEP_INPUT, isCpuStarved });
      expect(listSentMessages(actions)[0]).toMatchObject({ needed });
    },
  );

  test("a new leader counts voters that have not replied yet, but not those that cannot vote", () => {
    const fresh = (peers: LeaderRole["peers"]): unknown =>
      listSentMessages(
        applyEvent(
          {
            ...sampleLeaderState({ peers, electedAt: SAMPLE_NOW_MS - 10 }),
            deadlines: { heartbeat: SAMPLE_NOW_MS },
          },
          { type: "timer" },
        )[1],
      )[0];
    expect(fresh({})).toMatchObject({ needed: false });
    expect(fresh({ [MEMBER_B]: samplePeerState(MEMBER_B, { canVote: false }) })).toMatchObject({
      needed: true,
    });
  });
});

describe("a follower reports whether it can vote", () => {
  const answer = (change: Parameters<typeof sampleRaftState>[0]): unknown =>
    listSentMessages(receiveHeartbeat(sampleRaftState(change), { from: MEMBER_B })[1]).at(-1);
  test.each([
    { description: "while following", change: {}, canVote: true },
    {
      description: "while its pod is terminating",
      change: { state: { shuttingDown: true } },
      canVote: false,
    },
    { description: "while mysqld is starting", change: { state: { mysqld: "starting" } }, canVote: false },
    { description: "while being cloned", change: { state: { mysqld: "cloning" } }, canVote: false },
    { description: "while abstaining", change: { durable: { abstain: true } }, canVote: false },
  ] as const)("$what: $canVote", ({ change, canVote }) => {
    expect(answer(change)).toMatchObject({ type: "heartbeatReply", canVote });
  });
});
