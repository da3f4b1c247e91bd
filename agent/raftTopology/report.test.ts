import { describe, expect, test } from "vitest";
import { freshDurable, initialState, tuningOf } from "../raft";
import type { Intent } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { leading, peer as samplePeer, voteRequest } from "../../test/samples/raft";
import type { Durable, Follower, Leader, Peer, State } from "../raft/types";
import { isReady, memberRole, servesPrimary, servesReplica } from "./serving";
import { memberStatus } from "../http/status";
import { emptyHistory } from "../topology/history";
import { memberOf } from "./member";
import { reportOf } from "./report";
import { phaseSentence } from "./phase";

const tuning = tuningOf({ heartbeatMs: 150, electionTimeoutMs: 1000 }, true);
const voters = ["shop-0.a", "shop-1.b", "shop-2.c"];
const config = { term: 3, version: 1, voters, witnesses: [], k: 1 };
const intent = {
  clusterId: "x",
  members: ["shop-0", "shop-1", "shop-2"].map((name) => ({ name, role: "voter" as const })),
  initialised: false,
};

/** Returns one of three voters in term 3, with a running mysqld. */
function voter(change: Partial<State> & { readonly on?: Partial<Durable> } = {}): State {
  const { on, ...rest } = change;
  const durable: Durable = { ...freshDurable("shop-0.a"), clusterId: "x", term: 3, config, ...on };
  return {
    ...initialState(durable, tuning),
    mysqld: "running",
    health: { serving: true, lagMs: 0, address: "10.0.0.1" },
    ...rest,
  };
}
const follower = (change: Partial<Follower> = {}): Follower => ({
  role: "follower",
  leader: "shop-1.b",
  answeredAt: 900,
  patienceMs: 600,
  follow: "done",
  ...change,
});
const leader = (phase: Leader["phase"], change: Partial<Leader> = {}): Leader =>
  leading({ phase, leaseUntil: 1500, peers: {}, ...change });
const vote = voteRequest({ from: "shop-2.c", term: 4 });

