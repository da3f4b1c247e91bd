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
import { planPointInTimeRecovery, type PointInTimeRecoveryPlan, type BaseBackupCandidates } from "./plan";

const A = "aaaaaaaa-0000-4000-8000-000000000001";
const B = "bbbbbbbb-0000-4000-8000-000000000002";
const START = parseTimestampMicros("2026-11-21T00:00:00Z");
const SECOND = 1e6;

interface Committed {
  readonly gtid: string;
  readonly committed: number;
}

const formatGtids = (all: readonly Committed[]): string =>
  formatGtidSet(parseGtidSet(all.map(({ gtid }) => gtid).join(",")));

interface Scenario {
  /** Every transaction that the cluster committed, in order. */
  readonly all: readonly Committed[];
  /** The range of transactions in each segment. Transactions between two segments were lost. */
  readonly pieces: readonly (readonly [from: number, to: number])[];
  /** The number of transactions in each backup. A backup finishes half a second after its last one. */
  readonly backups: readonly number[];
  readonly reachedAt?: number;
  /** The numbers of deleted segments. */
  readonly deleted?: readonly number[];
}

/** Segment 1 starts after the first backup, or at 0. */
function buildHistory({
  all,
  pieces,
  reachedAt,
  deleted = [],
}: Scenario): ArchiveHistory & { reads: number } {
  const make = (at: number): ArchiveSegment => {
    const [from, to] = pieces[at] ?? [0, 0];
    const held = all.slice(from, to);
    const until = pieces[at - 1]?.[1] ?? from;
    const times = [held[0], held.at(-1)].map((one) => formatCommitTime(one?.committed ?? 0));
    const gaps = pieces.slice(0, at + 1).flatMap(([begin], each) => {
      const after = pieces[each - 1]?.[1] ?? begin;
      const number = each + 1;
      return begin > after ? [{ gtids: formatGtids(all.slice(after, begin)), until: "", number }] : [];
    });
    return {
      ...(gaps.length > 0 && { gaps }),
      format: 1,
      number: at + 1,
      data: `${at + 1}.binlog.zst`,
      bytes: 1,
      sha256: "",
      before: formatGtids(all.slice(0, until)),
      gtids: formatGtids(held),
      ...(from > until && { lost: formatGtids(all.slice(until, from)) }),
      firstCommit: times[0] ?? "",
      lastCommit: times[1] ?? "",
      serverUuid: A,
      version: "9.7.4",
    };
  };
  const stored = pieces.flatMap((_, at) => (deleted.includes(at + 1) ? [] : [at]));
  const end = pieces.at(-1)?.[1] ?? 0;
  const history: ArchiveHistory & { reads: number } = {
    reads: 0,
    numbers: stored.map((at) => at + 1),
    ...(reachedAt !== undefined && {
      reached: {
        format: 1 as const,
        at: formatCommitTime(reachedAt),
        gtids: formatGtids(all.slice(0, end)),
        number: pieces.length,
      },
    }),
    readSegment(place: number) {
      history.reads += 1;
      return Promise.resolve(make(stored[place] ?? -1));
    },
    scan({ number }: ArchiveSegment, isBeyond: (one: Committed) => boolean) {
      const [from, to] = pieces[number - 1] ?? [0, 0];
      const held = all.slice(from, to);
      const end = held.findIndex(isBeyond);
      const kept = end < 0 ? held : held.slice(0, end);
      const last = kept.at(-1)?.committed;
      return Promise.resolve({
        gtids: parseGtidSet(formatGtids(kept)),
        ...(end >= 0 && { end: 100 + end }),
        ...(last !== undefined && { lastCommit: last }),
      });
    },
  };
  return history;
}

const getBackupEndTime = (all: readonly Committed[], count: number): number =>
  (all[count - 1]?.committed ?? START) + SECOND / 2;

