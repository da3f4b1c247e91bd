/** The backups and volumes that release 0.3.0 wrote open with the current code and contain the same rows. */
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeAll, beforeEach, expect, test } from "vitest";
import { COPIED_DATA_MYSQLD_OPTIONS, JobMysqld } from "../../workloads/job/mysqld";
import { bundlePodPrograms } from "../../scripts/images/bundle";
import {
  writeMysqldWrapperScript,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../kit/backup/backupJob";
import { prepareMysqlPackage } from "../kit/process/mysqlPackage";
import { resolveMysqlClientCommands } from "../kit/dumps/clients";
import { ReleasedMember, type RunStatement } from "./member";
import { ReleaseFixtures } from "./fixtures";

const SOURCE_ID = "aaaaaaaa-0000-4000-8000-000000000001";
const NOTES = ["first", "été 東京 😀", "before the snapshot", "only in the archive"];
const INSERT = "INSERT INTO entry (note) VALUES ('new')";

const fixtures = new ReleaseFixtures("182b52a9");
const mysqlPackage = prepareMysqlPackage();
let directory = "";
let member: ReleasedMember | undefined;

beforeAll(async () => void (await bundlePodPrograms()));
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "porpoise-released-"));
});
afterEach(async () => {
  await member?.close();
  member = undefined;
  rmSync(directory, { recursive: true, force: true });
});

const readNotes = async (query: RunStatement) =>
  (await query("SELECT note FROM app.entry ORDER BY id")).map((row) => (row as { note: string }).note);

test.each([
  { title: "the clone backup and the archive", folder: "base", latest: true, rows: 4 },
  { title: "the dump", folder: "dump", latest: false, rows: 2 },
  // InnoDB had not written the third row's commit when the snapshot was taken, so that row is not in the
  // backup's GTID set. It has to be rolled back here, and replayed exactly once from the archive below.
  { title: "the snapshot backup", folder: "snapshot", latest: false, rows: 2 },
  { title: "the snapshot backup and the archive", folder: "snapshot", latest: true, rows: 4 },
])("restores $title", async ({ folder, latest, rows }) => {
  const store = fixtures.unpack("store", join(directory, "store"));
  const [backup] = readdirSync(join(store, SOURCE_ID, folder));
  const data = join(directory, "volume");
  const config = prepareRestoreJobConfig(
    { directory, mysqlPackage },
    {
      store: { kind: "directory", path: store },
      path: join(SOURCE_ID, folder, backup),
      data,
      clients: await resolveMysqlClientCommands(),
      ...(latest && { to: { latest } }),
      ...(folder === "snapshot" && { snapshot: fixtures.unpack("snapshot", data) }),
    },
  );
  const { code, result } = await startBackupJobProcess(directory, "restore", config).exit;
  expect(code, JSON.stringify(result)).toBe(0);
  const program = {
    command: [writeMysqldWrapperScript(directory, mysqlPackage)],
    signal: new AbortController().signal,
  };
  const server = await JobMysqld.start(program, join(data, "mysql"), COPIED_DATA_MYSQLD_OPTIONS);
  const notes = await readNotes((statement) => server.query(statement)).finally(() => server.kill());
  expect(notes).toEqual(NOTES.slice(0, rows));
});

test("a replica cluster starts on its volume, serves its rows and stays read-only", async () => {
  member = await ReleasedMember.start({
    fixtures,
    directory,
    name: "shop",
    volume: "volume-replica",
    host: "127.0.183.1",
  });
  expect(await member.withSession(readNotes)).toEqual(NOTES.slice(0, 2));
  await expect(member.withSession((query) => query(INSERT))).rejects.toMatchObject({
    code: "ER_OPTION_PREVENTS_STATEMENT",
  });
  expect((await member.instance.status()).site).toMatchObject({ phase: "follows" });
});

test("a Group Replication member starts on its volume, serves its rows and accepts writes", async () => {
  member = await ReleasedMember.start({
    fixtures,
    directory,
    name: "shop",
    volume: "volume-group",
    host: "127.0.0.1",
    topology: "group",
  });
  await member.withSession((query) => query(INSERT));
  expect(await member.withSession(readNotes)).toEqual([...NOTES.slice(0, 2), "new"]);
  const states = await member.instance.sql(
    "SELECT member_state state FROM performance_schema.replication_group_members",
  );
  expect(states).toEqual([{ state: "ONLINE" }]);
});
