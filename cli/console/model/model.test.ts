/** Tests the view models that the console derives from a cluster's resources. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { describe, expect, test } from "vitest";
import { latencyOf, remember, writesOf } from "./rates";
import { rangeOf, reachable } from "./restorable";
import { folded, happeningsOf } from "./timeline";
import type { ClusterFacts, Live } from "./wire";

const nowMs = Date.parse("2026-11-21T12:00:00Z");
const factsIn = (name: string): ClusterFacts => {
  const file = join(__dirname, "..", "..", "plugin", "status", "testdata", name);
  return { ...(load(readFileSync(file, "utf8")) as ClusterFacts), nowMs };
};
const [whole, trouble, bare] = ["healthy.yaml", "degraded.yaml", "unreconciled.yaml"].map(factsIn) as [
  ClusterFacts,
  ClusterFacts,
  ClusterFacts,
];

describe("timeline", () => {
  test("lists scheduled entries first and each failover only once", () =>
    expect(happeningsOf(whole).map(({ sort, title }) => `${sort}: ${title}`)).toEqual([
      "plan: Certificate expires",
      "plan: Next backup",
      "backup: Backup succeeded",
      "event: MemberJoined",
      "failover: shop-0 → shop-1",
    ]));

  test("includes running actions and pending changes", () => {
    const all = happeningsOf(trouble);
    expect(all.filter(({ tone }) => tone === "busy").map(({ title }) => title)).toEqual([
      "Backup running",
      "Restart running",
      "Restore awaiting conclusion",
    ]);
    expect(all.find(({ title }) => title === "Pending change")?.detail).toContain("waiting for shop-2");
  });

  test("collapses consecutive successful backups", () => {
    const entry = (sort: "backup" | "event", tone: "plain" | "bad", atMs: number) => ({
      key: String(atMs),
      sort,
      tone,
      atMs,
      title: `${sort} ${atMs}`,
    });
    const all = [
      ...[entry("backup", "plain", 9), entry("backup", "plain", 8), entry("backup", "plain", 7)],
      ...[entry("backup", "bad", 6), entry("backup", "plain", 5), entry("event", "plain", 4)],
    ];
    expect(folded(all).map(({ title, atMs }) => [title, atMs])).toEqual([
      ["3 backups succeeded", 9],
      ["backup 6", 6],
      ["backup 5", 5],
      ["event 4", 4],
    ]);
  });

  test("can be built for a cluster without a status", () => expect(happeningsOf(bare)).toBeDefined());
});

describe("recovery window", () => {
  test("includes the backups and clamps a time to the archived range", () => {
    const range = rangeOf(whole)!;
    expect(range.backups.map(({ name }) => name)).toEqual(["nightly-20261121"]);
    expect(range.startMs).toBe(Date.parse("2026-11-14T02:30:58Z"));
    const { fromMs, toMs } = range.reach!;
    expect([reachable(range, 0), reachable(range, nowMs), reachable(range, toMs - 5)]).toEqual([
      fromMs,
      toMs,
      toMs - 5,
    ]);
  });

  test("selects the nearest backup if there is no binary log archive", () => {
    const { backup: _, ...status } = whole.cluster.status!;
    const range = rangeOf({ ...whole, cluster: { ...whole.cluster, status } })!;
    expect(range.reach).toBeUndefined();
    expect(reachable(range, nowMs)).toBe(Date.parse("2026-11-21T02:31:10Z"));
  });

  test("is undefined if there is no backup", () => expect(rangeOf(bare)).toBeUndefined());
});

describe("live metrics", () => {
  const look = (second: number, commits?: number, role = "primary"): Live => ({
    atMs: second * 1_000,
    members: [{ name: "shop-0", role, commits }],
  });

  test("the commit rate is the difference between consecutive polls", () => {
    const looks = [look(0, 100), look(2, 300), look(4), look(6, 500), look(8, 400)];
    expect(writesOf(looks).map(({ value }) => value)).toEqual([100, undefined, undefined, 0]);
  });

  test("the commit latency is the mean wait since the previous poll, or unknown without commits", () => {
    const waited = (second: number, count: number, seconds: number, name = "shop-0"): Live => ({
      atMs: second * 1_000,
      members: [{ name, role: "primary", waits: { count, seconds } }],
    });
    const looks = [waited(0, 100, 1), waited(2, 300, 1.5), waited(4, 300, 1.5), waited(6, 9, 0.1, "shop-1")];
    expect(latencyOf(looks).map(({ value }) => value)).toEqual([2.5, undefined, undefined]);
    expect(latencyOf([look(0), look(2)]).map(({ value }) => value)).toEqual([undefined]);
  });

  test("the history drops old polls", () =>
    expect([0, 2, 400].reduce<readonly Live[]>((all, at) => remember(all, look(at)), [])).toHaveLength(1));
});
