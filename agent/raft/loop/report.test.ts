import { describe, expect, test } from "vitest";
import { createDurableRaftState, createInitialRaftState, computeElectionTuning, step } from "../core";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import {
  sampleCandidateRole,
  sampleLeaderRole,
  samplePeerState as samplePeer,
  sampleVoteRequest,
} from "../../../test/samples/raft";
import type {
  CandidateRole,
  DurableRaftState,
  FollowerRole,
  LeaderRole,
  PeerProgress,
  RaftEvent,
  RaftState,
} from "../core/types";
import { isRaftMemberReady, getMemberRole, isServingAsPrimary, isServingAsReplica } from "./serving";
import { buildMemberStatus } from "../../http/status";
import { EMPTY_MEMBER_HISTORY, recordLeadershipTransition } from "../../topology/history";
import { summariseRaftMember } from "./member";
import { buildRaftStatusReport } from "./report";
import { describeRaftPhase } from "./phase";

const tuning = computeElectionTuning({ heartbeatMs: 150, electionTimeoutMs: 1000 }, true);
const voters = ["shop-0.a", "shop-1.b", "shop-2.c"];
const config = { term: 3, version: 1, voters, witnesses: [], k: 1 };
const intent = {
  clusterId: "x",
  members: ["shop-0", "shop-1", "shop-2"].map((name) => ({ name, role: "voter" as const })),
  initialised: false,
};

/** Returns one of three voters in term 3, with a running mysqld. */
function voter(change: Partial<RaftState> & { readonly on?: Partial<DurableRaftState> } = {}): RaftState {
  const { on, ...rest } = change;
  const durable: DurableRaftState = {
    ...createDurableRaftState("shop-0.a"),
    clusterId: "x",
    term: 3,
    config,
    ...on,
  };
  return {
    ...createInitialRaftState(durable, tuning),
    mysqld: "running",
    health: { serving: true, lagMs: 0, address: "10.0.0.1" },
    ...rest,
  };
}
const follower = (change: Partial<FollowerRole> = {}): FollowerRole => ({
  role: "follower",
  leader: "shop-1.b",
  lastReplyAt: 900,
  votePromiseMs: 600,
  followStatus: "done",
  ...change,
});
const leader = (phase: LeaderRole["phase"], change: Partial<LeaderRole> = {}): LeaderRole =>
  sampleLeaderRole({ phase, leaseUntil: 1500, peers: {}, ...change });
const candidate = (role: CandidateRole["role"]): CandidateRole =>
  sampleCandidateRole({ role, term: 4, votes: ["shop-0.a"], startedAt: 0, logSummary: undefined });
const vote = sampleVoteRequest({ from: "shop-2.c", term: 4 });

