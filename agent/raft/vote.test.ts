import { describe, expect, test } from "vitest";
import {
  A,
  B,
  K,
  NOW,
  a,
  b,
  c,
  candidate,
  following,
  input,
  leader,
  member,
  persisted,
  sent,
  tuning,
  voteRequest,
  words,
} from "../../test/samples/raft";
import { step } from "./index";
import type { Event, PreVoteReply, State } from "./index";

const message = (m: Extract<Event, { type: "message" }>["message"]): Event => ({
  type: "message",
  message: m,
});
const stopped = (received: string, term = 8): Event => ({ type: "receiverStopped", term, received });
/** Runs the two steps of a vote: the request, then the result of stopReceiver. */
function ballot(state: State, request = voteRequest(), received = `${K}:1-7`) {
  const [waiting, first] = step(state, message(request), input);
  const [after, second] = step(waiting, stopped(received, request.term), input);
  return { first, second, after };
}

describe("voting", () => {
  test("I4, I8: the receiver stops first, and the vote is persisted before the reply", () => {
    const { first, second, after } = ballot(member());
    expect(words(first)).toEqual(["verb stopReceiver", "persist"]);
    expect(words(second)).toEqual(["persist", `send voteReply ${b}`]);
    expect(after.durable).toMatchObject({ term: 8, vote: b });
    expect(sent(second)).toMatchObject([{ granted: true, term: 8 }]);
  });

  test("a request after the winner's heartbeat is rejected without stopping the receiver", () => {
    const late = member({
      durable: { term: 8 },
      state: { role: { ...following(b), answeredAt: NOW - 10_000 } },
    });
    const [after, actions] = step(late, message(voteRequest()), input);
    expect(words(actions)).toEqual([`send voteReply ${b}`]);
    expect(sent(actions)).toMatchObject([{ granted: false }]);
    expect(after.role).toMatchObject({ leader: b, follow: "done" });
  });

  test("I11: a voter with more transactions rejects the candidate and starts its own election", () => {
    const { second, after } = ballot(member(), voteRequest(), `${K}:1-7,${A}:1-10`);
    expect(sent(second)).toMatchObject([{ granted: false, term: 8 }]);
    expect(after.durable.vote).toBeUndefined();
    expect(after.deadlines.election).toBeLessThan(NOW + 20);
  });

  test("I11: if neither set contains the other, the voter rejects the candidate and keeps its normal timeout", () => {
    const request = voteRequest({ standing: { lastTerm: 7, received: `${K}:1-7,${B}:1` } });
    const { second, after } = ballot(member(), request, `${K}:1-7,${A}:1`);
    expect(sent(second)).toMatchObject([{ granted: false }]);
    expect(after.deadlines.election).toBeGreaterThan(NOW + 500);
  });

  test("a higher barrier wins over a larger set", () => {
    const request = voteRequest({ standing: { lastTerm: 8, received: `${K}:1-8` }, term: 9 });
    const { second } = ballot(member(), request, `${K}:1-7,${A}:1-10`);
    expect(sent(second)).toMatchObject([{ granted: true }]);
  });

  test("I4: a repeated request gets the same reply, and another candidate is rejected", () => {
    const voted = member({ durable: { term: 8, vote: b } });
    expect(sent(step(voted, message(voteRequest()), input)[1])).toMatchObject([{ granted: true }]);
    expect(sent(step(voted, message(voteRequest({ from: c })), input)[1])).toMatchObject([
      { granted: false },
    ]);
  });

  test("I7: while the leader is alive, a request is ignored together with its term", () => {
    const state = member({ state: { role: following(b) } });
    expect(step(state, message(voteRequest({ from: c })), input)).toEqual([state, []]);
  });

  test("a transfer started by the current leader releases the voter from its promise", () => {
    const state = member({ state: { role: following(b) } });
    expect(words(step(state, message(voteRequest({ from: c, transfer: 7 })), input)[1])).toContain(
      "verb stopReceiver",
    );
    expect(step(state, message(voteRequest({ from: c, transfer: 6 })), input)[1]).toEqual([]);
  });

  test("an agent that has just started ignores requests, because an earlier promise may still apply", () => {
    const state = member({ state: { startedAt: NOW - 100 } });
    expect(step(state, message(voteRequest()), input)[1]).toEqual([]);
  });

  test("I2: fencing of a writable mysqld is confirmed before its set is read", () => {
    const deposed = leader({ leaseUntil: NOW - 1 });
    const [fencing, first] = step(deposed, message(voteRequest()), input);
    expect(words(first)).toEqual(["closeGate", "verb fence", "tell Fenced", "persist"]);
    const [stopping, second] = step(fencing, { type: "fenced", term: 8, killed: false }, input);
    expect(words(second)).toEqual(["watchdog off", "verb stopReceiver"]);
    expect(sent(step(stopping, stopped(`${K}:1-7`), input)[1])).toMatchObject([{ granted: true }]);
  });

  test("the voter does not reply if fencing had to kill mysqld", () => {
    const [fencing] = step(leader({ leaseUntil: NOW - 1 }), message(voteRequest()), input);
    const [after, actions] = step(fencing, { type: "fenced", term: 8, killed: true }, input);
    expect(sent(actions)).toEqual([]);
    expect(after).toMatchObject({ ballot: undefined, mysqld: "down" });
  });

  test("a member whose mysqld is down adopts the term but does not reply", () => {
    const [after, actions] = step(member({ state: { mysqld: "down" } }), message(voteRequest()), input);
    expect(words(actions)).not.toContain(`send voteReply ${b}`);
    expect(after.durable.term).toBe(8);
  });

  test.each([
    { won: 6, lastTerm: 6, granted: true, as: "won the last term it received in" },
    { won: 5, lastTerm: 6, granted: false, as: "may be missing acknowledged commits" },
    { won: 0, lastTerm: 7, granted: true, as: "has a later barrier" },
  ])("an abstaining member votes for a candidate that $as: $granted", ({ won, lastTerm, granted }) => {
    const abstainer = member({ durable: { abstain: true, receivedTerm: 6 } });
    const request = voteRequest({ won, standing: { lastTerm, received: "" } });
    expect(sent(ballot(abstainer, request, `${A}:1-99`).second)).toMatchObject([{ granted }]);
  });

  test("an abstaining member that is waiting for a clone votes without a running mysqld", () => {
    const durable = { abstain: true, cloning: true, receivedTerm: 6 };
    const state = member({ durable, state: { mysqld: "down" } });
    const [after, actions] = step(state, message(voteRequest({ won: 6 })), input);
    expect(sent(actions)).toMatchObject([{ granted: true }]);
    expect(after.durable.vote).toBe(b);
  });

  test("I8: a restarted agent stops any running receiver before it votes", () => {
    const ready: Event = { type: "mysqldReady", received: `${K}:1-7`, serverUuid: A };
    const [waiting, first] = step(member({ state: { mysqld: "starting" } }), message(voteRequest()), input);
    expect(words(first)).toEqual(["persist"]);
    const [stopping, second] = step(waiting, ready, input);
    expect(sent(second)).toEqual([]);
    expect(words(second)).toContain("verb stopReceiver");
    expect(sent(step(stopping, stopped(`${K}:1-7`), input)[1])).toMatchObject([{ granted: true }]);
  });

  test("a candidate with an older configuration is rejected", () => {
    expect(sent(ballot(member(), voteRequest({ configTerm: 0 })).second)).toMatchObject([{ granted: false }]);
  });

  test("a request from an unknown member is ignored", () => {
    const state = member();
    expect(step(state, message(voteRequest({ from: "x-9.z" })), input)).toEqual([state, []]);
  });
});

