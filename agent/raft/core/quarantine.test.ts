/** I9: a member with unexplained transactions cannot be elected. */
import { expect, test } from "vitest";
import { sampleRaftState, SAMPLE_NOW_MS } from "../../../test/samples/raft";
import { applyEvent } from "../../../test/samples/raftSteps";
import type { RaftState } from "./index";

const UNKNOWN_GTID = "dddddddd-0000-4000-8000-000000000004:1";

test.each(["preCandidate", "candidate"] as const)(
  "a %s that turns out to have diverged withdraws",
  (role) => {
    const standing = {
      role,
      term: 7,
      votes: [],
      transferTerm: 0,
      cause: "leader-silent",
      startedAt: SAMPLE_NOW_MS,
    } as const;
    const state: RaftState = sampleRaftState({ state: { role: standing } });
    const [after, actions] = applyEvent(state, { type: "diverged", term: 7, errant: UNKNOWN_GTID });
    expect(after).toMatchObject({ role: { role: "follower" }, durable: { errantGtids: UNKNOWN_GTID } });
    expect(actions).toContainEqual({ do: "announce", event: { type: "Diverged", gtids: UNKNOWN_GTID } });
  },
);
