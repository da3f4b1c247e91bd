/** Tests how a restore's path selects one history in a store that a cluster shares with its copies. */
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { beforeEach, expect, test } from "vitest";
import { openBackupStore } from "../store/open";
import type { BackupObjectStore, ListOptions } from "../store/store";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { SAMPLE_BACKUP_MANIFEST } from "../../test/samples/backupManifest";
import { findBackupToRestore, resolveHistoryFolder } from "./chooseBackup";

const ID = SAMPLE_BACKUP_MANIFEST.clusterId;
const COPY = `${ID}-copy-9c41d07e`;

let directory: string;
let store: BackupObjectStore;
let original: string;

const put = (key: string, value: object = {}): Promise<void> =>
  store.put(key, Readable.from([Buffer.from(JSON.stringify(value))]));

async function backUp(folder: string, namespace: string, day: number): Promise<string> {
  const path = `${folder}/base/202611${day}T023000Z-4b0c1a5e`;
  const time = `2026-11-${day}T02:30:00.000Z`;
  const manifest = { ...SAMPLE_BACKUP_MANIFEST, namespace, begunAt: time, endedAt: time };
  await put(`${path}/manifest.json`, manifest);
  return path;
}

const find = async (path: string): Promise<string> => (await findBackupToRestore(store, { path })).path;

beforeEach(async () => {
  directory = createTemporaryDirectory();
  store = await openBackupStore({ kind: "directory", path: directory });
  await backUp(ID, "retail", 20);
  original = await backUp(ID, "retail", 21);
});

test("a cluster ID selects the newest backup of a cluster that has no copy", async () => {
  await backUp("6f000000-0000-4000-8000-000000000002-copy-9c41d07e", "other", 22);
  await put(`${ID}-copy-notes.txt`);
  mkdirSync(join(directory, COPY, "log"), { recursive: true });
  expect(await find(ID)).toBe(original);
});

test("a cluster ID never selects a backup of a timeline that the cluster has abandoned", async () => {
  const startedAt = "2026-11-21T12:00:00.000000Z";
  const segment = { format: 1, number: 1, before: "", gtids: "", version: "9.7.4", bytes: 1 };
  await put(`${ID}/log/0000000001.json`, {
    ...segment,
    data: "0000000001-00000000.binlog.zst",
    sha256: "0".repeat(64),
    firstCommit: startedAt,
    lastCommit: startedAt,
    timeline: { id: 2, startedAt },
  });
  await expect(find(ID)).rejects.toThrow(new RegExp(`not on the current timeline.*such as ${original}`));
  expect(await find(original)).toBe(original);
  const current = await backUp(ID, "retail", 22);
  expect(await find(ID)).toBe(current);
});

test("with a damaged archive, the message names a backup that can be restored by its path", async () => {
  await put(`${ID}/log/0000000001.json`);
  await expect(find(ID)).rejects.toThrow(new RegExp(`which backup is current.*such as ${original}`));
});

test("a cluster ID with a copy is rejected, and the message lists each history's newest backup", async () => {
  await backUp(COPY, "drill", 22);
  const message =
    `Set "path" to one of these: ${ID}/base (the original, last backed up as retail/shop at 2026-11-21T02:30:00.000Z); ` +
    `${COPY}/base (a copy, last backed up as drill/shop at 2026-11-22T02:30:00.000Z)`;
  await expect(find(ID)).rejects.toThrow(message);
  await expect(findBackupToRestore(store, { clusterId: ID })).rejects.toThrow(message);
  await expect(resolveHistoryFolder(store, `${ID}/`)).rejects.toThrow(message);
});

test("each path in the message, a copy's folder and a backup's path select one history", async () => {
  const drill = await backUp(COPY, "drill", 22);
  const paths = [`${ID}/base`, original, `${COPY}/base`, COPY, drill];
  expect(await Promise.all(paths.map(find))).toEqual([original, original, drill, drill, drill]);
});

test("a copy with only an archive or a damaged backup still requires a choice", async () => {
  await put(`${COPY}/log/reached.json`);
  await expect(find(ID)).rejects.toThrow(`${COPY}/base (a copy, with no physical backup)`);
  await put(`${COPY}/base/20261122T023000Z-4b0c1a5e/manifest.json`);
  await expect(find(ID)).rejects.toThrow(`${COPY}/base (a copy, whose newest backup is unreadable)`);
});

test("a copy's backup is not chosen when the original has none", async () => {
  rmSync(join(directory, ID), { recursive: true });
  await backUp(COPY, "drill", 22);
  await expect(find(ID)).rejects.toThrow(`${ID}/base (the original, with no physical backup)`);
});

test("copies are found below a path that starts with a prefix", async () => {
  await backUp(`prod/${COPY}`, "drill", 22);
  await expect(find(`prod/${ID}`)).rejects.toThrow(`prod/${COPY}/base (a copy`);
});

test("the message lists only the most recent of many copies", async () => {
  for (let day = 10; day < 20; day++) await backUp(`${ID}-copy-000000${day}`, "drill", day);
  await expect(find(ID)).rejects.toThrow(
    /original.*?; \S+-copy-00000019\/base.*-copy-00000012[^;]*; and 2 more$/,
  );
});

test("the search for copies lists one object of each archive at most", async () => {
  for (const folder of [ID, COPY]) for (const number of [1, 2, 3]) await put(`${folder}/log/${number}.json`);
  const listed: string[] = [];
  const counting: BackupObjectStore = Object.assign(Object.create(store) as BackupObjectStore, {
    async *list(prefix: string, options?: ListOptions) {
      for await (const object of store.list(prefix, options)) {
        listed.push(object.key);
        yield object;
      }
    },
  });
  await expect(resolveHistoryFolder(counting, ID)).rejects.toThrow("was copied");
  expect(listed.filter((key) => key.includes("/log/"))).toHaveLength(1);
});
