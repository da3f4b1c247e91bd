/** Tests what the archiver reports and keeps after the store has lost objects. `keep` is seven days. */
import { beforeEach, describe, expect, test } from "vitest";
import {
  formatSampleDay as day,
  getDataKey,
  getManifestKey,
  SampleStoredArchive,
} from "../../test/samples/storedArchive";
import { listArchive } from "../repository/archive/archiveProgress";
import { ArchiveHoleFinder } from "./holes";

let archive: SampleStoredArchive;
beforeEach(() => {
  archive = new SampleStoredArchive();
});

const remove = (...keys: readonly string[]): Promise<void> => archive.store.delete(keys);
const truncate = async (key: string): Promise<void> => void archive.store.objects.set(key, Buffer.from("{"));

const DAMAGES: readonly [string, (number: number) => Promise<void>][] = [
  ["a missing manifest", (number) => remove(getManifestKey(number))],
  ["missing data", (number) => remove(getDataKey(number))],
  ["no objects", (number) => remove(getManifestKey(number), getDataKey(number))],
  ["truncated data", (number) => truncate(getDataKey(number))],
  ["a truncated manifest", (number) => truncate(getManifestKey(number))],
];

describe.each(DAMAGES)("a segment with %s", (_, damage) => {
  test("in the middle is a gap, and the earlier segments and their base stay for the keep period", async () => {
    const base = archive.backUp(0);
    archive.archiveUntil(6);
    await archive.maintain();
    await damage(4);
    const hole = { firstMissing: 4, number: 5, after: day(3), until: day(5) };
    expect(await archive.maintain()).toMatchObject({ gap: hole, hole, from: day(0.5), to: day(3) });
    expect(await archive.planRestore(day(3))).toBe(base);

    const later = archive.backUp(6);
    archive.restart();
    const state = await archive.maintain();
    expect(state).toMatchObject({ hole, from: day(6.5), to: day(6.75), needs: [base, later] });
    expect([state.gap, archive.firstStoredSegment]).toEqual([undefined, 1]);
    expect([await archive.planRestore(day(2)), await archive.planRestore(day(6.75))]).toEqual([base, later]);

    archive.archiveUntil(13);
    expect(await archive.maintain()).not.toHaveProperty("hole");
    expect(archive.firstStoredSegment).toBe(7);
  });

  test("at the start is a gap even for a new process, and releases no backup", async () => {
    const base = archive.backUp(0);
    archive.archiveUntil(5);
    await damage(1);
    const state = await archive.maintain();
    expect(state).toMatchObject({ gap: { firstMissing: 1, number: 2, until: day(2) }, needs: [base] });
    expect(state.from).toBeUndefined();
  });

  test("at the start is reported although a later backup follows it", async () => {
    const bases = [archive.backUp(0), archive.backUp(3)];
    archive.archiveUntil(5);
    await archive.maintain();
    await damage(1);
    expect(await archive.maintain()).toMatchObject({ hole: { number: 2 }, from: day(3.5), needs: bases });
    expect(archive.store.objects.has(getDataKey(2))).toBe(true);
  });

  test("is no longer a gap once its objects are back", async () => {
    archive.backUp(0);
    archive.archiveUntil(6);
    const intact = await archive.maintain();
    const copy = new Map(archive.store.objects);
    await damage(4);
    await archive.maintain();
    for (const [key, body] of copy) archive.store.objects.set(key, body);
    expect(await archive.maintain()).toEqual(intact);
  });
});

describe("the last segment", () => {
  beforeEach(async () => {
    archive.backUp(0);
    archive.archiveUntil(5);
    await archive.maintenance.load(archive.access);
  });

  test("is a gap if its data is missing", async () => {
    await remove(getDataKey(5));
    expect(await archive.maintain()).toMatchObject({ gap: { firstMissing: 5, number: 6 }, to: day(4) });
    await expect(archive.planRestore(day(4))).resolves.toBeDefined();
  });

  test("ends the session if its manifest is missing, and is a gap until it is archived again", async () => {
    const { maintenance, access } = archive;
    await remove(getManifestKey(5));
    await expect(maintenance.update(access, maintenance.progress)).rejects.toThrow("segment 4 instead of 5");
    expect(maintenance.buildState()).toMatchObject({ gap: { firstMissing: 5, after: day(4) }, to: day(4) });
  });

  test("must be deleted if its manifest is truncated", async () => {
    await truncate(getManifestKey(5));
    await expect(archive.check()).rejects.toThrow("Delete it so that the segment is archived again");
  });
});

test.each([1, 3, 5])("a listing that omits the manifest of segment %i changes nothing", async (number) => {
  archive.backUp(0);
  archive.archiveUntil(5);
  const { bytes: _, ...complete } = await archive.maintain();
  const keys = [...archive.store.objects.keys()];
  archive.store.unlistedKeys.add(getManifestKey(number));
  archive.restart();
  const state = await archive.maintain();
  expect(state).toEqual({ ...complete, bytes: state.bytes });
  expect([...archive.store.objects.keys()]).toEqual(keys);
});

test.each([
  ["before", 3, 2],
  ["at", 4, 3],
])("a hole %s the start of a timeline ends the previous timeline's window", async (_, number, lastDay) => {
  archive.backUp(0);
  archive.archiveUntil(3);
  archive.archiveUntil(6, { isFork: true });
  await remove(getManifestKey(number));
  expect(await archive.maintain()).toMatchObject({ from: day(0.5), to: day(lastDay), gap: {} });
  archive.backUp(5);
  const state = await archive.maintain();
  expect([state.from, state.gap, state.timelineStarts]).toEqual([day(5.5), undefined, [day(4)]]);
});

describe.each<[string, (path: string) => Promise<void>]>([
  ["has lost its manifest", (path) => remove(`${path}/manifest.json`)],
  ["has a truncated manifest", (path) => truncate(`${path}/manifest.json`)],
  ["has lost a part", (path) => remove(`${path}/data.0000.tar.zst`)],
  ["has a truncated part", (path) => truncate(`${path}/data.0000.tar.zst`)],
])("a backup that %s", (_, damage) => {
  test("leaves the window, while it and its segments stay", async () => {
    const bases = [archive.backUp(0), archive.backUp(6)];
    archive.archiveUntil(10);
    await archive.maintain();
    await damage(bases[0] ?? "");
    expect(await archive.maintain()).toMatchObject({ from: day(6.5), needs: bases });
    archive.restart();
    await archive.maintain();
    expect(archive.firstStoredSegment).toBe(1);
  });

  test("does not replace an older backup", async () => {
    const base = archive.backUp(0);
    await damage(archive.backUp(2));
    archive.archiveUntil(12);
    const { from, needs } = await archive.maintain();
    expect([from, needs?.[0], archive.firstStoredSegment]).toEqual([day(0.5), base, 1]);
    expect(await archive.planRestore(day(8))).toBe(base);
  });
});

test("spreads the check of a long archive's sizes over several rounds", async () => {
  archive.archiveUntil(5);
  await truncate(getDataKey(1));
  const { segments } = archive.access;
  const finder = new ArchiveHoleFinder(3);
  const check = async () => finder.check(segments, await listArchive(segments));
  expect(await check()).toEqual({ holes: [], isComplete: false });
  expect(await check()).toMatchObject({ holes: [{ firstMissing: 1, number: 2 }], isComplete: true });
});
