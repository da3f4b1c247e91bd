import { describe, expect, test } from "vitest";
import { getInstanceName } from "../../../api/kinds/names";
import { joinReplacementCluster } from "./quorumLoss";
import {
  SERVER_UUID_A,
  SERVER_UUID_B,
  SERVER_UUID_C,
  THREE_VOTER_CONFIG,
  RAFT_CLUSTER_ID,
  SAMPLE_NOW_MS,
  MEMBER_B,
  MEMBER_C,
  sampleFollowerRole,
  sampleHeartbeat,
  RAFT_STEP_INPUT,
  sampleRaftState,
  listPersistedStates,
  listSentMessages,
  summariseRaftActions,
} from "../../../test/samples/raft";
import { applyEvent, deliverMessage, receiveHeartbeat, summariseStep } from "../../../test/samples/raftSteps";
import { step, type RaftEvent, type RaftState } from "./index";
import { reconcileFollowerMysqld } from "./recovery";
import { buildMarkerGtidRange } from "./logComparison";

const started = (more: Partial<Extract<RaftEvent, { type: "started" }>> = {}): RaftEvent => ({
  type: "started",
  mysqld: "down",
  writable: false,
  unsafeData: false,
  ...more,
});
const exLeader = (more: Partial<RaftState["durable"]> = {}) =>
  sampleRaftState({ durable: { lastWonTerm: 6, mayHaveTail: true, ...more }, state: { mysqld: "down" } });

describe("when an agent starts", () => {
  test("a member without a tail starts mysqld immediately", () => {
    expect(summariseStep(applyEvent(sampleRaftState({ state: { mysqld: "down" } }), started()))).toEqual([
      "verb startMysqld",
    ]);
  });

  test("a writable mysqld is fenced and a read-only mysqld is adopted", () => {
    expect(
      summariseStep(applyEvent(sampleRaftState(), started({ mysqld: "running", writable: true }))),
    ).toEqual(["verb fence"]);
    expect(summariseStep(applyEvent(sampleRaftState(), started({ mysqld: "running" })))).toEqual([
      "verb startMysqld",
    ]);
  });

  test("a member that may have lost data in a power loss abstains and recovers once it has a leader", () => {
    const [after, actions] = applyEvent(
      sampleRaftState({ state: { mysqld: "down" } }),
      started({ unsafeData: true }),
    );
    expect(after.durable).toMatchObject({ abstain: true, cloning: true });
    expect(summariseRaftActions(actions)).toEqual(["persist"]);
    expect(summariseStep(receiveHeartbeat(after))).toContain("verb recoverData");
  });
});

describe("recovery after a power loss", () => {
  const restart = (durable = {}) =>
    applyEvent(sampleRaftState({ durable, state: { mysqld: "down" } }), {
      type: "started",
      mysqld: "down",
      writable: false,
      unsafeData: true,
    })[0];
  const recovered = { type: "dataRecovered", term: 1, leaderGtids: "" } as const;

  test("waits until the leader has applied its relay log", () => {
    expect(receiveHeartbeat(restart(), { receivable: false })[0].mysqld).toBe("down");
  });

  test("after a failed attempt, the member can still vote, and retries at once with a new leader", () => {
    const failure = {
      type: "failed",
      actionName: "recoverData",
      term: 1,
      reason: "the leader is unreachable",
    } as const;
    const [failed] = applyEvent(receiveHeartbeat(restart())[0], failure);
    expect(listSentMessages(receiveHeartbeat(failed)[1])).toMatchObject([{ canVote: true }]);
    expect(receiveHeartbeat(failed)[0].mysqld).toBe("down");
    expect(receiveHeartbeat(failed, { term: 9 })[0].mysqld).toBe("recovering");
  });

  test("does not apply to a diverged member", () => {
    const diverged = restart({ errantGtids: "aaaaaaaa-0000-0000-0000-000000000000:1" });
    expect(receiveHeartbeat(diverged)[0].mysqld).toBe("cloning");
  });

  test("ends in a clone if the cluster was replaced in the meantime", () => {
    const [recovering] = receiveHeartbeat(restart());
    const [replaced] = joinReplacementCluster(recovering, "another", RAFT_STEP_INPUT);
    expect(applyEvent(recovering, recovered)[0].durable.cloning).toBe(false);
    expect(applyEvent(replaced, recovered)[0].durable.cloning).toBe(true);
  });
});

