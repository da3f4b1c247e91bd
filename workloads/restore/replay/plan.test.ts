/**
 * Tests which backup and segments are chosen for a target, and the errors for unreachable targets. Generated
 * histories are compared with a naive model that knows every transaction.
 */
import { describe, expect, test } from "vitest";
import type { ArchiveSegment } from "../../../api/wire/archive";
import type { BackupManifest, RestoreTarget } from "../../../api/wire/backups";
import { formatGtidSet, parseGtidSet } from "../../../api/mysql/gtid";
import { createSeededRandom, type RandomNumberSource } from "../../../test/kit/random";
import type { ArchiveHistory } from "../../repository/archive/history";
import { formatCommitTime } from "../../binlog/spool";
import { parseTimestampMicros } from "../../binlog/timestamp";
import { planPointInTimeRecovery, type BaseBackupCandidates } from "./plan";

const A = "aaaaaaaa-0000-4000-8000-000000000001";
const B = "bbbbbbbb-0000-4000-8000-000000000002";
const START = parseTimestampMicros("2026-11-21T00:00:00Z");
const SECOND = 1e6;

interface Commit {
  readonly gtid: string;
  readonly committedMicros: number;
}

const formatGtids = (all: readonly Commit[]): string =>
  formatGtidSet(parseGtidSet(all.map(({ gtid }) => gtid).join(",")));

interface Scenario {
  /** Every transaction that the cluster committed, in order. */
  readonly transactions: readonly Commit[];
  /** The range of transactions in each segment. Transactions between two segments were lost. */
  readonly segments: readonly (readonly [from: number, to: number])[];
  /** The number of transactions in each backup. A backup finishes half a second after its last one. */
  readonly backupSizes: readonly number[];
  readonly checkpointMicros?: number;
  readonly deletedSegments?: readonly number[];
}

/** Segment 1 starts after the first backup, or at 0. */
function buildHistory(scenario: Scenario): ArchiveHistory & { reads: number } {
  const { transactions, segments, checkpointMicros, deletedSegments = [] } = scenario;
  const buildSegment = (at: number): ArchiveSegment => {
    const [from, to] = segments[at] ?? [0, 0];
    const held = transactions.slice(from, to);
    const until = segments[at - 1]?.[1] ?? from;
    const times = [held[0], held.at(-1)].map((one) => formatCommitTime(one?.committedMicros ?? 0));
    const gaps = segments.slice(0, at + 1).flatMap(([begin], each) => {
      const after = segments[each - 1]?.[1] ?? begin;
      const number = each + 1;
      return begin > after
        ? [{ gtids: formatGtids(transactions.slice(after, begin)), until: "", number }]
        : [];
    });
    return {
      ...(gaps.length > 0 && { gaps }),
      format: 1,
      number: at + 1,
      data: `${at + 1}.binlog.zst`,
      bytes: 1,
      sha256: "",
      before: formatGtids(transactions.slice(0, until)),
      gtids: formatGtids(held),
      ...(from > until && { lost: formatGtids(transactions.slice(until, from)) }),
      firstCommit: times[0] ?? "",
      lastCommit: times[1] ?? "",
      serverUuid: A,
      version: "9.7.4",
    };
  };
  const stored = segments.flatMap((_, at) => (deletedSegments.includes(at + 1) ? [] : [at]));
  const end = segments.at(-1)?.[1] ?? 0;
  const history: ArchiveHistory & { reads: number } = {
    reads: 0,
    segmentNumbers: stored.map((at) => at + 1),
    ...(checkpointMicros !== undefined && {
      lastCheckpoint: {
        format: 1 as const,
        at: formatCommitTime(checkpointMicros),
        gtids: formatGtids(transactions.slice(0, end)),
        number: segments.length,
      },
    }),
    readSegment(position: number) {
      history.reads += 1;
      return Promise.resolve(buildSegment(stored[position] ?? -1));
    },
    scan({ number }: ArchiveSegment, isPastTarget: (one: Commit) => boolean) {
      const [from, to] = segments[number - 1] ?? [0, 0];
      const held = transactions.slice(from, to);
      const end = held.findIndex(isPastTarget);
      const kept = end < 0 ? held : held.slice(0, end);
      const last = kept.at(-1)?.committedMicros;
      return Promise.resolve({
        gtids: parseGtidSet(formatGtids(kept)),
        ...(end >= 0 && { stopOffset: 100 + end }),
        ...(last !== undefined && { lastCommit: last }),
      });
    },
  };
  return history;
}

