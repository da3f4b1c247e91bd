import { describe, expect, test } from "vitest";
import {
  B,
  K,
  NOW,
  a,
  b,
  c,
  config,
  following,
  heartbeat,
  heartbeatReply,
  input,
  leader,
  member,
  peer,
  persisted,
  sent,
  tuning,
  words,
} from "../../test/samples/raft";
import { step, membershipWaitsFor } from "./index";
import { markerOf } from "./logComparison";
import type {
  Action,
  Event,
  HeartbeatReply,
  Leader,
  RemovedVoter,
  Peer,
  State,
  IntendedMember,
} from "./index";

const d = "x-3.d";
const w = "w-0.w";
const voters = (...names: string[]): IntendedMember[] => names.map((name) => ({ name, role: "voter" }));
const intent = (...members: IntendedMember[]) => ({ clusterId: K, members, initialised: true });
const M1 = markerOf(K, 7, 1);
const M2 = markerOf(K, 7, 2);

/** Applies the events in order, and returns the final state and all actions. */
function told(state: State, ...events: Event[]): readonly [State, readonly Action[]] {
  return events.reduce<readonly [State, readonly Action[]]>(
    ([current, all], event) => {
      const [next, actions] = step(current, event, input);
      return [next, [...all, ...actions]];
    },
    [state, []],
  );
}

const verbs = (actions: readonly Action[]): unknown[] =>
  actions.flatMap((action) => (action.do === "verb" ? [action.verb] : []));
const roleOf = (state: State): Leader => state.role as Leader;
const peersOf = (...list: Peer[]) => Object.fromEntries(list.map((one) => [one.id, one]));

/** Returns the open leader of a, b and c, with a non-voter that is following it. */
const withObserver = (change: { peers?: Peer[]; left?: RemovedVoter[]; k?: number } = {}): State =>
  leader(
    { peers: peersOf(peer(b), peer(c), ...(change.peers ?? [peer(d, { acknowledging: false })])) },
    {
      durable: { config: { ...config, k: change.k ?? 1 }, left: change.left ?? [] },
      state: {
        intent: intent(...voters("x-0", "x-1", "x-2", "x-3")),
        observers: [{ id: d, dataless: false }],
      },
    },
  );

describe("adding a voter", () => {
  test("the member catches up, k is raised, a marker reaches k others including the member, and then it joins", () => {
    const [begun, first] = told(withObserver(), heartbeatReply(b), heartbeatReply(b));
    expect(roleOf(begun).change).toMatchObject({ kind: "add", member: d, stage: "catchingUp", marker: M1 });
    expect(verbs(first)).toEqual([{ verb: "mark", to: a, marker: M1 }]);
    const caughtUp = heartbeatReply(d, { received: `${K}:1-7,${M1}`, acknowledging: false });
    // The marker's commit is still waiting. With a higher k it would wait for the member that has not joined
    // yet, and the next marker would wait behind it.
    expect(verbs(told(begun, caughtUp)[1])).toEqual([]);
    const marked = { type: "marked", term: 7, marker: M1, to: a } as const;
    const [raising, second] = told(begun, caughtUp, marked);
    expect(verbs(second)).toEqual([{ verb: "setAcks", k: 2 }]);
    const [holding, third] = told(raising, { type: "acksSet", term: 7, k: 2 }, heartbeatReply(b));
    expect(verbs(third)).toEqual([{ verb: "mark", to: a, marker: M2 }]);
    const has = (from: string) => heartbeatReply(from, { received: `${K}:1-7,${M1},${M2}` });
    const [waits] = told(holding, has(b), has(c));
    expect(roleOf(waits).change?.stage).toBe("holding");
    const [added, fourth] = told(holding, has(b), has(d));
    expect(added.durable.config).toMatchObject({ version: 2, voters: [a, b, c, d], k: 2 });
    expect(words(fourth)).toContain("tell MemberJoined");
    expect(sent(fourth)).toContainEqual(expect.objectContaining({ type: "heartbeat" })); // Immediately.
    const on = (from: string) => heartbeatReply(from, { configVersion: 2 });
    expect(roleOf(told(added, on(b))[0]).change?.stage).toBe("spreading");
    expect(roleOf(told(added, on(b), on(c))[0]).change).toBeUndefined();
  });

  const none: { name: string; state: State; events?: Event[] }[] = [
    { name: "the member is not following", state: withObserver({ peers: [peer(d, { receiving: 0 })] }) },
    { name: "the member is abstaining", state: withObserver({ peers: [peer(d, { abstain: true })] }) },
    {
      name: "the member is unresponsive",
      state: withObserver({ peers: [peer(d, { answeredAt: NOW - 5_000 })] }),
    },
    {
      name: "the member has not responded since it was added to the intent",
      state: {
        ...withObserver(),
        intent: { ...intent(...voters("x-0", "x-1", "x-2", "x-3")), since: NOW - 50 },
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
        ...withObserver({ peers: [peer(d)] }),
        role: {
          ...roleOf(withObserver()),
          peers: peersOf(peer(b, { configVersion: 0 }), peer(c, { configVersion: 0 }), peer(d)),
        },
      },
      events: [heartbeatReply(d)],
    },
    {
      name: "the intent belongs to another cluster",
      state: { ...withObserver(), intent: { ...intent(...voters("x-3")), clusterId: B } },
    },
  ];
  test.each(none)(
    "does not start while $name",
    ({ state, events = [heartbeatReply(b, { configVersion: state.durable.config?.version })] }) => {
      expect(roleOf(told(state, ...events)[0]).change).toBeUndefined();
    },
  );

  test("k is lowered again if the member does not receive the marker in time", () => {
    const [holding] = told(
      withObserver(),
      heartbeatReply(b),
      heartbeatReply(b),
      heartbeatReply(d, { received: `${K}:1-7,${M1}` }),
      { type: "acksSet", term: 7, k: 2 },
      heartbeatReply(b),
    );
    const late = { ...input, now: NOW + 1_600 };
    const fresh = { ...roleOf(holding), rounds: [{ round: 20, sentAt: NOW + 1_590 }] };
    const [, actions] = [b, c, d].reduce<readonly [State, readonly Action[]]>(
      ([current, all], from) => {
        const [next, more] = step(current, heartbeatReply(from, { round: 20 }), late);
        return [next, [...all, ...more]];
      },
      [{ ...holding, role: fresh }, []],
    );
    expect(verbs(actions)).toEqual([{ verb: "setAcks", k: 1 }]);
  });

  test("a new voter follows again with acknowledgements, and a removed voter immediately stops acknowledging", () => {
    const observer = member({
      durable: { config: { ...config, voters: [b, c] } },
      state: { role: following(b, { acknowledge: false }) },
    });
    const joined = step(
      observer,
      { type: "message", message: heartbeat({ config: { ...config, version: 2 } }) },
      input,
    );
    expect(verbs(joined[1])).toMatchObject([{ verb: "follow", acknowledge: true }]);
    const voter = member({ state: { role: following(b) } });
    const message = heartbeat({ config: { ...config, version: 2, voters: [b, c] } });
    const [left, actions] = step(voter, { type: "message", message }, input);
    expect(verbs(actions)).toMatchObject([{ verb: "stopReceiver" }, { verb: "follow", acknowledge: false }]);
    const [, silent] = step(left, { type: "receiverStopped", term: 7, received: "" }, input);
    expect(sent(silent)).toMatchObject([{ type: "heartbeatReply", acknowledging: false, configVersion: 2 }]);
  });
});

