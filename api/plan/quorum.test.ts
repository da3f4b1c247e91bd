import { expect, test } from "vitest";
import { countRequiredAcks, computeElectionQuorum, countToleratedFailures } from "./quorum";

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9])(
  "I1: with %i voters, every commit quorum overlaps every election quorum",
  (voters) => {
    expect(countRequiredAcks(voters) + 1 + computeElectionQuorum(voters)).toBeGreaterThan(voters);
    expect(countToleratedFailures(voters)).toBe(Math.ceil(voters / 2) - 1);
  },
);

test("two instances and a witness need one acknowledgement and two votes", () => {
  expect(countRequiredAcks(3, 2)).toBe(1);
  expect(computeElectionQuorum(3)).toBe(2);
});
