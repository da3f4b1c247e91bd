/** Tests how a point-in-time recovery is planned from a store, without mysqld. */
import { Readable } from "node:stream";
import { beforeEach, describe, expect, test } from "vitest";
import type { RestoreTarget } from "../../../api/wire/backups";
import { BinlogSegmentStore } from "../../repository/archive/segments";
import { signManifest } from "../../repository/catalog/encryption";
import { formatBackupPartName } from "../../repository/catalog/layout";
import { openBackupStore } from "../../store/open";
import type { BackupObjectStore } from "../../store/store";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { SAMPLE_BACKUP_MANIFEST } from "../../../test/samples/backupManifest";
import { planBinlogReplay } from "./planReplay";

const ID = SAMPLE_BACKUP_MANIFEST.clusterId;
const GTIDS = "aaaaaaaa-0000-4000-8000-000000000001:1-9";
const PATH = `${ID}/base/20261121T023000Z-4b0c1a5e`;

let directory: string;
let store: BackupObjectStore;
beforeEach(async () => {
  directory = createTemporaryDirectory();
  store = await openBackupStore({ kind: "directory", path: directory });
});

const put = (key: string, value: object): Promise<void> =>
  store.put(key, Readable.from([Buffer.from(JSON.stringify(value))]));

async function backUp(path: string, endedAt: Date, key?: Buffer, version = "9.7.4"): Promise<void> {
  const time = endedAt.toISOString();
  const manifest = { ...SAMPLE_BACKUP_MANIFEST, gtids: GTIDS, version, begunAt: time, endedAt: time };
  const parts = manifest.parts.map((part) => ({ ...part, iv: "0".repeat(32) }));
  await put(`${path}/${formatBackupPartName(0)}`, {});
  await put(
    `${path}/manifest.json`,
    key === undefined ? manifest : signManifest({ ...manifest, parts }, key),
  );
}

const writeCheckpoint = (at: Date): Promise<void> =>
  put(`${ID}/log/reached.json`, { format: 1, at: at.toISOString(), gtids: GTIDS, number: 0 });
const planTo = (to: RestoreTarget, access = {}, path = ID) =>
  planBinlogReplay(
    { store: { kind: "directory", path: directory }, path, to, data: "/data" },
    { store, key: undefined, signal: AbortSignal.timeout(50_000), ...access },
  );
const find = (path: string, time: Date) => planTo({ time: time.toISOString() }, {}, path);
const ago = (seconds: number): Date => new Date(Date.now() - seconds * 1_000);

test("waits for the archive to reach a very recent target time", async () => {
  await backUp(PATH, ago(600));
  await writeCheckpoint(ago(30));
  const finding = find(ID, ago(1));
  setTimeout(() => void writeCheckpoint(new Date()), 1_000);
  expect((await finding).plan).toMatchObject({ base: { path: PATH }, segments: [] });
}, 30_000);

test("passes over a backup that a replica made during an upgrade that was rolled back", async () => {
  await backUp(PATH, ago(600), undefined, "8.0.33");
  await backUp(`${ID}/base/20261122T023000Z-4b0c1a5e`, ago(300), undefined, "8.4.2");
  await writeCheckpoint(ago(0));
  const { plan } = await planTo({ latest: true }, { serverVersion: "8.0.33" });
  expect(plan.base.path).toBe(PATH);
});

test("does not wait for an archive that stopped long ago", async () => {
  await backUp(PATH, ago(6_000));
  await writeCheckpoint(ago(3_000));
  await expect(find(PATH, ago(1))).rejects.toThrow(
    /is after the end of the binary log archive: the latest restorable time is/,
  );
});

test("skips an incomplete backup, and reports it if no other backup is usable", async () => {
  const newer = `${ID}/base/20261122T023000Z-4b0c1a5e`;
  await backUp(PATH, ago(6_000));
  await backUp(newer, ago(3_000));
  await writeCheckpoint(ago(10));
  await store.delete([`${newer}/${formatBackupPartName(0)}`]);
  expect((await find(ID, ago(60))).plan.base.path).toBe(PATH);
  await store.delete([`${PATH}/${formatBackupPartName(0)}`]);
  await expect(find(ID, ago(60))).rejects.toThrow(
    new RegExp(
      `^no backup can be restored to the target: backup ${PATH} is incomplete: data\\.0000\\.tar\\.zst is missing; backup ${newer} is incomplete`,
    ),
  );
});