const phases: { name: string; state: State; lagMs?: number; says: string }[] = [
  {
    name: "no intent",
    state: voter({ on: { config: undefined } }),
    says: "waits for the controller's first intent",
  },
  {
    name: "bootstrap",
    state: voter({
      on: { config: undefined },
      intent,
      hellos: { "shop-1": { id: "shop-1.b", empty: true, dataless: false, at: 0 } },
    }),
    says: "waits for shop-2 to form the new cluster",
  },
  {
    name: "bootstrap, mysqld not up",
    state: voter({ on: { config: undefined }, intent, mysqld: "starting" }),
    says: "initialises its data directory and starts mysqld",
  },
  {
    name: "bootstrap from a backup",
    state: voter({ on: { config: undefined }, intent: { ...intent, restored: true }, restored: true }),
    says: "forms the new cluster with the data of its backup",
  },
  {
    name: "bootstrap from a backup that is not there",
    state: voter({ on: { config: undefined }, intent: { ...intent, restored: true } }),
    says: "its volume lacks the data of the backup that the cluster begins with; waits for the restore",
  },
  {
    name: "new member",
    state: voter({ on: { config: undefined }, intent: { ...intent, initialised: true } }),
    says: "waits for the leader to take it into the cluster",
  },
  { name: "follows", state: voter({ role: follower() }), says: "replicates from shop-1" },
  {
    name: "lags",
    state: voter({ role: follower() }),
    lagMs: 12_340,
    says: "replicates from shop-1, 12.3 s behind",
  },
  {
    name: "turning",
    state: voter({ role: follower({ follow: "asked" }) }),
    says: "turns its replication towards shop-1",
  },
  {
    name: "hears",
    state: voter({ role: follower({ follow: "no" }) }),
    says: "hears shop-1; waits to replicate from it",
  },
  {
    name: "leaderless",
    state: voter({ role: follower({ leader: undefined }) }),
    says: "hears no leader yet",
  },
  {
    name: "without its data",
    state: voter({ mysqld: "starting", dataLost: true }),
    says: "its data directory is gone or empty, and no other voter has a copy; serves nothing until you put the data back",
  },
  {
    name: "abstains",
    state: voter({ role: follower(), on: { abstain: true } }),
    says: "replicates from shop-1; abstains from elections until it has caught up",
  },
  {
    name: "votes",
    state: voter({ role: follower(), ballot: { request: vote, stage: "stopping" } }),
    says: "votes on shop-2 in term 4",
  },
  {
    name: "witness",
    state: voter({
      role: follower(),
      mysqld: "down",
      on: { config: { ...config, witnesses: ["shop-0.a"] } },
    }),
    says: "witness; hears shop-1, primary of term 3",
  },
  {
    name: "pre-candidate",
    state: voter({
      role: {
        role: "preCandidate",
        term: 4,
        votes: ["shop-0.a"],
        transfer: 0,
        cause: "leader-silent",
        since: 0,
      },
    }),
    says: "hears no leader; asks who would elect it in term 4 (1 of 2 votes)",
  },
  {
    name: "candidate",
    state: voter({
      role: {
        role: "candidate",
        term: 4,
        votes: ["shop-0.a"],
        transfer: 0,
        cause: "leader-silent",
        since: 0,
      },
    }),
    says: "stands for election in term 4 (1 of 2 votes)",
  },
  {
    name: "draining",
    state: voter({ role: leader("draining") }),
    says: "elected in term 3; applies what it had received",
  },
  {
    name: "arming",
    state: voter({ role: leader("arming") }),
    says: "elected in term 3; sets up semi-synchronous replication",
  },
  {
    name: "gathering",
    state: voter({ role: leader("gathering") }),
    says: "elected in term 3; waits for 1 replica to replicate from it",
  },
  {
    name: "barrier",
    state: voter({ role: leader("barrier"), on: { config: { ...config, k: 2 } } }),
    says: "elected in term 3; waits for 2 replicas to acknowledge its first transaction",
  },
  {
    name: "leasing",
    state: voter({ role: leader("leasing") }),
    says: "elected in term 3; waits for a majority to confirm its lease",
  },
  { name: "opening", state: voter({ role: leader("opening") }), says: "elected in term 3; opens for writes" },
  { name: "open", state: voter({ role: leader("open") }), says: "primary of term 3, open for writes" },
  {
    name: "quiescing",
    state: voter({ role: leader("quiescing", { transferTo: "shop-2" }), shuttingDown: true }),
    says: "hands over term 3 to shop-2; lets waiting commits end",
  },
  { name: "stops", state: voter({ role: follower(), shuttingDown: true }), says: "stops mysqld and ends" },
  {
    name: "diverged",
    state: voter({ role: follower(), on: { quarantined: "u:1-3" } }),
    says: "diverged: holds u:1-3, which no leader has; serves nothing until it is rebuilt",
  },
  {
    name: "diverged, with a policy for it",
    state: {
      ...voter({ role: follower(), on: { quarantined: "u:1-3" } }),
      intent: { clusterId: "c", members: [], initialised: true, rebuildDiverged: true },
    },
    says: "diverged: holds u:1-3, which no leader has; serves nothing until it is rebuilt, which its policy tries once an hour",
  },
  { name: "clones", state: voter({ mysqld: "cloning" }), says: "takes a clone of another member's data" },
  {
    name: "rewinds",
    state: voter({ mysqld: "rewinding" }),
    says: "cuts off the transactions that the new primary lacks, then starts mysqld",
  },
  { name: "starts", state: voter({ mysqld: "starting" }), says: "starts mysqld" },
  { name: "down", state: voter({ mysqld: "down" }), says: "mysqld is down; about to start it" },
  {
    name: "does not start",
    state: voter({ mysqld: "down", startError: "mysqld ended while starting: unknown variable 'x=1'" }),
    says: "mysqld ended while starting: unknown variable 'x=1'; tries again",
  },
  {
    name: "is elected and cannot open",
    state: voter({
      role: { ...follower(), leader: undefined },
      promotionFailures: { reason: "no", times: 3, until: 9 },
    }),
    says: "hears no leader yet; elected, it could not open: no",
  },
  {
    name: "ex-primary",
    state: voter({ mysqld: "down", deadlines: { recover: 2000 } }),
    says: "was primary when mysqld stopped; starts it when it hears a newer primary, or from a majority that there is none",
  },
];

test("the phase quotes MySQL's replication error", () => {
  const broken = "Error 'Table 't' already exists' on query. Default database: 'app'.";
  expect(phaseSentence(voter({ role: follower() }), { broken })).toBe(
    "does not replicate from shop-1, and tries again: Error 'Table 't' already exists' on query. Default database: 'app'.",
  );
});

test("a primary's phase says what is blocking writes, and since when", () => {
  const by = "the global read lock of connection 99 (root from localhost)";
  const blocked = { since: "2026-12-21T14:02:07.000Z", by };
  expect(phaseSentence(voter({ role: leader("open") }), { blocked })).toBe(
    `primary of term 3, open for writes; since 2026-12-21T14:02:07.000Z writes wait for ${by}`,
  );
});

