import { describe, expect, test } from "vitest";
import {
  A,
  B,
  K,
  NOW,
  a,
  b,
  c,
  config,
  following,
  heartbeat,
  input,
  leader,
  member,
  persisted,
  tuning,
  words,
} from "../../test/samples/raft";
import { initialState, recoveryRefusal, step } from "./index";
import type { Event, Message, State } from "./index";

const NEW = "22222222-2222-2222-2222-222222222222";
const recover: Event = { type: "recover", clusterId: NEW };
const intent = (clusterId: string, former: readonly string[]): Event => ({
  type: "intent",
  clusterId,
  former,
  initialised: true,
  tuning,
  members: ["x-0", "x-1", "x-2"].map((name) => ({ name, role: "voter" as const })),
});

describe("quorum loss recovery", () => {
  test("the survivor gets a new cluster ID and term, stops receiving from its old leader and elects itself", () => {
    const [after, actions] = step(member(), recover, input);
    expect(after.durable).toMatchObject({
      clusterId: NEW,
      former: [K],
      term: 8,
      vote: a,
      config: { term: 8, version: 1, voters: [a], witnesses: [], k: 0 },
    });
    expect(words(actions)).toEqual(["persist", "verb stopReceiver", "tell Recovered"]);
    expect(after.deadlines.election).toBeLessThan(NOW + 20);
    const late = { ...input, now: NOW + 20 };
    const [standing, asks] = step(after, { type: "timer" }, late);
    expect(words(asks)).toEqual(["verb readReceived"]);
    const [voting] = step(standing, { type: "receivedRead", term: 8, received: `${K}:1-7` }, late);
    const [leads] = step(voting, { type: "receiverStopped", term: 9, received: `${K}:1-7` }, late);
    expect(leads.role).toMatchObject({ role: "leader", phase: "draining" });
  });

  test("a survivor that was once leader records the lost voters, whose receivers may still acknowledge", () => {
    const [once] = step(member({ durable: { ledTerm: 5 } }), recover, input);
    expect(once.durable.left.map((one) => one.member)).toEqual([b, c]);
    const [never] = step(member(), recover, input);
    expect(never.durable.left).toEqual([]);
  });

  const refused: { name: string; state: State; says: RegExp }[] = [
    { name: "the member is the leader", state: leader(), says: /is the primary/ },
    {
      name: "the member has a live leader",
      state: member({ state: { role: following(b) } }),
      says: /in contact with a primary/,
    },
    {
      name: "a clone is incomplete",
      state: member({ durable: { cloning: true } }),
      says: /clone is incomplete/,
    },
    {
      name: "the member has diverged",
      state: member({ durable: { quarantined: `${A}:5` } }),
      says: /diverged/,
    },
    { name: "mysqld is down", state: member({ state: { mysqld: "down" } }), says: /is not running/ },
    { name: "the member is a witness", state: { ...member(), dataless: true }, says: /witness/ },
    {
      name: "the member has no cluster",
      state: member({ durable: { config: undefined } }),
      says: /has not joined a cluster/,
    },
  ];
  test.each(refused)("is rejected when $name", ({ state, says }) => {
    expect(recoveryRefusal(state, NOW)).toMatch(says);
    expect(step(state, recover, input)).toEqual([state, []]);
  });

  test("never reuses a former cluster ID, and ignores an intent from before the recovery", () => {
    expect(step(member({ durable: { former: [NEW] } }), recover, input)[1]).toEqual([]);
    const [alone] = step(member(), recover, input);
    expect(step(alone, intent(K, []), input)[0].durable).toEqual(alone.durable);
  });
});

describe("a lost member that returns after quorum loss recovery", () => {
  test("keeps its term, gives up its data and stays closed until it is cloned", () => {
    const [after, actions] = step(member({ durable: { term: 40 } }), intent(NEW, [K]), input);
    expect(after.durable).toMatchObject({
      clusterId: NEW,
      former: [K],
      term: 40,
      cloning: true,
      abstain: true,
      config: undefined,
    });
    expect(words(actions)).toContain("verb fence");
    expect(words(actions)).toContain("send hello x-1");
  });

  test("is fenced first if it was the old leader, and records its former followers", () => {
    const led = leader();
    const [after, actions] = step(
      { ...led, durable: { ...led.durable, ledTerm: 7 } },
      intent(NEW, [K]),
      input,
    );
    expect(after.durable.left.map((one) => one.member)).toEqual([b, c]);
    expect(after.role.role).toBe("follower");
    expect(words(actions).slice(0, 2)).toEqual(["closeGate", "verb fence"]);
    expect(persisted(actions).at(-1)?.clusterId).toBe(NEW);
  });

  test("is cloned when the new leader makes contact, and compares its GTIDs with that leader's", () => {
    const [left] = step(member(), intent(NEW, [K]), input);
    const [closed] = step(left, { type: "fenced", term: 7, killed: false }, input);
    const message = heartbeat({
      clusterId: NEW,
      term: 9,
      electedSet: `${K}:1-7,${B}:1-5`,
      serverUuid: A,
      config: { ...config, term: 9, voters: [b] },
    });
    const [, actions] = step(closed, { type: "message", message }, input);
    const verb = expect.objectContaining({
      verb: "clone",
      clusterId: NEW,
      electedSet: `${K}:1-7,${B}:1-5`,
    });
    expect(actions).toContainEqual({ do: "verb", term: 9, verb });
  });

  test("makes a leader with a lower term step down, but only if the intent lists the member", () => {
    const observers = [{ id: "x-1.old", dataless: false }];
    const wanted = { clusterId: K, members: [{ name: "x-1", role: "voter" as const }], initialised: true };
    const message = {
      type: "heartbeatReply",
      clusterId: K,
      from: "x-1.old",
      term: 40,
      round: 1,
      receiving: 0,
      abstain: true,
      received: "",
      serverUuids: [],
      configTerm: 0,
      configVersion: 0,

      patienceMs: 0,
      canVote: false,
      acknowledging: false,
      dataless: false,
      health: { serving: false, lagMs: 0, address: "" },
    } as Message;
    const known = leader({}, { state: { observers, intent: wanted } });
    expect(step(known, { type: "message", message }, input)[0].durable.term).toBe(40);
    expect(step(leader(), { type: "message", message }, input)[0].durable.term).toBe(7);
  });
});

test("a witness starts no mysqld actions and never becomes a candidate", () => {
  const witness: State = {
    ...initialState({ ...member().durable, config: { ...config, witnesses: [a] } }, tuning, true),
  };
  const [started, first] = step(
    witness,
    { type: "started", mysqld: "down", writable: false, unsafeData: false },
    input,
  );
  const [, second] = step(started, { type: "timer" }, { ...input, now: NOW + 9_000 });
  const [, third] = step(started, { type: "message", message: heartbeat({ term: 9 }) }, input);
  expect(words([...first, ...second, ...third]).filter((word) => word.startsWith("verb"))).toEqual([]);
});
