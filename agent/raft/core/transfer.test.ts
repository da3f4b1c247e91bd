import { describe, expect, test } from "vitest";
import {
  SERVER_UUID_A,
  SERVER_UUID_B,
  RAFT_CLUSTER_ID,
  SAMPLE_NOW_MS,
  MEMBER_A,
  MEMBER_B,
  MEMBER_C,
  THREE_VOTER_CONFIG,
  sampleFollowerRole,
  sampleHeartbeat,
  sampleHeartbeatReply,
  sampleLeaderState as ordinaryLeader,
  sampleLeaderRole,
  sampleRaftState,
  samplePeerState,
  listSentMessages,
  SAMPLE_RAFT_TUNING,
  sampleVoteRequest,
  summariseRaftActions,
} from "../../../test/samples/raft";
import { applyEvent, deliverMessage, receiveHeartbeat, summariseStep } from "../../../test/samples/raftSteps";
import {
  getNextTimerDeadline,
  step,
  findSwitchoverBlocker,
  type RaftEvent,
  type HeartbeatReply,
  type LeaderRole,
} from "./index";
import { MAX_SWITCHOVER_LAG_MS } from "../../../api/wire/transfer";
import { SWITCHOVER_CATCH_UP_TIMEOUT_MS } from "./transfer";

const transfer = (to?: string): RaftEvent => ({ type: "transfer", to, reason: "asked for" });

/** A leader that skips switchover preparation. test/sim/scenarios.switchover.ts covers the preparation. */
const leader: typeof ordinaryLeader = (role, change) =>
  ordinaryLeader({ requiredAcks: undefined, ...role }, change);