test("a member whose mysqld died or is fenced reports in its next reply that it serves no reads", () => {
  const health = { serving: true, lagMs: 0, address: "10.0.0.1" };
  const served = sampleRaftState({ state: { health, writable: true } });
  const [died] = applyEvent(served, { type: "mysqldExited" });
  const [fenced] = receiveHeartbeat(served, { term: 9 });
  for (const state of [died, fenced])
    expect(listSentMessages(receiveHeartbeat(state, { term: 9 })[1])[0]).toMatchObject({
      health: { ...health, serving: false },
    });
});

describe("a previous primary", () => {
  test("rewinds to the elected leader's set before it starts mysqld", () => {
    const [after, actions] = receiveHeartbeat(exLeader());
    expect(summariseRaftActions(actions)).toEqual(["verb rewind", `send heartbeatReply ${MEMBER_B}`]);
    expect(after.mysqld).toBe("rewinding");
  });

  test("does not rewind because of a higher term or a candidate", () => {
    const [after, actions] = deliverMessage(exLeader(), {
      type: "preVote",
      clusterId: RAFT_CLUSTER_ID,
      from: MEMBER_B,
      term: 9,
      standing: { lastTerm: 7, received: "" },
      configTerm: 7,
      configVersion: 1,
      won: 6,
      transfer: 0,
      cause: "leader-silent",
    });
    expect(summariseRaftActions(actions)).not.toContain("verb rewind");
    expect(after.mysqld).toBe("down");
  });

  test("reports the discarded GTIDs after a rewind, then follows", () => {
    const [rewinding] = receiveHeartbeat(exLeader());
    const [ready] = applyEvent(rewinding, {
      type: "mysqldReady",
      received: `${RAFT_CLUSTER_ID}:1-6`,
      serverUuid: SERVER_UUID_B,
    });
    expect(ready.mysqld).toBe("rewinding");
    const [after, actions] = applyEvent(ready, {
      type: "rewound",
      term: 7,
      result: "ok",
      errant: `${SERVER_UUID_A}:5`,
    });
    expect(summariseRaftActions(actions)).toEqual(["persist", "tell Rewound", "persist", "verb follow"]);
    expect(after.durable).toMatchObject({
      mayHaveTail: false,
      receivedTerm: 7,
      serverUuids: [SERVER_UUID_A, SERVER_UUID_B],
    });
  });

  test("reports where the truncated tail was saved", () => {
    const [rewinding] = receiveHeartbeat(exLeader());
    const fate = { errant: `${SERVER_UUID_A}:5`, savedCopyMessage: "kept in discarded/x.binlog" };
    const [, actions] = applyEvent(rewinding, { type: "rewound", term: 7, result: "ok", ...fate });
    expect(actions).toContainEqual({
      do: "announce",
      event: { type: "Rewound", gtids: `${SERVER_UUID_A}:5`, savedCopyMessage: "kept in discarded/x.binlog" },
    });
  });

  test("is cloned if it cannot rewind, and persists the abstain flag first", () => {
    const [rewinding] = receiveHeartbeat(exLeader());
    const [after, actions] = applyEvent(rewinding, {
      type: "rewound",
      term: 7,
      result: "impossible",
      errant: `${SERVER_UUID_A}:5`,
    });
    expect(summariseRaftActions(actions)).toEqual(["persist", "verb clone"]);
    expect(after.durable).toMatchObject({ abstain: true, cloning: true });
  });

  test("keeps its vote and retries if no donor responds", () => {
    const [cloning] = applyEvent(exLeader(), started());
    const [rewinding] = receiveHeartbeat(cloning);
    const impossible: RaftEvent = {
      type: "rewound",
      term: 7,
      result: "impossible",
      errant: `${SERVER_UUID_A}:5`,
    };
    const [asked] = applyEvent(rewinding, impossible);
    expect(asked.durable).toMatchObject({ abstain: true, cloning: true });
    const [after, actions] = applyEvent(asked, { type: "cloneAborted", term: 7, reason: "no donor" });
    expect(summariseRaftActions(actions)).toEqual(["persist", "tell VerbFailed", "tell CloneFailed"]);
    // The clone had to start mysqld with the tail.
    expect(after).toMatchObject({
      mysqld: "running",
      durable: { abstain: false, cloning: false, mayHaveTail: true, isTailCommitted: true },
    });
    const later = { ...RAFT_STEP_INPUT, now: after.deadlines.retry ?? NaN };
    const heard: RaftEvent = { type: "message", message: sampleHeartbeat() };
    expect(summariseStep(step(after, heard, later))).toContain("verb follow");
  });

  test("keeps abstaining if a resumed clone is aborted", () => {
    const [cloning] = receiveHeartbeat(
      sampleRaftState({ durable: { cloning: true, abstain: true }, state: { mysqld: "down" } }),
    );
    const [after] = applyEvent(cloning, { type: "cloneAborted", term: 7, reason: "no donor" });
    expect(after.durable).toMatchObject({ abstain: true, cloning: true });
  });

  test("passes the leader's set and the donor to the clone action", () => {
    const [rewinding] = receiveHeartbeat(exLeader(), { donor: MEMBER_C });
    const impossible: RaftEvent = { type: "rewound", term: 7, result: "impossible", errant: "" };
    expect(applyEvent(rewinding, impossible)[1]).toContainEqual({
      do: "mysqld",
      term: 7,
      mysqldAction: {
        name: "clone",
        donor: MEMBER_C,
        leader: MEMBER_B,
        leaderUuid: SERVER_UUID_B,
        clusterId: RAFT_CLUSTER_ID,
        electedSet: `${RAFT_CLUSTER_ID}:1-6`,
        markers: buildMarkerGtidRange(RAFT_CLUSTER_ID, 7),
      },
    });
  });

  test("marks the clone as urgent while the leader cannot open", () => {
    const [asked] = receiveHeartbeat(sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_C) } }), {
      open: false,
    });
    const [, actions] = applyEvent(asked, { type: "receiverLost", term: 7, purged: true });
    expect(actions).toContainEqual(
      expect.objectContaining({ mysqldAction: expect.objectContaining({ urgent: true }) }),
    );
  });

  test("reports the transactions that a clone discards only once, even if the clone is retried", () => {
    const cloning = sampleRaftState({
      durable: { cloning: true, abstain: true },
      state: { mysqld: "cloning" },
    });
    const savedCopyMessage = "kept in discarded/x.binlog";
    const [reportedState, actions] = applyEvent(cloning, {
      type: "discarded",
      term: 7,
      gtids: `${SERVER_UUID_A}:5`,
      savedCopyMessage,
    });
    expect(actions).toEqual([
      {
        do: "announce",
        event: { type: "TransactionsDiscarded", gtids: `${SERVER_UUID_A}:5`, savedCopyMessage },
      },
    ]);
    expect(
      applyEvent(reportedState, {
        type: "discarded",
        term: 8,
        gtids: `${SERVER_UUID_A}:5`,
        savedCopyMessage,
      }),
    ).toEqual([reportedState, []]);
  });

  test("I9: is quarantined instead of cloned if the storage engine committed its tail before the crash", () => {
    const [rewinding] = receiveHeartbeat(exLeader());
    const [after, actions] = applyEvent(rewinding, {
      type: "rewound",
      term: 7,
      result: "committed",
      errant: `${SERVER_UUID_A}:5`,
    });
    expect(summariseRaftActions(actions)).toEqual(["persist", "tell Diverged"]);
    expect(after.durable.errantGtids).toBe(`${SERVER_UUID_A}:5`);
    expect(summariseStep(receiveHeartbeat(after))).not.toContain("verb follow");
  });
});

