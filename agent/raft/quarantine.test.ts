/** I9: a member with unexplained transactions cannot be elected. */
import { expect, test } from "vitest";
import { input, member, NOW } from "../../test/samples/raft";
import { step, type State } from "./index";

const STRANGER = "dddddddd-0000-4000-8000-000000000004:1";

test.each(["preCandidate", "candidate"] as const)(
  "a %s that turns out to have diverged withdraws",
  (role) => {
    const standing = { role, term: 7, votes: [], transfer: 0, cause: "leader-silent", since: NOW } as const;
    const state: State = member({ state: { role: standing } });
    const [after, actions] = step(state, { type: "diverged", term: 7, errant: STRANGER }, input);
    expect(after).toMatchObject({ role: { role: "follower" }, durable: { quarantined: STRANGER } });
    expect(actions).toContainEqual({ do: "announce", event: { what: "Diverged", gtids: STRANGER } });
  },
);