const phases: { name: string; state: RaftState; lagMs?: number; phase: string }[] = [
  {
    name: "no intent",
    state: voter({ on: { config: undefined } }),
    phase: "waiting for the initial configuration from the controller",
  },
  {
    name: "bootstrap",
    state: voter({
      on: { config: undefined },
      intent,
      hellos: { "shop-1": { id: "shop-1.b", empty: true, dataless: false, at: 0 } },
    }),
    phase: "waiting for shop-2 to form the new cluster",
  },
  {
    name: "bootstrap, mysqld not up",
    state: voter({ on: { config: undefined }, intent, mysqld: "starting" }),
    phase: "preparing the data directory and starting mysqld",
  },
  {
    name: "bootstrap from a backup",
    state: voter({ on: { config: undefined }, intent: { ...intent, restored: true }, restored: true }),
    phase: "forming the new cluster from the restored backup",
  },
  {
    name: "bootstrap from a missing backup",
    state: voter({ on: { config: undefined }, intent: { ...intent, restored: true } }),
    phase: "waiting for the cluster's initial backup to be restored onto this volume",
  },
  {
    name: "new member",
    state: voter({ on: { config: undefined }, intent: { ...intent, initialised: true } }),
    phase: "waiting for the primary to add this member to the cluster",
  },
  { name: "following", state: voter({ role: follower() }), phase: "replicating from shop-1" },
  {
    name: "lagging",
    state: voter({ role: follower() }),
    lagMs: 12_340,
    phase: "replicating from shop-1, 12.3 s behind",
  },
  {
    name: "re-pointing",
    state: voter({ role: follower({ followStatus: "requested" }) }),
    phase: "pointing replication to shop-1",
  },
  {
    name: "not following yet",
    state: voter({ role: follower({ followStatus: "no" }) }),
    phase: "waiting to start replication from shop-1",
  },
  {
    name: "leaderless",
    state: voter({ role: follower({ leader: undefined }) }),
    phase: "no primary is reachable yet",
  },
  {
    name: "data lost",
    state: voter({ mysqld: "starting", dataLost: true }),
    phase:
      "the data directory is missing or empty, and no other voter has a copy; unavailable until you put the data back",
  },
  {
    name: "abstaining",
    state: voter({ role: follower(), on: { abstain: true } }),
    phase: "replicating from shop-1; cannot be elected until it has caught up",
  },
  {
    name: "voting",
    state: voter({ role: follower(), pendingVote: { request: vote, stage: "stopping" } }),
    phase: "handling a vote request from shop-2 in term 4",
  },
  {
    name: "witness",
    state: voter({
      role: follower(),
      mysqld: "down",
      on: { config: { ...config, witnesses: ["shop-0.a"] } },
    }),
    phase: "witness; connected to shop-1, the primary in term 3",
  },
  {
    name: "pre-candidate",
    state: voter({ role: candidate("preCandidate") }),
    phase: "no primary is reachable; checking whether it could be elected in term 4 (1 of 2 votes)",
  },
  {
    name: "candidate",
    state: voter({ role: candidate("candidate") }),
    phase: "requesting votes to become primary in term 4 (1 of 2 votes)",
  },
  {
    name: "draining",
    state: voter({ role: leader("draining") }),
    phase: "elected in term 3; applying its relay log",
  },
  {
    name: "arming",
    state: voter({ role: leader("arming") }),
    phase: "elected in term 3; enabling semi-synchronous replication",
  },
  {
    name: "gathering",
    state: voter({ role: leader("gathering") }),
    phase: "elected in term 3; waiting for 1 replica to connect",
  },
  {
    name: "barrier",
    state: voter({ role: leader("barrier"), on: { config: { ...config, k: 2 } } }),
    phase: "elected in term 3; waiting for 2 replicas to acknowledge its first transaction",
  },
  {
    name: "leasing",
    state: voter({ role: leader("leasing") }),
    phase: "elected in term 3; waiting for a majority to confirm its lease",
  },
  {
    name: "opening",
    state: voter({ role: leader("opening") }),
    phase: "elected in term 3; opening to clients",
  },
  { name: "open", state: voter({ role: leader("open") }), phase: "primary in term 3, open for writes" },
  {
    name: "quiescing",
    state: voter({ role: leader("quiescing", { transferTo: "shop-2" }), shuttingDown: true }),
    phase: "switching over to shop-2 in term 3; waiting for pending commits to finish",
  },
  { name: "shutting down", state: voter({ role: follower(), shuttingDown: true }), phase: "shutting down" },
  {
    name: "diverged",
    state: voter({ role: follower(), on: { errantGtids: "u:1-3" } }),
    phase: "diverged: has errant transactions u:1-3; rejecting clients until it is rebuilt",
  },
  {
    name: "diverged, with automatic rebuilds",
    state: {
      ...voter({ role: follower(), on: { errantGtids: "u:1-3" } }),
      intent: { clusterId: "c", members: [], initialised: true, rebuildDiverged: true },
    },
    phase:
      "diverged: has errant transactions u:1-3; rejecting clients until it is rebuilt, which is attempted once per hour (failover.onDivergence)",
  },
  { name: "cloning", state: voter({ mysqld: "cloning" }), phase: "cloning data from another member" },
  {
    name: "rewinding",
    state: voter({ mysqld: "rewinding" }),
    phase: "discarding transactions that are not on the new primary before starting mysqld",
  },
  { name: "starting", state: voter({ mysqld: "starting" }), phase: "starting mysqld" },
  { name: "down", state: voter({ mysqld: "down" }), phase: "mysqld is down and about to be started" },
  {
    name: "failed start",
    state: voter({ mysqld: "down", startError: "mysqld ended while starting: unknown variable 'x=1'" }),
    phase: "mysqld ended while starting: unknown variable 'x=1'; retrying",
  },
  {
    name: "failed promotion",
    state: voter({
      role: { ...follower(), leader: undefined },
      promotionFailures: { reason: "no", count: 3, retryAt: 9 },
    }),
    phase: "no primary is reachable yet; was elected primary but failed to open for writes: no",
  },
  {
    name: "ex-primary",
    state: voter({ mysqld: "down", deadlines: { leaderWait: 2000 } }),
    phase:
      "was primary when mysqld stopped; mysqld will start once a new primary makes contact or a majority confirms that there is none",
  },
];

