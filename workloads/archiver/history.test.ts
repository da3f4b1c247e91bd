/** Tests the archive's start point, recovery window and pruning on generated histories. */
import { describe, expect, test } from "vitest";
import { formatGtidSet, parseGtidSet } from "../../api/mysql/gtid";
import { computeRecoveryWindow } from "../../api/plan/recoveryWindow";
import { createSeededRandom } from "../../test/kit/random";
import {
  getSampleCommitTime,
  isTransactionRestorable,
  generateArchiveHistory,
} from "../../test/samples/archiveHistory";
import { computeArchiveStartPoint } from "../repository/archive/startPoint";
import { buildArchiveOutline, type ArchiveProgress } from "../repository/archive/archiveProgress";
import { findFirstNeededSegment, selectObjectsToPrune, findDuplicateSegmentData } from "./prune";

const A = "aaaaaaaa-0000-0000-0000-000000000001";
const B = "bbbbbbbb-0000-0000-0000-000000000002";

describe("archive start point", () => {
  const cases: readonly {
    readonly name: string;
    readonly archived?: string;
    readonly bases?: readonly string[];
    readonly executed: string;
    readonly purged?: string;
    readonly expected: { readonly before: string; readonly lost?: string; readonly undone?: string };
  }[] = [
    {
      name: "starts after the oldest backup that the primary's binary logs continue",
      bases: [`${A}:1-3`, `${A}:1-5`, `${A}:1-7`],
      executed: `${A}:1-9`,
      purged: `${A}:1-4`,
      expected: { before: `${A}:1-5` },
    },
    {
      name: "starts at the current position when the binary logs continue no backup",
      bases: [`${A}:1-3`, `${B}:1`],
      executed: `${A}:1-9`,
      purged: `${A}:1-4`,
      expected: { before: `${A}:1-9` },
    },
    {
      name: "resumes after the last archived transaction when the primary has changed",
      archived: `${A}:1-5`,
      bases: [`${A}:1-3`],
      executed: `${A}:1-6,${B}:1-2`,
      purged: `${A}:1-4`,
      expected: { before: `${A}:1-5` },
    },
    {
      name: "records purged transactions as a gap",
      archived: `${A}:1-5`,
      executed: `${A}:1-9,${B}:1-2`,
      purged: `${A}:1-7`,
      expected: { before: `${A}:1-5`, lost: `${A}:6-7` },
    },
    {
      name: "reports archived transactions that the primary lacks",
      archived: `${A}:1-5`,
      executed: `${A}:1-3,${B}:1-2`,
      purged: `${A}:1`,
      expected: { before: `${A}:1-5`, undone: `${A}:4-5` },
    },
  ];
  test.each(cases)("$name", ({ archived, bases = [], executed, purged = "", expected }) => {
    const { archivedGtids, lostGtids, rolledBackGtids } = computeArchiveStartPoint(
      archived === undefined ? undefined : parseGtidSet(archived),
      bases.map(parseGtidSet),
      { gtids: parseGtidSet(executed), purged: parseGtidSet(purged) },
    );
    const [before, lost, undone] = [archivedGtids, lostGtids, rolledBackGtids].map((one) =>
      formatGtidSet(one),
    );
    expect({ before, lost, undone }).toEqual({ lost: "", undone: "", ...expected });
  });
});

describe("recovery window of a generated history", () => {
  const seeds = Array.from({ length: 500 }, (_, at) => at + 1);
  const generateCase = (seed: number) => {
    const next = createSeededRandom(seed);
    const history = generateArchiveHistory(next);
    const { segments, lastCheckpoint, transactionCount } = history;
    const progress: ArchiveProgress = {
      firstSegment: segments[0],
      lastSegment: segments.at(-1),
      lastCheckpoint,
      bytes: 0,
    };
    const since = new Date(Date.parse(getSampleCommitTime(Math.floor(next() * transactionCount))));
    const all = Array.from({ length: transactionCount }, (_, at) => at + 1);
    const window = computeRecoveryWindow(history.bases, buildArchiveOutline(progress), since);
    return { ...history, progress, since, all, window };
  };

  test("every point in the window is restorable, and no later point is", () => {
    for (const seed of seeds) {
      const { bases, segments, all, window } = generateCase(seed);
      const restorable = all
        .filter((each) => isTransactionRestorable(each, bases, segments))
        .map(getSampleCommitTime);
      const { from = "", to = "" } = window;
      const named = all.map(getSampleCommitTime).filter((each) => each >= from && each <= to);
      expect(restorable, `seed ${seed}`).toEqual(expect.arrayContaining(named));
      const later = restorable.filter((each) => each > to);
      expect(later, `seed ${seed}`).toEqual([]);
    }
  });

  test("pruning keeps every point in the retention period restorable", async () => {
    let prunedCount = 0;
    for (const seed of seeds) {
      const { bases, segments, all, since, progress, window } = generateCase(seed);
      const kept = bases.filter(({ path }) => window.needs.includes(path));
      const oldest = kept.find(({ path }) => path === window.needs[0]);
      const read = (number: number) => Promise.resolve(segments[number - 1]);
      const from = oldest ? await findFirstNeededSegment(read, progress, oldest) : 0;
      const left = segments.filter(({ number }) => number >= from);
      prunedCount += segments.length - left.length;
      const recent = all.filter((each) => getSampleCommitTime(each) >= since.toISOString());
      const restorable = (...by: [typeof bases, typeof segments]) =>
        recent.filter((each) => isTransactionRestorable(each, ...by));
      expect(restorable(kept, left), `seed ${seed}`).toEqual(restorable(bases, segments));
    }
    expect(prunedCount).toBeGreaterThan(seeds.length);
  });

  test("reports a gap until a backup contains the lost transactions", () => {
    const seedWithGap = seeds.find((seed) => generateCase(seed).window.gap !== undefined) ?? 0;
    const { bases, window, progress } = generateCase(seedWithGap);
    const { gtids = "", at: endedAt = "" } = progress.lastCheckpoint ?? {};
    expect(window.gap).toEqual(progress.lastSegment?.gaps?.at(-1));
    const withLater = [...bases, { path: "later", gtids, endedAt }];
    expect(computeRecoveryWindow(withLater, buildArchiveOutline(progress), new Date()).gap).toBeUndefined();
  });
});

describe("archive pruning", () => {
  const objects = (...names: readonly string[]) =>
    names.map((key) => ({ key, bytes: 1, storedAt: new Date(0) }));
  const data = (number: number, id = "aa"): string => `000000000${number}-${id}.binlog.zst`;
  const json = (number: number): string => `000000000${number}.json`;

  test("selects only the objects of segments before the first needed one, including unlisted manifests", () => {
    const listed = objects(data(1), json(2), data(2), json(3), data(3), data(4), "reached.json", "mine.txt");
    const expected = { manifests: [json(1), json(2)], data: [data(1), data(2)] };
    expect(selectObjectsToPrune(listed, 3)).toEqual(expected);
    expect(selectObjectsToPrune(listed, 0)).toEqual({ manifests: [], data: [] });
    expect(selectObjectsToPrune(listed, 1)).toEqual({ manifests: [], data: [] });
    expect(selectObjectsToPrune([], 3)).toEqual({ manifests: [], data: [] });
  });

  test("finds segments that have more than one data object", () => {
    const listed = objects(json(1), data(1), data(1, "bb"), json(2), data(2), data(3), data(3, "bb"));
    expect([...findDuplicateSegmentData(listed)]).toEqual([
      [1, [data(1), data(1, "bb")]],
      [3, [data(3), data(3, "bb")]],
    ]);
  });
});
