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
  RAFT_STEP_INPUT,
  sampleLeaderState,
  sampleRaftState,
  listPersistedStates,
  SAMPLE_RAFT_TUNING,
  summariseRaftActions,
} from "../../../test/samples/raft";
import { applyEvent, deliverMessage, receiveHeartbeat } from "../../../test/samples/raftSteps";
import {
  createInitialRaftState,
  findQuorumRecoveryBlocker,
  step,
  type RaftEvent,
  type RaftMessage,
  type RaftState,
} from "./index";

const NEW = "22222222-2222-2222-2222-222222222222";
const recover: RaftEvent = { type: "recover", clusterId: NEW };
const intent = (clusterId: string, formerClusterIds: readonly string[]): RaftEvent => ({
  type: "intent",
  clusterId,
  formerClusterIds,
  initialised: true,
  tuning: SAMPLE_RAFT_TUNING,
  members: ["x-0", "x-1", "x-2"].map((name) => ({ name, role: "voter" as const })),
});

describe("quorum loss recovery", () => {
  test("the survivor gets a new cluster ID and term, stops receiving from its old leader and elects itself", () => {
    const [after, actions] = applyEvent(sampleRaftState(), recover);
    expect(after.durable).toMatchObject({
      clusterId: NEW,
      formerClusterIds: [RAFT_CLUSTER_ID],
      term: 8,
      vote: MEMBER_A,
      config: { term: 8, version: 1, voters: [MEMBER_A], witnesses: [], k: 0 },
    });
    expect(summariseRaftActions(actions)).toEqual(["persist", "verb stopReceiver", "tell Recovered"]);
    expect(after.deadlines.election).toBeLessThan(SAMPLE_NOW_MS + 20);
    const late = { ...RAFT_STEP_INPUT, now: SAMPLE_NOW_MS + 20 };
    const [standing, asks] = step(after, { type: "timer" }, late);
    expect(summariseRaftActions(asks)).toEqual(["verb readReceived"]);
    const received = `${RAFT_CLUSTER_ID}:1-7`;
    const [voting] = step(standing, { type: "receivedRead", term: 8, received }, late);
    const [leads] = step(voting, { type: "receiverStopped", term: 9, received }, late);
    expect(leads.role).toMatchObject({ role: "leader", phase: "draining" });
  });

  test("a survivor that was once leader records the lost voters, whose receivers may still acknowledge", () => {
    const [once] = applyEvent(sampleRaftState({ durable: { lastWonTerm: 5 } }), recover);
    expect(once.durable.removedVoters.map((one) => one.member)).toEqual([MEMBER_B, MEMBER_C]);
    const [never] = applyEvent(sampleRaftState(), recover);
    expect(never.durable.removedVoters).toEqual([]);
  });

  test.each<[string, RaftState, RegExp]>([
    ["the member is the leader", sampleLeaderState(), /is the primary/],
    [
      "the member has a live leader",
      sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B) } }),
      /in contact with a primary/,
    ],
    ["a clone is incomplete", sampleRaftState({ durable: { cloning: true } }), /clone is incomplete/],
    [
      "the member has diverged",
      sampleRaftState({ durable: { errantGtids: `${SERVER_UUID_A}:5` } }),
      /diverged/,
    ],
    ["mysqld is down", sampleRaftState({ state: { mysqld: "down" } }), /is not running/],
    ["the member is a witness", { ...sampleRaftState(), dataless: true }, /witness/],
    [
      "the member has no cluster",
      sampleRaftState({ durable: { config: undefined } }),
      /has not joined a cluster/,
    ],
  ])("is rejected when %s", (_name, state, expectedMessage) => {
    expect(findQuorumRecoveryBlocker(state, SAMPLE_NOW_MS)?.reason).toMatch(expectedMessage);
    expect(applyEvent(state, recover)).toEqual([state, []]);
  });

  test("never reuses a former cluster ID, and ignores an intent from before the recovery", () => {
    expect(applyEvent(sampleRaftState({ durable: { formerClusterIds: [NEW] } }), recover)[1]).toEqual([]);
    const [alone] = applyEvent(sampleRaftState(), recover);
    expect(applyEvent(alone, intent(RAFT_CLUSTER_ID, []))[0].durable).toEqual(alone.durable);
  });
});