describe("a switchover", () => {
  test("closes the gate, waits for pending commits, gives up the term and then sends TimeoutNow", () => {
    const [quiescing, first] = applyEvent(leader(), transfer("x-2"));
    expect(summariseRaftActions(first)).toEqual(["closeGate", "verb quiesce"]);
    const [after, second] = applyEvent(quiescing, { type: "quiesced", term: 7, executed: "" });
    const handsOver = ["closeGate", "verb fence", "tell Fenced", `send timeoutNow ${MEMBER_C}`];
    // Fencing a closed mysqld may outlast the lease, and the watchdog has no clients to cut off.
    expect(summariseRaftActions(second)).toEqual(["watchdog off", ...handsOver]);
    expect(after.role.role).toBe("follower");
  });

  test("makes the target a candidate without a timeout or pre-vote, citing the leader's term", () => {
    const target = sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B) } });
    const [standing, first] = deliverMessage(target, {
      type: "timeoutNow",
      clusterId: RAFT_CLUSTER_ID,
      from: MEMBER_B,
      term: 7,
      cause: "transfer",
    });
    expect(summariseRaftActions(first)).toEqual(["verb stopReceiver", "persist"]);
    const [, second] = applyEvent(standing, {
      type: "receiverStopped",
      term: 8,
      received: `${RAFT_CLUSTER_ID}:1-7`,
    });
    expect(listSentMessages(second)).toMatchObject([
      { type: "vote", transfer: 7, term: 8 },
      { type: "vote", transfer: 7, term: 8 },
    ]);
  });

  test("is still reported as a switchover if a failure cuts it short", () => {
    const [quiescing] = applyEvent(leader(), transfer("x-2"));
    const causes = [
      { type: "mysqldExited" },
      { type: "failed", term: 7, actionName: "quiesce", reason: "" },
    ] as const;
    for (const event of causes) {
      const [after, actions] = applyEvent(quiescing, event);
      const all = [...actions, ...applyEvent(after, { type: "fenced", term: 7, killed: true })[1]];
      expect(listSentMessages(all)).toMatchObject([{ type: "timeoutNow", cause: "transfer" }]);
    }
  });

  test("picks a follower that was alive at the last reply if the leader's agent was paused", () => {
    const late = { now: SAMPLE_NOW_MS + SAMPLE_RAFT_TUNING.electionMinMs + 50, random: 0.5 };
    const [quiescing] = applyEvent(
      { ...leader({ leaseUntil: SAMPLE_NOW_MS + 400 }), deadlines: { lease: SAMPLE_NOW_MS + 400 } },
      { type: "shutdown" },
    );
    const [closing] = step(quiescing, { type: "timer" }, late);
    const [, actions] = step(closing, { type: "fenced", term: 7, killed: true }, late);
    expect(listSentMessages(actions)).toMatchObject([{ type: "timeoutNow", cause: "transfer" }]);
  });

  test("ignores TimeoutNow from another term", () => {
    const state = sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B) } });
    expect(
      deliverMessage(state, {
        type: "timeoutNow",
        clusterId: RAFT_CLUSTER_ID,
        from: MEMBER_B,
        term: 6,
        cause: "transfer",
      }),
    ).toEqual([state, []]);
  });

  test("gives up leadership even if it times out", () => {
    const [quiescing] = applyEvent(leader(), transfer());
    const late = { now: quiescing.deadlines.transfer ?? 0, random: 0.5 };
    expect(
      summariseStep(step({ ...quiescing, deadlines: { transfer: late.now } }, { type: "timer" }, late)),
    ).toContain("verb fence");
  });

  test.each([
    ["x-0", "x-0 is already the primary"],
    ["x-9", "x-9 is not a healthy voter; choose x-1 or x-2"],
    ["x-2", undefined],
    [undefined, undefined],
  ])("to %s has the blocker: %s", (to, refusal) =>
    expect(findSwitchoverBlocker(leader(), to, SAMPLE_NOW_MS)).toBe(refusal),
  );

  test("is rejected if no replica is following or the member is not the leader", () => {
    expect(
      findSwitchoverBlocker(
        leader({ peers: { [MEMBER_B]: samplePeerState(MEMBER_B, { receivingTerm: 6 }) } }),
        undefined,
        SAMPLE_NOW_MS,
      ),
    ).toMatch(/no replica is replicating/);
    expect(findSwitchoverBlocker(sampleRaftState(), undefined, SAMPLE_NOW_MS)).toBe("x-0 is not the primary");
    const state = leader({ peers: {} });
    const event = {
      type: "SwitchoverDropped",
      reason: "no replica is replicating from the primary; try again when one is",
    };
    expect(applyEvent(state, transfer())).toEqual([state, [{ do: "announce", event }]]);
  });
});

