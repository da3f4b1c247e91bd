import { expect, test } from "vitest";
import { formatGtidSet, hasGtid, parseGtidSet } from "../../../api/mysql/gtid";
import type { ArchiveSegment } from "../../../api/wire/archive";
import { createSeededRandom } from "../../../test/kit/random";
import { generateArchiveHistory } from "../../../test/samples/archiveHistory";
import type { ArchiveHistory } from "../../repository/archive/history";
import { selectArchiveSegments } from "./selectSegments";

const UUID = "aaaaaaaa-0000-0000-0000-000000000001";
const EVERYTHING = { tables: [], kinds: [], minRows: 0 };

const toHistory = (segments: readonly ArchiveSegment[], reads = new Set<number>()): ArchiveHistory => ({
  segmentNumbers: segments.map(({ number }) => number),
  readSegment: async (index) => (reads.add(index), segments[index]),
  scan: () => Promise.reject(new Error("the selection must not read data")),
});

/** Segment n has the transaction n, which was committed at second n. */
const buildSegment = (number: number, more: Partial<ArchiveSegment> = {}): ArchiveSegment => {
  const at = new Date(number * 1_000).toISOString();
  const gtids = { before: `${UUID}:1-${number - 1}`, gtids: `${UUID}:${number}` };
  return { number, ...gtids, firstCommit: at, lastCommit: at, ...more } as ArchiveSegment;
};

test("selects every segment with a wanted transaction, across gaps and missing segments", async () => {
  const random = createSeededRandom(1);
  for (let round = 0; round < 60; round += 1) {
    const { segments: all, transactionCount } = generateArchiveHistory(random);
    const stored = all.filter((segment) => segment === all.at(-1) || random() > 0.1);
    const [since = 0, until = 0, skipped = 0] = [1, 2, 3].map(
      () => 1 + Math.floor(random() * transactionCount),
    );
    const filter = { ...EVERYTHING, sinceMicros: since * 1e6, untilMicros: until * 1e6 };
    const skip = `${UUID}:${skipped}-${transactionCount}`;
    const { gtids, segments } = await selectArchiveSegments(toHistory(stored), { filter, skip });
    expect(gtids).toEqual(parseGtidSet(stored.map((segment) => segment.gtids).join()));
    for (let number = since; number <= until; number += 1) {
      const gtid = `${UUID}:${number}`;
      const holder = stored.findIndex((segment) => hasGtid(parseGtidSet(segment.gtids), gtid));
      const isSearched = segments.some(
        ({ index, gtidsToSearch }) => index === holder && hasGtid(gtidsToSearch, gtid),
      );
      expect(isSearched).toBe(holder >= 0 && number < skipped);
    }
  }
});

test("finds a period in a week of segments without reading most manifests", async () => {
  const reads = new Set<number>();
  const week = Array.from({ length: 20_000 }, (_, at) => buildSegment(at + 1));
  const history = toHistory(week, reads);
  const filter = { ...EVERYTHING, sinceMicros: 5_000e6, untilMicros: 9_000e6 };
  const { segments } = await selectArchiveSegments(history, { filter, skip: `${UUID}:5003-20000` });
  expect(segments.map(({ index }) => index + 1)).toEqual([5_000, 5_001, 5_002]);
  expect(reads.size).toBeLessThan(40);
});

test("searches a former timeline even if the members have the same GTIDs", async () => {
  const fork = {
    before: "",
    lost: `${UUID}:1`,
    gtids: `${UUID}:2`,
    timeline: { id: 2, startedAt: "" },
    gaps: [{ gtids: `${UUID}:1`, after: "", until: "", number: 3 }],
  };
  const history = toHistory([buildSegment(1), buildSegment(2), buildSegment(3, fork)]);
  const { gtids, segments } = await selectArchiveSegments(history, { filter: EVERYTHING, skip: `${UUID}:2` });
  expect(formatGtidSet(gtids)).toBe(`${UUID}:2`);
  expect(segments).toMatchObject([
    { index: 0, formerTimeline: 1 },
    { index: 1, formerTimeline: 1 },
  ]);
});

test("an empty archive has nothing to search", async () => {
  const selection = await selectArchiveSegments(toHistory([]), { filter: EVERYTHING, skip: "" });
  expect(selection).toEqual({ gtids: new Map(), segments: [] });
});
