/** A leader that is still applying its relay log hands over, but only to a voter that can win and open. */
import { expect, test } from "vitest";
import {
  MEMBER_B,
  MEMBER_C,
  RAFT_CLUSTER_ID,
  SAMPLE_NOW_MS,
  THREE_VOTER_CONFIG,
  listSentMessages,
  sampleHeartbeat,
  sampleHeartbeatReply,
  sampleLeaderState,
  samplePeerState,
  sampleRaftState,
  summariseRaftActions,
} from "../../../test/samples/raft";
import { applyEvent, deliverMessage } from "../../../test/samples/raftSteps";

const gtids = (last) => `${RAFT_CLUSTER_ID}:1-${last}`;
const lagging = (lagMs) => ({ serving: true, lagMs, address: "" });

function replyToDrainingLeader({ role = {}, state = {}, durable = {}, reply = {} }) {
  const leader = sampleLeaderState(
    { phase: "draining", electedSet: gtids(6), electedAt: SAMPLE_NOW_MS - 20, peers: {}, ...role },
    { durable, state: { writable: false, executed: gtids(4), health: lagging(5_000), ...state } },
  );
  const event = sampleHeartbeatReply(MEMBER_B, { received: gtids(6), canOpen: true, ...reply });
  return listSentMessages(applyEvent(leader, event)[1]).filter(({ type }) => type === "timeoutNow");
}

test.each([
  ["it lags", {}],
  [
    "its drain has taken long without visible lag",
    { state: { health: lagging(0) }, role: { electedAt: SAMPLE_NOW_MS - 300 } },
  ],
])("a draining leader hands over with the cause of its election if %s", (_, change) => {
  expect(replyToDrainingLeader(change)).toMatchObject([{ term: 7, cause: "leader-silent" }]);
});

const FIVE_VOTERS = { ...THREE_VOTER_CONFIG, voters: [...THREE_VOTER_CONFIG.voters, "x-3.d", "x-4.e"], k: 2 };

test.each([
  ["its drain is about to end", { state: { health: lagging(100) } }],
  ["it has executed everything", { state: { executed: gtids(6) } }],
  ["it has armed", { role: { phase: "gathering" } }],
  ["it is the target of a switchover that has only just begun", { role: { cause: "transfer" } }],
  ["the voter has not executed everything", { reply: { canOpen: undefined } }],
  ["the voter has not stored the configuration", { reply: { configTerm: 6 } }],
  ["too few voters respond", { durable: { config: FIVE_VOTERS } }],
  [
    "a needed voter has more transactions",
    { durable: { config: FIVE_VOTERS }, role: { peers: { [MEMBER_C]: samplePeerState(MEMBER_C) } } },
  ],
])("a new leader does not hand over if %s", (_, change) => {
  expect(replyToDrainingLeader(change)).toEqual([]);
});

test.each([
  ["has executed the elected set", {}, true],
  ["has not executed all of it", { state: { executed: gtids(5) } }, undefined],
  ["has more than the elected set", { state: { received: gtids(7) } }, undefined],
  ["abstains", { durable: { abstain: true } }, undefined],
  ["is shutting down", { state: { shuttingDown: true } }, undefined],
])("a follower that %s reports whether it could open", (_, { state = {}, durable = {} }, canOpen) => {
  const follower = sampleRaftState({ durable, state: { received: gtids(6), executed: gtids(6), ...state } });
  const message = sampleHeartbeat({ receivable: false, open: false });
  const [reply] = listSentMessages(deliverMessage(follower, message)[1]);
  expect(reply.canOpen).toBe(canOpen);
});

test("after a crash, a current replica is preferred to a laggard that last reported one more transaction", () => {
  const peers = {
    [MEMBER_B]: samplePeerState(MEMBER_B, { received: gtids(8), health: lagging(9_000) }),
    [MEMBER_C]: samplePeerState(MEMBER_C),
  };
  const [, actions] = applyEvent(sampleLeaderState({ peers }), { type: "mysqldExited" });
  expect(summariseRaftActions(actions)).toContain(`send timeoutNow ${MEMBER_C}`);
});