test("a former leader stores the addresses of removed voters, so that excluding them later needs no DNS", () => {
  const led = member({
    durable: { config: { ...config, voters: [a, b, c, d] }, ledTerm: 6 },
    state: { role: following(b) },
  });
  const news = { config: { ...config, version: 2, voters: [b, c, a] }, addresses: { [d]: "10.0.0.4" } };
  const [left] = step(led, { type: "message", message: heartbeat(news) }, input);
  expect(left.durable.left).toEqual([{ member: d, address: "10.0.0.4" }]);
});

describe("removing a voter", () => {
  const four = { ...config, voters: [a, b, c, d], k: 2 };
  const wanted = intent(...voters("x-0", "x-1", "x-2"));
  const state = leader(
    {
      acks: 2,
      peers: peersOf(peer(b), peer(c), peer(d, { health: { serving: true, lagMs: 0, address: "10.0.0.4" } })),
    },
    { durable: { config: four }, state: { intent: wanted } },
  );
  const on = (from: string, more: Partial<HeartbeatReply> = {}) =>
    heartbeatReply(from, { configVersion: 2, ...more });

  test("the voter leaves and stops acknowledging, a marker reaches the others, and only then is k lowered", () => {
    const [removed, first] = told(state, heartbeatReply(b));
    expect(removed.durable).toMatchObject({
      config: { version: 2, voters: [a, b, c], k: 2 },
      left: [{ member: d, address: "10.0.0.4" }],
    });
    expect(persisted(first).at(-1)?.config?.voters).toEqual([a, b, c]);
    expect(removed.observers).toEqual([{ id: d, dataless: false }]);
    const [waits, second] = told(removed, on(b), on(c), on(b));
    expect(roleOf(waits).change?.stage).toBe("silencing");
    expect(verbs(second)).toEqual([]);
    const [marking, third] = told(waits, on(d, { acknowledging: false }), on(b), on(c));
    expect(marking.durable.left).toEqual([]);
    expect(verbs(third)).toEqual([{ verb: "mark", to: a, marker: M1 }]);
    const [lowering] = told(marking, on(b, { received: `${K}:1-7,${M1}` }));
    expect(lowering.durable.config).toMatchObject({ version: 3, k: 1 });
    const [, last] = told(lowering, heartbeatReply(c, { configVersion: 3 }));
    expect(verbs(last)).toEqual([{ verb: "setAcks", k: 1 }]);
  });

  test("an unresponsive voter is excluded, and unlocked once it reports that it no longer acknowledges", () => {
    const gone = {
      ...state,
      role: {
        ...roleOf(state),
        peers: {
          ...roleOf(state).peers,
          [d]: peer(d, { answeredAt: NOW - 9_000, health: { serving: true, lagMs: 0, address: "10.0.0.4" } }),
        },
      },
    };
    const [shut, actions] = told(gone, heartbeatReply(b), on(b), on(c));
    expect(verbs(actions)).toEqual([{ verb: "exclude", member: d, address: "10.0.0.4" }]);
    const [marking, more] = told(shut, { type: "excluded", term: 7, member: d }, on(b));
    expect(verbs(more)).toEqual([{ verb: "mark", to: a, marker: M1 }]);
    const [, back] = told(marking, on(d, { acknowledging: false }));
    expect(verbs(back)).toEqual([{ verb: "admit", member: d, address: "10.0.0.4" }]);
  });

  test("waits for a pending addition, because the remaining voters may be fewer than they appear", () => {
    const coming = {
      ...intent(...voters("x-0", "x-1", "x-2"), { name: "w-0", role: "witness" }),
      since: NOW - 50,
    };
    const observers = [{ id: w, dataless: true }];
    const withWitness = { ...state, intent: coming, observers };
    const role = { ...roleOf(state), peers: { ...roleOf(state).peers, [w]: peer(w, { receiving: 0 }) } };
    const [waits] = told({ ...withWitness, role }, heartbeatReply(b));
    expect(waits.durable.config?.voters).toEqual([a, b, c, d]);
    expect(roleOf(waits).change).toBeUndefined();
    const [adds] = told(waits, heartbeatReply(w, { dataless: true, receiving: 0 }));
    expect(adds.durable.config?.voters.includes(w) || roleOf(adds).change?.member === w).toBe(true);
  });

  test("does not start if the remaining voters could not elect or commit", () => {
    const dead = peer(c, { answeredAt: NOW - 9_000 });
    const three = leader(
      { peers: peersOf(peer(b), dead) },
      { state: { intent: intent(...voters("x-0", "x-2")) } },
    );
    const [after] = told(three, heartbeatReply(b));
    expect(roleOf(after).change).toBeUndefined();
    expect(membershipWaitsFor(after, NOW)).toBe("enough healthy voters to keep a quorum after removing x-1");
  });

  test("the old member ID of a wiped volume is removed once the new member follows", () => {
    const fresh = "x-1.new";
    const peers = peersOf(
      peer(b, { answeredAt: NOW - 9_000 }),
      peer(c),
      peer(fresh, { acknowledging: false }),
    );
    const wiped = leader(
      { peers },
      {
        state: {
          intent: intent(...voters("x-0", "x-1", "x-2")),
          observers: [{ id: fresh, dataless: false }],
        },
      },
    );
    expect(told(wiped, heartbeatReply(c))[0].durable.config?.voters).toEqual([a, c]);
  });

  test("a leader that is being removed transfers leadership to a voter in the intent", () => {
    const own = leader({}, { state: { intent: intent(...voters("x-1", "x-2")) } });
    const [after, actions] = told(own, heartbeatReply(b));
    expect(words(actions)).toContain("verb quiesce");
    expect(roleOf(after)).toMatchObject({ phase: "quiescing", transferTo: "x-1" });
  });
});

