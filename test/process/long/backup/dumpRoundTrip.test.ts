/**
 * The statements used by dumps and single-database restores must reproduce data bit for bit. Covers every
 * MySQL type with seeded values (repeat a run with SEED=…) and definitions that MySQL itself prints lossily.
 */
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { POD_ENV } from "../../../../api/wire/paths";
import { JobMysqld, type JobMysqldConfig } from "../../../../workloads/job/mysqld";
import { loadSqlStream } from "../../../../workloads/dump/load";
import { compressSchemaScript, dumpAndVerifySchema } from "../../../../workloads/dump/verifySchema";
import { streamDatabaseDump, type DumpSourceServer } from "../../../../workloads/dump/read";
import { writeMysqldWrapperScript } from "../../../kit/backup/backupJob";
import { prepareMysqlPackage } from "../../../kit/process/mysqlPackage";
import { createSeededRandom } from "../../../kit/random";
import { resolveMysqlClientCommands } from "../../../kit/dumps/clients";
import { buildExtremeValueStatements } from "../../../kit/dumps/extremeValues";
import { quoteIdentifier } from "../../../../api/mysql/quote";

let directory: string;
let mysqld: JobMysqldConfig;
let clients: DumpSourceServer["clients"];
let [source, target]: readonly JobMysqld[] = [];
const { signal } = new AbortController();

async function serve(name: string): Promise<JobMysqld> {
  const datadir = join(directory, name);
  await JobMysqld.initialise(mysqld, datadir, {});
  return JobMysqld.start(mysqld, datadir, { max_allowed_packet: "1G" });
}

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "exact-"));
  clients = await resolveMysqlClientCommands();
  mysqld = { command: [writeMysqldWrapperScript(directory, prepareMysqlPackage())], signal };
  [source, target] = [await serve("source"), await serve("target")];
});
afterAll(async () => {
  for (const server of [source, target]) await server?.kill();
  rmSync(directory, { recursive: true, force: true });
});

/** Lets one session store values that the default SQL mode rejects. */
const LENIENT = "SET SESSION sql_mode='ALLOW_INVALID_DATES,NO_AUTO_VALUE_ON_ZERO', time_zone='+00:00'";

async function createDatabase(
  server: JobMysqld,
  database: string,
  statements: readonly string[],
): Promise<void> {
  await server.inOneSession(async (execute) => {
    for (const each of [`CREATE DATABASE ${database}`, `USE ${database}`, LENIENT, ...statements])
      await execute(each);
  });
}

/** Values inside JSON documents have their own types. Signed and unsigned integers count as equal. */
const selectJsonTypes = (column: string, path: string): string =>
  `(SELECT GROUP_CONCAT(REPLACE(JSON_TYPE(v),'UNSIGNED ','')) FROM JSON_TABLE(${column},'${path}' COLUMNS (v JSON PATH '$')) x)`;
const DOCUMENTS = `SELECT CAST(c0 AS CHAR) text, JSON_TYPE(c0) type, ${selectJsonTypes("c0", "$**.*")} members, ${selectJsonTypes("c0", "$**[*]")} cells FROM documents ORDER BY 1, 2, 3, 4`;

/** Returns the definition and checksum of every table in the database. */
const describeTables = (server: JobMysqld, database: string): Promise<object> =>
  server.inOneSession(async (execute) => {
    await execute(`USE ${database}`);
    await execute("SET SESSION character_set_results=binary, group_concat_max_len=1000000");
    const tables = (await execute("SHOW TABLES")).map((row) => String(Object.values(row)[0]));
    const all = [];
    for (const table of tables)
      for (const command of ["SHOW CREATE TABLE", "CHECKSUM TABLE"])
        all.push(
          (await execute(`${command} ${quoteIdentifier(table)}`)).map((row) =>
            Object.values(row).map(String),
          ),
        );
    return tables.includes("documents") ? [...all, await execute(DOCUMENTS)] : all;
  });

async function expectRoundTrip(database: string): Promise<void> {
  if (source === undefined || target === undefined) throw new Error("no servers");
  const statements = streamDatabaseDump({ server: source, signal, clients }, [database]);
  await loadSqlStream({ socket: target.socket, user: "root", signal, clients }, statements);
  expect(await describeTables(target, database)).toEqual(await describeTables(source, database));
}

test.each(process.env["SEED"] === undefined ? [1, 2, 3, 4] : [Number(process.env["SEED"])])(
  "a dump preserves all column types (seed %d)",
  async (seed) => {
    if (source === undefined) throw new Error("no server");
    const charsets = (await source.query("SHOW CHARACTER SET")).map((row) => String(row["Charset"]));
    await createDatabase(
      source,
      `seed_${seed}`,
      buildExtremeValueStatements(createSeededRandom(seed), charsets),
    );
    await expectRoundTrip(`seed_${seed}`);
  },
);