const getBackupEndTime = (all: readonly Commit[], count: number): number =>
  (all[count - 1]?.committedMicros ?? START) + SECOND / 2;

function buildCandidates({ transactions, backupSizes }: Scenario): BaseBackupCandidates {
  return {
    paths: backupSizes.map((count) => `id/base/${count}`),
    read(path) {
      const count = Number(path.split("/").at(-1));
      const endedAt = formatCommitTime(getBackupEndTime(transactions, count));
      const manifest = { gtids: formatGtids(transactions.slice(0, count)), endedAt } as BackupManifest;
      return Promise.resolve({ path, manifest });
    },
  };
}

const planFrom = (history: ArchiveHistory, scenario: Scenario, to: RestoreTarget, skip = "") =>
  planPointInTimeRecovery(history, buildCandidates(scenario), { to, skipGtids: parseGtidSet(skip) });
const plan = (scenario: Scenario, to: RestoreTarget, skip?: string) =>
  planFrom(buildHistory(scenario), scenario, to, skip);

/** Builds transactions committed at these seconds: the first ten by server A and the rest by B. */
const at = (...seconds: readonly number[]): Commit[] =>
  seconds.map((second, each) => ({
    gtid: each < 10 ? `${A}:${each + 1}` : `${B}:${each - 9}`,
    committedMicros: START + second * SECOND,
  }));
const time = (second: number): RestoreTarget => ({ time: formatCommitTime(START + second * SECOND) });

/**
 * 15 transactions, one per second, with a failover after the tenth. The backups contain the first 2 and the
 * first 8, and each segment contains 3.
 */
const USUAL: Scenario = {
  transactions: at(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15),
  segments: [2, 5, 8, 11].map((from) => [from, from + 3]),
  backupSizes: [2, 8],
  checkpointMicros: START + 3_600 * SECOND,
};
const GAP: Scenario = { ...USUAL, segments: [[2, 5], [5, 8], [10, 12], [12, 14]], backupSizes: [2] }; // prettier-ignore

interface Case {
  readonly name: string;
  readonly scenario?: Scenario;
  readonly to: RestoreTarget;
  readonly skip?: string;
  /** The expected number of transactions, size of the base backup, segment numbers and stop offset. */
  readonly expected: readonly [count: number, base: number, segments: readonly number[], end?: number];
}

