import { describe, expect, test } from "vitest";
import type { InstanceDataSnapshot } from "./member";
import type { WriteLogEntry } from "./outage";
import { isDataConsistent, evaluateDataConsistency, formatConsistencyReport } from "./consistency";

const A = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa";
const copy = (instance: string, over: Partial<InstanceDataSnapshot> = {}): InstanceDataSnapshot => ({
  instance,
  executedGtids: `${A}:1-9`,
  checksums: { "app.porpoise_writes": "42" },
  rows: new Set(["r/0/1", "r/0/2"]),
  ...over,
});
const entry = (seq: number, outcome: WriteLogEntry["outcome"] = "ok"): WriteLogEntry => ({
  writer: 0,
  seq,
  at: seq,
  outcome,
});
const written = (...entries: WriteLogEntry[]) => [{ run: "r", entries }];

describe("evaluateDataConsistency", () => {
  test("passes when identical instances contain all acknowledged rows", () => {
    const verdict = evaluateDataConsistency([copy("shop-0"), copy("shop-1")], written(entry(1), entry(2)));
    expect(verdict).toEqual({
      instances: 2,
      tables: 1,
      acknowledged: 2,
      unknownCommits: 0,
      lost: [],
      divergent: [],
    });
    expect(isDataConsistent(verdict)).toBe(true);
    expect(formatConsistencyReport(verdict)).toBe(
      "2 acknowledged rows are on all 2 instances; the GTID sets and the checksums of 1 table match",
    );
  });

  const bad: {
    name: string;
    snapshots: InstanceDataSnapshot[];
    entries: WriteLogEntry[];
    expectedMessage: RegExp;
  }[] = [
    {
      name: "an acknowledged row is missing on one instance",
      snapshots: [copy("shop-0"), copy("shop-1", { rows: new Set(["r/0/1"]) })],
      entries: [entry(1), entry(2)],
      expectedMessage: /^1 acknowledged row missing, 0 instances diverged: r\/0\/2 on shop-1$/,
    },
    {
      name: "a checksum differs",
      snapshots: [copy("shop-0"), copy("shop-1", { checksums: { "app.porpoise_writes": "43" } })],
      entries: [entry(1)],
      expectedMessage: /shop-1 differs from shop-0: app.porpoise_writes has checksum 43 instead of 42$/,
    },
    {
      name: "a table is missing",
      snapshots: [copy("shop-0"), copy("shop-1", { checksums: {} })],
      entries: [entry(1)],
      expectedMessage: /app.porpoise_writes has checksum none instead of 42$/,
    },
    {
      name: "an instance has an extra transaction",
      snapshots: [copy("shop-0"), copy("shop-1", { executedGtids: `${A}:1-10` })],
      entries: [entry(1)],
      expectedMessage: /gtid_executed .*:1-10 instead of .*:1-9$/,
    },
    {
      name: "nothing was acknowledged",
      snapshots: [copy("shop-0")],
      entries: [],
      expectedMessage: /nothing to check$/,
    },
    {
      name: "there is no instance",
      snapshots: [],
      entries: [entry(1)],
      expectedMessage: /missing, 0 instances diverged/,
    },
  ];
  test.each(bad)("fails when $name", ({ snapshots, entries, expectedMessage }) => {
    const verdict = evaluateDataConsistency(snapshots, written(...entries));
    expect(isDataConsistent(verdict)).toBe(false);
    if (snapshots.length > 0) expect(formatConsistencyReport(verdict)).toMatch(expectedMessage);
  });

  test("a row of unknown outcome may be missing", () => {
    const verdict = evaluateDataConsistency([copy("shop-0")], written(entry(1), entry(7, "unknown")));
    expect([verdict.unknownCommits, isDataConsistent(verdict)]).toEqual([1, true]);
  });

  test("treats differently formatted GTID sets as equal", () => {
    const B = A.replaceAll("a", "b");
    const copies = [
      copy("shop-0", { executedGtids: `${A}:1-9,${B}:1` }),
      copy("shop-1", { executedGtids: `${B}:1,${A}:1-5:6-9` }),
    ];
    expect(evaluateDataConsistency(copies, written(entry(1))).divergent).toEqual([]);
  });
});
