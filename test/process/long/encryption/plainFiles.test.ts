/** The files that MySQL cannot encrypt stay off an encrypted member's volume. The tests share one member. */
import { mkdir, mkdtemp, readdir, readFile, readlink, rm, statfs, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { readTablespaceEncryption } from "../../../../agent/mysqld/storage/tablespaces";
import { runHostCommand } from "../../../../scripts/lib/run";
import { findFilesContainingText } from "../../../kit/backup/plainTextSearch";
import { LAB_SECRETS, MysqldLab, type LabMember } from "../../../kit/lab/mysqldLab";
import { PLAIN_TEXT_MARKER as TEXT } from "../../../kit/lab/startupFixture";
import { waitUntil } from "../../../kit/waits";

const MEMORY_BYTES = 128 * 2 ** 20;

let lab: MysqldLab;
let member: LabMember;
let session: Connection;
let memory: string;

async function start(): Promise<void> {
  await member.startMysqld(0);
  session = await member.connect(LAB_SECRETS.system, true);
  session.on("error", () => undefined);
  await session.query("SET GLOBAL super_read_only=OFF");
}

beforeAll(async () => {
  memory = await mkdtemp(join(tmpdir(), "memory-"));
  await runHostCommand("mount", ["-t", "tmpfs", "-o", `size=${MEMORY_BYTES}`, "none", memory]);
  lab = await MysqldLab.open({ encryptionKey: "a key that is long enough" });
  member = await lab.memberWithData(1, { temporary: { directory: memory, bytes: MEMORY_BYTES } });
  await start();
  await session.query("CREATE DATABASE shop");
  await session.query("CREATE TABLE shop.t (id INT AUTO_INCREMENT PRIMARY KEY, note VARCHAR(700))");
  await session.query(`INSERT INTO shop.t (note) VALUES (RPAD('${TEXT}', 600, 'x'))`);
  for (let doublings = 0; doublings < 14; doublings += 1)
    await session.query("INSERT INTO shop.t (note) SELECT note FROM shop.t");
});
afterAll(async () => {
  session.destroy();
  await lab.close();
  await runHostCommand("umount", [memory]);
  await rm(memory, { recursive: true });
});

/** mysqld deletes a temporary file as soon as it has opened it, so a search of the directory would miss it. */
async function findOpenFiles(pid: number, name: RegExp): Promise<{ file: string; content: Buffer }[]> {
  const found = [];
  for (const descriptor of await readdir(`/proc/${pid}/fd`)) {
    const link = `/proc/${pid}/fd/${descriptor}`;
    const file = await readlink(link).catch(() => "");
    if (name.test(file)) found.push({ file, content: await readFile(link).catch(() => Buffer.alloc(0)) });
  }
  return found;
}

const findOpenPlainFiles = async (pid: number): Promise<string[]> =>
  (await findOpenFiles(pid, /\(deleted\)$|\.(ibt|log)$|\/ibtmp1$/))
    .filter(({ content }) => content.includes(TEXT))
    .map(({ file }) => file);

test.each([
  { name: "a large sort", statements: ["SELECT note FROM shop.t ORDER BY note LIMIT 16000, 1"] },
  {
    name: "an index build",
    statements: ["ALTER TABLE shop.t ADD KEY built (note)", "ALTER TABLE shop.t DROP KEY built"],
  },
  {
    name: "a temporary table",
    statements: [
      "CREATE TEMPORARY TABLE IF NOT EXISTS shop.copy (note TEXT)",
      "INSERT INTO shop.copy SELECT note FROM shop.t",
    ],
  },
  {
    name: "the query logs",
    statements: [
      "SET GLOBAL general_log=ON, GLOBAL slow_query_log=ON, SESSION long_query_time=0",
      `SELECT '${TEXT}'`,
      "SET GLOBAL general_log=OFF, GLOBAL slow_query_log=OFF",
      "SET GLOBAL general_log=ON, GLOBAL slow_query_log=ON",
    ],
  },
])("writes the plain rows of $name only to memory", async ({ statements }) => {
  const pid = await member.pid();
  const before = await findOpenPlainFiles(pid);
  const seen = new Set<string>();
  await waitUntil(
    "a file with plain rows",
    async () => {
      let isRunning = true;
      const run = (async () => {
        for (const statement of statements) await session.query(statement);
      })().finally(() => (isRunning = false));
      do for (const file of await findOpenPlainFiles(pid)) if (!before.includes(file)) seen.add(file);
      while (isRunning);
      await run;
      return seen.size > 0;
    },
    60_000,
  );
  expect([...seen].filter((file) => !file.startsWith(memory))).toEqual([]);
});

test("an oversized temporary table fails, and its idle session cannot keep the space", async () => {
  const client = await member.connect(await createReader(), true);
  client.on("error", () => undefined);
  const distinct = "SELECT DISTINCT CONCAT(a.id, a.note, b.id) FROM shop.t a, shop.t b LIMIT 10000000, 1";
  await expect(client.query(distinct)).rejects.toThrow(/is full|lost|closed/i);
  await waitUntil("the space to be released", async () => {
    const { bavail, bsize } = await statfs(memory);
    return bavail * bsize > MEMORY_BYTES / 2;
  });
  client.destroy();
});

test("a transaction that exceeds the memory commits while that is full, and its cache is encrypted", async () => {
  const pid = await member.pid();
  const rewrite = "UPDATE shop.t SET note = CONCAT(note, '!')";
  const filler = join(memory, "filler");
  onTestFinished(() => rm(filler, { force: true }));
  await session.query("BEGIN");
  await session.query(rewrite);
  await expect(writeFile(filler, Buffer.alloc(MEMORY_BYTES))).rejects.toThrow("ENOSPC");
  await session.query("COMMIT");

  await session.query("BEGIN");
  for (let count = 0; count < 7; count += 1) await session.query(rewrite);
  const caches = await findOpenFiles(pid, /\/ML\w+ \(deleted\)$/);
  expect(caches.map(({ file }) => dirname(file))).toEqual([join(member.directory, "tmp")]);
  for (const { content } of caches) {
    expect(content.length).toBeGreaterThan(MEMORY_BYTES);
    expect(content.includes(TEXT)).toBe(false);
  }
  await session.query("COMMIT");
  expect(await member.pid()).toBe(pid);
  expect(await readdir(join(member.directory, "tmp"))).toEqual([]);
});

test("an administrator cannot create a plain table in the mysql database, or move one there", async () => {
  await session.query("CREATE TABLE shop.small (id INT PRIMARY KEY)");
  await session.query("CREATE TABLESPACE together");
  await session.query("CREATE TABLE mysql.earlier (id INT PRIMARY KEY) ENCRYPTION='Y' SELECT 1 id");
  await session.query("CREATE USER administrator IDENTIFIED BY 'admin-pw'");
  await session.query("GRANT CREATE, ALTER, DROP, INSERT, SELECT, FILE ON *.* TO administrator");
  await session.query("SET GLOBAL offline_mode=OFF, GLOBAL read_only=OFF");
  const root = await member.connect({ username: "administrator", password: "admin-pw" }, true);
  onTestFinished(async () => {
    root.destroy();
    await session.query("SET GLOBAL read_only=ON");
  });
  const columns = "(id INT PRIMARY KEY)";
  for (const statement of [
    `CREATE TABLE mysql.t ${columns}`,
    `CREATE TABLE mysql.t ${columns} ENCRYPTION='N'`,
    `CREATE TABLE mysql.t ${columns} PARTITION BY HASH (id) PARTITIONS 2`,
    `CREATE TABLE mysql.t ${columns} TABLESPACE together`,
    `CREATE TABLE mysql.t ${columns} TABLESPACE mysql`,
    `CREATE TABLE mysql.t ${columns} DATA DIRECTORY '${member.options.paths.datadir}'`,
    `CREATE TABLE mysql.t ${columns} ENGINE=CSV`,
    `CREATE TABLE mysql.t ${columns} SELECT id FROM shop.t`,
    `CREATE TABLE shop.shared ${columns} TABLESPACE innodb_system`,
    "CREATE TABLE mysql.t LIKE shop.small",
    "ALTER TABLE shop.small RENAME mysql.t, ENCRYPTION='N'",
    "ALTER TABLE shop.small RENAME mysql.t, ENCRYPTION='N', ALGORITHM=INPLACE",
    "TRUNCATE TABLE mysql.earlier",
    "ALTER TABLE mysql.earlier ENCRYPTION='N'",
    "ALTER TABLE mysql.func TABLESPACE innodb_file_per_table, ENCRYPTION='N'",
  ])
    await expect(root.query(statement), statement).rejects.toThrow(/error 168|encrypt|DATA DIRECTORY/);
  expect(await readTablespaceEncryption({ query: (sql) => member.sql(sql) })).toMatchObject({ plain: 0 });
  await root.query("RENAME TABLE mysql.earlier TO shop.earlier");
  await root.query("ALTER TABLE shop.earlier FORCE");
  expect(await member.sql("SELECT id FROM shop.earlier")).toEqual([{ id: 1 }]);
});

async function createReader(): Promise<{ username: string; password: string }> {
  await session.query("CREATE USER reader IDENTIFIED BY 'reader-pw'");
  await session.query("GRANT SELECT ON shop.* TO reader");
  await session.query("SET GLOBAL offline_mode=OFF, GLOBAL temptable_max_ram=16777216");
  return { username: "reader", password: "reader-pw" };
}

test("leaves no row of encrypted tables in any file on the volume, including the doublewrite buffer", async () => {
  expect(await findFilesContainingText(member.directory, TEXT)).toEqual([]);
});

test("keeps index entries out of the change buffer, and memory out of core dumps", async () => {
  expect(await member.sql("SELECT @@innodb_change_buffering buffers")).toEqual([{ buffers: "none" }]);
  expect(await readFile(`/proc/${await member.pid()}/coredump_filter`, "utf8")).toBe("00000000\n");
});

test("a start encrypts plain databases and tables, and deletes the query logs on the volume", async () => {
  const { datadir } = member.options.paths;
  for (const statement of [
    "CREATE DATABASE replicated ENCRYPTION='N'",
    "CREATE DATABASE vacant ENCRYPTION='N'",
    "CREATE TABLE replicated.t (id INT PRIMARY KEY, note TEXT)",
    "CREATE TABLE mysql.own (id INT PRIMARY KEY)",
    "CREATE TABLE mysql.`with-parts` (id INT PRIMARY KEY) PARTITION BY HASH (id)",
    "CREATE TABLE mysql.`with-system` (id INT PRIMARY KEY) TABLESPACE innodb_system",
    "SET GLOBAL log_output='TABLE', GLOBAL general_log=ON",
    `INSERT INTO replicated.t VALUES (1, '${TEXT}')`,
  ])
    await session.query(statement);
  await mkdir(join(datadir, "#innodb_temp"), { recursive: true });
  for (const file of ["shop-0-0.log.1", "shop-0-0-slow.log", "ibtmp1", "#innodb_temp/temp_1.ibt"])
    await writeFile(join(datadir, file), TEXT);
  const reader = { query: (sql: string) => member.sql(sql) };
  expect(await readTablespaceEncryption(reader)).toMatchObject({
    plain: 6,
    examples: expect.arrayContaining(["mysql/own", "replicated/*"]),
  });
  const gtids = await member.executedGtids();
  const exited = member.waitForExit();
  await session.query("SHUTDOWN");
  await exited;
  expect(await findFilesContainingText(datadir, TEXT)).toContain("replicated/t.ibd");

  await start();
  expect(await readTablespaceEncryption(reader)).toEqual({ plain: 0, examples: [] });
  // Like the disk's free blocks, the doublewrite buffer keeps earlier pages until they are overwritten.
  const readable = await findFilesContainingText(member.directory, TEXT);
  expect(readable.filter((file) => !file.endsWith(".dblwr"))).toEqual([]);
  expect(await member.sql("SELECT note FROM replicated.t")).toEqual([{ note: TEXT }]);
  expect(await member.executedGtids()).toBe(gtids);
});
