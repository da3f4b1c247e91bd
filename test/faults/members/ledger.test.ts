import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import {
  buildFaultLedgerEntry,
  formatFaultLedgerLine,
  parseFaultLedger,
  appendToFaultLedger,
  buildUnfinishedLedgerEntry,
} from "./ledger";
import type { FaultIncidentPlan } from "./plan";

const origin = { run: "N=2 SEED=1 MEMBERS=3,5", n: 7, commit: "abc", cluster: "2+witness" };
const planned = { targetRole: "leader", delayMs: 1, durationMs: 1, seed: 1 } as const;
const plan: FaultIncidentPlan = {
  number: 1,
  seed: 1,
  load: "ddl",
  first: { fault: "mysqld-sigkill", ...planned },
};
const incident = {
  plan,
  triggerOccurred: true,
  outageMs: 300,
  falseFailover: false,
  recoveryMs: 2_000.4,
  history: { operations: 40 },
  problems: [],
};
const second = { fault: "isolated", trigger: "drain", ...planned } as const;
const bad = {
  ...incident,
  plan: { ...plan, second },
  outageMs: undefined,
  problems: ["2 acknowledged ids, gone"],
};

test("a fault ledger line records how to reproduce the incident and its result", () => {
  expect(formatFaultLedgerLine(buildFaultLedgerEntry(incident, origin))).toBe(
    '"N=2 SEED=1 MEMBERS=3,5",7,abc,2+witness,1,mysqld-sigkill@leader under ddl,1,300,2000,0,40,\n',
  );
});

test("the fault ledger sums runs, with one row per single fault regardless of load", () => {
  const directory = mkdtempSync(join(tmpdir(), "ledger-"));
  try {
    appendToFaultLedger([buildFaultLedgerEntry(incident, origin)], directory);
    appendToFaultLedger([buildFaultLedgerEntry(bad, { ...origin, n: 8 })], directory);
    const total = appendToFaultLedger(
      [buildUnfinishedLedgerEntry(plan, { ...origin, n: 9 }, "no primary, after 120 s")],
      directory,
    );
    expect(total).toMatchObject({ incidents: 3, faults: 4, operations: 80, bad: 2, commits: ["abc"] });
    expect(total.rows.map(({ row, n, p50 }) => [row, n, p50])).toEqual([
      ["all: outage", 1, 300],
      ["all: whole after", 2, 2_000],
      ["mysqld-sigkill@leader: outage", 1, 300],
      ["mysqld-sigkill@leader: whole after", 1, 2_000],
      ["two faults: whole after", 1, 2_000],
    ]);
    const [first, second, unfinished] = parseFaultLedger(readFileSync(join(directory, "faults.csv"), "utf8"));
    expect(first).toMatchObject({ ...origin, outageMs: 300, problems: "", faults: 1 });
    expect(second).toMatchObject({ outageMs: undefined, problems: "2 acknowledged ids  gone", faults: 2 });
    expect(unfinished).toMatchObject({
      n: 9,
      recoveryMs: undefined,
      problems: "no verdict: no primary  after 120 s",
    });
  } finally {
    rmSync(directory, { recursive: true });
  }
});
