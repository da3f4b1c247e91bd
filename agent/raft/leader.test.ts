import { describe, expect, test } from "vitest";
import {
  A,
  C,
  K,
  NOW,
  a,
  b,
  c,
  candidate,
  heartbeat,
  heartbeatReply,
  input,
  leader,
  leading,
  member,
  peer,
  sent,
  tuning,
  words,
} from "../../test/samples/raft";
import { nextDeadline, step } from "./index";
import type { Leader, State } from "./index";

const role = (state: State): Leader => state.role as Leader;

describe("winning an election", () => {
  test("the winner drains, persists its tail flag and immediately sends heartbeats", () => {
    const state = member({ durable: { vote: a }, state: { role: candidate() } });
    const [after, actions] = step(
      state,
      { type: "message", message: { type: "voteReply", clusterId: K, from: b, term: 7, granted: true } },
      input,
    );
    expect(words(actions)).toEqual([
      "verb drain",
      "persist",
      `send heartbeat ${b}`,
      `send heartbeat ${c}`,
      "publish", // The nodes' proxies work in parallel with the promotion.
    ]);
    const late = { ...state, health: { ...state.health, lagMs: 5_000 } };
    const vote = { type: "voteReply", clusterId: K, from: b, term: 7, granted: true } as const;
    expect(words(step(late, { type: "message", message: vote }, input)[1])).not.toContain("publish");
    expect(after.durable).toMatchObject({ ledTerm: 7, tail: true, config: { term: 7 } });
    expect(sent(actions)[0]).toMatchObject({ receivable: false, open: false });
    expect(nextDeadline(after)).toBe(NOW + tuning.heartbeatMs);
  });
});

describe("promotion", () => {
  const at = (phase: Leader["phase"], more: Partial<Leader> = {}): State =>
    leader(
      { phase, ...more },
      { state: { role: leading({ phase, ...more }), writable: phase !== "draining" } },
    );

  test("semi-sync is armed only after the drain, and from then on mysqld counts as writable", () => {
    const [after, actions] = step(at("draining"), { type: "drained", term: 7 }, input);
    expect(words(actions)).toEqual(["verb arm", "publish"]);
    expect(after.writable).toBe(true);
  });

  test("the barrier waits for k followers after semi-sync is enabled", () => {
    const [gathering, actions] = step(at("arming", { peers: {} }), { type: "armed", term: 7 }, input);
    expect(sent(actions)[0]).toMatchObject({ receivable: true, open: false });
    expect(words(step(gathering, heartbeatReply(b, { receiving: 6 }), input)[1])).not.toContain(
      "verb barrier",
    );
    expect(words(step(gathering, heartbeatReply(b), input)[1])).toContain("verb barrier");
  });

  test.each([
    { name: "is nearly caught up", reply: { received: `${K}:1-5` }, writes: true },
    { name: "is abstaining", reply: { received: `${K}:1-5`, abstain: true }, writes: false },
    { name: "has errant transactions", reply: { received: `${K}:1-6,${C}:1` }, writes: false },
    { name: "has no data", reply: { received: "" }, writes: false },
  ])("writes the barrier before connecting a follower that $name: $writes", ({ reply, writes }) => {
    const [, actions] = step(
      at("gathering", { peers: {} }),
      heartbeatReply(b, { receiving: 6, ...reply }),
      input,
    );
    expect(words(actions).includes("verb barrier")).toBe(writes);
  });

  test("I5, I7: mysqld opens only with the barrier acknowledged, the watchdog armed and the lease held", () => {
    const [, actions] = step(at("barrier"), { type: "barrierAcked", term: 7 }, input);
    expect(words(actions)).toEqual(["watchdog on", "lease", "verb open"]);
  });

  test("a leader without a lease waits for a majority to respond before it opens", () => {
    const [waiting, actions] = step(
      at("barrier", { leaseUntil: NOW - 1 }),
      { type: "barrierAcked", term: 7 },
      input,
    );
    expect(words(actions)).not.toContain("verb open");
    expect(words(step(waiting, heartbeatReply(b), input)[1])).toContain("verb open");
  });

  test("an opened leader publishes itself, emits an event and notifies its followers", () => {
    const [after, actions] = step(at("opening"), { type: "opened", term: 7 }, input);
    expect(words(actions)).toEqual([
      "publish",
      "tell FailedOver",
      `send heartbeat ${b}`,
      `send heartbeat ${c}`,
    ]);
    expect(role(after).phase).toBe("open");
  });

  test.each(["drained", "armed", "barrierAcked", "opened"] as const)(
    "the result of an action from an older term (%s) is ignored",
    (type) => {
      const state = at("draining");
      expect(step(state, { type, term: 6 }, input)).toEqual([state, []]);
    },
  );

  test("a failed step fences mysqld and transfers leadership", () => {
    const [after, actions] = step(
      at("barrier"),
      { type: "failed", term: 7, verb: "barrier", reason: "x" },
      input,
    );
    expect(after.role.role).toBe("follower");
    expect(words(actions)).toContain("verb fence");
    expect(words(actions).at(-1)).toMatch(/timeoutNow/);
  });
});