function buildCandidates({ all, backups }: Scenario): BaseBackupCandidates {
  return {
    paths: backups.map((count) => `id/base/${count}`),
    read(path) {
      const count = Number(path.split("/").at(-1));
      const endedAt = formatCommitTime(getBackupEndTime(all, count));
      const manifest = { gtids: formatGtids(all.slice(0, count)), endedAt } as BackupManifest;
      return Promise.resolve({ path, manifest });
    },
  };
}

const plan = (scenario: Scenario, to: RestoreTarget, skip = ""): Promise<PointInTimeRecoveryPlan> =>
  planPointInTimeRecovery(buildHistory(scenario), buildCandidates(scenario), {
    to,
    skip: parseGtidSet(skip),
  });

/** Builds transactions committed at these seconds: the first ten by server A and the rest by B. */
const at = (...seconds: readonly number[]): Committed[] =>
  seconds.map((second, each) => ({
    gtid: each < 10 ? `${A}:${each + 1}` : `${B}:${each - 9}`,
    committed: START + second * SECOND,
  }));
const time = (second: number): RestoreTarget => ({ time: formatCommitTime(START + second * SECOND) });

/**
 * 15 transactions, one per second, with a failover after the tenth. The backups contain the first 2 and the
 * first 8, and each segment contains 3.
 */
const USUAL: Scenario = {
  all: at(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15),
  pieces: [2, 5, 8, 11].map((from) => [from, from + 3]),
  backups: [2, 8],
  reachedAt: START + 3_600 * SECOND,
};
const GAP: Scenario = { ...USUAL, pieces: [[2, 5], [5, 8], [10, 12], [12, 14]], backups: [2] }; // prettier-ignore

interface Case {
  readonly name: string;
  readonly world?: Scenario;
  readonly to: RestoreTarget;
  readonly skip?: string;
  /** The expected number of transactions, size of the base backup, segment numbers and stop offset. */
  readonly is: readonly [count: number, base: number, pieces: readonly number[], end?: number];
}

const CASES: readonly Case[] = [
  { name: "a time between two commits", to: time(9.5), is: [9, 8, [3], 101] },
  { name: "the exact time of a commit", to: time(9), is: [9, 8, [3], 101] },
  { name: "one microsecond before a commit", to: time(8.999_999), is: [8, 8, []] },
  { name: "the end of a segment", to: time(11.5), is: [11, 8, [3]] },
  { name: "a time before the newest backup", to: time(7.2), is: [7, 2, [1, 2], 102] },
  { name: "a time other than the latest (B3)", to: time(13), is: [13, 8, [3, 4], 102] },
  { name: "an idle period after the last commit (B4)", to: time(3_000), is: [14, 8, [3, 4]] },
  { name: "the end of the archive", to: { latest: true }, is: [14, 8, [3, 4]] },
  { name: "a GTID", to: { gtid: `${A}:10` }, is: [10, 8, [3], 102] },
  { name: "the last transaction of a GTID set", to: { gtid: `${A}:1-9,${B}:1` }, is: [11, 8, [3]] },
  { name: "just before a GTID", to: { beforeGtid: `${B}:1` }, is: [10, 8, [3], 102] },
  { name: "just before the first transaction after a backup", to: { beforeGtid: `${A}:9` }, is: [8, 8, []] },
  {
    name: "a time, using a backup from before a skipped transaction",
    to: time(11.5),
    skip: `${A}:4`,
    is: [11, 2, [1, 2, 3]],
  },
  {
    name: "a backup that is ahead of the archive",
    world: { ...USUAL, backups: [2, 15] },
    to: { latest: true },
    is: [15, 15, []],
  },
  {
    name: "a time after a gap that a backup covers",
    world: { ...GAP, backups: [2, 10] },
    to: time(13),
    is: [13, 10, [3, 4], 101],
  },
  { name: "the last commit before a gap", world: GAP, to: time(8), is: [8, 2, [1, 2]] },
  {
    name: "the last commit before a missing segment",
    world: { ...USUAL, backups: [2], deleted: [3] },
    to: time(8),
    is: [8, 2, [1, 2]],
  },
  {
    name: "the last commit before the missing end of the archive",
    world: { ...USUAL, backups: [2], deleted: [3, 4] },
    to: time(8),
    is: [8, 2, [1, 2]],
  },
  {
    name: "a time after a missing segment that a backup covers",
    world: { ...USUAL, deleted: [2] },
    to: time(13),
    is: [13, 8, [3, 4], 102],
  },
  {
    name: "a time just after a backup when nothing has been written since (B4)",
    world: { ...USUAL, pieces: [], all: at(1, 2), backups: [2] },
    to: time(2.7),
    is: [2, 2, []],
  },
  {
    name: "a time between a backup and the first archived commit",
    world: { ...USUAL, all: at(1, 2, 30, 31, 32), pieces: [[2, 5]], backups: [2] },
    to: time(10),
    is: [2, 2, []],
  },
];

