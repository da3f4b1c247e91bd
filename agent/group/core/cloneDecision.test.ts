import { expect, test } from "vitest";
import { selectIntactDonor } from "./cloneDecision";

test.each([
  ["MySQL's choice if no member is corrupt", [], undefined],
  ["an intact secondary", ["b"], "c"],
  ["the primary if only it is intact", ["b", "c"], "a"],
  ["a secondary if every member is corrupt", ["a", "b", "c"], "b"],
])("a member that joins a group clones %s", (_, corrupt: string[], donor) => {
  const members = ["a", "b", "c"].map((from) => ({ from, primary: "a", isCorrupt: corrupt.includes(from) }));
  expect(selectIntactDonor(members)).toBe(donor);
});