test("the phase quotes MySQL's replication error", () => {
  const replicationError = "Error 'Table 't' already exists' on query. Default database: 'app'.";
  expect(describeRaftPhase(voter({ role: follower() }), { replicationError })).toBe(
    "replication from shop-1 failed and is being retried: Error 'Table 't' already exists' on query. Default database: 'app'.",
  );
});

test("a primary's phase says what is blocking writes, and since when", () => {
  const by = "the global read lock of connection 99 (root from localhost)";
  const writesBlocked = { since: "2026-12-21T14:02:07.000Z", by };
  expect(describeRaftPhase(voter({ role: leader("open") }), { writesBlocked })).toBe(
    `primary in term 3, open for writes; since 2026-12-21T14:02:07.000Z, writes have been waiting for ${by}`,
  );
});

test("the phase of a single instance that lost its data names the read replicas that may have a copy", () => {
  const members = [
    { name: "shop-0", role: "voter" },
    { name: "shop-reports-0", role: "learner" },
  ];
  const state = voter({
    mysqld: "starting",
    dataLost: true,
    intent: { members } as unknown as ClusterIntent,
  });
  expect(describeRaftPhase(state, {})).toContain(
    "(a read replica may have one: back up shop-reports-0 first)",
  );
});

test("a replica's phase gives the amount and the cause of its lag", () => {
  const behind = { lagMs: 12_340, lagCause: "waits for table shop.orders" };
  expect(describeRaftPhase(voter({ role: follower() }), behind)).toBe(
    "replicating from shop-1, 12.3 s behind; waits for table shop.orders",
  );
});

test.each(phases)("describes the member's phase: $name", ({ state, lagMs, phase }) => {
  expect(describeRaftPhase(state, { lagMs })).toBe(phase);
});

describe("serving state, readiness and role", () => {
  const cases: {
    name: string;
    state: RaftState;
    gateOpen?: boolean;
    now?: number;
    primary?: true;
    replica?: true;
    role: string;
  }[] = [
    { name: "open leader", state: voter({ role: leader("open") }), primary: true, role: "primary" },
    { name: "I7: lease expired", state: voter({ role: leader("open") }), now: 1500, role: "primary" },
    { name: "I7: gate closed", state: voter({ role: leader("open") }), gateOpen: false, role: "primary" },
    { name: "leader not open", state: voter({ role: leader("opening") }), role: "replica" },
    { name: "switching over", state: voter({ role: leader("quiescing") }), role: "replica" },
    { name: "follower", state: voter({ role: follower() }), replica: true, role: "replica" },
    { name: "re-pointing", state: voter({ role: follower({ followStatus: "requested" }) }), role: "replica" },
    {
      name: "mysqld offline",
      state: voter({ role: follower(), health: { serving: false, lagMs: 0, address: "" } }),
      role: "replica",
    },
    { name: "I9: diverged", state: voter({ role: follower(), on: { errantGtids: "u:1" } }), role: "unknown" },
    {
      name: "learner",
      state: voter({ role: follower(), on: { config: { ...config, voters: ["shop-1.b"] } } }),
      replica: true,
      role: "learner",
    },
    { name: "no configuration", state: voter({ on: { config: undefined } }), role: "unknown" },
  ];
  test.each(cases)(
    "$name",
    ({ state, gateOpen = true, now = 1000, primary = false, replica = false, role }) => {
      const input = { state, now, gateOpen };
      expect([
        isServingAsPrimary(input),
        isServingAsReplica(state),
        isRaftMemberReady(input),
        getMemberRole(state),
      ]).toEqual([primary, replica, primary || replica, role]);
    },
  );
});

test("a rejoined replica is not ready until it has caught up", () => {
  const back = { state: voter({ role: follower() }), now: 1000, gateOpen: true, catchingUp: true };
  expect([isRaftMemberReady(back), isServingAsReplica(back.state)]).toEqual([false, true]);
  expect(isRaftMemberReady({ ...back, catchingUp: false })).toBe(true);
  expect(isRaftMemberReady({ ...back, state: voter({ role: leader("open") }) })).toBe(true);
});

test("the phase says that a new replica cluster refuses logins", () => {
  const state = voter({ role: leader("open") });
  const input = { state, now: 1000, wallClockMs: 1_800_000_000_000, gateOpen: true, snapshot: {} };
  const { phase, hasCopiedAccounts } = buildMemberStatus({
    member: summariseRaftMember(state),
    report: buildRaftStatusReport(input),
    ready: true,
    snapshot: { hasCopiedAccounts: true },
    instance: "shop-0",
    agentVersion: "1",
    history: EMPTY_MEMBER_HISTORY,
    pid: 1,
    rssBytes: 2,
    certificatesDigest: "",
  });
  expect(phase).toMatch(/^\w.*; refusing logins until/);
  expect(hasCopiedAccounts).toBe(true);
});

