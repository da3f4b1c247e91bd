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
import { getNextTimerDeadline, step } from "./index";
import type { LeaderRole, RaftState } from "./index";

const role = (state: RaftState): LeaderRole => state.role as LeaderRole;

describe("winning an election", () => {
  test("the winner drains, persists its tail flag and immediately sends heartbeats", () => {
    const state = sampleRaftState({ durable: { vote: MEMBER_A }, state: { role: sampleCandidateRole() } });
    const [after, actions] = step(
      state,
      {
        type: "message",
        message: { type: "voteReply", clusterId: RAFT_CLUSTER_ID, from: MEMBER_B, term: 7, granted: true },
      },
      RAFT_STEP_INPUT,
    );
    expect(summariseRaftActions(actions)).toEqual([
      "verb drain",
      "persist",
      `send heartbeat ${MEMBER_B}`,
      `send heartbeat ${MEMBER_C}`,
      "publish", // The nodes' proxies work in parallel with the promotion.
    ]);
    const late = { ...state, health: { ...state.health, lagMs: 5_000 } };
    const vote = {
      type: "voteReply",
      clusterId: RAFT_CLUSTER_ID,
      from: MEMBER_B,
      term: 7,
      granted: true,
    } as const;
    expect(
      summariseRaftActions(step(late, { type: "message", message: vote }, RAFT_STEP_INPUT)[1]),
    ).not.toContain("publish");
    expect(after.durable).toMatchObject({ ledTerm: 7, tail: true, config: { term: 7 } });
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

  test("semi-sync is armed only after the drain, and from then on mysqld counts as writable", () => {
    const [after, actions] = step(at("draining"), { type: "drained", term: 7 }, RAFT_STEP_INPUT);
    expect(summariseRaftActions(actions)).toEqual(["verb arm", "publish"]);
    expect(after.writable).toBe(true);
  });

  test("the barrier waits for k followers after semi-sync is enabled", () => {
    const [gathering, actions] = step(
      at("arming", { peers: {} }),
      { type: "armed", term: 7 },
      RAFT_STEP_INPUT,
    );
    expect(listSentMessages(actions)[0]).toMatchObject({ receivable: true, open: false });
    expect(
      summariseRaftActions(
        step(gathering, sampleHeartbeatReply(MEMBER_B, { receiving: 6 }), RAFT_STEP_INPUT)[1],
      ),
    ).not.toContain("verb barrier");
    expect(
      summariseRaftActions(step(gathering, sampleHeartbeatReply(MEMBER_B), RAFT_STEP_INPUT)[1]),
    ).toContain("verb barrier");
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
    const [, actions] = step(
      at("gathering", { peers: {} }),
      sampleHeartbeatReply(MEMBER_B, { receiving: 6, ...reply }),
      RAFT_STEP_INPUT,
    );
    expect(summariseRaftActions(actions).includes("verb barrier")).toBe(writes);
  });

  test("I5, I7: mysqld opens only with the barrier acknowledged, the watchdog armed and the lease held", () => {
    const [, actions] = step(at("barrier"), { type: "barrierAcked", term: 7 }, RAFT_STEP_INPUT);
    expect(summariseRaftActions(actions)).toEqual(["watchdog on", "lease", "verb open"]);
  });

  test("a leader without a lease waits for a majority to respond before it opens", () => {
    const [waiting, actions] = step(
      at("barrier", { leaseUntil: SAMPLE_NOW_MS - 1 }),
      { type: "barrierAcked", term: 7 },
      RAFT_STEP_INPUT,
    );
    expect(summariseRaftActions(actions)).not.toContain("verb open");
    expect(summariseRaftActions(step(waiting, sampleHeartbeatReply(MEMBER_B), RAFT_STEP_INPUT)[1])).toContain(
      "verb open",
    );
  });

  test("an opened leader publishes itself, emits an event and notifies its followers", () => {
    const [after, actions] = step(at("opening"), { type: "opened", term: 7 }, RAFT_STEP_INPUT);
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
      expect(step(state, { type, term: 6 }, RAFT_STEP_INPUT)).toEqual([state, []]);
    },
  );

  test("a failed step fences mysqld and transfers leadership", () => {
    const [after, actions] = step(
      at("barrier"),
      { type: "failed", term: 7, actionName: "barrier", reason: "x" },
      RAFT_STEP_INPUT,
    );
    expect(after.role.role).toBe("follower");
    expect(summariseRaftActions(actions)).toContain("verb fence");
    expect(summariseRaftActions(actions).at(-1)).toMatch(/timeoutNow/);
  });
});

describe("I7: the lease", () => {
  test("is measured from when the leader sent the heartbeat that a majority replied to", () => {
    const [after] = step(
      sampleLeaderState({ leaseUntil: 0, peers: {} }),
      sampleHeartbeatReply(MEMBER_B),
      RAFT_STEP_INPUT,
    );
    expect(role(after).leaseUntil).toBe(SAMPLE_NOW_MS - 10 + SAMPLE_RAFT_TUNING.leaseMs);
  });

  test("is not extended by a reply to an older round or from an unknown member", () => {
    const before = sampleLeaderState();
    expect(
      role(step(before, sampleHeartbeatReply(MEMBER_B, { round: 3 }), RAFT_STEP_INPUT)[0]).leaseUntil,
    ).toBe(role(before).leaseUntil);
    expect(role(step(before, sampleHeartbeatReply("x-9.z"), RAFT_STEP_INPUT)[0]).leaseUntil).toBe(
      role(before).leaseUntil,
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
    const [opening] = step(leasing, sampleHeartbeatReply(MEMBER_B), RAFT_STEP_INPUT);
    expect(role(opening).phase).toBe("opening");
    expect(opening.deadlines.lease).toBe(role(opening).leaseUntil);
  });

  test("on expiry stops heartbeats, fences mysqld, gives up the term and sends TimeoutNow to the best follower", () => {
    const state = sampleLeaderState(
      { leaseUntil: SAMPLE_NOW_MS - 1 },
      { state: { deadlines: { lease: SAMPLE_NOW_MS - 1, heartbeat: SAMPLE_NOW_MS - 1 } } },
    );
    const [after, actions] = step(state, { type: "timer" }, RAFT_STEP_INPUT);
    expect(summariseRaftActions(actions)).toEqual(["closeGate", "verb fence", "tell Fenced"]);
    expect(after).toMatchObject({ role: { role: "follower" }, fencing: true });
    const [, fenced] = step(after, { type: "fenced", term: 7, killed: false }, RAFT_STEP_INPUT);
    expect(summariseRaftActions(fenced)).toContain(`send timeoutNow ${MEMBER_B}`);
    expect(step(after, sampleHeartbeatReply(MEMBER_B), RAFT_STEP_INPUT)[0].role.role).toBe("follower");
    expect(after.deadlines.heartbeat).toBeUndefined();
  });
});

describe("losing leadership", () => {
  test("I3: a reply with a higher term makes the leader fence mysqld and persist that term", () => {
    const [after, actions] = step(
      sampleLeaderState(),
      sampleHeartbeatReply(MEMBER_B, { term: 9 }),
      RAFT_STEP_INPUT,
    );
    expect(after.durable.term).toBe(9);
    expect(summariseRaftActions(actions)).toEqual(["closeGate", "verb fence", "tell Fenced", "persist"]);
  });

  test("when mysqld dies, the follower with the most transactions gets TimeoutNow before any disk write", () => {
    const peers = {
      [MEMBER_B]: samplePeerState(MEMBER_B),
      [MEMBER_C]: samplePeerState(MEMBER_C, { received: `${RAFT_CLUSTER_ID}:1-7,${SERVER_UUID_A}:1-5` }),
    };
    const [after, actions] = step(sampleLeaderState({ peers }), { type: "mysqldExited" }, RAFT_STEP_INPUT);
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
    expect(
      summariseRaftActions(step(sampleLeaderState({ peers }), { type: "mysqldExited" }, RAFT_STEP_INPUT)[1]),
    ).not.toContain(`send timeoutNow ${MEMBER_C}`);
  });

  test("the leader names itself as donor only if no follower is healthy", () => {
    const timer = (state: RaftState) =>
      listSentMessages(
        step({ ...state, deadlines: { heartbeat: SAMPLE_NOW_MS } }, { type: "timer" }, RAFT_STEP_INPUT)[1],
      )[0];
    expect(timer(sampleLeaderState())).toMatchObject({ type: "heartbeat", donor: MEMBER_B });
    expect(timer(sampleLeaderState({ peers: {} }))).toMatchObject({ donor: MEMBER_A });
    expect(sampleHeartbeat().type).toBe("heartbeat");
  });
});

describe("heartbeats report whether too few voters remain to replace the leader", () => {
  const nextHeartbeat = (peers: LeaderRole["peers"]): unknown =>
    listSentMessages(
      step(
        { ...sampleLeaderState({ peers }), deadlines: { heartbeat: SAMPLE_NOW_MS } },
        { type: "timer" },
        RAFT_STEP_INPUT,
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
        step(
          {
            ...sampleLeaderState({ peers, electedAt: SAMPLE_NOW_MS - 10 }),
            deadlines: { heartbeat: SAMPLE_NOW_MS },
          },
          { type: "timer" },
          RAFT_STEP_INPUT,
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
    listSentMessages(
      step(
        sampleRaftState(change),
        { type: "message", message: sampleHeartbeat({ from: MEMBER_B }) },
        RAFT_STEP_INPUT,
      )[1],
    ).at(-1);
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
