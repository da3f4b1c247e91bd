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
  heartbeatReply,
  input,
  leader as ordinaryLeader,
  leading,
  member,
  peer,
  sent,
  tuning,
  voteRequest,
  words,
} from "../../test/samples/raft";
import { nextDeadline, step, transferRefusal } from "./index";
import type { Event, HeartbeatReply, Leader } from "./index";
import { CATCH_UP_MS, LAG_MAX_MS } from "./transfer";

const transfer = (to?: string): Event => ({ type: "transfer", to, reason: "asked for" });

/** A leader that skips switchover preparation. test/sim/scenarios.handOver.ts covers the preparation. */
const leader: typeof ordinaryLeader = (role, change) => ordinaryLeader({ acks: undefined, ...role }, change);

describe("a switchover", () => {
  test("closes the gate, waits for pending commits, gives up the term and then sends TimeoutNow", () => {
    const [quiescing, first] = step(leader(), transfer("x-2"), input);
    expect(words(first)).toEqual(["closeGate", "verb quiesce"]);
    const [after, second] = step(quiescing, { type: "quiesced", term: 7, executed: "" }, input);
    const handsOver = ["closeGate", "verb fence", "tell Fenced", `send timeoutNow ${c}`];
    // Fencing a closed mysqld may outlast the lease, and the watchdog has no clients to cut off.
    expect(words(second)).toEqual(["watchdog off", ...handsOver]);
    expect(after.role.role).toBe("follower");
  });

  test("makes the target a candidate without a timeout or pre-vote, citing the leader's term", () => {
    const target = member({ state: { role: following(b) } });
    const [standing, first] = step(
      target,
      { type: "message", message: { type: "timeoutNow", clusterId: K, from: b, term: 7, cause: "transfer" } },
      input,
    );
    expect(words(first)).toEqual(["verb stopReceiver", "persist"]);
    const [, second] = step(standing, { type: "receiverStopped", term: 8, received: `${K}:1-7` }, input);
    expect(sent(second)).toMatchObject([
      { type: "vote", transfer: 7, term: 8 },
      { type: "vote", transfer: 7, term: 8 },
    ]);
  });

  test("is still reported as a switchover if a failure cuts it short", () => {
    const [quiescing] = step(leader(), transfer("x-2"), input);
    const causes = [
      { type: "mysqldExited" },
      { type: "failed", term: 7, verb: "quiesce", reason: "" },
    ] as const;
    for (const event of causes) {
      const [after, actions] = step(quiescing, event, input);
      const all = [...actions, ...step(after, { type: "fenced", term: 7, killed: true }, input)[1]];
      expect(sent(all)).toMatchObject([{ type: "timeoutNow", cause: "transfer" }]);
    }
  });

  test("picks a follower that was alive at the last reply if the leader's agent was paused", () => {
    const late = { now: NOW + tuning.electionMinMs + 50, chance: 0.5 };
    const [quiescing] = step(
      { ...leader({ leaseUntil: NOW + 400 }), deadlines: { lease: NOW + 400 } },
      { type: "shutdown" },
      input,
    );
    const [closing] = step(quiescing, { type: "timer" }, late);
    const [, actions] = step(closing, { type: "fenced", term: 7, killed: true }, late);
    expect(sent(actions)).toMatchObject([{ type: "timeoutNow", cause: "transfer" }]);
  });

  test("ignores TimeoutNow from another term", () => {
    const state = member({ state: { role: following(b) } });
    expect(
      step(
        state,
        {
          type: "message",
          message: { type: "timeoutNow", clusterId: K, from: b, term: 6, cause: "transfer" },
        },
        input,
      ),
    ).toEqual([state, []]);
  });

  test("gives up leadership even if it times out", () => {
    const [quiescing] = step(leader(), transfer(), input);
    const late = { now: quiescing.deadlines.transfer ?? 0, chance: 0.5 };
    expect(
      words(step({ ...quiescing, deadlines: { transfer: late.now } }, { type: "timer" }, late)[1]),
    ).toContain("verb fence");
  });

  test.each([
    ["x-0", "x-0 is already the primary"],
    ["x-9", "x-9 is not a healthy voter; choose x-1 or x-2"],
    ["x-2", undefined],
    [undefined, undefined],
  ])("to %s has the blocker: %s", (to, refusal) => expect(transferRefusal(leader(), to, NOW)).toBe(refusal));

  test("is rejected if no replica is following or the member is not the leader", () => {
    expect(transferRefusal(leader({ peers: { [b]: peer(b, { receiving: 6 }) } }), undefined, NOW)).toMatch(
      /no replica is replicating/,
    );
    expect(transferRefusal(member(), undefined, NOW)).toBe("x-0 is not the primary");
    const state = leader({ peers: {} });
    const event = {
      what: "SwitchoverDropped",
      reason: "no replica is replicating from the primary; try again when one is",
    };
    expect(step(state, transfer(), input)).toEqual([state, [{ do: "announce", event }]]);
  });
});