describe("a previous primary that started with its tail and crashed again before following", () => {
  const rewound: RaftEvent = { type: "rewound", term: 7, result: "committed", errant: `${SERVER_UUID_A}:5` };

  test("is cloned instead of quarantined for its committed tail", () => {
    const [rewinding] = receiveHeartbeat(exLeader({ isTailCommitted: true }));
    const [after, actions] = applyEvent(rewinding, rewound);
    expect(summariseRaftActions(actions)).toEqual(["persist", "verb clone"]);
    expect(after.durable.errantGtids).toBe("");
  });

  test("is cloned instead of quarantined for transactions that it applied from another leader", () => {
    const [rewinding] = receiveHeartbeat(exLeader({ knownUuids: [SERVER_UUID_A, SERVER_UUID_B] }));
    const [after] = applyEvent(rewinding, { ...rewound, errant: `${SERVER_UUID_B}:9` });
    expect(after.durable).toMatchObject({ errantGtids: "", cloning: true });
  });
});

describe("a follower", () => {
  const fresh = () => sampleRaftState();

  test("re-points while the leader is draining, and persists the term before receiving", () => {
    const draining = { receivable: false };
    expect(summariseStep(receiveHeartbeat(fresh(), draining))).toEqual([
      "persist",
      "verb follow",
      `send heartbeatReply ${MEMBER_B}`,
    ]);
  });

  test("waits for the leader to enable semi-sync if it is abstaining", () => {
    const abstainer = sampleRaftState({ durable: { abstain: true } });
    expect(summariseStep(receiveHeartbeat(abstainer, { receivable: false }))).toEqual([
      `send heartbeatReply ${MEMBER_B}`,
    ]);
    expect(summariseStep(receiveHeartbeat(abstainer))).toContain("verb follow");
  });

  test("immediately reports that it is receiving, because the barrier waits for that", () => {
    const [asked] = receiveHeartbeat(fresh());
    const [after, actions] = applyEvent(asked, { type: "followed", term: 7 });
    expect(listSentMessages(actions)).toMatchObject([{ type: "heartbeatReply", receiving: 7 }]);
    expect(summariseStep(receiveHeartbeat(after))).toEqual([`send heartbeatReply ${MEMBER_B}`]);
  });

  test("I8: only replies with its own term to a heartbeat from an older term", () => {
    const [after, actions] = receiveHeartbeat(sampleRaftState({ durable: { term: 9 } }));
    expect(listSentMessages(actions)).toMatchObject([{ type: "heartbeatReply", term: 9, round: 0 }]);
    expect(after.role.role === "follower" && after.role.leader).toBe(undefined);
  });

  test("I8: stops its receiver before following the leader of a newer term", () => {
    const state = sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_C) } });
    expect(
      summariseStep(receiveHeartbeat(state, { term: 8, config: { ...THREE_VOTER_CONFIG, term: 8 } })),
    ).toEqual([
      "verb stopReceiver",
      "persist", // Term, configuration and the leader it follows in one.
      "verb follow",
      `send heartbeatReply ${MEMBER_B}`,
    ]);
  });

  test("is cloned if a crash explains its errant GTIDs, and otherwise quarantined", () => {
    const [asked] = receiveHeartbeat(fresh());
    expect(
      summariseStep(applyEvent(asked, { type: "diverged", term: 7, errant: `${SERVER_UUID_C}:9` })),
    ).toEqual(["persist", "verb clone"]);
    expect(
      summariseStep(applyEvent(asked, { type: "diverged", term: 7, errant: `${SERVER_UUID_A}:9` })),
    ).toEqual(["persist", "tell Diverged"]);
    const unknown = "99999999-9999-9999-9999-999999999999:1";
    expect(summariseStep(applyEvent(asked, { type: "diverged", term: 7, errant: unknown }))).toEqual([
      "persist",
      "tell Diverged",
    ]);
  });

  test("restores its previous receivedTerm if following stops at the divergence check", () => {
    const [asked] = receiveHeartbeat(sampleRaftState({ durable: { receivedTerm: 5 } }));
    expect(asked.durable.receivedTerm).toBe(7);
    const [after, actions] = applyEvent(asked, { type: "diverged", term: 7, errant: `${SERVER_UUID_C}:9` });
    expect(after.durable.receivedTerm).toBe(5);
    expect(listPersistedStates(actions)).toMatchObject([{ receivedTerm: 5, abstain: true }]);
  });

  describe("that has diverged, with automatic rebuilds enabled", () => {
    const policy = { clusterId: RAFT_CLUSTER_ID, members: [], initialised: true, rebuildDiverged: true };
    const diverged = (state: Partial<RaftState> = {}): RaftState =>
      sampleRaftState({
        durable: { errantGtids: `${SERVER_UUID_A}:9` },
        state: { intent: policy, ...state },
      });
    const calm = { open: true, needed: false, donor: MEMBER_C };

    test("is rebuilt if its errant transactions can be saved", () => {
      const [after, actions] = receiveHeartbeat(diverged(), calm);
      expect(summariseRaftActions(actions)).toEqual([
        "persist",
        "verb clone",
        `send heartbeatReply ${MEMBER_B}`,
      ]);
      expect(actions[1]).toMatchObject({
        mysqldAction: { name: "clone", donor: MEMBER_C, onlyIfSaved: true },
      });
      expect(
        applyEvent(after, { type: "cloned", term: 7, hasAllReceived: true })[0].durable.errantGtids,
      ).toBe("");
    });

    test.each([
      { name: "without the policy", state: { intent: undefined }, from: calm },
      { name: "while the leader is not open", state: {}, from: { ...calm, open: false } },
      { name: "while its vote is needed", state: {}, from: { ...calm, needed: true } },
      { name: "while no other replica follows", state: {}, from: { ...calm, donor: MEMBER_B } },
      {
        name: "within an hour of the last attempt",
        state: { rebuiltAt: SAMPLE_NOW_MS - 3_599_999 },
        from: calm,
      },
    ])("is not rebuilt $name", ({ state, from }) => {
      expect(summariseStep(receiveHeartbeat(diverged(state), from))).not.toContain("verb clone");
    });

    test("is rebuilt again an hour after the last attempt", () => {
      expect(
        summariseStep(receiveHeartbeat(diverged({ rebuiltAt: SAMPLE_NOW_MS - 3_600_000 }), calm)),
      ).toContain("verb clone");
    });
  });

  test("restarts a dead mysqld immediately, and a failing one with backoff", () => {
    const [down, actions] = applyEvent(sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B) } }), {
      type: "mysqldExited",
    });
    expect(summariseRaftActions(actions)).toEqual(["verb startMysqld"]);
    const [waiting] = applyEvent(down, { type: "failed", term: 7, actionName: "startMysqld", reason: "x" });
    expect(waiting.deadlines.retry).toBe(SAMPLE_NOW_MS + 400);
    expect(reconcileFollowerMysqld(waiting, RAFT_STEP_INPUT)[1]).toEqual([]);
    expect(summariseStep(step(waiting, { type: "timer" }, { now: SAMPLE_NOW_MS + 400, random: 0 }))).toEqual([
      "verb startMysqld",
    ]);
  });
});