describe("losing a data voter in a cluster with a witness", () => {
  const pair = { ...config, voters: [a, b, w], witnesses: [w], k: 1 };
  const wanted = intent(...voters("x-0", "x-1"), { name: "w-0", role: "witness" });
  const silent = peer(b, { answeredAt: NOW - 9_000, followedAt: NOW - 9_000 });
  const witness = peer(w, { receiving: 0, received: "", acknowledging: false });
  const cluster = (role: Partial<Leader> = {}) =>
    leader(
      { peers: peersOf(silent, witness), ...role },
      { durable: { config: pair }, state: { intent: wanted } },
    );

  test.each(["open", "gathering"] as const)(
    "in phase %s, the voter is removed, and semi-sync is disabled once two members have persisted k = 0",
    (phase) => {
      const [removed, first] = told(cluster({ phase }), heartbeatReply(w));
      expect(removed.durable.config).toMatchObject({ version: 2, voters: [a, w], k: 0 });
      expect(verbs(first)).toEqual([]);
      const [off, second] = told(removed, heartbeatReply(w, { configVersion: 2 }));
      expect(verbs(second)).toContainEqual({ verb: "setAcks", k: 0 });
      expect(words(second)).not.toContain("verb barrier");
      if (phase === "open") return;
      const all: Event[] = [
        { type: "acksSet", term: 7, k: 0 },
        { type: "excluded", term: 7, member: b },
      ];
      expect(words(told(off, ...all)[1])).toContain("verb barrier");
    },
  );

  test("the voter is removed only after two election timeouts, and never without a witness", () => {
    const lately = peer(b, { followedAt: NOW - 2 * tuning.electionMaxMs + 1 });
    expect(
      told(cluster({ peers: peersOf(lately, witness) }), heartbeatReply(w))[0].durable.config?.version,
    ).toBe(1);
    const three = leader({ peers: peersOf(silent, peer(c, { followedAt: NOW - 9_000, receiving: 0 })) });
    expect(told(three, heartbeatReply(c, { receiving: 0 }))[0].durable.config?.version).toBe(1);
  });
});
