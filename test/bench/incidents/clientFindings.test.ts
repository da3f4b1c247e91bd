import { expect, test } from "vitest";
import { evaluateClients } from "./clientFindings";

const WINDOW = { from: 100, to: 3_000 };
const commit = (writer: number, at: number) => ({ writer, seq: at, at, outcome: "ok" }) as const;
const failure = (writer: number, code: string, at = 500) =>
  ({ writer, at, type: "failed", failureReason: `${code} after 1 ms` }) as const;

test("a pool has not recovered while one of its connections gets error 1290", () => {
  const entries = [commit(5, 90), commit(0, 2_090), commit(4, 3_010)];
  const events = [0, 5, 5].map((writer) => failure(writer, "ER_OPTION_PREVENTS_STATEMENT"));
  expect(evaluateClients(entries, events, WINDOW)).toEqual({
    downtimeMs: 2_000,
    clientErrors: 3,
    poolReadOnlyErrors: 2,
    poolRecovered: false,
  });
  expect(evaluateClients([...entries, commit(5, 3_020)], events, WINDOW).poolRecovered).toBe(true);
});

test("a timeout is a client error only in the pool, and errors before the fault do not count", () => {
  const events = [
    failure(0, "DEADLINE"),
    failure(4, "DEADLINE"),
    failure(1, "ECONNRESET"),
    failure(1, "ECONNRESET", 50),
  ];
  expect(evaluateClients([], events, WINDOW).clientErrors).toBe(2);
});
