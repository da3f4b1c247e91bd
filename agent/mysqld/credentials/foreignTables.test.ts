import { expect, test } from "vitest";
import { needsAccountRepair } from "./foreignTables";

const secrets = { system: { username: "porpoise", password: "a" } };
const check = (query: () => Promise<unknown>) =>
  needsAccountRepair({ options: { secrets: async () => secrets } } as never, { query } as never);
const failWith = (errno: number) => () =>
  Promise.reject(Object.assign(new Error(`error ${errno}`), { errno }));

test.each([
  ["the agent's accounts exist", async () => [{ user: "porpoise" }], false],
  ["the agent's accounts are missing", async () => [], true],
  ["the user table is missing", failWith(1146), true],
  ["the agent is locked out", failWith(1045), true],
  ["MySQL 8.4 reports the missing account as a missing plugin", failWith(1524), true],
])("decides whether a replica must restart when %s", async (_name, query, expected) => {
  expect(await check(query)).toBe(expected);
});

test("does not restart a replica because of an unrelated error", async () => {
  await expect(check(failWith(1040))).rejects.toThrow("error 1040");
});