const CASES: readonly Case[] = [
  { name: "a time between two commits", to: time(9.5), expected: [9, 8, [3], 101] },
  { name: "the exact time of a commit", to: time(9), expected: [9, 8, [3], 101] },
  { name: "one microsecond before a commit", to: time(8.999_999), expected: [8, 8, []] },
  { name: "the end of a segment", to: time(11.5), expected: [11, 8, [3]] },
  { name: "a time before the newest backup", to: time(7.2), expected: [7, 2, [1, 2], 102] },
  { name: "a time other than the latest (B3)", to: time(13), expected: [13, 8, [3, 4], 102] },
  { name: "an idle period after the last commit (B4)", to: time(3_000), expected: [14, 8, [3, 4]] },
  { name: "the end of the archive", to: { latest: true }, expected: [14, 8, [3, 4]] },
  { name: "a GTID", to: { gtid: `${A}:10` }, expected: [10, 8, [3], 102] },
  { name: "the last transaction of a GTID set", to: { gtid: `${A}:1-9,${B}:1` }, expected: [11, 8, [3]] },
  { name: "just before a GTID", to: { beforeGtid: `${B}:1` }, expected: [10, 8, [3], 102] },
  {
    name: "just before the first transaction after a backup",
    to: { beforeGtid: `${A}:9` },
    expected: [8, 8, []],
  },
  {
    name: "a time, using a backup from before a skipped transaction",
    to: time(11.5),
    skip: `${A}:4`,
    expected: [11, 2, [1, 2, 3]],
  },
  {
    name: "a backup that is ahead of the archive",
    scenario: { ...USUAL, backupSizes: [2, 15] },
    to: { latest: true },
    expected: [15, 15, []],
  },
  {
    name: "a time after a gap that a backup covers",
    scenario: { ...GAP, backupSizes: [2, 10] },
    to: time(13),
    expected: [13, 10, [3, 4], 101],
  },
  { name: "the last commit before a gap", scenario: GAP, to: time(8), expected: [8, 2, [1, 2]] },
  {
    name: "the last commit before a missing segment",
    scenario: { ...USUAL, backupSizes: [2], deletedSegments: [3] },
    to: time(8),
    expected: [8, 2, [1, 2]],
  },
  {
    name: "the last commit before the missing end of the archive",
    scenario: { ...USUAL, backupSizes: [2], deletedSegments: [3, 4] },
    to: time(8),
    expected: [8, 2, [1, 2]],
  },
  {
    name: "a time after a missing segment that a backup covers",
    scenario: { ...USUAL, deletedSegments: [2] },
    to: time(13),
    expected: [13, 8, [3, 4], 102],
  },
  {
    name: "a time just after a backup when nothing has been written since (B4)",
    scenario: { ...USUAL, segments: [], transactions: at(1, 2), backupSizes: [2] },
    to: time(2.7),
    expected: [2, 2, []],
  },
  {
    name: "a time between a backup and the first archived commit",
    scenario: { ...USUAL, transactions: at(1, 2, 30, 31, 32), segments: [[2, 5]], backupSizes: [2] },
    to: time(10),
    expected: [2, 2, []],
  },
];

test.each(CASES)(
  "plans a recovery to $name",
  async ({ scenario = USUAL, to, skip, expected: [count, base, segments, end] }) => {
    // For an empty archive, `reached.json` records the cluster's GTID set.
    const known =
      scenario.segments.length > 0
        ? scenario
        : { ...scenario, segments: [[scenario.transactions.length, scenario.transactions.length] as const] };
    const history = buildHistory(known);
    const own =
      scenario.segments.length > 0
        ? history
        : { ...history, segmentNumbers: [], lastCheckpoint: { ...history.lastCheckpoint!, number: 0 } };
    const found = await planFrom(own, scenario, to, skip);
    expect({
      gtids: formatGtidSet(found.gtids),
      base: found.base.path,
      segments: found.segments.map(({ number }) => number),
      end: found.stopOffset,
      skipped: formatGtidSet(found.skippedGtids),
    }).toEqual({
      gtids: formatGtids(scenario.transactions.slice(0, count)),
      base: `id/base/${base}`,
      segments,
      end,
      skipped: skip ?? "",
    });
  },
);

test("reports the time of the last replayed commit as restoredTo", async () => {
  expect((await plan(USUAL, time(9.5))).restoredTo).toBe("2026-11-21T00:00:09.000000Z");
  expect((await plan(USUAL, time(8.999_999))).restoredTo).toBe("2026-11-21T00:00:08.000000Z");
  expect((await plan(USUAL, { latest: true })).restoredTo).toBe("2026-11-21T00:00:14.000000Z");
});