describe("waiting for the switchover target to catch up", () => {
  const executed = `${K}:1-7,${A}:1-5`;
  const holder = (id: string) => peer(id, { received: executed });
  /** Closes the leader's gate. By default, c is missing the commits that b acknowledged. */
  const quiesced = (to?: string, peers = { [b]: holder(b), [c]: peer(c) }) => {
    const [quiescing] = step(leader({ peers }), transfer(to), input);
    return step(quiescing, { type: "quiesced", term: 7, executed }, input);
  };
  const reply = (from: string, change: Partial<HeartbeatReply>): Event =>
    heartbeatReply(from, { round: 11, ...change });

  test("needs no further heartbeat if the target is known to have every commit", () => {
    expect(words(quiesced("x-1")[1])).toEqual([
      "watchdog off",
      "closeGate",
      "verb fence",
      "tell Fenced",
      `send timeoutNow ${b}`,
    ]);
  });

  test("accepts any follower that has every commit if no target was requested", () => {
    const peers = { [b]: peer(b), [c]: holder(c) };
    expect(words(quiesced(undefined, peers)[1])).toContain(`send timeoutNow ${c}`);
  });

  test("polls the followers immediately and keeps leadership until the requested target has every commit", () => {
    const [asking, asked] = quiesced("x-2");
    expect(words(asked)).toEqual(["watchdog off", `send heartbeat ${b}`, `send heartbeat ${c}`]);
    expect(sent(asked)).toMatchObject([{ marker: executed }, { marker: executed }]);
    expect(asking.deadlines.heartbeat).toBeLessThanOrEqual(NOW + 50);
    const [waiting, nothing] = step(asking, reply(c, {}), input);
    expect([waiting.role.role, sent(nothing)]).toEqual(["leader", []]);
    const [after, actions] = step(waiting, reply(c, { received: `${executed},${B}:1` }), input);
    expect(words(actions)).toContain(`send timeoutNow ${c}`);
    expect(after.role.role).toBe("follower");
  });

  test("waits for another voter that could follow if the requested target is unavailable", () => {
    const [quiescing] = step(leader(), transfer("x-2"), input);
    const closed = (other: Parameters<typeof peer>[1]) => {
      const peers = { [b]: peer(b, { receiving: 0, ...other }), [c]: peer(c, { answeredAt: NOW - 5_000 }) };
      const state = { ...quiescing, role: { ...(quiescing.role as Leader), peers } };
      return step(state, { type: "quiesced", term: 7, executed }, input)[0];
    };
    const [, actions] = step(closed({}), reply(b, { received: executed }), input);
    expect(words(actions)).toContain(`send timeoutNow ${b}`);
    for (const unable of [{ canVote: false }, { abstain: true }, { answeredAt: NOW - 5_000 }])
      expect(closed(unable).role.role).toBe("follower");
  });

  test("a follower rereads its received set and replies before the next heartbeat", () => {
    const follower = member({ state: { role: following(b), received: `${K}:1-7` } });
    const asks: Event = { type: "message", message: heartbeat({ from: b, marker: executed }) };
    const [looking, first] = step(follower, asks, input);
    expect(words(first)).toEqual([`send heartbeatReply ${b}`, "verb readReceived"]);
    const [, second] = step(looking, { type: "receivedRead", term: 7, received: executed }, input);
    expect(sent(second)).toMatchObject([{ type: "heartbeatReply", received: executed }]);
  });

  test("sends TimeoutNow even if the target does not catch up in time", () => {
    const [asking] = quiesced("x-2");
    expect(asking.deadlines.transfer).toBe(NOW + CATCH_UP_MS);
    const late = { now: asking.deadlines.transfer ?? 0, chance: 0.5 };
    const fresh = { answeredAt: late.now - 50 };
    const role = leading({
      ...(asking.role as Leader),
      leaseUntil: late.now + 400,
      peers: { [c]: peer(c, fresh), [b]: peer(b, fresh) },
    });
    const [, actions] = step({ ...asking, role, deadlines: { transfer: late.now } }, { type: "timer" }, late);
    expect(words(actions)).toContain(`send timeoutNow ${c}`);
  });

  test("I11: on timeout, prefers a voter that has commits which the requested target is missing", () => {
    const late = { now: NOW + CATCH_UP_MS, chance: 0.5 };
    const fresh = { answeredAt: late.now - 50 };
    const peers = { [c]: peer(c, fresh), [b]: peer(b, { ...fresh, received: executed }) };
    /**
     * `known` is the executed set if the pending commits have finished. Otherwise only the voters' reports
     * are known, and fencing must be confirmed first.
     */
    const asked = (known?: string): string[] => {
      const role = { phase: "quiescing", transferTo: "x-2", executed: known, leaseUntil: Infinity } as const;
      const state = { ...leader({ ...role, peers }), deadlines: { transfer: late.now } };
      const [after, actions] = step(state, { type: "timer" }, late);
      return known === undefined
        ? words(step(after, { type: "fenced", term: 7, killed: false }, late)[1])
        : words(actions);
    };
    expect(asked(executed)).toContain(`send timeoutNow ${b}`);
    expect(asked()).toContain(`send timeoutNow ${b}`);
  });

  test("chooses a lagging follower only if there is no other", () => {
    const behind = { serving: true, lagMs: LAG_MAX_MS + 1, address: "" };
    const late = { received: executed, health: behind };
    // b already has every commit but would block writers while it applies them. c reports them a little
    // later.
    const [asking, asked] = quiesced(undefined, { [b]: peer(b, late), [c]: peer(c) });
    expect(words(asked)).not.toContain(`send timeoutNow ${b}`);
    expect(words(step(asking, reply(c, { received: executed }), input)[1])).toContain(`send timeoutNow ${c}`);
    expect(words(quiesced(undefined, { [b]: peer(b, late) })[1])).toContain(`send timeoutNow ${b}`);
    const both = { [b]: peer(b, late), [c]: peer(c, { ...late, health: { ...behind, lagMs: 9_000 } }) };
    expect(words(quiesced(undefined, both)[1])).toContain(`send timeoutNow ${b}`);
  });

  test("chooses another follower if the requested target stops following", () => {
    const [asking] = quiesced("x-2");
    expect(words(step(asking, reply(c, { receiving: 0 }), input)[1])).toContain(`send timeoutNow ${b}`);
  });
});