test("the phase of a single instance that lost its data names the read replicas that may have a copy", () => {
  const members = [
    { name: "shop-0", role: "voter" },
    { name: "shop-reports-0", role: "learner" },
  ];
  const state = voter({ mysqld: "starting", dataLost: true, intent: { members } as unknown as Intent });
  expect(phaseSentence(state, {})).toContain("(a read replica may: save what shop-reports-0 has first)");
});

test("a replica's phase gives the amount and the cause of its lag", () => {
  const behind = { lagMs: 12_340, lagsFor: "waits for table shop.orders" };
  expect(phaseSentence(voter({ role: follower() }), behind)).toBe(
    "replicates from shop-1, 12.3 s behind; waits for table shop.orders",
  );
});

test.each(phases)("describes the member's phase: $name", ({ state, lagMs, says }) => {
  expect(phaseSentence(state, { lagMs })).toBe(says);
});

describe("serving state, readiness and role", () => {
  const cases: {
    name: string;
    state: State;
    gateOpen?: boolean;
    now?: number;
    primary: boolean;
    replica: boolean;
    role: string;
  }[] = [
    {
      name: "open leader",
      state: voter({ role: leader("open") }),
      primary: true,
      replica: false,
      role: "primary",
    },
    {
      name: "I7: lease over",
      state: voter({ role: leader("open") }),
      now: 1500,
      primary: false,
      replica: false,
      role: "primary",
    },
    {
      name: "I7: gate shut",
      state: voter({ role: leader("open") }),
      gateOpen: false,
      primary: false,
      replica: false,
      role: "primary",
    },
    {
      name: "leader not open",
      state: voter({ role: leader("opening") }),
      primary: false,
      replica: false,
      role: "replica",
    },
    {
      name: "handing over",
      state: voter({ role: leader("quiescing") }),
      primary: false,
      replica: false,
      role: "replica",
    },
    { name: "follower", state: voter({ role: follower() }), primary: false, replica: true, role: "replica" },
    {
      name: "turning",
      state: voter({ role: follower({ follow: "asked" }) }),
      primary: false,
      replica: false,
      role: "replica",
    },
    {
      name: "mysqld offline",
      state: voter({ role: follower(), health: { serving: false, lagMs: 0, address: "" } }),
      primary: false,
      replica: false,
      role: "replica",
    },
    {
      name: "I9: diverged",
      state: voter({ role: follower(), on: { quarantined: "u:1" } }),
      primary: false,
      replica: false,
      role: "unknown",
    },
    {
      name: "learner",
      state: voter({ role: follower(), on: { config: { ...config, voters: ["shop-1.b"] } } }),
      primary: false,
      replica: true,
      role: "learner",
    },
    {
      name: "no configuration",
      state: voter({ on: { config: undefined } }),
      primary: false,
      replica: false,
      role: "unknown",
    },
  ];
  test.each(cases)("$name", ({ state, gateOpen = true, now = 1000, primary, replica, role }) => {
    const moment = { state, now, gateOpen };
    expect([servesPrimary(moment), servesReplica(state), isReady(moment), memberRole(state)]).toEqual([
      primary,
      replica,
      primary || replica,
      role,
    ]);
  });
});

test("a rejoined replica is not ready until it has caught up", () => {
  const back = { state: voter({ role: follower() }), now: 1000, gateOpen: true, catchingUp: true };
  expect([isReady(back), servesReplica(back.state)]).toEqual([false, true]);
  expect(isReady({ ...back, catchingUp: false })).toBe(true);
  expect(isReady({ ...back, state: voter({ role: leader("open") }) })).toBe(true);
});

test("only the leader reports the number of responsive voters", () => {
  const peer = (id: string, answeredAt: number): Peer => samplePeer(id, { answeredAt, receiving: 3 });
  const peers = { "shop-1.b": peer("shop-1.b", 900), "shop-2.c": peer("shop-2.c", 300) };
  const statusOf = (state: State): MemberStatus => {
    const moment = { state, now: 1000, wall: 1_800_000_000_000, gateOpen: true, snapshot: {} };
    return memberStatus({
      ...{ member: memberOf(state), report: reportOf(moment), ready: isReady(moment), snapshot: {} },
      ...{
        instance: "shop-0",
        agentVersion: "1",
        history: emptyHistory,
        pid: 1,
        rssBytes: 2,
        certificates: "",
      },
    });
  };
  expect(statusOf(voter({ role: leader("open", { peers }) }))).toMatchObject({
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
  expect(statusOf(voter({ role: follower() }))).toMatchObject({
    leader: "shop-1.b",
    quorum: undefined,
  });
});