describe("a lost member that returns after quorum loss recovery", () => {
  const recoveredIntent = intent(NEW, [RAFT_CLUSTER_ID]);

  test("keeps its term, gives up its data and stays closed until it is cloned", () => {
    const [after, actions] = applyEvent(sampleRaftState({ durable: { term: 40 } }), recoveredIntent);
    expect(after.durable).toMatchObject({
      clusterId: NEW,
      formerClusterIds: [RAFT_CLUSTER_ID],
      term: 40,
      cloning: true,
      abstain: true,
      config: undefined,
    });
    expect(summariseRaftActions(actions)).toContain("verb fence");
    expect(summariseRaftActions(actions)).toContain("send hello x-1");
  });

  test("is fenced first if it was the old leader, and records its former followers", () => {
    const [after, actions] = applyEvent(
      sampleLeaderState({}, { durable: { lastWonTerm: 7 } }),
      recoveredIntent,
    );
    expect(after.durable.removedVoters.map((one) => one.member)).toEqual([MEMBER_B, MEMBER_C]);
    expect(after.role.role).toBe("follower");
    expect(summariseRaftActions(actions).slice(0, 2)).toEqual(["closeGate", "verb fence"]);
    expect(listPersistedStates(actions).at(-1)?.clusterId).toBe(NEW);
  });

  test("is cloned when the new leader makes contact, and compares its GTIDs with that leader's", () => {
    const [left] = applyEvent(sampleRaftState(), recoveredIntent);
    const [closed] = applyEvent(left, { type: "fenced", term: 7, killed: false });
    const electedSet = `${RAFT_CLUSTER_ID}:1-7,${SERVER_UUID_B}:1-5`;
    const message = sampleHeartbeat({
      clusterId: NEW,
      term: 9,
      electedSet,
      serverUuid: SERVER_UUID_A,
      config: { ...THREE_VOTER_CONFIG, term: 9, voters: [MEMBER_B] },
    });
    const [, actions] = deliverMessage(closed, message);
    const mysqldAction = expect.objectContaining({ name: "clone", clusterId: NEW, electedSet });
    expect(actions).toContainEqual({ do: "mysqld", term: 9, mysqldAction });
  });

  test("makes a leader with a lower term step down, but only if the intent lists the member", () => {
    const nonVoters = [{ id: "x-1.old", dataless: false }];
    const wanted = {
      clusterId: RAFT_CLUSTER_ID,
      members: [{ name: "x-1", role: "voter" as const }],
      initialised: true,
    };
    const message = {
      type: "heartbeatReply",
      clusterId: RAFT_CLUSTER_ID,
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
    } as RaftMessage;
    const known = sampleLeaderState({}, { state: { nonVoters, intent: wanted } });
    expect(deliverMessage(known, message)[0].durable.term).toBe(40);
    expect(deliverMessage(sampleLeaderState(), message)[0].durable.term).toBe(7);
  });
});

test("a witness starts no mysqld actions and never becomes a candidate", () => {
  const config = { ...THREE_VOTER_CONFIG, witnesses: [MEMBER_A] };
  const witness = createInitialRaftState({ ...sampleRaftState().durable, config }, SAMPLE_RAFT_TUNING, true);
  const [started, first] = applyEvent(witness, {
    type: "started",
    mysqld: "down",
    writable: false,
    unsafeData: false,
  });
  const [, second] = step(started, { type: "timer" }, { ...RAFT_STEP_INPUT, now: SAMPLE_NOW_MS + 9_000 });
  const [, third] = receiveHeartbeat(started, { term: 9 });
  expect(
    summariseRaftActions([...first, ...second, ...third]).filter((word) => word.startsWith("mysqld")),
  ).toEqual([]);
});