describe("when the pod terminates", () => {
  test("a follower exits cleanly and immediately", () => {
    expect(step(member({ state: { role: following(b) } }), { type: "shutdown" }, input)[1]).toEqual([
      { do: "exit", clean: true },
    ]);
  });

  test("a leader switches over and exits once fencing is confirmed", () => {
    const [quiescing, first] = step(leader(), { type: "shutdown" }, input);
    expect(words(first)).toEqual(["closeGate", "verb quiesce"]);
    const [fencing, second] = step(quiescing, { type: "quiesced", term: 7, executed: "" }, input);
    expect(words(second)).toContain(`send timeoutNow ${b}`);
    expect(words(second)).not.toContain("exit");
    expect(step(fencing, { type: "fenced", term: 7, killed: false }, input)[1]).toContainEqual({
      do: "exit",
      clean: true,
    });
  });

  test("a switchover in progress keeps its deadline", () => {
    const peers = { [b]: peer(b, { received: "" }), [c]: peer(c, { received: "" }) };
    const [quiescing] = step(leader({ peers }), transfer("x-2"), input);
    const [waiting] = step(quiescing, { type: "quiesced", term: 7, executed: `${A}:1-9` }, input);
    const [ending] = step(waiting, { type: "shutdown" }, { now: NOW + 900, chance: 0.5 });
    expect([ending.shuttingDown, ending.deadlines.transfer]).toEqual([true, NOW + CATCH_UP_MS]);
  });

  test("a leader without reachable followers still exits", () => {
    const [quiescing] = step(leader({ peers: {} }), { type: "shutdown" }, input);
    const [fencing] = step(quiescing, { type: "quiesced", term: 7, executed: "" }, input);
    expect(words(step(fencing, { type: "fenced", term: 7, killed: true }, input)[1])).toContain("exit");
  });

  test("the member neither takes part in elections nor restarts mysqld", () => {
    const [ending] = step(member({ state: { role: following(b) } }), { type: "shutdown" }, input);
    expect(words(step(ending, { type: "mysqldExited" }, input)[1])).toEqual([]);
    const asked: Event = { type: "message", message: voteRequest({ from: b, transfer: 7 }) };
    expect(words(step(ending, asked, input)[1])).toEqual([]);
  });

  test("the member replies to the next leader while mysqld stops, which supports that leader's lease", () => {
    const [ending] = step(member({ state: { role: following(b) } }), { type: "shutdown" }, input);
    const [later, actions] = step(
      ending,
      { type: "message", message: heartbeat({ from: c, term: 8 }) },
      input,
    );
    expect(words(actions)).toEqual(["persist", `send heartbeatReply ${c}`]);
    // The member is neither a switchover target nor readable, but makes the same promise as any other
    // follower.
    const answer = { term: 8, receiving: 0, abstain: true, patienceMs: 600, health: { serving: false } };
    expect(sent(actions)).toMatchObject([answer]);
    expect([nextDeadline(later), step(later, { type: "shutdown" }, input)[1]]).toEqual([undefined, []]);
  });
});

