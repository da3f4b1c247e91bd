import { describe, expect, test } from "vitest";
import {
  A,
  B,
  C,
  config,
  K,
  NOW,
  b,
  c,
  following,
  heartbeat,
  input,
  member,
  persisted,
  sent,
  words,
} from "../../test/samples/raft";
import { step } from "./index";
import { tendMysqld } from "./recovery";
import { markersOf } from "./logComparison";
import type { Event, Heartbeat, State } from "./index";

const hear = (state: State, more: Partial<Heartbeat> = {}) =>
  step(state, { type: "message", message: heartbeat(more) }, input);
const started = (more: Partial<Extract<Event, { type: "started" }>> = {}): Event => ({
  type: "started",
  mysqld: "down",
  writable: false,
  unsafeData: false,
  ...more,
});
const exLeader = (more: Partial<State["durable"]> = {}) =>
  member({ durable: { ledTerm: 6, tail: true, ...more }, state: { mysqld: "down" } });

describe("when an agent starts", () => {
  test("a member without a tail starts mysqld immediately", () => {
    expect(words(step(member({ state: { mysqld: "down" } }), started(), input)[1])).toEqual([
      "verb startMysqld",
    ]);
  });

  test("a writable mysqld is fenced and a read-only mysqld is adopted", () => {
    expect(words(step(member(), started({ mysqld: "running", writable: true }), input)[1])).toEqual([
      "verb fence",
    ]);
    expect(words(step(member(), started({ mysqld: "running" }), input)[1])).toEqual(["verb startMysqld"]);
  });

  test("a member that may have lost data in a power loss abstains and is cloned", () => {
    const [after, actions] = step(
      member({ state: { mysqld: "down" } }),
      started({ unsafeData: true }),
      input,
    );
    expect(after.durable).toMatchObject({ abstain: true, cloning: true });
    expect(words(actions)).toEqual(["persist"]);
    expect(words(hear(after)[1])).toContain("verb clone");
  });
});

test("a member whose mysqld died or is fenced reports in its next reply that it serves no reads", () => {
  const health = { serving: true, lagMs: 0, address: "10.0.0.1" };
  const served = member({ state: { health, writable: true } });
  const [died] = step(served, { type: "mysqldExited" }, input);
  const [fenced] = step(served, { type: "message", message: heartbeat({ term: 9 }) }, input);
  for (const state of [died, fenced])
    expect(sent(hear(state, { term: 9 })[1])[0]).toMatchObject({ health: { ...health, serving: false } });
});

