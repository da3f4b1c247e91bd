/** The differential backup and both timelines that release 0.4.0 wrote are restored by the current code. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeAll, beforeEach, expect, test } from "vitest";
import { bundlePodPrograms } from "../../scripts/images/bundle";
import { buildJobMysqldConfig, COPIED_DATA_MYSQLD_OPTIONS, JobMysqld } from "../../workloads/job/mysqld";
import { prepareRestoreJobConfig, startBackupJobProcess } from "../kit/backup/backupJob";
import { prepareMysqlPackage } from "../kit/process/mysqlPackage";
import recorded from "./72e30824/store.json";
import { ReleaseFixtures } from "./fixtures";

const SHARED_NOTES = ["first", "été 東京 😀"];

const fixtures = new ReleaseFixtures("72e30824");
const mysqlPackage = prepareMysqlPackage();
let directory = "";

beforeAll(async () => void (await bundlePodPrograms()));
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "porpoise-released-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

test.each([
  {
    title: "the full backup and timeline 1",
    to: { time: recorded.beforeRollback },
    backup: recorded.full,
    notes: ["abandoned"],
  },
  {
    title: "the differential backup and timeline 2",
    to: { latest: true } as const,
    backup: recorded.differential,
    notes: ["after the rollback", "only in the archive"],
  },
])("restores $title", async ({ to, backup, notes }) => {
  const store = { kind: "directory", path: fixtures.unpack("store", join(directory, "store")) } as const;
  const data = join(directory, "volume");
  const config = prepareRestoreJobConfig(
    { directory, mysqlPackage },
    { store, path: recorded.clusterId, data, to },
  );
  const { result } = await startBackupJobProcess(directory, "restore", config).exit;
  expect(result, JSON.stringify(result)).toMatchObject({ path: backup });
  const program = buildJobMysqldConfig(config, new AbortController().signal);
  const server = await JobMysqld.start(program, join(data, "mysql"), COPIED_DATA_MYSQLD_OPTIONS);
  const rows = await server.query("SELECT note FROM shop.entry ORDER BY id").finally(() => server.kill());
  expect(rows.map(({ note }) => note)).toEqual([...SHARED_NOTES, ...notes]);
});