describe("a stalled leader", () => {
  test("I7: is fenced before it sends TimeoutNow", () => {
    const [after, actions] = step(leader(), { type: "stalled", term: 7 }, input);
    expect(words(actions)).toEqual(["closeGate", "verb fence", "tell Fenced"]);
    expect(after.role.role).toBe("follower");
    const fenced: Event = { type: "fenced", term: 7, killed: true };
    expect(sent(step(after, fenced, input)[1])).toMatchObject([{ type: "timeoutNow", cause: "stalled" }]);
    const later = step(after, { type: "message", message: heartbeat({ from: c, term: 8 }) }, input)[0];
    expect(sent(step(later, fenced, input)[1])).toEqual([]); // There is already a new leader.
  });
});

describe("a receiver that stops unexpectedly", () => {
  const lost = (purged: boolean): Event => ({ type: "receiverLost", term: 7, purged });
  const follower = () => member({ state: { role: following(b) } });

  test("is restarted after a delay", () => {
    const [waiting, actions] = step(follower(), lost(false), input);
    expect(words(actions)).toEqual([]);
    const later = { now: waiting.deadlines.retry ?? 0, chance: 0.5 };
    expect(words(step(waiting, { type: "timer" }, later)[1])).toContain("verb follow");
  });

  test("triggers a clone if the leader has purged the binary logs", () => {
    expect(words(step(follower(), lost(true), input)[1])).toEqual(["persist", "verb clone"]);
  });
});

describe("stopping the cluster", () => {
  const stop: Event = {
    type: "intent",
    clusterId: K,
    former: [],
    members: ["x-0", "x-1", "x-2"].map((name) => ({ name, role: "voter" as const })),
    initialised: true,
    stopped: true,
    tuning: leader().tuning,
  };

  test("the leader closes, lets pending commits finish and steps down without sending TimeoutNow", () => {
    const [quiescing, first] = step(leader(), stop, input);
    expect(words(first)).toEqual(["closeGate", "verb quiesce"]);
    const [after, second] = step(quiescing, { type: "quiesced", term: 7, executed: "" }, input);
    expect(words(second)).toEqual(["watchdog off", "closeGate", "verb fence", "tell Fenced"]);
    expect(after.role.role).toBe("follower");
  });

  test("ends a switchover that is waiting for its target, without sending TimeoutNow", () => {
    const [quiescing] = step(leader(), transfer("x-2"), input);
    const [waiting] = step(quiescing, { type: "quiesced", term: 7, executed: `${A}:1` }, input);
    const [told] = step(waiting, stop, input);
    const later = { now: told.deadlines.heartbeat ?? 0, chance: 0.5 };
    const [after, actions] = step({ ...told, deadlines: { heartbeat: later.now } }, { type: "timer" }, later);
    expect([after.role.role, words(actions).filter((word) => word.startsWith("send timeoutNow"))]).toEqual([
      "follower",
      [],
    ]);
  });

  test("a leader that is still being promoted closes as soon as it has opened", () => {
    const [opening, none] = step(leader({ phase: "opening" }), stop, input);
    expect(words(none)).toEqual([]);
    const [quiescing, actions] = step(opening, { type: "opened", term: 7 }, input);
    expect(words(actions).slice(-2)).toEqual(["closeGate", "verb quiesce"]);
    expect(quiescing.role).toMatchObject({ phase: "quiescing" });
  });

  test("no member becomes a candidate until the cluster is started again", () => {
    const [stopped] = step(member(), stop, input);
    const [, silent] = step({ ...stopped, deadlines: { election: NOW } }, { type: "timer" }, input);
    expect(words(silent)).toEqual([]);
    const [started] = step(stopped, { ...stop, stopped: false }, input);
    const [, stands] = step({ ...started, deadlines: { election: NOW } }, { type: "timer" }, input);
    expect(words(stands)).toEqual(["verb readReceived"]);
  });
});

test.each([
  { voters: [a, b, c], unhurried: true },
  { voters: [a, b], unhurried: undefined },
])(
  "with $voters.length voters, a previous primary delays following only if others can acknowledge",
  ({ voters, unhurried }) => {
    const former = member({ durable: { tail: true, config: { ...config, voters } } });
    const [, actions] = step(
      former,
      { type: "message", message: heartbeat({ config: { ...config, voters } }) },
      input,
    );
    const [follow] = actions.flatMap((action) =>
      action.do === "verb" && action.verb.verb === "follow" ? [action.verb] : [],
    );
    expect([follow?.acknowledge, follow?.unhurried]).toEqual([true, unhurried]);
  },
);
