import { expect, test } from "vitest";
import { summariseLongTransactions } from "./longTransactions";

const session = (Id: number, Command: string, Time: number, more: object = {}) => ({
  Id,
  Command,
  Time,
  User: "app",
  Host: "10.0.0.7:51234",
  State: "",
  Info: null,
  ...more,
});
const transaction = (id: number, changed: number, seconds: number) => ({ id, changed, seconds });
const found = (transactions: object[], list: object[], locks: object[] = []) =>
  summariseLongTransactions({ transactions, processlist: list, locks } as never, [
    "porpoise",
    "porpoise_repl",
  ]);
const describeWork = (...sessions: Parameters<typeof found>) => found(...sessions)?.description;

test.each([
  { name: "an idle session", list: [session(5, "Sleep", 900)], transactions: [] },
  { name: "a short statement", list: [session(5, "Query", 1)], transactions: [transaction(5, 800, 1)] },
  { name: "a long read", list: [session(5, "Query", 900)], transactions: [transaction(5, 0, 900)] },
  {
    name: "a small idle transaction",
    list: [session(5, "Sleep", 900)],
    transactions: [transaction(5, 3, 900)],
  },
  {
    name: "the agent's own transaction",
    list: [session(5, "Query", 900, { User: "porpoise" })],
    transactions: [transaction(5, 1e6, 900)],
  },
  {
    name: "a transaction that is rolling back",
    list: [session(5, "Killed", 900)],
    transactions: [transaction(5, 1e6, 900)],
  },
])("a switchover does not wait for $name", ({ transactions, list }) => {
  expect(describeWork(transactions, list)).toBeUndefined();
});

test("describes the longest transaction and counts the others, including DDL and large idle transactions", () => {
  const list = [
    session(5, "Query", 83, { Info: "UPDATE orders SET paid = 1" }),
    session(6, "Query", 20, { Info: "/* migration */ ALTER TABLE orders ADD COLUMN x INT" }),
    session(7, "Sleep", 0),
  ];
  expect(describeWork([transaction(5, 1_200_000, 83), transaction(7, 20_000, 40)], list)).toBe(
    "the transaction of connection 5 (app from 10.0.0.7), running for 83 s with 1,200,000 rows changed, and 2 more",
  );
});

test("reports a backup lock even if its session is idle", () => {
  const list = [session(9, "Sleep", 40, { User: "root", Host: "localhost" })];
  expect(describeWork([], list, [{ id: 9 }])).toBe("the backup lock of connection 9 (root from localhost)");
});

test("distinguishes a committing transaction from one that can still be rolled back", () => {
  const committing = session(7, "Query", 9, { State: "waiting for handler commit" });
  expect(found([transaction(7, 20_000, 40)], [committing])?.isCommitting).toBe(true);
  expect(found([transaction(7, 20_000, 40)], [session(7, "Sleep", 9)])?.isCommitting).toBe(false);
});
