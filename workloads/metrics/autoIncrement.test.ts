import { expect, test } from "vitest";
import { AutoIncrementScanner, selectFullestColumns, type AutoIncrementUsage } from "./autoIncrement";
import { formatMetricFamilies } from "./exposition";

const name = { schema: "app", table: "orders", column: "id" };
const primary = { instance: "shop-0", host: "shop-0.example", healthPort: 8080 };

test.each([
  ["tinyint", 128, 1],
  ["tinyint(1) unsigned", 52, 0.2],
  ["smallint", 2 ** 14, 0.5],
  ["mediumint unsigned", 2 ** 22, 0.25],
  ["int", 2 ** 31 - 1, 1],
  ["int(10) unsigned zerofill", 2 ** 31, 0.5],
  ["int", 2 ** 40, 1],
  ["bigint", 2 ** 62, 0.5],
  ["bigint unsigned", 2 ** 62, 0.25],
  ["bigint", 1, 0],
])("a column of type %s whose next value is %d has used %d of its range", (type, nextValue, ratio) => {
  expect(selectFullestColumns([{ ...name, type }], [{ ...name, nextValue }])).toEqual([
    { ...name, ratio: expect.closeTo(ratio, 3) },
  ]);
});

test.each([
  ["a floating-point column", "double", [{ ...name, nextValue: 5 }]],
  ["an unknown counter", "int", [{ ...name, nextValue: null }]],
  ["a dropped table with a namesake in another database", "int", [{ ...name, schema: "b", nextValue: 5 }]],
])("omits %s", (_, type, counters) => {
  expect(selectFullestColumns([{ ...name, type }], counters)).toEqual([]);
});

test("reports only the ten fullest columns", () => {
  const tables = Array.from({ length: 50 }, (_, at) => ({ ...name, table: `t${at}` }));
  const fullest = selectFullestColumns(
    tables.map((table) => ({ ...table, type: "int" })),
    tables.map((table, at) => ({ ...table, nextValue: at + 1 })),
  );
  expect(fullest.map(({ table }) => table).join()).toBe("t49,t48,t47,t46,t45,t44,t43,t42,t41,t40");
});

function createScanner(durationMs: number, results: readonly (readonly AutoIncrementUsage[] | Error)[] = []) {
  const state = { nowMs: 0, scans: 0, logged: [] as string[] };
  const scanner = new AutoIncrementScanner({
    nowMs: () => state.nowMs,
    log: (message) => void state.logged.push(message),
    async scan() {
      const result = results[state.scans++] ?? [];
      state.nowMs += durationMs;
      if (result instanceof Error) throw result;
      return result;
    },
  });
  return { scanner, state };
}

test.each([
  [10, 60_000],
  [2_000, 400_000],
  [100_000, 3_600_000],
])("after a scan of %d ms, the next one is due in %d ms", async (durationMs, pauseMs) => {
  const { scanner, state } = createScanner(durationMs);
  await Promise.all([scanner.scanIfDue(primary), scanner.scanIfDue(primary)]);
  state.nowMs += pauseMs - 1;
  await scanner.scanIfDue(primary);
  expect(state.scans).toBe(1);
  state.nowMs += 1;
  await scanner.scanIfDue(primary);
  expect(state.scans).toBe(2);
});

test("escapes table names, and reports nothing after a failed scan", async () => {
  const usage = { ...name, table: 'a"\n', ratio: 0.5 };
  const { scanner, state } = createScanner(10, [[usage], new Error("access denied")]);
  await scanner.scanIfDue(primary);
  expect(formatMetricFamilies(scanner.buildMetrics({ cluster: "shop" }))).toContain(
    '\nporpoise_auto_increment_used_ratio{cluster="shop",schema="app",table="a\\"\\n",column="id"} 0.5\n',
  );
  state.nowMs += 60_000;
  await scanner.scanIfDue(primary);
  expect(formatMetricFamilies(scanner.buildMetrics({}))).toBe("\n");
  expect(state.logged).toEqual([expect.stringContaining("counters of shop-0: Error: access denied")]);
});