describe("waiting for the switchover target to catch up", () => {
  const executed = `${RAFT_CLUSTER_ID}:1-7,${SERVER_UUID_A}:1-5`;
  const holder = (id: string) => samplePeerState(id, { received: executed });
  /** Closes the leader's gate. By default, c is missing the commits that b acknowledged. */
  const quiesced = (
    to?: string,
    peers = { [MEMBER_B]: holder(MEMBER_B), [MEMBER_C]: samplePeerState(MEMBER_C) },
  ) => {
    const [quiescing] = applyEvent(leader({ peers }), transfer(to));
    return applyEvent(quiescing, { type: "quiesced", term: 7, executed });
  };
  const reply = (from: string, change: Partial<HeartbeatReply>): RaftEvent =>
    sampleHeartbeatReply(from, { round: 11, ...change });

  test("needs no further heartbeat if the target is known to have every commit", () => {
    expect(summariseStep(quiesced("x-1"))).toEqual([
      "watchdog off",
      "closeGate",
      "verb fence",
      "tell Fenced",
      `send timeoutNow ${MEMBER_B}`,
    ]);
  });

  test("accepts any follower that has every commit if no target was requested", () => {
    const peers = { [MEMBER_B]: samplePeerState(MEMBER_B), [MEMBER_C]: holder(MEMBER_C) };
    expect(summariseStep(quiesced(undefined, peers))).toContain(`send timeoutNow ${MEMBER_C}`);
  });

  test("polls the followers immediately and keeps leadership until the requested target has every commit", () => {
    const [asking, asked] = quiesced("x-2");
    expect(summariseRaftActions(asked)).toEqual([
      "watchdog off",
      `send heartbeat ${MEMBER_B}`,
      `send heartbeat ${MEMBER_C}`,
    ]);
    expect(listSentMessages(asked)).toMatchObject([{ marker: executed }, { marker: executed }]);
    expect(asking.deadlines.heartbeat).toBeLessThanOrEqual(SAMPLE_NOW_MS + 50);
    const [waiting, nothing] = applyEvent(asking, reply(MEMBER_C, {}));
    expect([waiting.role.role, listSentMessages(nothing)]).toEqual(["leader", []]);
    const [after, actions] = applyEvent(
      waiting,
      reply(MEMBER_C, { received: `${executed},${SERVER_UUID_B}:1` }),
    );
    expect(summariseRaftActions(actions)).toContain(`send timeoutNow ${MEMBER_C}`);
    expect(after.role.role).toBe("follower");
  });

  test("waits for another voter that could follow if the requested target is unavailable", () => {
    const [quiescing] = applyEvent(leader(), transfer("x-2"));
    const closed = (other: Parameters<typeof samplePeerState>[1]) => {
      const peers = {
        [MEMBER_B]: samplePeerState(MEMBER_B, { receivingTerm: 0, ...other }),
        [MEMBER_C]: samplePeerState(MEMBER_C, { lastReplyAt: SAMPLE_NOW_MS - 5_000 }),
      };
      const state = { ...quiescing, role: { ...(quiescing.role as LeaderRole), peers } };
      return applyEvent(state, { type: "quiesced", term: 7, executed })[0];
    };
    const [, actions] = applyEvent(closed({}), reply(MEMBER_B, { received: executed }));
    expect(summariseRaftActions(actions)).toContain(`send timeoutNow ${MEMBER_B}`);
    for (const unable of [{ canVote: false }, { abstain: true }, { lastReplyAt: SAMPLE_NOW_MS - 5_000 }])
      expect(closed(unable).role.role).toBe("follower");
  });

  test("a follower rereads its received set and replies before the next heartbeat", () => {
    const follower = sampleRaftState({
      state: { role: sampleFollowerRole(MEMBER_B), received: `${RAFT_CLUSTER_ID}:1-7` },
    });
    const asks: RaftEvent = {
      type: "message",
      message: sampleHeartbeat({ from: MEMBER_B, marker: executed }),
    };
    const [looking, first] = applyEvent(follower, asks);
    expect(summariseRaftActions(first)).toEqual([`send heartbeatReply ${MEMBER_B}`, "verb readReceived"]);
    const [, second] = applyEvent(looking, { type: "receivedRead", term: 7, received: executed });
    expect(listSentMessages(second)).toMatchObject([{ type: "heartbeatReply", received: executed }]);
  });

  test("sends TimeoutNow even if the target does not catch up in time", () => {
    const [asking] = quiesced("x-2");
    expect(asking.deadlines.transfer).toBe(SAMPLE_NOW_MS + SWITCHOVER_CATCH_UP_TIMEOUT_MS);
    const late = { now: asking.deadlines.transfer ?? 0, random: 0.5 };
    const fresh = { lastReplyAt: late.now - 50 };
    const role = sampleLeaderRole({
      ...(asking.role as LeaderRole),
      leaseUntil: late.now + 400,
      peers: { [MEMBER_C]: samplePeerState(MEMBER_C, fresh), [MEMBER_B]: samplePeerState(MEMBER_B, fresh) },
    });
    const [, actions] = step({ ...asking, role, deadlines: { transfer: late.now } }, { type: "timer" }, late);
    expect(summariseRaftActions(actions)).toContain(`send timeoutNow ${MEMBER_C}`);
  });

  test("I11: on timeout, prefers a voter that has commits which the requested target is missing", () => {
    const late = { now: SAMPLE_NOW_MS + SWITCHOVER_CATCH_UP_TIMEOUT_MS, random: 0.5 };
    const fresh = { lastReplyAt: late.now - 50 };
    const peers = {
      [MEMBER_C]: samplePeerState(MEMBER_C, fresh),
      [MEMBER_B]: samplePeerState(MEMBER_B, { ...fresh, received: executed }),
    };
    /**
     * `known` is the executed set if the pending commits have finished. Otherwise only the voters' reports
     * are known, and fencing must be confirmed first.
     */
    const actionsOnTimeout = (known?: string): string[] => {
      const role = { phase: "quiescing", transferTo: "x-2", executed: known, leaseUntil: Infinity } as const;
      const state = { ...leader({ ...role, peers }), deadlines: { transfer: late.now } };
      const [after, actions] = step(state, { type: "timer" }, late);
      return known === undefined
        ? summariseStep(step(after, { type: "fenced", term: 7, killed: false }, late))
        : summariseRaftActions(actions);
    };
    expect(actionsOnTimeout(executed)).toContain(`send timeoutNow ${MEMBER_B}`);
    expect(actionsOnTimeout()).toContain(`send timeoutNow ${MEMBER_B}`);
  });

  test("chooses a lagging follower only if there is no other", () => {
    const behind = { serving: true, lagMs: MAX_SWITCHOVER_LAG_MS + 1, address: "" };
    const late = { received: executed, health: behind };
    // b already has every commit but would block writers while it applies them. c reports them a little
    // later.
    const [asking, asked] = quiesced(undefined, {
      [MEMBER_B]: samplePeerState(MEMBER_B, late),
      [MEMBER_C]: samplePeerState(MEMBER_C),
    });
    expect(summariseRaftActions(asked)).not.toContain(`send timeoutNow ${MEMBER_B}`);
    expect(summariseStep(applyEvent(asking, reply(MEMBER_C, { received: executed })))).toContain(
      `send timeoutNow ${MEMBER_C}`,
    );
    expect(summariseStep(quiesced(undefined, { [MEMBER_B]: samplePeerState(MEMBER_B, late) }))).toContain(
      `send timeoutNow ${MEMBER_B}`,
    );
    const both = {
      [MEMBER_B]: samplePeerState(MEMBER_B, late),
      [MEMBER_C]: samplePeerState(MEMBER_C, { ...late, health: { ...behind, lagMs: 9_000 } }),
    };
    expect(summariseStep(quiesced(undefined, both))).toContain(`send timeoutNow ${MEMBER_B}`);
  });

  test("chooses another follower if the requested target stops following", () => {
    const [asking] = quiesced("x-2");
    expect(summariseStep(applyEvent(asking, reply(MEMBER_C, { receiving: 0 })))).toContain(
      `send timeoutNow ${MEMBER_B}`,
    );
  });
});