describe("I7: the lease", () => {
  test("is measured from when the leader sent the heartbeat that a majority replied to", () => {
    const [after] = step(leader({ leaseUntil: 0, peers: {} }), heartbeatReply(b), input);
    expect(role(after).leaseUntil).toBe(NOW - 10 + tuning.leaseMs);
  });

  test("is not extended by a reply to an older round or from an unknown member", () => {
    const before = leader();
    expect(role(step(before, heartbeatReply(b, { round: 3 }), input)[0]).leaseUntil).toBe(
      role(before).leaseUntil,
    );
    expect(role(step(before, heartbeatReply("x-9.z"), input)[0]).leaseUntil).toBe(role(before).leaseUntil);
  });

  test("plus the time for fencing is shorter than the minimum election timeout", () => {
    expect(tuning.leaseMs + 100).toBeLessThan(tuning.electionMinMs);
  });

  test("may be acquired late while the leader is still closed to clients", () => {
    const ends = (phase: Leader["phase"], waited: number): boolean => {
      const deadlines = { lease: NOW + waited };
      const state = leader({ phase, electedAt: NOW, leaseUntil: NOW + 400 }, { state: { deadlines } });
      return step(state, { type: "timer" }, { ...input, now: NOW + waited })[0].role.role !== "leader";
    };
    const longest = 4 * tuning.electionMinMs;
    expect([399, longest - 1, longest].map((waited) => ends("leasing", waited))).toEqual([
      false,
      false,
      true,
    ]);
    expect([399, 400].map((waited) => ends("opening", waited))).toEqual([false, true]);
  });

  test("has its expiry scheduled as soon as the leader starts to open", () => {
    const leasing = leader(
      { phase: "leasing", leaseUntil: NOW - 1 },
      { state: { deadlines: { lease: NOW + 2_000 } } },
    );
    const [opening] = step(leasing, heartbeatReply(b), input);
    expect(role(opening).phase).toBe("opening");
    expect(opening.deadlines.lease).toBe(role(opening).leaseUntil);
  });

  test("on expiry stops heartbeats, fences mysqld, gives up the term and sends TimeoutNow to the best follower", () => {
    const state = leader(
      { leaseUntil: NOW - 1 },
      { state: { deadlines: { lease: NOW - 1, heartbeat: NOW - 1 } } },
    );
    const [after, actions] = step(state, { type: "timer" }, input);
    expect(words(actions)).toEqual(["closeGate", "verb fence", "tell Fenced"]);
    expect(after).toMatchObject({ role: { role: "follower" }, fencing: true });
    const [, fenced] = step(after, { type: "fenced", term: 7, killed: false }, input);
    expect(words(fenced)).toContain(`send timeoutNow ${b}`);
    expect(step(after, heartbeatReply(b), input)[0].role.role).toBe("follower");
    expect(after.deadlines.heartbeat).toBeUndefined();
  });
});

