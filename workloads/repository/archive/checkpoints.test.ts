/** Tests archive checkpoints: their frequency when idle, retention policies, and forged objects. */
import { Readable } from "node:stream";
import { beforeEach, describe, expect, test } from "vitest";
import type { ArchiveSegment, ArchiveCheckpoint } from "../../../api/wire/archive";
import { openBackupStore } from "../../store/open";
import { RetentionPolicyError, type BackupObjectStore } from "../../store/store";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { BinlogSegmentStore } from "./segments";
import { readArchiveProgress } from "./archiveProgress";
import { pruneArchive, removeLeftovers } from "../../archiver/prune";

const ID = "5e0c1f7a-0000-4000-8000-000000000001";
const OTHER = "5e0c1f7a-0000-4000-8000-000000000002";
const SERVER = "aaaaaaaa-0000-4000-8000-000000000001";
const LOG = `${ID}/log`;
const [KEY, FORMER] = ["a", "b"].map((digit) => Buffer.from(digit.repeat(64), "hex"));

let folder: string;
let store: BackupObjectStore;
/** The keys of the written objects, in order. */
let written: string[];
beforeEach(async () => {
  folder = createTemporaryDirectory();
  written = [];
  const directory = await openBackupStore({ kind: "directory", path: folder });
  store = Object.assign(Object.create(directory) as BackupObjectStore, {
    put: (key: string, body: Readable) => (written.push(key), directory.put(key, body)),
  });
});

const listNames = async (objectStore: BackupObjectStore): Promise<string[]> => {
  const names: string[] = [];
  for await (const { key } of objectStore.list(`${LOG}/`)) names.push(key.slice(LOG.length + 1));
  return names.sort();
};
const reached = (second: number, last = 1): ArchiveCheckpoint => ({
  format: 1,
  at: `2026-11-22T02:30:0${second}.123456Z`,
  gtids: `${SERVER}:1-${last}`,
  number: 0,
});
/** Stores a segment with a single transaction. */
async function storeSegment(
  segments: BinlogSegmentStore,
  number: number,
): Promise<ArchiveSegment | undefined> {
  const at = reached(number).at;
  const data = Readable.from([Buffer.from(`piece ${number}`)]) as AsyncIterable<Buffer>;
  const before = number === 1 ? "" : `${SERVER}:1-${number - 1}`;
  const facts = { before, gtids: `${SERVER}:${number}`, firstCommit: at, lastCommit: at };
  return segments.add(number, { data, metadata: { ...facts, serverUuid: SERVER, version: "9.7.4" } });
}

test("skips checkpoints while nothing is committed and stores the latest one on flush", async () => {
  const segments = new BinlogSegmentStore(store, ID);
  for (const second of [1, 2, 3]) await segments.checkpoints.write(reached(second));
  expect(written).toHaveLength(1);
  expect(await segments.readCheckpoint()).toEqual(reached(3));
  expect(await new BinlogSegmentStore(store, ID).readCheckpoint()).toEqual(reached(1));
  await segments.checkpoints.write(reached(4, 2));
  expect(written).toHaveLength(2);
  await segments.checkpoints.write(reached(5, 2));
  await segments.checkpoints.flush();
  await segments.checkpoints.flush();
  expect(written).toHaveLength(3);
  expect(await new BinlogSegmentStore(store, ID).readCheckpoint()).toEqual(reached(5, 2));
});

test("writes a new checkpoint object each time when the store forbids overwriting and deleting", async () => {
  let isRetained = true;
  const refuse = (): Promise<never> => Promise.reject(new RetentionPolicyError("not before tomorrow"));
  const strict: BackupObjectStore = Object.assign(Object.create(store) as BackupObjectStore, {
    delete: (keys: readonly string[]) => (isRetained && keys.length > 0 ? refuse() : store.delete(keys)),
    put: async (key: string, body: Readable) =>
      isRetained && (await listNames(store)).includes(key.slice(LOG.length + 1))
        ? refuse()
        : store.put(key, body),
  });
  const segments = new BinlogSegmentStore(strict, ID);
  for (const number of [1, 2, 3]) {
    await storeSegment(segments, number);
    await segments.checkpoints.write(reached(number, number));
  }
  const names = ["reached-20261122T023002.123456Z.json", "reached-20261122T023003.123456Z.json"];
  expect((await listNames(strict)).slice(6)).toEqual([...names, "reached.json"]);
  const progress = await readArchiveProgress(new BinlogSegmentStore(strict, ID));
  expect(progress.lastCheckpoint).toEqual(reached(3, 3));
  const prune = async (): Promise<void> => {
    await pruneArchive(segments, 3);
    await removeLeftovers(segments, await segments.list());
  };
  await prune();
  expect(await listNames(strict)).toHaveLength(9);
  isRetained = false; // The retention period has expired.
  await prune();
  expect((await listNames(strict)).slice(2)).toEqual([names[1], "reached.json"]);
});

describe("encrypted archive", () => {
  const readCheckpoint = async () =>
    (await readArchiveProgress(new BinlogSegmentStore(store, ID, KEY))).lastCheckpoint;
  const copy = async (from: string, to: string): Promise<void> => store.put(to, await store.get(from));

  test("ignores a checkpoint that is unsigned or copied from another cluster", async () => {
    const segments = new BinlogSegmentStore(store, ID, KEY);
    await storeSegment(segments, 1);
    await new BinlogSegmentStore(store, ID).checkpoints.write(reached(9));
    expect((await readArchiveProgress(segments)).lastCheckpoint).toBeUndefined();
    await new BinlogSegmentStore(store, OTHER, KEY).checkpoints.write(reached(9));
    await copy(`${OTHER}/log/reached.json`, `${LOG}/reached.json`);
    expect((await readArchiveProgress(segments)).lastCheckpoint).toBeUndefined();
    await segments.checkpoints.write(reached(2));
    expect(await readCheckpoint()).toMatchObject(reached(2));
  });

  test("trusts a checkpoint signed with the previous key until a segment uses the new key", async () => {
    const before = new BinlogSegmentStore(store, ID, FORMER);
    await storeSegment(before, 1);
    await before.checkpoints.write(reached(1));
    expect(await readCheckpoint()).toMatchObject(reached(1));
    await storeSegment(new BinlogSegmentStore(store, ID, KEY), 2);
    expect(await readCheckpoint()).toBeUndefined();
  });

  test("does not resume from a segment that was modified or belongs to another cluster", async () => {
    const segments = new BinlogSegmentStore(store, ID, KEY);
    const segment = await storeSegment(segments, 1);
    const path = `${LOG}/0000000001.json`;
    const changed = JSON.stringify({ ...segment, gtids: `${SERVER}:1-9` });
    await store.put(path, Readable.from([Buffer.from(changed)]));
    await expect(readArchiveProgress(segments)).rejects.toThrow(
      /was modified after it was written .* Then delete \S+0000000001.json so that the segment is archived again/,
    );
    await storeSegment(new BinlogSegmentStore(store, OTHER, KEY), 1);
    await copy(`${OTHER}/log/0000000001.json`, path);
    await expect(readArchiveProgress(segments)).rejects.toThrow(`was stored at ${OTHER}/log/0000000001.json`);
  });
});
