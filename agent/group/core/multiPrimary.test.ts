import { expect, test } from "vitest";
import { selectMultiPrimaryLeader, computeAutoIncrementOffset } from "./multiPrimary";

const [A, B, C] = ["shop-0.a", "shop-1.b", "shop-2.c"];
const listWithStates = (...states: string[]) => states.map((state, at) => ({ id: [C, B, A][at], state }));

test.each([
  ["the member that the row names", listWithStates("ONLINE", "ONLINE", "ONLINE"), C],
  [
    "unknown while the named member is unreachable",
    listWithStates("UNREACHABLE", "ONLINE", "ONLINE"),
    undefined,
  ],
  [
    "the first online member once the named member is expelled",
    listWithStates("", "ONLINE", "ONLINE").slice(1),
    A,
  ],
  [
    "the first online member while the named member is recovering",
    listWithStates("RECOVERING", "ONLINE", "ONLINE"),
    A,
  ],
  ["never an unreachable member", listWithStates("RECOVERING", "ONLINE", "UNREACHABLE"), B],
  [
    "unknown while an unidentified member may be the named one",
    [
      { id: undefined, state: "ONLINE" },
      { id: A, state: "ONLINE" },
    ],
    undefined,
  ],
])("the leader of a multi-primary group is %s", (_, listed, leader) => {
  expect(selectMultiPrimaryLeader(listed, C)).toBe(leader);
});

test("AUTO_INCREMENT offsets follow the members' positions, not their ordinals", () => {
  const members = ["shop-0", "shop-9", "shop-18"];
  expect(members.map((name) => computeAutoIncrementOffset(`${name}.a`, { members }))).toEqual([1, 2, 3]);
});