describe("a previous primary", () => {
  test("rewinds to the elected leader's set before it starts mysqld", () => {
    const [after, actions] = hear(exLeader());
    expect(words(actions)).toEqual(["verb rewind", `send heartbeatReply ${b}`]);
    expect(after.mysqld).toBe("rewinding");
  });

  test("does not rewind because of a higher term or a candidate", () => {
    const [after, actions] = step(
      exLeader(),
      {
        type: "message",
        message: {
          type: "preVote",
          clusterId: K,
          from: b,
          term: 9,
          standing: { lastTerm: 7, received: "" },
          configTerm: 7,
          configVersion: 1,
          won: 6,
          transfer: 0,
          cause: "leader-silent",
        },
      },
      input,
    );
    expect(words(actions)).not.toContain("verb rewind");
    expect(after.mysqld).toBe("down");
  });

  test("reports the discarded GTIDs after a rewind, then follows", () => {
    const [rewinding] = hear(exLeader());
    const [ready] = step(rewinding, { type: "mysqldReady", received: `${K}:1-6`, serverUuid: B }, input);
    expect(ready.mysqld).toBe("rewinding");
    const [after, actions] = step(ready, { type: "rewound", term: 7, result: "ok", errant: `${A}:5` }, input);
    expect(words(actions)).toEqual(["persist", "tell Rewound", "persist", "verb follow"]);
    expect(after.durable).toMatchObject({ tail: false, receivedTerm: 7, serverUuids: [A, B] });
  });

  test("reports where the truncated tail was saved", () => {
    const [rewinding] = hear(exLeader());
    const fate = { errant: `${A}:5`, kept: "kept in discarded/x.binlog" };
    const [, actions] = step(rewinding, { type: "rewound", term: 7, result: "ok", ...fate }, input);
    expect(actions).toContainEqual({
      do: "announce",
      event: { what: "Rewound", gtids: `${A}:5`, kept: "kept in discarded/x.binlog" },
    });
  });

  test("is cloned if it cannot rewind, and persists the abstain flag first", () => {
    const [rewinding] = hear(exLeader());
    const [after, actions] = step(
      rewinding,
      { type: "rewound", term: 7, result: "impossible", errant: `${A}:5` },
      input,
    );
    expect(words(actions)).toEqual(["persist", "verb clone"]);
    expect(after.durable).toMatchObject({ abstain: true, cloning: true });
  });

  test("keeps its vote and retries if no donor responds", () => {
    const [cloning] = step(exLeader(), started(), input);
    const [rewinding] = hear(cloning);
    const impossible: Event = { type: "rewound", term: 7, result: "impossible", errant: `${A}:5` };
    const [asked] = step(rewinding, impossible, input);
    expect(asked.durable).toMatchObject({ abstain: true, cloning: true });
    const [after, actions] = step(asked, { type: "cloneAborted", term: 7, reason: "no donor" }, input);
    expect(words(actions)).toEqual(["persist", "tell VerbFailed", "tell CloneFailed"]);
    // The clone had to start mysqld with the tail.
    expect(after).toMatchObject({
      mysqld: "running",
      durable: { abstain: false, cloning: false, tail: true, uncut: true },
    });
    const later = { ...input, now: after.deadlines.retry ?? NaN };
    const heard: Event = { type: "message", message: heartbeat() };
    expect(words(step(after, heard, later)[1])).toContain("verb follow");
  });

  test("keeps abstaining if a resumed clone is aborted", () => {
    const [cloning] = hear(member({ durable: { cloning: true, abstain: true }, state: { mysqld: "down" } }));
    const [after] = step(cloning, { type: "cloneAborted", term: 7, reason: "no donor" }, input);
    expect(after.durable).toMatchObject({ abstain: true, cloning: true });
  });

  test("passes the leader's set and the donor to the clone action", () => {
    const [rewinding] = hear(exLeader(), { donor: c });
    const impossible: Event = { type: "rewound", term: 7, result: "impossible", errant: "" };
    expect(step(rewinding, impossible, input)[1]).toContainEqual({
      do: "verb",
      term: 7,
      verb: {
        verb: "clone",
        donor: c,
        leader: b,
        leaderUuid: B,
        clusterId: K,
        electedSet: `${K}:1-6`,
        markers: markersOf(K, 7),
      },
    });
  });

  test("marks the clone as urgent while the leader cannot open", () => {
    const [asked] = hear(member({ state: { role: following(c) } }), { open: false });
    const [, actions] = step(asked, { type: "receiverLost", term: 7, purged: true }, input);
    expect(actions).toContainEqual(
      expect.objectContaining({ verb: expect.objectContaining({ urgent: true }) }),
    );
  });

  test("reports the transactions that a clone discards only once, even if the clone is retried", () => {
    const cloning = member({ durable: { cloning: true, abstain: true }, state: { mysqld: "cloning" } });
    const kept = "kept in discarded/x.binlog";
    const [told, actions] = step(cloning, { type: "discarded", term: 7, gtids: `${A}:5`, kept }, input);
    expect(actions).toEqual([
      { do: "announce", event: { what: "TransactionsDiscarded", gtids: `${A}:5`, kept } },
    ]);
    expect(step(told, { type: "discarded", term: 8, gtids: `${A}:5`, kept }, input)).toEqual([told, []]);
  });

  test("I9: is quarantined instead of cloned if the storage engine committed its tail before the crash", () => {
    const [rewinding] = hear(exLeader());
    const [after, actions] = step(
      rewinding,
      { type: "rewound", term: 7, result: "committed", errant: `${A}:5` },
      input,
    );
    expect(words(actions)).toEqual(["persist", "tell Diverged"]);
    expect(after.durable.quarantined).toBe(`${A}:5`);
    expect(words(hear(after)[1])).not.toContain("verb follow");
  });
});

