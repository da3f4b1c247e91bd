import { expect, test } from "vitest";
import { describeLagCause } from "./lagCause";

const lock = { name: "shop.orders", type: "TABLE", id: 36, user: "app", since: 1_766_406_960 };

test.each([
  {
    name: "a metadata lock of an open transaction",
    rows: [[lock], [], [{ name: "shop.orders" }]],
    expectedMessage:
      "is waiting for a lock on table shop.orders held by connection 36 (user app, in a transaction since 12:36Z)",
  },
  {
    name: "a client's row locks",
    rows: [[], [{ ...lock, type: "ROWS", since: null }], []],
    expectedMessage: "is waiting for row locks in shop.orders held by connection 36 (user app)",
  },
  {
    name: "a table without a key",
    rows: [[], [], [{ name: "lab.t" }]],
    expectedMessage: "is scanning table lab.t to apply row changes, because the table has no primary key",
  },
  { name: "nothing if the lag is due to load", rows: [[], [], []], expectedMessage: undefined },
])("the lag diagnosis reports $name", ({ rows, expectedMessage }) =>
  expect(describeLagCause(rows)).toBe(expectedMessage),
);