test("a dump preserves four-byte characters in ENUMs, defaults and expressions, and generated columns", async () => {
  if (source === undefined) throw new Error("no server");
  await createDatabase(source, "definitions", [
    `CREATE TABLE lists (e ENUM('a','🐬') DEFAULT '🐬', s SET('b','🐳','é') DEFAULT 'b,🐳', q ENUM('?','🐬','🐳') NOT NULL)`,
    "INSERT INTO lists (q) VALUES (1), (2), (3)",
    `CREATE TABLE expressions (id INT PRIMARY KEY, v VARCHAR(10) DEFAULT '🦬', x VARCHAR(20) DEFAULT (CONCAT('🐟', 'x')),
      g VARCHAR(20) GENERATED ALWAYS AS (CONCAT(v, '🐡')) STORED, h VARCHAR(20) AS (LEFT(x, 1)), i INT INVISIBLE DEFAULT 3,
      CHECK (v <> '🦀'), KEY ((CONCAT(v, '🐡'))))`,
    "INSERT INTO expressions (id, i) VALUES (0, 7), (1, 8)",
    "CREATE TABLE parts (a VARCHAR(10) COLLATE utf8mb4_bin) PARTITION BY LIST COLUMNS (a) (PARTITION p VALUES IN ('🐬'), PARTITION q VALUES IN ('b'))",
    "INSERT INTO parts VALUES ('🐬'), ('b')",
    'CREATE TABLE `it``s; "a" \\\\ 表` (`c``o; l\'` INT)',
    'INSERT INTO `it``s; "a" \\\\ 表` VALUES (1)',
    "CREATE TABLE dates (d DATE DEFAULT '2023-02-31', t TIMESTAMP DEFAULT '2001-01-01 12:00:00')",
    "INSERT INTO dates VALUES ()",
    "CREATE TABLE typed (a VARBINARY(9), b BLOB, c BINARY(3))",
    "INSERT INTO typed VALUES (0x00FF, REPEAT('x', 99), 'c')",
    "CREATE TABLE documents (c0 JSON)",
    "INSERT INTO documents SELECT JSON_ARRAY(a, b, c) FROM typed",
    // MySQL prints these values as the same text.
    "CREATE TABLE others (a TINYBLOB, b LONGBLOB, c BIT(5), j JSON)",
    "INSERT INTO others (a, b, c) VALUES ('a', REPEAT('x', 99), 5)",
    "UPDATE others SET j = JSON_ARRAY(a, b, c, 1.50)",
    "CREATE TABLE vacant (id INT)",
    "CREATE VIEW seen AS SELECT '🐬' a FROM lists",
  ]);
  await expectRoundTrip("definitions");
});

test.each([1, 2])(
  "schema verification with %d GiB names a table whose dumped definition MySQL rejects, and cleans up",
  async (gib) => {
    const text =
      "CREATE DATABASE s;\nUSE `s`;\n-- Table structure for table `odd`\nCREATE TABLE `odd` (e ENUM('a','?') DEFAULT 0xF09F90AC);\n";
    const streamDump = async function* (): AsyncGenerator<Buffer> {
      yield Buffer.from(text);
    };
    const scripts = [await compressSchemaScript({ holds: "structure" }, streamDump())];
    const scratchFolder = mkdtempSync(join(directory, "scratch-"));
    vi.stubEnv(POD_ENV.memory, String(gib * 2 ** 30));
    const dump = async () => ({ schemaScripts: scripts, lostDefiners: [] });
    const verification = dumpAndVerifySchema(dump, { mysqld, options: {}, scratchFolder, clients });
    await expect(verification).rejects.toThrow(
      /^the dump cannot be reloaded, because MySQL rejects its own definition of table s\.odd: ERROR 1067 /,
    );
    expect(readdirSync(scratchFolder)).toEqual([]);
  },
);

test("a failed dump stops the server that was being initialised for its verification", async () => {
  const scratchFolder = mkdtempSync(join(directory, "scratch-"));
  vi.stubEnv(POD_ENV.memory, String(2 * 2 ** 30));
  const dump = async () => {
    await vi.waitUntil(() => readdirSync(scratchFolder).length > 0);
    throw new Error("the store is full");
  };
  await expect(dumpAndVerifySchema(dump, { mysqld, options: {}, scratchFolder, clients })).rejects.toThrow(
    "the store is full",
  );
  expect(readdirSync(scratchFolder)).toEqual([]);
});
