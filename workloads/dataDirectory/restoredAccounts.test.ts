import { expect, test } from "vitest";
import { decideAccountLocks } from "./restoredAccounts";

const accounts = ["report@%"];

test.each([
  ["a new cluster with older data locks every account", {}, false, { accounts: [], locks: "all" }],
  ["a new cluster with the latest data keeps those made in SQL", {}, true, { accounts, locks: "managed" }],
  [
    "a replica cluster with older data waits for the accounts of its source",
    { follows: true },
    false,
    { accounts, follows: true, awaitsSource: true },
  ],
  [
    "a replica cluster with the latest data keeps its accounts",
    { follows: true },
    true,
    { accounts, follows: true },
  ],
  ["a rebuilt member keeps the accounts of its cluster", { joins: true }, false, { accounts }],
  ["an in-place restore leaves the accounts to the swap", { beside: true }, false, { accounts }],
])("%s", (_, config, isLatest, expected) => {
  expect(decideAccountLocks(config, { accounts, isLatest })).toEqual(expected);
});
