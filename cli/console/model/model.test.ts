/** Tests the view models that the console derives from a cluster's resources. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { describe, expect, test } from "vitest";
import { computeCommitLatencies, appendToMetricsHistory, computeCommitRates } from "./rates";
import {
  buildRecoveryWindow,
  findNearestRestorableTime,
  selectRestoreDefaults,
  stepToRestorableTime,
} from "./recoveryWindow";
import { collapseSuccessfulBackups, buildTimeline } from "./timeline";
import type { ClusterDetailsResponse, LiveClusterMetrics } from "./wire";

const nowMs = Date.parse("2026-11-21T12:00:00Z");
const loadFixture = (name: string): ClusterDetailsResponse => {
  const file = join(__dirname, "..", "..", "plugin", "status", "testdata", name);
  return { ...(load(readFileSync(file, "utf8")) as ClusterDetailsResponse), nowMs };
};
const [healthy, degraded, bare] = ["healthy.yaml", "degraded.yaml", "unreconciled.yaml"].map(loadFixture) as [
  ClusterDetailsResponse,
  ClusterDetailsResponse,
  ClusterDetailsResponse,
];

describe("timeline", () => {
  test("lists scheduled entries first and each failover only once", () =>
    expect(buildTimeline(healthy).map(({ category, title }) => `${category}: ${title}`)).toEqual([
      "plan: Certificate expires",
      "plan: Next backup",
      "backup: Backup succeeded",
      "event: MemberJoined",
      "failover: shop-0 → shop-1",
    ]));

  test("keeps the failovers that shortly precede the last one", () => {
    const all = [
      ["shop-1", 10, "03:13:50"],
      ["shop-0", 11, "03:14:01"],
      ["shop-1", 12, "03:14:08"],
    ].map(([instance, term, time]) => ({
      apiVersion: "v1",
      kind: "Event",
      metadata: { name: `term-${term}` },
      reason: "FailedOver",
      message: `${instance} took over as primary in term ${term}`,
      lastTimestamp: `2026-11-20T${time}Z`,
    }));
    const failovers = buildTimeline({ ...healthy, events: { all } }).filter(
      (one) => one.category === "failover",
    );
    expect(failovers.map(({ key }) => key)).toEqual(["failover", "event/term-11", "event/term-10"]);
  });

  test("includes running actions and pending changes", () => {
    const all = buildTimeline(degraded);
    expect(all.filter(({ tone }) => tone === "busy").map(({ title }) => title)).toEqual([
      "Backup running",
      "Restart running",
      "Restore awaiting conclusion",
    ]);
    expect(all.find(({ title }) => title === "Pending change")?.detail).toContain("waiting for shop-2");
  });

  test("collapses consecutive successful backups", () => {
    const entry = (category: "backup" | "event", tone: "plain" | "bad", atMs: number) => ({
      key: String(atMs),
      category,
      tone,
      atMs,
      title: `${category} ${atMs}`,
    });
    const all = [
      ...[entry("backup", "plain", 9), entry("backup", "plain", 8), entry("backup", "plain", 7)],
      ...[entry("backup", "bad", 6), entry("backup", "plain", 5), entry("event", "plain", 4)],
    ];
    expect(collapseSuccessfulBackups(all).map(({ title, atMs }) => [title, atMs])).toEqual([
      ["3 backups succeeded", 9],
      ["backup 6", 6],
      ["backup 5", 5],
      ["event 4", 4],
    ]);
  });

  test.each([
    [{ reason: "restart", to: "shop-0" }, "restart", "shop-0 was elected primary"],
    [{ reason: "transfer", from: "shop-1", to: "shop-0" }, "switchover", "shop-1 → shop-0"],
  ])("does not call the planned change %j a failover", (change, category, title) => {
    const cluster = { ...bare.cluster, status: { lastFailover: { ...change, at: "2026-11-20T03:14:07Z" } } };
    expect(buildTimeline({ ...bare, cluster })).toMatchObject([{ category, title, tone: "plain" }]);
  });

  test("dates finished actions at their end, and keeps a partial dump apart from complete backups", () => {
    const [startTime, end] = ["2026-11-21T01:00:00Z", "2026-11-21T02:00:00Z"];
    const build = (spec: object, status: object) => ({
      metadata: { name: "a" },
      spec,
      status: { startTime, ...status },
    });
    const succeeded = { phase: "Succeeded", endTime: end };
    const all = buildTimeline({
      ...bare,
      operations: { all: [build({ type: "restart" }, { phase: "Cancelled", completionTime: end })] },
      backups: { all: [build({}, succeeded), build({ method: "dump", databases: ["orders"] }, succeeded)] },
    } as never);
    expect(collapseSuccessfulBackups(all)).toMatchObject(
      ["Restart cancelled", "Backup succeeded", "Dump of only orders succeeded"].map((title) => ({
        title,
        tone: "plain",
        atMs: Date.parse(end),
      })),
    );
  });

  test("can be built for a cluster without a status", () => expect(buildTimeline(bare)).toBeDefined());
});

describe("recovery window", () => {
  test("includes the backups and clamps a time to the archived range", () => {
    const range = buildRecoveryWindow(healthy)!;
    expect(range.backups.map(({ name }) => name)).toEqual(["nightly-20261121"]);
    expect(range.startMs).toBe(Date.parse("2026-11-14T02:30:58Z"));
    const { fromMs, toMs } = range.pitrRanges[0];
    expect([
      findNearestRestorableTime(range, 0),
      findNearestRestorableTime(range, nowMs),
      findNearestRestorableTime(range, toMs - 5),
    ]).toEqual([fromMs, toMs, toMs - 5]);
  });

  test("selects the nearest backup if there is no binary log archive", () => {
    const { backup: _, ...status } = healthy.cluster.status!;
    const range = buildRecoveryWindow({ ...healthy, cluster: { ...healthy.cluster, status } })!;
    expect(range.pitrRanges).toEqual([]);
    expect(findNearestRestorableTime(range, nowMs)).toBe(Date.parse("2026-11-21T02:31:10Z"));
  });

  test("offers the times of a history that a restore has ended, while it has a backup", () => {
    const [backup] = "all" in healthy.backups ? healthy.backups.all : [];
    const window = {
      from: "2026-11-14T02:30:58Z",
      to: "2026-11-21T09:00:00Z",
      endTime: "2026-11-21T09:00:09Z",
    };
    const formerWindows = ["old", "pruned"].map((folder) => ({ ...window, folder }));
    const range = buildRecoveryWindow({
      ...healthy,
      cluster: { ...healthy.cluster, status: { backup: { formerWindows } } },
      backups: {
        ...healthy.backups,
        all: [{ ...backup, status: { ...backup.status, path: "old/base/x" } }],
      },
    })!;
    expect(range.pitrRanges).toEqual([
      { fromMs: Date.parse("2026-11-21T02:31:10Z"), toMs: Date.parse(window.to) },
    ]);
    const timeMs = Date.parse("2026-11-21T08:00:00Z");
    expect(findNearestRestorableTime(range, timeMs)).toBe(timeMs);
  });

  test("preselects only a time and a backup of the data that the cluster has now", () => {
    const { status = {} } = healthy.cluster;
    const to = status.backup?.restorableTo ?? "";
    expect(selectRestoreDefaults(healthy)).toMatchObject({
      timeMs: Date.parse(to),
      backup: { name: "nightly-20261121" },
    });
    const [backup] = "all" in healthy.backups ? healthy.backups.all : [];
    const formerWindows = [{ folder: "rejected", to, endTime: to }];
    const reverted = { ...status, clusterId: "reverted", backup: { ...status.backup, formerWindows } };
    const all = [{ ...backup, status: { ...backup.status, path: "rejected/base/x" } }];
    const cluster = { ...healthy.cluster, status: reverted };
    expect(selectRestoreDefaults({ ...healthy, cluster, backups: { ...healthy.backups, all } })).toEqual({});
  });

  test.each([
    [15, 1, 16],
    [20, 1, 50],
    [50, 1, 80],
    [80, -1, 50],
    [50, -1, 20],
    [10, -1, 10],
    [85, 60, 90],
  ])("a step from %i by %i ends at %i, across any gap", (fromMs, stepMs, expected) => {
    const pitrRanges = [
      { fromMs: 10, toMs: 20 },
      { fromMs: 80, toMs: 90 },
    ];
    const range = { startMs: 0, endMs: 100, pitrRanges, backups: [{ name: "a", atMs: 50, position: 0.5 }] };
    expect(stepToRestorableTime(range, fromMs, stepMs)).toBe(expected);
  });

  test("is undefined if there is no backup", () => expect(buildRecoveryWindow(bare)).toBeUndefined());
});

describe("live metrics", () => {
  const poll = (second: number, commits?: number, role = "primary"): LiveClusterMetrics => ({
    atMs: second * 1_000,
    members: [{ name: "shop-0", role, commits }],
  });

  test("the commit rate is the difference between consecutive polls", () => {
    const polls = [poll(0, 100), poll(2, 300), poll(4), poll(6, 500), poll(8, 400)];
    expect(computeCommitRates(polls).map(({ value }) => value)).toEqual([100, undefined, undefined, 0]);
  });

  test("the commit latency is the mean wait since the previous poll, or unknown without commits", () => {
    const waited = (second: number, count: number, seconds: number, name = "shop-0"): LiveClusterMetrics => ({
      atMs: second * 1_000,
      members: [{ name, role: "primary", acknowledgementWaits: { count, seconds } }],
    });
    const polls = [waited(0, 100, 1), waited(2, 300, 1.5), waited(4, 300, 1.5), waited(6, 9, 0.1, "shop-1")];
    expect(computeCommitLatencies(polls).map(({ value }) => value)).toEqual([2.5, undefined, undefined]);
    expect(computeCommitLatencies([poll(0), poll(2)]).map(({ value }) => value)).toEqual([undefined]);
  });

  test("no rate is computed across an interruption of the polls", () => {
    const history = appendToMetricsHistory([poll(0, 100)], poll(60, 700));
    expect(computeCommitRates(history).map(({ value }) => value)).toEqual([undefined, undefined]);
  });

  test("the history drops old polls", () =>
    expect(
      [0, 2, 400].reduce<readonly LiveClusterMetrics[]>(
        (all, at) => appendToMetricsHistory(all, poll(at)),
        [],
      ),
    ).toHaveLength(1));
});