describe("when the pod terminates", () => {
  test("a follower exits cleanly and immediately", () => {
    expect(
      applyEvent(sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B) } }), { type: "shutdown" })[1],
    ).toEqual([{ do: "exit", clean: true }]);
  });

  test("a leader switches over and exits once fencing is confirmed", () => {
    const [quiescing, first] = applyEvent(leader(), { type: "shutdown" });
    expect(summariseRaftActions(first)).toEqual(["closeGate", "verb quiesce"]);
    const [fencing, second] = applyEvent(quiescing, { type: "quiesced", term: 7, executed: "" });
    expect(summariseRaftActions(second)).toContain(`send timeoutNow ${MEMBER_B}`);
    expect(summariseRaftActions(second)).not.toContain("exit");
    expect(applyEvent(fencing, { type: "fenced", term: 7, killed: false })[1]).toContainEqual({
      do: "exit",
      clean: true,
    });
  });

  test("a switchover in progress keeps its deadline", () => {
    const peers = {
      [MEMBER_B]: samplePeerState(MEMBER_B, { received: "" }),
      [MEMBER_C]: samplePeerState(MEMBER_C, { received: "" }),
    };
    const [quiescing] = applyEvent(leader({ peers }), transfer("x-2"));
    const [waiting] = applyEvent(quiescing, { type: "quiesced", term: 7, executed: `${SERVER_UUID_A}:1-9` });
    const [ending] = step(waiting, { type: "shutdown" }, { now: SAMPLE_NOW_MS + 900, random: 0.5 });
    expect([ending.shuttingDown, ending.deadlines.transfer]).toEqual([
      true,
      SAMPLE_NOW_MS + SWITCHOVER_CATCH_UP_TIMEOUT_MS,
    ]);
  });

  test("a leader without reachable followers still exits", () => {
    const [quiescing] = applyEvent(leader({ peers: {} }), { type: "shutdown" });
    const [fencing] = applyEvent(quiescing, { type: "quiesced", term: 7, executed: "" });
    expect(summariseStep(applyEvent(fencing, { type: "fenced", term: 7, killed: true }))).toContain("exit");
  });

  test("the member neither takes part in elections nor restarts mysqld", () => {
    const [ending] = applyEvent(sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B) } }), {
      type: "shutdown",
    });
    expect(summariseStep(applyEvent(ending, { type: "mysqldExited" }))).toEqual([]);
    const asked: RaftEvent = { type: "message", message: sampleVoteRequest({ from: MEMBER_B, transfer: 7 }) };
    expect(summariseStep(applyEvent(ending, asked))).toEqual([]);
  });

  test("the member replies to the next leader while mysqld stops, which supports that leader's lease", () => {
    const [ending] = applyEvent(sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B) } }), {
      type: "shutdown",
    });
    const [later, actions] = receiveHeartbeat(ending, { from: MEMBER_C, term: 8 });
    expect(summariseRaftActions(actions)).toEqual(["persist", `send heartbeatReply ${MEMBER_C}`]);
    // The member is neither a switchover target nor readable, but makes the same promise as any other
    // follower.
    const answer = { term: 8, receiving: 0, abstain: true, patienceMs: 600, health: { serving: false } };
    expect(listSentMessages(actions)).toMatchObject([answer]);
    expect([getNextTimerDeadline(later), applyEvent(later, { type: "shutdown" })[1]]).toEqual([
      undefined,
      [],
    ]);
  });
});

