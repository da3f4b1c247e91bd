/**
 * Tests which backup and segments are chosen for a target, and the errors for unreachable targets. Generated
 * histories are compared with a naive model that knows every transaction.
 */
import { describe, expect, test } from "vitest";
import type { ArchivedPiece } from "../../api/wire/archive";
import type { Manifest, RestoreTarget } from "../../api/wire/backups";
import { formatGtidSet, parseGtidSet } from "../../api/mysql/gtid";
import { random, type Random } from "../../testkit/random";
import type { History } from "./history";
import { timeOf } from "../binlogs/spool";
import { parseMoment } from "./moment";
import { planRestore, type Plan, type Shelf } from "./plan";

const A = "aaaaaaaa-0000-4000-8000-000000000001";
const B = "bbbbbbbb-0000-4000-8000-000000000002";
const START = parseMoment("2026-11-21T00:00:00Z");
const SECOND = 1e6;

interface Committed {
  readonly gtid: string;
  readonly committed: number;
}

const setOf = (all: readonly Committed[]): string =>
  formatGtidSet(parseGtidSet(all.map(({ gtid }) => gtid).join(",")));

interface World {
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
function historyOf({ all, pieces, reachedAt, deleted = [] }: World): History & { reads: number } {
  const make = (at: number): ArchivedPiece => {
    const [from, to] = pieces[at] ?? [0, 0];
    const held = all.slice(from, to);
    const until = pieces[at - 1]?.[1] ?? from;
    const times = [held[0], held.at(-1)].map((one) => timeOf(one?.committed ?? 0));
    const gaps = pieces.slice(0, at + 1).flatMap(([begin], each) => {
      const after = pieces[each - 1]?.[1] ?? begin;
      const number = each + 1;
      return begin > after ? [{ gtids: setOf(all.slice(after, begin)), until: "", number }] : [];
    });
    return {
      ...(gaps.length > 0 && { gaps }),
      format: 1,
      number: at + 1,
      data: `${at + 1}.binlog.zst`,
      bytes: 1,
      sha256: "",
      before: setOf(all.slice(0, until)),
      gtids: setOf(held),
      ...(from > until && { lost: setOf(all.slice(until, from)) }),
      firstCommit: times[0] ?? "",
      lastCommit: times[1] ?? "",
      serverUuid: A,
      version: "9.7.4",
    };
  };
  const there = pieces.flatMap((_, at) => (deleted.includes(at + 1) ? [] : [at]));
  const end = pieces.at(-1)?.[1] ?? 0;
  const history: History & { reads: number } = {
    reads: 0,
    numbers: there.map((at) => at + 1),
    ...(reachedAt !== undefined && {
      reached: {
        format: 1 as const,
        at: timeOf(reachedAt),
        gtids: setOf(all.slice(0, end)),
        number: pieces.length,
      },
    }),
    piece(place: number) {
      history.reads += 1;
      return Promise.resolve(make(there[place] ?? -1));
    },
    scan({ number }: ArchivedPiece, isBeyond: (one: Committed) => boolean) {
      const [from, to] = pieces[number - 1] ?? [0, 0];
      const held = all.slice(from, to);
      const end = held.findIndex(isBeyond);
      const kept = end < 0 ? held : held.slice(0, end);
      const last = kept.at(-1)?.committed;
      return Promise.resolve({
        gtids: parseGtidSet(setOf(kept)),
        ...(end >= 0 && { end: 100 + end }),
        ...(last !== undefined && { lastCommit: last }),
      });
    },
  };
  return history;
}

const endOf = (all: readonly Committed[], count: number): number =>
  (all[count - 1]?.committed ?? START) + SECOND / 2;

function shelfOf({ all, backups }: World): Shelf {
  return {
    paths: backups.map((count) => `id/base/${count}`),
    read(path) {
      const count = Number(path.split("/").at(-1));
      const endedAt = timeOf(endOf(all, count));
      const manifest = { gtids: setOf(all.slice(0, count)), endedAt } as Manifest;
      return Promise.resolve({ path, manifest });
    },
  };
}

const plan = (world: World, to: RestoreTarget, skip = ""): Promise<Plan> =>
  planRestore(historyOf(world), shelfOf(world), { to, skip: parseGtidSet(skip) });

/** Builds transactions committed at these seconds: the first ten by server A and the rest by B. */
const at = (...seconds: readonly number[]): Committed[] =>
  seconds.map((second, each) => ({
    gtid: each < 10 ? `${A}:${each + 1}` : `${B}:${each - 9}`,
    committed: START + second * SECOND,
  }));
const time = (second: number): RestoreTarget => ({ time: timeOf(START + second * SECOND) });

/**
 * 15 transactions, one per second, with a failover after the tenth. The backups contain the first 2 and the
 * first 8, and each segment contains 3.
 */
const USUAL: World = {
  all: at(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15),
  pieces: [2, 5, 8, 11].map((from) => [from, from + 3]),
  backups: [2, 8],
  reachedAt: START + 3_600 * SECOND,
};
const GAP: World = { ...USUAL, pieces: [[2, 5], [5, 8], [10, 12], [12, 14]], backups: [2] }; // prettier-ignore

interface Case {
  readonly name: string;
  readonly world?: World;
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
  async ({ world = USUAL, to, skip, is: [count, base, pieces, end] }) => {
    // For an empty archive, `reached.json` records the cluster's GTID set.
    const known =
      world.pieces.length > 0 ? world : { ...world, pieces: [[world.all.length, world.all.length] as const] };
    const history = historyOf(known);
    const own =
      world.pieces.length > 0
        ? history
        : { ...history, numbers: [], reached: { ...history.reached!, number: 0 } };
    const found = await planRestore(own, shelfOf(world), { to, skip: parseGtidSet(skip ?? "") });
    expect({
      gtids: formatGtidSet(found.gtids),
      base: found.base.path,
      pieces: found.pieces.map(({ number }) => number),
      end: found.end,
      skipped: formatGtidSet(found.skipped),
    }).toEqual({
      gtids: setOf(world.all.slice(0, count)),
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

const REFUSED: readonly (readonly [name: string, to: RestoreTarget, says: RegExp, world?: World])[] = [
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
  ["there is no backup", time(9), /has no backup of this cluster/, { ...USUAL, backups: [] }],
];

test.each(REFUSED)("rejects a recovery when %s", async (_, to, says, world = USUAL) => {
  await expect(plan(world, to)).rejects.toThrow(says);
});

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
  const world = { all, pieces, backups: [3_000], reachedAt: START + 4_000 * SECOND };
  const history = historyOf(world);
  const found = await planRestore(history, shelfOf(world), { to: time(3_011), skip: parseGtidSet("") });
  expect([found.pieces.length, history.reads < 60]).toEqual([6, true]);
});

describe("generated histories", () => {
  const SEEDS = Number(process.env["PLAN_RUNS"] ?? 400);
  const below = (next: Random, count: number): number => Math.floor(next() * count);

  function worldOf(next: Random): World {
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
  function expected({ all, pieces, backups, deleted = [] }: World, moment: number): number | undefined {
    const count = all.filter(({ committed }) => committed <= moment).length;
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
      const next = random(seed);
      const world = worldOf(next);
      const moment = START + below(next, (world.reachedAt ?? 0) - START);
      const count = expected(world, moment);
      const found = await plan(world, { time: timeOf(moment) }).catch((error: Error) => error);
      if (found instanceof Error) {
        refused += 1;
        expect([seed, count === undefined || isAtSeam(world, moment), found.message]).toEqual([
          ...[seed, true, found.message],
        ]);
        continue;
      }
      planned += 1;
      expect([seed, formatGtidSet(found.gtids)]).toEqual([seed, setOf(world.all.slice(0, count ?? -1))]);
    }
    expect([planned > SEEDS / 4, refused > SEEDS / 20]).toEqual([true, true]);
  });

  /** Checks whether the time lies between two commits that no segment shows to be consecutive. */
  function isAtSeam({ all, pieces, deleted = [] }: World, moment: number): boolean {
    const count = all.filter(({ committed }) => committed <= moment).length;
    const there = pieces.filter((_, each) => !deleted.includes(each + 1));
    return there.some(([from], each) => {
      const until = there[each - 1]?.[1] ?? 0;
      return (each === 0 || from !== until) && until <= count && count <= from;
    });
  }
});