const REFUSED: readonly (readonly [
  name: string,
  to: RestoreTarget,
  expectedMessage: RegExp,
  scenario?: Scenario,
])[] = [
  [
    "the target is after the end of the archive",
    time(4_000),
    /^2026-11-21T01:06:40.000000Z is after the end of the binary log archive: the latest restorable time is 2026-11-21T01:00:00.000000Z\. /,
  ],
  [
    "the target is before the first backup",
    time(1),
    /^no backup can be restored to the target: backup id\/base\/2 finished at 2026-11-21T00:00:02\.500000Z/,
  ],
  [
    "the target is before the first backup's last commit",
    { beforeGtid: `${A}:2` },
    /only a backup can contain it/,
  ],
  [
    "the target GTID is not archived",
    { gtid: `${B}:99` },
    new RegExp(`does not contain ${B}:99\\. It covers`),
  ],
  [
    "beforeGtid names several transactions",
    { beforeGtid: `${A}:4-5` },
    /is more than one transaction\. Specify the first/,
  ],
  [
    "the target is after a gap",
    time(13),
    /it is missing 2 transactions committed between 2026-11-21T00:00:08.000000Z and 2026-11-21T00:00:11.000000Z \(.*:9-10\)\. MySQL purged the binary logs .* Restore to 2026-11-21T00:00:08.000000Z or earlier/,
    GAP,
  ],
  [
    "the target is within a gap",
    time(9.5),
    /the archive does not cover the period/,
    { ...GAP, backupSizes: [2, 8] },
  ],
  [
    "a segment in the middle is missing (B1)",
    time(13),
    /it is missing 3 transactions committed between .*05.0+Z and .*09.0+Z .* Segment 2 is not in the store\./,
    { ...USUAL, backupSizes: [2], deletedSegments: [2] },
  ],
  [
    "the last segments are missing",
    { latest: true },
    /is missing 6 transactions committed after .*08.0+Z .* Segments 3 to 4 are not in the store\./,
    { ...USUAL, backupSizes: [2], deletedSegments: [3, 4] },
  ],
  [
    "the target is in the missing end of the archive and only a later backup covers it",
    time(12),
    /the archive does not cover the period/,
    { ...USUAL, backupSizes: [2, 14], deletedSegments: [4] },
  ],
  ["there is no backup", time(9), /has no backup of this cluster/, { ...USUAL, backupSizes: [] }],
];

test.each(REFUSED)("rejects a recovery when %s", async (_, to, message, scenario = USUAL) => {
  await expect(plan(scenario, to)).rejects.toThrow(message);
});

test("plans a recovery to an idle time before a gap, up to the last checkpoint", async () => {
  const history = buildHistory(GAP);
  const readSegment = async (index: number): Promise<ArchiveSegment> => {
    const segment = await history.readSegment(index);
    return { ...segment, gaps: segment.gaps?.map((gap) => ({ ...gap, after: time(8.5).time })) };
  };
  const planTo = (to: RestoreTarget) => planFrom({ ...history, readSegment }, GAP, to);
  expect(formatGtidSet((await planTo(time(8.5))).gtids)).toBe(`${A}:1-8`);
  await expect(planTo(time(8.6))).rejects.toThrow(/does not cover the period/);
});

test("does not read the data of a segment that starts after the target", async () => {
  const history = { ...buildHistory(USUAL), scan: () => Promise.reject(new Error("the data is missing")) };
  const { segments } = await planFrom(history, USUAL, time(11.5));
  expect(segments.map(({ number }) => number)).toEqual([3]);
});

test.each([{ latest: true } as const, time(3_000)])(
  "rejects a recovery to %j when the missing last segment may have started a timeline",
  async (to) => {
    const history = buildHistory({ ...USUAL, deletedSegments: [4] });
    const rolledBack = { ...history, lastCheckpoint: { ...history.lastCheckpoint!, gtids: `${A}:1-9` } };
    await expect(planFrom(rolledBack, USUAL, to)).rejects.toThrow(
      /the segments after segment 3 are not in the store/,
    );
  },
);

test("rejects skipping a transaction that is not archived or is in every backup", async () => {
  await expect(plan(USUAL, time(9), `${B}:99`)).rejects.toThrow(
    /cannot skip .*:99: not found in the binary log archive/,
  );
  await expect(plan(USUAL, time(9), `${A}:1`)).rejects.toThrow(
    /contains transactions that should be skipped/,
  );
});

test("reads only a few dozen of 2,000 segments to plan a recovery", async () => {
  const transactions = Array.from({ length: 4_000 }, (_, each) => ({
    gtid: `${A}:${each + 1}`,
    committedMicros: START + each * SECOND,
  }));
  const segments = Array.from({ length: 2_000 }, (_, each) => [each * 2, each * 2 + 2] as const);
  const scenario = { transactions, segments, backupSizes: [3_000], checkpointMicros: START + 4_000 * SECOND };
  const history = buildHistory(scenario);
  const found = await planFrom(history, scenario, time(3_011));
  expect([found.segments.length, history.reads < 60]).toEqual([6, true]);
});

