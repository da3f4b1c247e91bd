import { expect, test } from "vitest";
import { computeElectionTuning, createDurableRaftState, createInitialRaftState, step } from "../core";
import { createFollowerRole } from "../core/state";
import { decideInPlaceRebuild } from "./rebuildRequest";

const UUID = "00000000-0000-4000-8000-000000000001";
const durable = { ...createDurableRaftState("shop-1.a"), serverUuids: [UUID], errantGtids: `${UUID}:1` };
const follow = (receivable) => ({
  ...createFollowerRole("shop-0.a"),
  lastReplyAt: 0,
  votePromiseMs: 600,
  lastHeartbeat: { receivable, open: false },
});
const diverged = {
  ...createInitialRaftState(
    durable,
    computeElectionTuning({ heartbeatMs: 150, electionTimeoutMs: 1_000 }, true),
  ),
  mysqld: "running",
  role: follow(true),
};
const refusal = (text) => ({ refusal: expect.stringContaining(text) });

test.each([
  ["starts under a closed leader", {}, "start"],
  ["is not repeated during the clone", { durable: { ...durable, cloning: true } }, "alreadyStarted"],
  ["is not repeated after the clone", { serverUuid: "new" }, "alreadyStarted"],
  [
    "needs consent for every errant transaction",
    { durable: { ...durable, errantGtids: `${UUID}:1-2` } },
    refusal(":1-2"),
  ],
  ["waits for the leader's relay log", { role: follow(false) }, refusal("relay log")],
  [
    "waits while the leader is silent",
    { role: { ...follow(true), lastReplyAt: -600 } },
    refusal("lost contact"),
  ],
  ["never replaces the leader's data", { role: { role: "leader" } }, refusal("is the primary")],
  [
    "reports why the last clone failed",
    { abortedClones: { count: 1, retryAt: 1, causes: ["no donor"] } },
    refusal("no donor"),
  ],
])("a rebuild in place %s", (_title, change, expected) => {
  expect(
    decideInPlaceRebuild({ ...diverged, ...change }, { serverUuid: UUID, errant: `${UUID}:1` }, 0),
  ).toEqual(expected);
});

test("a request that was queued behind the result of its own clone starts no second clone", () => {
  const cloned = { ...diverged, serverUuid: "new" };
  expect(step(cloned, { type: "rebuild", serverUuid: UUID }, { now: 0, random: 0 })).toEqual([cloned, []]);
});
