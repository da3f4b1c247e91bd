import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { DataVerificationReport } from "../../../api/wire/verification";
import type { SqlRow } from "../../mysqld/connections/session";
import { sleep } from "../../runtime/sleep";
import { withTimeout } from "../../runtime/timeout";
import { createDataVerifier } from "./job";

const ID = { type: "bigint", whole: "bigint", extra: "", position: 1, prefix: null, bytes: "16384" };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("finishes verifying a table into which clients keep inserting", async () => {
  let rows = 5_000;
  const answer = (sql: string): SqlRow[] => {
    if (sql.includes("information_schema.COLUMNS")) return [{ name: "id", ...ID }];
    if (sql.includes("information_schema")) return [{ db: "app", name: "t" }];
    if (sql.includes("gtid_executed")) return [{ gtids: "" }];
    rows += 100;
    const after = Number(/`id` > (\d+)/.exec(sql)?.[1] ?? 0);
    const upTo = Math.min(rows, Number(/`id` <= (\d+)/.exec(sql)?.[1] ?? rows));
    if (sql.includes("COUNT(*)")) return [{ rows: upTo - after, sum: 0 }];
    if (sql.includes("DESC")) return [{ k0: rows }];
    const nth = after + Number(/LIMIT (\d+), 1/.exec(sql)?.[1]) + 1;
    return nth > upTo ? [] : [{ k0: nth }];
  };
  const verification = createDataVerifier({
    instance: "shop-0",
    reader: { runBatch: async (statements) => statements.map(answer) },
    getPeers: () => ({ names: [], requestChecksum: async () => ({}) }),
    isPrimary: () => true,
    now: () => Date.now(),
  });
  const pollReport = (): DataVerificationReport =>
    verification.handle({ id: "same" }) as DataVerificationReport;
  pollReport();
  await vi.advanceTimersByTimeAsync(30_000);
  expect(pollReport()).toMatchObject({ done: true, tables: 1, tablesDone: 1, different: [], skipped: [] });
  expect(pollReport().rows).toBeLessThan(10_000);
});

test("fails if one of the named databases does not exist", async () => {
  const answer = (sql: string): SqlRow[] => (sql.endsWith("SCHEMA_NAME = 'app'") ? [{ 1: 1 }] : []);
  const verification = createDataVerifier({
    instance: "shop-0",
    reader: { runBatch: async (statements) => statements.map(answer) },
    getPeers: () => ({ names: [], requestChecksum: async () => ({}) }),
    isPrimary: () => true,
    now: () => Date.now(),
  });
  const request = { id: "same", databases: ["app", "typo"] };
  verification.handle(request);
  await vi.advanceTimersByTimeAsync(1_000);
  expect((verification.handle(request) as DataVerificationReport).failure).toMatch(
    /^database typo does not exist/,
  );
});

test.each([
  { lowerCase: 0, excluded: "app.links", tables: 1 },
  { lowerCase: 0, excluded: "app.Links", tables: 2 },
  { lowerCase: 1, excluded: "app.Links", tables: 1 },
])(
  "compares $tables of 2 tables when $excluded is excluded and lower_case_table_names is $lowerCase",
  async ({ lowerCase, excluded, tables }) => {
    const listed = ["links", "orders"].map((name) => ({ db: "app", name, lower_case: lowerCase }));
    const verification = createDataVerifier({
      instance: "shop-0",
      reader: { runBatch: async (all) => all.map((sql) => (sql.includes("lower_case") ? listed : [])) },
      getPeers: () => ({ names: [], requestChecksum: async () => ({}) }),
      isPrimary: () => true,
      now: () => Date.now(),
    });
    const request = { id: "same", excludedTables: [excluded] };
    verification.handle(request);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(verification.handle(request)).toMatchObject({ done: true, tables });
  },
);

test("waits for a list of tables that takes minutes to read", async () => {
  const read = async (sql: string): Promise<SqlRow[]> => {
    if (!sql.includes("lower_case")) return [];
    await sleep(300_000);
    return [{ db: "app", name: "t" }];
  };
  const verification = createDataVerifier({
    instance: "shop-0",
    reader: {
      runBatch: (all, limitMs) =>
        withTimeout(Promise.all(all.map(read)), limitMs, () => new Error("timed out")),
    },
    getPeers: () => ({ names: [], requestChecksum: async () => ({}) }),
    isPrimary: () => true,
    now: () => Date.now(),
  });
  verification.handle({ id: "same" });
  await vi.advanceTimersByTimeAsync(301_000);
  expect(verification.handle({ id: "same" })).toMatchObject({ done: true, tables: 1 });
});