describe("cloning", () => {
  test("the result of a follow action is ignored while a clone is running", () => {
    const [asked] = receiveHeartbeat(sampleRaftState());
    const [cloning] = applyEvent(asked, { type: "rebuild" });
    expect(cloning.mysqld).toBe("cloning");
    const [overtaken, actions] = applyEvent(cloning, { type: "followed", term: 7 });
    expect(summariseRaftActions(actions)).not.toContain("tell MemberJoined");
    expect(summariseStep(applyEvent(overtaken, { type: "cloned", term: 7, hasAllReceived: true }))).toContain(
      "verb follow",
    );
  });

  test("a rebuild request is ignored during a rewind", () => {
    const [rewinding] = receiveHeartbeat(exLeader());
    expect(applyEvent(rewinding, { type: "rebuild" })).toEqual([rewinding, []]);
  });

  test("an interrupted clone resumes when a leader makes contact", () => {
    const state = sampleRaftState({ durable: { cloning: true, abstain: true }, state: { mysqld: "down" } });
    expect(summariseStep(applyEvent(state, started()))).toEqual([]);
    expect(summariseStep(receiveHeartbeat(state))).toContain("verb clone");
  });
});

test.each([
  ["a returning voter reports MemberJoined once, when it has caught up", true, "voter", [0, 0, 1, 0]],
  ["a read replica reports MemberJoined once, when it has caught up", false, "learner", [0, 0, 1, 0]],
  ["a new voter leaves MemberJoined to the leader", false, "voter", [0, 0, 0, 0]],
] as const)("%s", (_, votes, role, expected) => {
  const { durable, health } = sampleRaftState();
  const upTo = (last: number): string => `${durable.clusterId}:1-${last}`;
  const lastHeartbeat = sampleHeartbeat({ held: upTo(5) });
  const members = [{ name: getInstanceName(durable.memberId), role }];
  let state = sampleRaftState({
    durable: votes ? {} : { config: { ...lastHeartbeat.config, voters: [MEMBER_B] } },
    state: {
      received: "",
      role: sampleFollowerRole(MEMBER_B, { followStatus: "requested", lastHeartbeat, acknowledge: votes }),
      intent: { clusterId: durable.clusterId, members, initialised: true },
    },
  });
  const events: RaftEvent[] = [
    { type: "followed", term: 7 },
    ...[4, 5, 6].map((last) => ({ type: "observed", received: upTo(last), health }) as const),
  ];
  const counts = events.map((event) => {
    const result = applyEvent(state, event);
    [state] = result;
    return summariseStep(result).filter((action) => action === "tell MemberJoined").length;
  });
  expect(counts).toEqual(expected);
});