describe("losing leadership", () => {
  test("I3: a reply with a higher term makes the leader fence mysqld and persist that term", () => {
    const [after, actions] = step(leader(), heartbeatReply(b, { term: 9 }), input);
    expect(after.durable.term).toBe(9);
    expect(words(actions)).toEqual(["closeGate", "verb fence", "tell Fenced", "persist"]);
  });

  test("when mysqld dies, the follower with the most transactions gets TimeoutNow before any disk write", () => {
    const peers = { [b]: peer(b), [c]: peer(c, { received: `${K}:1-7,${A}:1-5` }) };
    const [after, actions] = step(leader({ peers }), { type: "mysqldExited" }, input);
    expect(words(actions)).toEqual(["watchdog off", "closeGate", "tell Fenced", `send timeoutNow ${c}`]);
    expect(after).toMatchObject({ mysqld: "down", writable: false });
    expect(after.deadlines.recover).toBe(NOW + tuning.electionMaxMs);
  });

  test("a transfer target must be following, responsive and not abstaining", () => {
    const peers = { [b]: peer(b, { abstain: true }), [c]: peer(c, { answeredAt: NOW - 5_000 }) };
    expect(words(step(leader({ peers }), { type: "mysqldExited" }, input)[1])).not.toContain(
      `send timeoutNow ${c}`,
    );
  });

  test("the leader names itself as donor only if no follower is healthy", () => {
    const timer = (state: State) =>
      sent(step({ ...state, deadlines: { heartbeat: NOW } }, { type: "timer" }, input)[1])[0];
    expect(timer(leader())).toMatchObject({ type: "heartbeat", donor: b });
    expect(timer(leader({ peers: {} }))).toMatchObject({ donor: a });
    expect(heartbeat().type).toBe("heartbeat");
  });
});

describe("heartbeats report whether too few voters remain to replace the leader", () => {
  const tells = (peers: Leader["peers"]): unknown =>
    sent(step({ ...leader({ peers }), deadlines: { heartbeat: NOW } }, { type: "timer" }, input)[1])[0];
  test.each([
    { what: "all voters are available", of: {}, needed: false },
    { what: "one voter is unresponsive", of: { answeredAt: NOW - 5_000 }, needed: true },
    { what: "one voter responds but cannot vote", of: { canVote: false }, needed: true },
  ])("$what: $needed", ({ of, needed }) => {
    expect(tells({ [b]: peer(b), [c]: peer(c, of) })).toMatchObject({ needed });
  });

  test("a new leader counts voters that have not replied yet, but not those that cannot vote", () => {
    const fresh = (peers: Leader["peers"]): unknown =>
      sent(
        step(
          { ...leader({ peers, electedAt: NOW - 10 }), deadlines: { heartbeat: NOW } },
          { type: "timer" },
          input,
        )[1],
      )[0];
    expect(fresh({})).toMatchObject({ needed: false });
    expect(fresh({ [b]: peer(b, { canVote: false }) })).toMatchObject({ needed: true });
  });
});

describe("a follower reports whether it can vote", () => {
  const answer = (change: Parameters<typeof member>[0]): unknown =>
    sent(step(member(change), { type: "message", message: heartbeat({ from: b }) }, input)[1]).at(-1);
  test.each([
    { what: "while following", change: {}, canVote: true },
    { what: "while its pod is terminating", change: { state: { shuttingDown: true } }, canVote: false },
    { what: "while mysqld is starting", change: { state: { mysqld: "starting" } }, canVote: false },
    { what: "while being cloned", change: { state: { mysqld: "cloning" } }, canVote: false },
    { what: "while abstaining", change: { durable: { abstain: true } }, canVote: false },
  ] as const)("$what: $canVote", ({ change, canVote }) => {
    expect(answer(change)).toMatchObject({ type: "heartbeatReply", canVote });
  });
});