describe("a previous primary that started with its tail and crashed again before following", () => {
  const rewound: Event = { type: "rewound", term: 7, result: "committed", errant: `${A}:5` };

  test("is cloned instead of quarantined for its committed tail", () => {
    const [rewinding] = hear(exLeader({ uncut: true }));
    const [after, actions] = step(rewinding, rewound, input);
    expect(words(actions)).toEqual(["persist", "verb clone"]);
    expect(after.durable.quarantined).toBe("");
  });

  test("is cloned instead of quarantined for transactions that it applied from another leader", () => {
    const [rewinding] = hear(exLeader({ knownUuids: [A, B] }));
    const [after] = step(rewinding, { ...rewound, errant: `${B}:9` }, input);
    expect(after.durable).toMatchObject({ quarantined: "", cloning: true });
  });
});

describe("a follower", () => {
  const fresh = () => member();

  test("re-points while the leader is draining, and persists the term before receiving", () => {
    const draining = { receivable: false };
    expect(words(hear(fresh(), draining)[1])).toEqual(["persist", "verb follow", `send heartbeatReply ${b}`]);
  });

  test("waits for the leader to enable semi-sync if it is abstaining", () => {
    const abstainer = member({ durable: { abstain: true } });
    expect(words(hear(abstainer, { receivable: false })[1])).toEqual([`send heartbeatReply ${b}`]);
    expect(words(hear(abstainer)[1])).toContain("verb follow");
  });

  test("immediately reports that it is receiving, because the barrier waits for that", () => {
    const [asked] = hear(fresh());
    const [after, actions] = step(asked, { type: "followed", term: 7 }, input);
    expect(sent(actions)).toMatchObject([{ type: "heartbeatReply", receiving: 7 }]);
    expect(words(hear(after)[1])).toEqual([`send heartbeatReply ${b}`]);
  });

  test("I8: only replies with its own term to a heartbeat from an older term", () => {
    const [after, actions] = hear(member({ durable: { term: 9 } }));
    expect(sent(actions)).toMatchObject([{ type: "heartbeatReply", term: 9 }]);
    expect(after.role.role === "follower" && after.role.leader).toBe(undefined);
  });

  test("I8: stops its receiver before following the leader of a newer term", () => {
    const state = member({ state: { role: following(c) } });
    expect(words(hear(state, { term: 8, config: { ...config, term: 8 } })[1])).toEqual([
      "verb stopReceiver",
      "persist", // Term, configuration and the leader it follows in one.
      "verb follow",
      `send heartbeatReply ${b}`,
    ]);
  });

  test("is cloned if a crash explains its errant GTIDs, and otherwise quarantined", () => {
    const [asked] = hear(fresh());
    expect(words(step(asked, { type: "diverged", term: 7, errant: `${C}:9` }, input)[1])).toEqual([
      "persist",
      "verb clone",
    ]);
    expect(words(step(asked, { type: "diverged", term: 7, errant: `${A}:9` }, input)[1])).toEqual([
      "persist",
      "tell Diverged",
    ]);
    const unknown = "99999999-9999-9999-9999-999999999999:1";
    expect(words(step(asked, { type: "diverged", term: 7, errant: unknown }, input)[1])).toEqual([
      "persist",
      "tell Diverged",
    ]);
  });

  test("restores its previous receivedTerm if following stops at the divergence check", () => {
    const [asked] = hear(member({ durable: { receivedTerm: 5 } }));
    expect(asked.durable.receivedTerm).toBe(7);
    const [after, actions] = step(asked, { type: "diverged", term: 7, errant: `${C}:9` }, input);
    expect(after.durable.receivedTerm).toBe(5);
    expect(persisted(actions)).toMatchObject([{ receivedTerm: 5, abstain: true }]);
  });

  describe("that has diverged, with automatic rebuilds enabled", () => {
    const policy = { clusterId: K, members: [], initialised: true, rebuildDiverged: true };
    const diverged = (state: Partial<State> = {}): State =>
      member({ durable: { quarantined: `${A}:9` }, state: { intent: policy, ...state } });
    const calm = { open: true, needed: false, donor: c };

    test("is rebuilt if its errant transactions can be saved", () => {
      const [after, actions] = hear(diverged(), calm);
      expect(words(actions)).toEqual(["persist", "verb clone", `send heartbeatReply ${b}`]);
      expect(actions[1]).toMatchObject({ verb: { verb: "clone", donor: c, onlyIfKept: true } });
      expect(step(after, { type: "cloned", term: 7, complete: true }, input)[0].durable.quarantined).toBe("");
    });

    test.each([
      { name: "without the policy", state: { intent: undefined }, from: calm },
      { name: "while the leader is not open", state: {}, from: { ...calm, open: false } },
      { name: "while its vote is needed", state: {}, from: { ...calm, needed: true } },
      { name: "while no other replica follows", state: {}, from: { ...calm, donor: b } },
      { name: "within an hour of the last attempt", state: { rebuiltAt: NOW - 3_599_999 }, from: calm },
    ])("is not rebuilt $name", ({ state, from }) => {
      expect(words(hear(diverged(state), from)[1])).not.toContain("verb clone");
    });

    test("is rebuilt again an hour after the last attempt", () => {
      expect(words(hear(diverged({ rebuiltAt: NOW - 3_600_000 }), calm)[1])).toContain("verb clone");
    });
  });

  test("restarts a dead mysqld immediately, and a failing one with backoff", () => {
    const [down, actions] = step(member({ state: { role: following(b) } }), { type: "mysqldExited" }, input);
    expect(words(actions)).toEqual(["verb startMysqld"]);
    const [waiting] = step(down, { type: "failed", term: 7, verb: "startMysqld", reason: "x" }, input);
    expect(waiting.deadlines.retry).toBe(NOW + 400);
    expect(tendMysqld(waiting, input)[1]).toEqual([]);
    expect(words(step(waiting, { type: "timer" }, { now: NOW + 400, chance: 0 })[1])).toEqual([
      "verb startMysqld",
    ]);
  });
});