test.each(CASES)(
  "plans a recovery to $name",
  async ({ world: scenario = USUAL, to, skip, is: [count, base, pieces, end] }) => {
    // For an empty archive, `reached.json` records the cluster's GTID set.
    const known =
      scenario.pieces.length > 0
        ? scenario
        : { ...scenario, pieces: [[scenario.all.length, scenario.all.length] as const] };
    const history = buildHistory(known);
    const own =
      scenario.pieces.length > 0
        ? history
        : { ...history, numbers: [], reached: { ...history.reached!, number: 0 } };
    const found = await planPointInTimeRecovery(own, buildCandidates(scenario), {
      to,
      skip: parseGtidSet(skip ?? ""),
    });
    expect({
      gtids: formatGtidSet(found.gtids),
      base: found.base.path,
      pieces: found.pieces.map(({ number }) => number),
      end: found.end,
      skipped: formatGtidSet(found.skipped),
    }).toEqual({
      gtids: formatGtids(scenario.all.slice(0, count)),
      base: `id/base/${base}`,
      pieces,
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

const REFUSED: readonly (readonly [name: string, to: RestoreTarget, says: RegExp, world?: Scenario])[] = [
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
    { ...GAP, backups: [2, 8] },
  ],
  [
    "a segment in the middle is missing (B1)",
    time(13),
    /it is missing 3 transactions committed between .*05.0+Z and .*09.0+Z .* Segment 2 is not in the store\./,
    { ...USUAL, backups: [2], deleted: [2] },
  ],
  [
    "the last segments are missing",
    { latest: true },
    /is missing 6 transactions committed after .*08.0+Z .* Segments 3 to 4 are not in the store\./,
    { ...USUAL, backups: [2], deleted: [3, 4] },
  ],
  [
    "the target is in the missing end of the archive and only a later backup covers it",
    time(12),
    /the archive does not cover the period/,
    { ...USUAL, backups: [2, 14], deleted: [4] },
  ],
  ["there is no backup", time(9), /has no backup of this cluster/, { ...USUAL, backups: [] }],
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
  const planTo = (to: RestoreTarget) =>
    planPointInTimeRecovery({ ...history, readSegment }, buildCandidates(GAP), {
      to,
      skip: parseGtidSet(""),
    });
  expect(formatGtidSet((await planTo(time(8.5))).gtids)).toBe(`${A}:1-8`);
  await expect(planTo(time(8.6))).rejects.toThrow(/does not cover the period/);
});

test("does not read the data of a segment that starts after the target", async () => {
  const history = { ...buildHistory(USUAL), scan: () => Promise.reject(new Error("the data is missing")) };
  const request = { to: time(11.5), skip: parseGtidSet("") };
  const { pieces } = await planPointInTimeRecovery(history, buildCandidates(USUAL), request);
  expect(pieces.map(({ number }) => number)).toEqual([3]);
});

test.each([{ latest: true } as const, time(3_000)])(
  "rejects a recovery to %j when the missing last segment may have started a timeline",
  async (to) => {
    const history = buildHistory({ ...USUAL, deleted: [4] });
    const rolledBack = { ...history, reached: { ...history.reached!, gtids: `${A}:1-9` } };
    await expect(
      planPointInTimeRecovery(rolledBack, buildCandidates(USUAL), { to, skip: parseGtidSet("") }),
    ).rejects.toThrow(/the segments after segment 3 are not in the store/);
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
  const all = Array.from({ length: 4_000 }, (_, each) => ({
    gtid: `${A}:${each + 1}`,
    committed: START + each * SECOND,
  }));
  const pieces = Array.from({ length: 2_000 }, (_, each) => [each * 2, each * 2 + 2] as const);
  const scenario = { all, pieces, backups: [3_000], reachedAt: START + 4_000 * SECOND };
  const history = buildHistory(scenario);
  const found = await planPointInTimeRecovery(history, buildCandidates(scenario), {
    to: time(3_011),
    skip: parseGtidSet(""),
  });
  expect([found.pieces.length, history.reads < 60]).toEqual([6, true]);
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
      return { gtid: `${server}:${number}`, committed: now };
    });
    const pieces: [number, number][] = [];
    for (let from = below(next, 4); from < all.length;) {
      const to = Math.min(all.length, from + 1 + below(next, 5));
      pieces.push([from, to]);
      from = to + (next() < 0.1 ? 1 + below(next, 3) : 0);
    }
    const archived = pieces.at(-1)?.[1] ?? 0;
    const backups = Array.from({ length: 1 + below(next, 4) }, () => below(next, archived) + 1);
    return {
      all: all.slice(0, archived),
      pieces,
      backups: [...new Set(backups)].sort((a, b) => a - b),
      reachedAt: now + below(next, 100 * SECOND),
      ...(next() < 0.1 && { deleted: [1 + below(next, pieces.length)] }),
    };
  }

  /**
   * Returns the number of transactions that the cluster had at that time, or undefined if it is not
   * restorable.
   */
  function expected(
    { all, pieces, backups, deleted = [] }: Scenario,
    targetTime: number,
  ): number | undefined {
    const count = all.filter(({ committed }) => committed <= targetTime).length;
    const archived = new Set(
      pieces.flatMap(([from, to], each) =>
        deleted.includes(each + 1) ? [] : Array.from({ length: to - from }, (_, one) => from + one),
      ),
    );
    const leads = (base: number): boolean => {
      for (let one = base; one < count; one += 1) if (!archived.has(one)) return false;
      return base <= count;
    };
    return backups.some(leads) ? count : undefined;
  }

  test(`the plan contains exactly the transactions committed by the target time (${SEEDS} seeds)`, async () => {
    let [planned, refused] = [0, 0];
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const next = createSeededRandom(seed);
      const scenario = generateScenario(next);
      const targetTime = START + below(next, (scenario.reachedAt ?? 0) - START);
      const count = expected(scenario, targetTime);
      const found = await plan(scenario, { time: formatCommitTime(targetTime) }).catch(
        (error: Error) => error,
      );
      if (found instanceof Error) {
        refused += 1;
        expect([seed, count === undefined || isAtSeam(scenario, targetTime), found.message]).toEqual([
          ...[seed, true, found.message],
        ]);
        continue;
      }
      planned += 1;
      expect([seed, formatGtidSet(found.gtids)]).toEqual([
        seed,
        formatGtids(scenario.all.slice(0, count ?? -1)),
      ]);
    }
    expect([planned > SEEDS / 4, refused > SEEDS / 20]).toEqual([true, true]);
  });

  /** Checks whether the time lies between two commits that no segment shows to be consecutive. */
  function isAtSeam({ all, pieces, deleted = [] }: Scenario, targetTime: number): boolean {
    const count = all.filter(({ committed }) => committed <= targetTime).length;
    const stored = pieces.filter((_, each) => !deleted.includes(each + 1));
    return stored.some(([from], each) => {
      const until = stored[each - 1]?.[1] ?? 0;
      return (each === 0 || from !== until) && until <= count && count <= from;
    });
  }
});
