/** The current code restores the backup folder of a copy, and imports an export, that release 0.5.0 wrote. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { formatHistoryPath, getBackupFolder } from "../../api/kinds/backupFolder";
import { importDump } from "../../cli/plugin/dumps/importDump";
import { bundlePodPrograms } from "../../scripts/images/bundle";
import { buildJobMysqldConfig, COPIED_DATA_MYSQLD_OPTIONS, JobMysqld } from "../../workloads/job/mysqld";
import { prepareRestoreJobConfig, startBackupJobProcess } from "../kit/backup/backupJob";
import { prepareMysqlPackage } from "../kit/process/mysqlPackage";
import copy from "./87626221/copy.json";
import { ReleaseFixtures } from "./fixtures";
import { buildLocalTransfer } from "./localTransfer";

const FIRST_ROW = { note: "été 東京 😀", raw: "00FF275C0A", weight: "16777215", tags: '{"a": [1, null]}' };
const COLUMNS = "note, HEX(raw) raw, CONCAT(weight + 0) weight, CAST(tags AS CHAR) tags";

test("restores a copy's backup and archive, and imports an export beside them", async () => {
  await bundlePodPrograms();
  const directory = mkdtempSync(join(tmpdir(), "porpoise-released-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const store = {
    kind: "directory",
    path: new ReleaseFixtures("87626221").unpack("store", join(directory, "store")),
  } as const;
  const data = join(directory, "volume");
  const config = prepareRestoreJobConfig(
    { directory, mysqlPackage: prepareMysqlPackage() },
    { store, path: formatHistoryPath(getBackupFolder(copy, copy.clusterId)), data, to: { latest: true } },
  );
  const { result } = await startBackupJobProcess(directory, "restore", config).exit;
  expect(result, JSON.stringify(result)).toMatchObject({ path: copy.backup });
  const program = buildJobMysqldConfig(config, new AbortController().signal);
  const server = await JobMysqld.start(program, join(data, "mysql"), COPIED_DATA_MYSQLD_OPTIONS);
  onTestFinished(() => server.kill());
  expect(await server.query(`SELECT ${COLUMNS} FROM shop.entry ORDER BY id`)).toMatchObject([
    FIRST_ROW,
    { note: "only in the archive" },
  ]);

  const file = join(__dirname, "87626221/export.sql.gz");
  await importDump(buildLocalTransfer(file, "imported", [`--socket=${server.socket}`, "--user=root"]));
  expect(await server.query(`SELECT ${COLUMNS} FROM imported.entry`)).toEqual([FIRST_ROW]);
  await server.query("INSERT INTO imported.entry (note) VALUES (' trimmed ')");
  expect(await server.query("SELECT note FROM imported.notes ORDER BY note")).toEqual([
    { note: FIRST_ROW.note },
    { note: "trimmed" },
  ]);
});