const uuid = GTIDS.slice(0, 36);

test("ignores a segment that is archived while a restore to latest is being planned", async () => {
  await backUp(PATH, ago(600));
  await writeCheckpoint(ago(10));
  const reached = { format: 1, at: ago(1).toISOString(), gtids: `${uuid}:1-10`, number: 1 };
  const busy: BackupObjectStore = Object.assign(Object.create(store) as BackupObjectStore, {
    async *list(prefix: string) {
      yield* store.list(prefix);
      if (prefix.endsWith("/log/")) await put(`${ID}/log/reached.json`, reached); // As if a segment was added.
    },
  });
  const { plan } = await planTo({ latest: true }, { store: busy });
  expect(plan).toMatchObject({ base: { path: PATH }, segments: [] });
});

describe("archive whose encryption key was changed", () => {
  const [former, present] = ["a", "b"].map((digit) => Buffer.from(digit.repeat(64), "hex"));
  const none = { firstCommit: ago(300).toISOString(), lastCommit: ago(300).toISOString(), version: "9.7.4" };
  const storeSegment = async (
    number: number,
    { key, ...gtids }: { before: string; gtids: string; key?: Buffer },
  ) => {
    const data = Readable.from([Buffer.from(`piece ${number}`)]) as AsyncIterable<Buffer>;
    const metadata = { ...none, ...gtids, serverUuid: uuid };
    await new BinlogSegmentStore(store, ID, key).add(number, { data, metadata });
  };
  const latest = (key: Buffer | undefined) => planTo({ latest: true }, { key });

  test.each<[string, Buffer | undefined]>([
    ["another key", former],
    ["no key", undefined],
  ])("restores from a later backup although older segments use %s", async (_, key) => {
    for (const number of [1, 2, 3, 4])
      await storeSegment(number, { before: `${uuid}:1-${number}`, gtids: `${uuid}:${number + 1}`, key });
    await storeSegment(5, { before: `${uuid}:1-5`, gtids: `${uuid}:6-9`, key: present });
    await storeSegment(6, { before: `${uuid}:1-9`, gtids: `${uuid}:10-12`, key: present });
    await backUp(PATH, ago(600), present); // It holds 1 to 9.
    const reached = { format: 1, at: ago(30).toISOString(), gtids: `${uuid}:1-12`, number: 6 } as const;
    await new BinlogSegmentStore(store, ID, present).checkpoints.write(reached);
    const { plan } = await latest(present);
    expect(plan.segments.map(({ number }) => number)).toEqual([6]);
    await expect(latest(former)).rejects.toThrow(
      /is encrypted with key [0-9a-f]{16}, but the supplied key is [0-9a-f]{16}/,
    );
  });
});

test("rejects latest, and any time after the last segment, for an encrypted archive without a signed checkpoint", async () => {
  const key = Buffer.alloc(32, 1);
  const segments = new BinlogSegmentStore(store, ID, key);
  await backUp(PATH, ago(600), key);
  const at = ago(300).toISOString();
  const facts = { before: GTIDS, gtids: `${uuid}:10`, firstCommit: at, lastCommit: at, version: "9.7.4" };
  const data = Readable.from([Buffer.from("a piece")]) as AsyncIterable<Buffer>;
  await segments.add(1, { data, metadata: { ...facts, serverUuid: uuid } });
  // An unsigned checkpoint, as written by an attacker who has removed the later segments.
  await writeCheckpoint(ago(10));
  const find = (to: RestoreTarget) => planTo(to, { key });
  await expect(find({ latest: true })).rejects.toThrow(
    /^cannot verify where the binary log archive of cluster \S+ ends/,
  );
  await expect(find({ time: ago(200).toISOString() })).rejects.toThrow(
    /is after the end of the binary log archive/,
  );
  await segments.checkpoints.write({
    format: 1,
    at: ago(10).toISOString(),
    gtids: `${uuid}:1-10`,
    number: 1,
  });
  expect((await find({ latest: true })).plan.segments).toHaveLength(1);
  await store.delete([`${ID}/log/0000000001.json`]);
  await expect(find({ latest: true })).rejects.toThrow("it is missing 1 transaction committed");
});

test("rejects point-in-time recovery when there is no archive", async () => {
  await backUp(PATH, ago(60));
  await expect(find(PATH, ago(1))).rejects.toThrow(
    /has no archived binary logs of cluster .*, so point-in-time recovery is not possible/,
  );
});
