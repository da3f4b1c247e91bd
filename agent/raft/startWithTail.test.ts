import { describe, expect, test } from "vitest";
import { b, config, input, K, member, NOW, sent, tuning, voteRequest, words } from "../../test/samples/raft";
import { step } from "./index";
import type { Event, PreVoteReply, Step } from "./index";

const started: Event = { type: "started", mysqld: "down", writable: false, unsafeData: false };
const exLeader = () => member({ durable: { ledTerm: 6, tail: true }, state: { mysqld: "down" } });

describe("a previous leader whose mysqld is down", () => {
  test("first waits one election timeout for an elected leader", () => {
    const [after, actions] = step(exLeader(), started, input);
    expect(words(actions)).toEqual([]);
    // The others may be starting too.
    expect(after.deadlines.recover).toBe(NOW + tuning.electionMaxMs + 5_000);
  });

  const later = { now: NOW + tuning.electionMaxMs + 5_000, chance: 0.5 };
  const next = { ...later, now: later.now + tuning.electionMinMs };
  const asking = (): Step => step(step(exLeader(), started, input)[0], { type: "timer" }, later);
  const answer = (more: Partial<PreVoteReply> = {}): Event => ({
    type: "message",
    message: {
      type: "preVoteReply",
      clusterId: K,
      from: b,
      term: 7,
      askedTerm: 8,
      granted: false,
      ...more,
    },
  });

  test("repeatedly probes the other voters if no leader makes contact", () => {
    const [after, actions] = asking();
    expect(sent(actions)).toMatchObject([
      { type: "preVote", term: 8, standing: { lastTerm: 0, received: "" } },
      { type: "preVote" },
    ]);
    expect(after.deadlines.recover).toBe(next.now);
    expect(words(step(after, { type: "timer" }, next)[1])).toEqual(words(actions));
  });

  test("starts mysqld with its tail once a majority has no leader, because its vote may be needed", () => {
    const [told] = step(asking()[0], answer(), later);
    // The member that replied may still be elected without this one.
    expect(step(told, { type: "timer" }, later)[1]).toEqual([]);
    const [after, actions] = step(told, { type: "timer" }, next);
    // Crash recovery commits the tail, so that is persisted first.
    expect(words(actions)).toEqual(["persist", "verb startMysqld"]);
    expect(after.durable).toMatchObject({ tail: true, uncut: true });
  });

  test("does not count a reply from a member that may have a leader", () => {
    const newer = { ...config, version: config.version + 1 };
    for (const other of [answer({ config: newer }), answer({ term: 9 }), answer({ from: "x-9.z" })]) {
      const [told] = step(asking()[0], other, later);
      expect(words(step(told, { type: "timer" }, next)[1])).not.toContain("verb startMysqld");
    }
  });

  test("keeps waiting for a leader if it is no longer a voter", () => {
    const left = { ...config, version: config.version + 1, voters: [b, "x-2.c"] };
    const away = member({ durable: { tail: true, config: left }, state: { mysqld: "down" } });
    const waiting = { ...away, deadlines: { recover: NOW } };
    expect(step(waiting, { type: "timer" }, input)[1]).toEqual([]);
    expect(step(waiting, { type: "timer" }, input)[0].deadlines.recover).toBe(NOW + tuning.electionMinMs);
  });

  test("gets a reply to its probe from a member that is starting mysqld", () => {
    const starting = member({ state: { mysqld: "starting" } });
    const request: Event = { type: "message", message: { ...voteRequest(), type: "preVote" } };
    expect(sent(step(starting, request, input)[1])).toMatchObject([{ type: "preVoteReply", granted: false }]);
  });

  test("starts mysqld when quorum loss recovery is planned, so that it can report its GTIDs", () => {
    const planned: Event = { type: "recoveryPlanned" };
    expect(words(step(asking()[0], planned, later)[1])).toEqual(["persist", "verb startMysqld"]);
    expect(words(step(member(), planned, later)[1])).toEqual([]);
  });

  test("shortens its wait when a candidate requests its vote", () => {
    const waiting = { ...exLeader(), startedAt: NOW - 2_000, deadlines: { recover: NOW + 4_000 } };
    for (const message of [voteRequest(), { ...voteRequest(), type: "preVote" } as const])
      expect(step(waiting, { type: "message", message }, input)[0].deadlines.recover).toBe(
        NOW + tuning.electionMinMs,
      );
  });
});
