/** Tests with real mysqld processes that a restore never returns a drill's rows in place of production's. */
import { cpSync, rmSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { getBackupFolder } from "../../../../api/kinds/backupFolder";
import { ANNOTATION } from "../../../../api/kinds/labels";
import type { RestoreTarget } from "../../../../api/wire/backups";
import { bundlePodPrograms } from "../../../../scripts/images/bundle";
import type { JobMysqldConfig } from "../../../../workloads/job/mysqld";
import { openBackupStore } from "../../../../workloads/store/open";
import {
  buildTestMysqldConfig,
  listLeftoverFiles,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { prepareMysqlPackage } from "../../../kit/process/mysqlPackage";
import {
  archiveNewTransactions,
  BinlogHistoryServer,
  removeDirectoryTree,
  storeDatadirAsBackup,
} from "../../../kit/backup/historyServer";

const ID = "5e0c1f7a-0000-4000-8000-000000000001";
const ORIGINAL_UID = "4b0c1a5e-0000-4000-8000-000000000001";
const COPY_UID = "7d2e0b3c-0000-4000-8000-00009c41d07e";
const LATEST = { latest: true } as const;

let directory = "";
let program: JobMysqldConfig;
const servers: BinlogHistoryServer[] = [];

const getStoreConfig = () => ({ kind: "directory", path: join(directory, "store") }) as const;
const getVolume = (): string => join(directory, "volume");

function startServer(datadir: string): Promise<BinlogHistoryServer> {
  const server = new BinlogHistoryServer(program, datadir, {});
  servers.push(server);
  return server.start();
}

/** Backs up the row as `name`, and archives its change to `name later`, in the folder of the object with this UID. */
async function writeHistory(name: string, uid: string): Promise<void> {
  const annotations = { [ANNOTATION.backupWriter]: ORIGINAL_UID };
  const folder = getBackupFolder({ metadata: { name: "shop", namespace: name, uid, annotations } }, ID);
  const location = { store: await openBackupStore(getStoreConfig()), clusterId: folder };
  const server = await startServer(join(directory, name));
  await server.sql(`UPDATE app.notes SET note = '${name}'`);
  const gtids = await server.executedGtids();
  await server.stop();
  await storeDatadirAsBackup(location, server.datadir, gtids);
  await server.start();
  await server.sql(`UPDATE app.notes SET note = '${name} later'`);
  await archiveNewTransactions(location, server, gtids, 10);
  await server.stop();
}

/** The copy has the original's server UUID, so the two histories use the same GTIDs for different rows. */
beforeAll(async () => {
  await bundlePodPrograms();
  directory = await mkdtemp(join(tmpdir(), "porpoise-copy-"));
  program = buildTestMysqldConfig(directory);
  const server = await startServer(join(directory, "production"));
  await server.sql(
    "CREATE DATABASE app",
    "CREATE TABLE app.notes (id INT PRIMARY KEY, note TEXT)",
    "INSERT INTO app.notes VALUES (1, '')",
  );
  await server.stop();
  cpSync(server.datadir, join(directory, "drill"), { recursive: true });
  await writeHistory("production", ORIGINAL_UID);
  await writeHistory("drill", COPY_UID);
}, 300_000);

afterAll(async () => {
  for (const server of servers) await server.kill();
  await removeDirectoryTree(directory);
});

function restore(path: string, to: RestoreTarget | undefined) {
  rmSync(getVolume(), { recursive: true, force: true });
  const request = { store: getStoreConfig(), path, data: getVolume(), ...(to && { to }) };
  const config = prepareRestoreJobConfig({ directory, mysqlPackage: prepareMysqlPackage() }, request);
  return startBackupJobProcess(directory, "restore", config).exit;
}

test.each([undefined, LATEST])("a restore by cluster ID to %j asks for a choice", async (to) => {
  const error = expect.stringMatching(`${ID}/base \\(the original.*${ID}-copy-9c41d07e/base \\(a copy`);
  expect(await restore(ID, to)).toMatchObject({ code: 1, result: { error } });
  expect(listLeftoverFiles(getVolume())).toEqual([]);
});

test.each([
  { note: "production", path: `${ID}/base`, to: undefined },
  { note: "production later", path: `${ID}/base`, to: LATEST },
  { note: "drill later", path: `${ID}-copy-9c41d07e/base`, to: LATEST },
])("a restore of the chosen history returns the row $note", async ({ note, path, to }) => {
  expect(await restore(path, to)).toMatchObject({ code: 0 });
  const server = await startServer(join(getVolume(), "mysql"));
  expect(await server.sql("SELECT note FROM app.notes")).toEqual([{ note }]);
  await server.stop();
});
