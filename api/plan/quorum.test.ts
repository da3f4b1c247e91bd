import { expect, test } from "vitest";
import { acknowledgements, electionQuorum, toleratedLosses } from "./quorum";

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9])(
  "I1: with %i voters, every commit quorum overlaps every election quorum",
  (voters) => {
    expect(acknowledgements(voters) + 1 + electionQuorum(voters)).toBeGreaterThan(voters);
    expect(toleratedLosses(voters)).toBe(Math.ceil(voters / 2) - 1);
  },
);

test("two instances and a witness need one acknowledgement and two votes", () => {
  expect(acknowledgements(3, 2)).toBe(1);
  expect(electionQuorum(3)).toBe(2);
});