test("only the leader reports the number of responsive voters", () => {
  const peer = (id: string, lastReplyAt: number): PeerProgress =>
    samplePeer(id, { lastReplyAt, receivingTerm: 3 });
  const peers = { "shop-1.b": peer("shop-1.b", 900), "shop-2.c": peer("shop-2.c", 300) };
  const buildStatus = (state: RaftState): MemberStatus => {
    const input = { state, now: 1000, wallClockMs: 1_800_000_000_000, gateOpen: true, snapshot: {} };
    return buildMemberStatus({
      member: summariseRaftMember(state),
      report: buildRaftStatusReport(input),
      ready: isRaftMemberReady(input),
      snapshot: {},
      instance: "shop-0",
      agentVersion: "1",
      history: EMPTY_MEMBER_HISTORY,
      pid: 1,
      rssBytes: 2,
      certificatesDigest: "",
    });
  };
  expect(buildStatus(voter({ role: leader("open", { peers }) }))).toMatchObject({
    name: "shop-0",
    memberId: "shop-0.a",
    role: "primary",
    ready: true,
    term: 3,
    leader: "shop-0.a",
    generation: 0,
    quorum: { voters: 3, needed: 2, alive: 2 },
    configuration: { term: 3, version: 1, voters, witnesses: [], k: 1 },
  });
  expect(buildStatus(voter({ role: follower() }))).toMatchObject({ leader: "shop-1.b", quorum: undefined });
});

test.each([
  [{}, true],
  [{ fencing: true }, false],
  [{ writable: true }, false],
])(
  "a stopped member with %o reports closed: %s, so that a data swap is not requested early",
  (change, closed) => {
    const state = voter({ intent: { ...intent, stopped: true }, ...change });
    expect(buildRaftStatusReport({ state, now: 0, wallClockMs: 0, snapshot: {} } as never).closed).toBe(
      closed,
    );
  },
);

test.each([
  ["Connecting", true],
  ["Yes", undefined],
])("with a last error and a receiver in the state %s, isReplicationFailing is %s", (receiver, expected) => {
  const snapshot = { replication: { receiver, applier: "Yes", error: "error 2003" } };
  const input = { state: voter({ role: follower() }), now: 0, wallClockMs: 0, snapshot };
  expect(buildRaftStatusReport(input as never).isReplicationFailing).toBe(expected);
});

test.each([
  ["holds", 1_499, voters, "open for writes"],
  ["has expired", 1_500, voters, "clients are paused because its lease has expired"],
  ["belongs to the only voter", 9_000, ["shop-0.a"], "open for writes"],
])("the phase of a primary whose lease %s", (...[, now, ids, phase]) => {
  const state = voter({ role: leader("open"), on: { config: { ...config, voters: ids } } });
  const input = { state, now, wallClockMs: 0, gateOpen: true, snapshot: {} as never };
  expect(buildRaftStatusReport(input).phase).toContain(phase);
});

describe("the history learns the cause of an outage from the core's transitions", () => {
  function record(before: RaftState, event: RaftEvent, now: number) {
    const [after] = step(before, event, { now, random: 0 });
    expect(after.role).not.toBe(before.role); // The runner records only changes of role.
    const history = { ...EMPTY_MEMBER_HISTORY, lastPrimary: { id: "shop-1.b", epoch: 3 } };
    const members = { before: summariseRaftMember(before), after: summariseRaftMember(after) };
    const wallClockTime = new Date(now).toISOString();
    return recordLeadershipTransition(history, { ...members, now, wallClockTime });
  }

  test("on a voter", () => {
    const message = { ...vote, clusterId: "x", cause: "stalled", transfer: 3 } as const;
    expect(record(voter({ role: follower() }), { type: "message", message }, 1_000).lastPrimary?.cause).toBe(
      "stalled",
    );
  });

  test.each<[string, RaftEvent]>([
    ["stalled", { type: "stalled", term: 3 }],
    ["mysqld-died", { type: "mysqldExited" }],
  ])("on a primary: %s", (cause, event) => {
    expect(record(voter({ role: leader("open"), writable: true }), event, 1_000).lastWritable?.cause).toBe(
      cause,
    );
  });
});

test.each([true, false])("the summary says whether the leader is open: %s", (open) => {
  const state = voter({ role: follower({ lastHeartbeat: { open } as never }) });
  expect(summariseRaftMember(state).isLeaderOpen).toBe(open);
});
