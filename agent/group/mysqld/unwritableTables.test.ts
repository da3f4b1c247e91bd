import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import type { SqlRow } from "../../mysqld/connections/session";
import { UnwritableTableScanner } from "./unwritableTables";

const FOUND = { withoutKey: { count: 1, examples: ["app.log"] } };

function createScanner() {
  const clock = { ms: 0 };
  const scans: { resolve(rows: SqlRow[][]): void; reject(error: Error): void }[] = [];
  const logs: string[] = [];
  const scanner = new UnwritableTableScanner({
    session: {
      batch: () => new Promise((resolve, reject) => void scans.push({ resolve, reject })),
      abort: (error) => scans.at(-1)?.reject(error),
    },
    log: (message) => void logs.push(message),
    now: () => clock.ms,
  });
  const finishScan = async (): Promise<void> => {
    scans.at(-1)?.resolve([[], [], [{ db: "app", name: "log", total: "1" }]]);
    await setImmediate();
  };
  return { scanner, clock, scans, logs, finishScan };
}

test("a secondary does not scan for unwritable tables", () => {
  const { scanner, scans } = createScanner();
  scanner.getTables(undefined, true);
  expect(scans).toHaveLength(0);
});

test.each([
  { scanMs: 10, pauseMs: 60_000 },
  { scanMs: 5_000, pauseMs: 500_000 },
])("pauses for $pauseMs ms after a table scan of $scanMs ms", async ({ scanMs, pauseMs }) => {
  const { scanner, clock, scans, finishScan } = createScanner();
  scanner.getTables(1, false);
  clock.ms += scanMs;
  expect(scanner.getTables(1, false)).toBeUndefined();
  await finishScan();
  clock.ms += pauseMs - 1;
  scanner.getTables(1, false);
  expect(scans).toHaveLength(1);
  clock.ms += 1;
  expect(scanner.getTables(1, false)).toEqual(FOUND);
  expect(scans).toHaveLength(2);
});

test.each([
  { change: "mode", epoch: 1, isMulti: false },
  { change: "epoch", epoch: 2, isMulti: true },
])("discards a table scan from an earlier $change", async ({ epoch, isMulti }) => {
  const { scanner, scans, finishScan } = createScanner();
  scanner.getTables(1, true);
  scanner.getTables(epoch, isMulti);
  await finishScan();
  scanner.getTables(epoch, isMulti);
  expect(scanner.getTables(epoch, isMulti)).toBeUndefined();
  expect(scans).toHaveLength(2);
});

test("a switchover ends a running table scan and keeps the last result", async () => {
  const { scanner, clock, scans, logs, finishScan } = createScanner();
  scanner.getTables(1, false);
  await finishScan();
  clock.ms += 60_000;
  scanner.getTables(1, false);
  scanner.postpone();
  await setImmediate();
  expect(logs).toEqual(["failed to list the tables that the group cannot write"]);
  expect(scanner.getTables(1, false)).toEqual(FOUND);
  expect(scans).toHaveLength(2);
});
