import { describe, expect, test } from "vitest";
import type { RaftMessage } from "../core/types";
import { sampleHeartbeat, sampleHeartbeatReply, RAFT_CLUSTER_ID } from "../../../test/samples/raft";
import { parseRaftMessage } from "./messages";

const uuids = (count: number): string[] =>
  Array.from({ length: count }, (_, n) => `${n.toString(16).padStart(8, "0")}-0000-0000-0000-000000000000`);

const refusal = (message: RaftMessage): unknown => {
  const parsed = parseRaftMessage(JSON.parse(JSON.stringify(message)), RAFT_CLUSTER_ID);
  return "reason" in parsed ? parsed.reason : undefined;
};

describe("the list of server UUIDs, which grows with each rewind and clone,", () => {
  test.each([1_000, 1_001, 20_000])("is accepted with %d entries", (count) => {
    const event = sampleHeartbeatReply("x-1.b", { serverUuids: uuids(count) });
    expect(refusal(sampleHeartbeat({ knownUuids: uuids(count) }))).toBeUndefined();
    expect("message" in event && refusal(event.message)).toBeUndefined();
  });

  test("is rejected if an entry is not a string", () => {
    const knownUuids = [...uuids(2_000), 1] as unknown as string[];
    expect(refusal(sampleHeartbeat({ knownUuids }))).toBe(
      "heartbeat: knownUuids[2000] must be a string; got 1",
    );
  });
});

test("invalid GTID sets are rejected before they reach the core", () => {
  const event = sampleHeartbeatReply("x-1.b", { received: "garbage" });
  expect("message" in event && refusal(event.message)).toBe(
    'heartbeatReply: received must be a set of GTIDs; got "garbage"',
  );
  expect(refusal(sampleHeartbeat({ electedSet: "x" }))).toBe(
    'heartbeat: electedSet must be a set of GTIDs; got "x"',
  );
});
