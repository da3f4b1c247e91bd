import { expect, test } from "vitest";
import { hasAppliedCommits } from "./successorWait";

const UUID = "0170632e-05d4-11f2-8332-be2fcd11abeb";

test.each([
  { name: "has every commit", reports: [9], expected: true },
  { name: "reports the last commit a little later", reports: [7, 8, 10], expected: true },
  { name: "is still applying the last commit", reports: [8, 8, 8, 9], expected: false },
])("hasAppliedCommits is $expected for a replica that $name", async ({ reports, expected }) => {
  let polls = 0;
  const reader = {
    readLocal: async () => `${UUID}:1-9`,
    readPeer: async () => `${UUID}:1-${reports[polls++]}`,
  };
  expect(await hasAppliedCommits("shop-1", reader, () => polls * 400)).toBe(expected);
});
