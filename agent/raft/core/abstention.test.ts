/**
 * A member that lost data votes only for candidates that must have every acknowledged commit. This lasts
 * until it has a marker that was written after its request.
 */
import { expect, test } from "vitest";
import {
  SERVER_UUID_B,
  RAFT_CLUSTER_ID,
  MEMBER_B,
  sampleFollowerRole,
  RAFT_STEP_INPUT,
  sampleLeaderState,
  sampleRaftState,
  listPersistedStates,
  summariseRaftActions,
} from "../../../test/samples/raft";
import { applyEvent, deliverMessage, summariseStep } from "../../../test/samples/raftSteps";
import type { RaftEvent } from "./index";

const abstainer = () =>
  sampleRaftState({
    durable: { abstain: true, receivedTerm: 7 },
    state: { role: sampleFollowerRole(MEMBER_B) },
  });
const observed = (received: string): RaftEvent => ({
  type: "observed",
  received,
  health: { serving: true, lagMs: 0, address: "" },
});

test("a cloned member abstains until it has a marker that it requested after the clone", () => {
  const [asking, first] = applyEvent(abstainer(), observed(""));
  expect(summariseRaftActions(first)).toEqual([`send markerRequest ${MEMBER_B}`]);
  const [waiting, second] = deliverMessage(asking, {
    type: "markerReply",
    clusterId: RAFT_CLUSTER_ID,
    from: MEMBER_B,
    term: 7,
    marker: `${SERVER_UUID_B}:5`,
    asked: RAFT_STEP_INPUT.now,
  });
  expect(listPersistedStates(second)).toEqual([]);
  expect(applyEvent(waiting, observed(`${SERVER_UUID_B}:1-4`))[0].durable.abstain).toBe(true);
  expect(applyEvent(waiting, observed(`${SERVER_UUID_B}:1-5`))[0].durable.abstain).toBe(false);
});

test("an unsolicited marker does not end abstention", () => {
  const [after] = deliverMessage(abstainer(), {
    type: "markerReply",
    clusterId: RAFT_CLUSTER_ID,
    from: MEMBER_B,
    term: 7,
    marker: "",
    asked: RAFT_STEP_INPUT.now,
  });
  expect(after.durable.abstain).toBe(true);
});

test("a late reply to an earlier marker request does not end abstention", () => {
  const role = { ...sampleFollowerRole(MEMBER_B), markerRequestedAt: RAFT_STEP_INPUT.now };
  const asked = sampleRaftState({
    durable: { abstain: true, receivedTerm: 7 },
    state: { role, received: `${SERVER_UUID_B}:1-5` },
  });
  const reply = {
    type: "markerReply",
    clusterId: RAFT_CLUSTER_ID,
    from: MEMBER_B,
    term: 7,
    marker: `${SERVER_UUID_B}:5`,
  } as const;
  const after = (at: number) => deliverMessage(asked, { ...reply, asked: at })[0].durable;
  expect(after(RAFT_STEP_INPUT.now - 5_000).abstain).toBe(true);
  expect(after(RAFT_STEP_INPUT.now).abstain).toBe(false);
});

test("the leader writes a requested marker only when it is open", () => {
  const request: RaftEvent = {
    type: "message",
    message: { type: "markerRequest", clusterId: RAFT_CLUSTER_ID, from: MEMBER_B, term: 7, asked: 1 },
  };
  expect(summariseStep(applyEvent(sampleLeaderState(), request))).toEqual([
    "verb mark",
    `send markerReply ${MEMBER_B}`,
  ]);
  expect(summariseStep(applyEvent(sampleLeaderState({ phase: "draining" }), request))).toEqual([]);
});