describe("a pre-vote", () => {
  const ask = (from = b, term = 8) => message({ ...voteRequest({ from, term }), type: "preVote" });
  const read = (received: string): Event => ({ type: "receivedRead", term: 7, received });

  test("changes no term and stops nothing", () => {
    const [waiting, first] = step(member(), ask(), input);
    expect(words(first)).toEqual(["verb readReceived"]);
    const [after, second] = step(waiting, read(`${K}:1-7`), input);
    expect(sent(second)).toMatchObject([{ type: "preVoteReply", granted: true, term: 7, askedTerm: 8 }]);
    expect(persisted(second)).toEqual([]);
    expect(after.durable.term).toBe(7);
  });

  test("with an older configuration is rejected, and the candidate adopts the newer one from the reply", () => {
    const [waiting] = step(member(), message({ ...voteRequest({ configTerm: 0 }), type: "preVote" }), input);
    const [, actions] = step(waiting, read(`${K}:1-7`), input);
    const { config } = member().durable;
    expect(sent(actions)).toMatchObject([{ granted: false, config }]);
    const older = member({ durable: { config: config && { ...config, term: 0 } } });
    const told = { ...(sent(actions)[0] as PreVoteReply), from: b };
    expect(step(older, message(told), input)[0].durable.config).toEqual(config);
  });

  test("is rejected by a member with more transactions, which then starts its own election", () => {
    const [waiting] = step(member(), ask(), input);
    const [after, actions] = step(waiting, read(`${K}:1-7,${A}:1`), input);
    expect(sent(actions)).toMatchObject([{ granted: false }]);
    expect(after.deadlines.election).toBeLessThan(NOW + 20);
  });

  test("is repeated every heartbeat interval until the longest promise has expired, and then less often", () => {
    const { electionMinMs, heartbeatMs } = tuning;
    let state = member({ state: { role: following(b), deadlines: { election: NOW } } });
    const asked: number[] = [];
    for (let now = NOW; now < NOW + 6 * electionMinMs; now = state.deadlines.election ?? Infinity) {
      [state] = step(state, { type: "timer" }, { now, chance: 0 });
      const [after, actions] = step(state, read(`${K}:1-7`), { now, chance: 0 });
      if (sent(actions).some(({ type }) => type === "preVote")) asked.push(now - NOW);
      state = after;
    }
    const pauses = asked.slice(1).map((at, index) => at - (asked[index] ?? 0));
    expect(pauses[0]).toBe(heartbeatMs);
    expect(asked.filter((at) => at <= 4 * electionMinMs).length).toBeGreaterThan(10);
    expect(pauses.at(-1)).toBeGreaterThanOrEqual(electionMinMs);
  });

  test("gives priority to the lower ID if two candidates have the same data", () => {
    const standing = { lastTerm: 7, received: `${K}:1-7` };
    const state = member({ state: { role: candidate({ role: "preCandidate", term: 8, standing }) } });
    const [waiting] = step(state, ask(b), input);
    expect(sent(step(waiting, read(standing.received), input)[1])).toMatchObject([{ granted: false }]);
    const other = member({
      durable: { memberId: b },
      state: { role: candidate({ role: "preCandidate", term: 8, standing, votes: [b] }) },
    });
    const [yielding] = step(other, ask(a), input);
    const [after, actions] = step(yielding, read(standing.received), input);
    expect(sent(actions)).toMatchObject([{ granted: true }]);
    expect(after.role.role).toBe("follower");
  });
});