describe("a stalled leader", () => {
  test("I7: is fenced before it sends TimeoutNow", () => {
    const [after, actions] = applyEvent(leader(), { type: "stalled", term: 7 });
    expect(summariseRaftActions(actions)).toEqual(["closeGate", "verb fence", "tell Fenced"]);
    expect(after.role.role).toBe("follower");
    const fenced: RaftEvent = { type: "fenced", term: 7, killed: true };
    expect(listSentMessages(applyEvent(after, fenced)[1])).toMatchObject([
      { type: "timeoutNow", cause: "stalled" },
    ]);
    const later = receiveHeartbeat(after, { from: MEMBER_C, term: 8 })[0];
    expect(listSentMessages(applyEvent(later, fenced)[1])).toEqual([]); // There is already a new leader.
  });
});

describe("a receiver that stops unexpectedly", () => {
  const lost = (purged: boolean): RaftEvent => ({ type: "receiverLost", term: 7, purged });
  const follower = () => sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B) } });

  test("is restarted after a delay", () => {
    const [waiting, actions] = applyEvent(follower(), lost(false));
    expect(summariseRaftActions(actions)).toEqual([]);
    const later = { now: waiting.deadlines.retry ?? 0, random: 0.5 };
    expect(summariseStep(step(waiting, { type: "timer" }, later))).toContain("verb follow");
  });

  test("triggers a clone if the leader has purged the binary logs", () => {
    expect(summariseStep(applyEvent(follower(), lost(true)))).toEqual(["persist", "verb clone"]);
  });
});