describe("cloning", () => {
  test("the result of a follow action is ignored while a clone is running", () => {
    const [asked] = hear(member());
    const [cloning] = step(asked, { type: "rebuild" }, input);
    expect(cloning.mysqld).toBe("cloning");
    const [overtaken, actions] = step(cloning, { type: "followed", term: 7 }, input);
    expect(words(actions)).not.toContain("tell MemberJoined");
    expect(words(step(overtaken, { type: "cloned", term: 7, complete: true }, input)[1])).toContain(
      "verb follow",
    );
  });

  test("a rebuild request is ignored during a rewind", () => {
    const [rewinding] = hear(exLeader());
    expect(step(rewinding, { type: "rebuild" }, input)).toEqual([rewinding, []]);
  });

  test("an interrupted clone resumes when a leader makes contact", () => {
    const state = member({ durable: { cloning: true, abstain: true }, state: { mysqld: "down" } });
    expect(words(step(state, started(), input)[1])).toEqual([]);
    expect(words(hear(state)[1])).toContain("verb clone");
  });
});

test("MemberJoined is emitted for the first follow after mysqld starts, but not for later re-pointing", () => {
  const asked = member({ state: { role: following(b, { follow: "asked" }) } });
  const followed: Event = { type: "followed", term: 7 };
  expect(words(step(asked, followed, input)[1])).toContain("tell MemberJoined");
  expect(words(step({ ...asked, joined: true }, followed, input)[1])).not.toContain("tell MemberJoined");
});