describe("generated histories", () => {
  const SEEDS = Number(process.env["PLAN_RUNS"] ?? 400);
  const below = (next: RandomNumberSource, count: number): number => Math.floor(next() * count);

  function generateScenario(next: RandomNumberSource): Scenario {
    let now = START;
    let [server, number] = [A, 0];
    const last = new Map<string, number>();
    const all = Array.from({ length: 5 + below(next, 40) }, () => {
      now += 1 + below(next, 3 * SECOND);
      if (next() < 0.05) server = server === A ? B : A;
      last.set(server, (number = (last.get(server) ?? 0) + 1));
      return { gtid: `${server}:${number}`, committedMicros: now };
    });
    const segments: [number, number][] = [];
    for (let from = below(next, 4); from < all.length;) {
      const to = Math.min(all.length, from + 1 + below(next, 5));
      segments.push([from, to]);
      from = to + (next() < 0.1 ? 1 + below(next, 3) : 0);
    }
    const archived = segments.at(-1)?.[1] ?? 0;
    const backups = Array.from({ length: 1 + below(next, 4) }, () => below(next, archived) + 1);
    return {
      transactions: all.slice(0, archived),
      segments,
      backupSizes: [...new Set(backups)].sort((a, b) => a - b),
      checkpointMicros: now + below(next, 100 * SECOND),
      ...(next() < 0.1 && { deletedSegments: [1 + below(next, segments.length)] }),
    };
  }

  /**
   * Returns the number of transactions that the cluster had at that time, or undefined if it is not
   * restorable.
   */
  function expected(
    { transactions, segments, backupSizes, deletedSegments = [] }: Scenario,
    targetTime: number,
  ): number | undefined {
    const count = transactions.filter(({ committedMicros }) => committedMicros <= targetTime).length;
    const archived = new Set(
      segments.flatMap(([from, to], each) =>
        deletedSegments.includes(each + 1) ? [] : Array.from({ length: to - from }, (_, one) => from + one),
      ),
    );
    const reachesTarget = (base: number): boolean => {
      for (let one = base; one < count; one += 1) if (!archived.has(one)) return false;
      return base <= count;
    };
    return backupSizes.some(reachesTarget) ? count : undefined;
  }

  test(`the plan contains exactly the transactions committed by the target time (${SEEDS} seeds)`, async () => {
    let [planned, refused] = [0, 0];
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const next = createSeededRandom(seed);
      const scenario = generateScenario(next);
      const targetTime = START + below(next, (scenario.checkpointMicros ?? 0) - START);
      const count = expected(scenario, targetTime);
      const found = await plan(scenario, { time: formatCommitTime(targetTime) }).catch(
        (error: Error) => error,
      );
      if (found instanceof Error) {
        refused += 1;
        const mayRefuse = count === undefined || isAtSeam(scenario, targetTime);
        expect(mayRefuse, `seed ${seed}: ${found.message}`).toBe(true);
        continue;
      }
      planned += 1;
      const committed = formatGtids(scenario.transactions.slice(0, count ?? -1));
      expect(formatGtidSet(found.gtids), `seed ${seed}`).toBe(committed);
    }
    expect([planned > SEEDS / 4, refused > SEEDS / 20]).toEqual([true, true]);
  });

  /** Checks whether the time lies between two commits that no segment shows to be consecutive. */
  function isAtSeam({ transactions, segments, deletedSegments = [] }: Scenario, targetTime: number): boolean {
    const count = transactions.filter(({ committedMicros }) => committedMicros <= targetTime).length;
    const stored = segments.filter((_, each) => !deletedSegments.includes(each + 1));
    return stored.some(([from], each) => {
      const until = stored[each - 1]?.[1] ?? 0;
      return (each === 0 || from !== until) && until <= count && count <= from;
    });
  }
});