describe("stopping the cluster", () => {
  const stop: RaftEvent = {
    type: "intent",
    clusterId: RAFT_CLUSTER_ID,
    formerClusterIds: [],
    members: ["x-0", "x-1", "x-2"].map((name) => ({ name, role: "voter" as const })),
    initialised: true,
    stopped: true,
    tuning: leader().tuning,
  };

  test("the leader closes, lets pending commits finish and steps down without sending TimeoutNow", () => {
    const [quiescing, first] = applyEvent(leader(), stop);
    expect(summariseRaftActions(first)).toEqual(["closeGate", "verb quiesce"]);
    const [after, second] = applyEvent(quiescing, { type: "quiesced", term: 7, executed: "" });
    expect(summariseRaftActions(second)).toEqual(["watchdog off", "closeGate", "verb fence", "tell Fenced"]);
    expect(after.role.role).toBe("follower");
  });

  test("ends a switchover that is waiting for its target, without sending TimeoutNow", () => {
    const [quiescing] = applyEvent(leader(), transfer("x-2"));
    const [waiting] = applyEvent(quiescing, { type: "quiesced", term: 7, executed: `${SERVER_UUID_A}:1` });
    const [stopping] = applyEvent(waiting, stop);
    const later = { now: stopping.deadlines.heartbeat ?? 0, random: 0.5 };
    const [after, actions] = step(
      { ...stopping, deadlines: { heartbeat: later.now } },
      { type: "timer" },
      later,
    );
    expect([
      after.role.role,
      summariseRaftActions(actions).filter((word) => word.startsWith("send timeoutNow")),
    ]).toEqual(["follower", []]);
  });

  test("a leader that is still being promoted closes as soon as it has opened", () => {
    const [opening, none] = applyEvent(leader({ phase: "opening" }), stop);
    expect(summariseRaftActions(none)).toEqual([]);
    const [quiescing, actions] = applyEvent(opening, { type: "opened", term: 7 });
    expect(summariseRaftActions(actions).slice(-2)).toEqual(["closeGate", "verb quiesce"]);
    expect(quiescing.role).toMatchObject({ phase: "quiescing" });
  });

  test("no member becomes a candidate until the cluster is started again", () => {
    const [stopped] = applyEvent(sampleRaftState(), stop);
    const [, silent] = applyEvent({ ...stopped, deadlines: { election: SAMPLE_NOW_MS } }, { type: "timer" });
    expect(summariseRaftActions(silent)).toEqual([]);
    const [started] = applyEvent(stopped, { ...stop, stopped: false });
    const [, stands] = applyEvent({ ...started, deadlines: { election: SAMPLE_NOW_MS } }, { type: "timer" });
    expect(summariseRaftActions(stands)).toEqual(["verb readReceived"]);
  });
});

test.each([
  { voters: [MEMBER_A, MEMBER_B, MEMBER_C], waitsForRerouting: true },
  { voters: [MEMBER_A, MEMBER_B], waitsForRerouting: undefined },
])(
  "with $voters.length voters, a previous primary delays following only if others can acknowledge",
  ({ voters, waitsForRerouting }) => {
    const former = sampleRaftState({
      durable: { mayHaveTail: true, config: { ...THREE_VOTER_CONFIG, voters } },
    });
    const [, actions] = receiveHeartbeat(former, { config: { ...THREE_VOTER_CONFIG, voters } });
    const [follow] = actions.flatMap((action) =>
      action.do === "mysqld" && action.mysqldAction.name === "follow" ? [action.mysqldAction] : [],
    );
    expect([follow?.acknowledge, follow?.waitsForRerouting]).toEqual([true, waitsForRerouting]);
  },
);
