/**
 * Dumps recorded from the real tools with default options (test/dumps/record.ts) must load with the commands
 * in docs/dumps.md and reproduce the original rows and objects. The same applies to the cluster's own dumps.
 */
import { readdirSync } from "node:fs";
import { cp, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  readContentsWithChecksums,
  readDatabaseContents,
  type DatabaseContents,
} from "../../../kit/dumps/contents";
import { MYDUMPER_RECORDING_NAME, RECORDED_DUMPS_DIRECTORY } from "../../../kit/dumps/shop";
import { runDocumentedDumpCommands } from "../../../kit/dumps/terminal";
import { readDocCommands } from "../../../samples/docCommands";
import { readStableChecksums } from "../../../kit/process/checksums";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import { openConnection } from "../../../kit/process/query";
import { getAgentLogin } from "../../../kit/process/podSetup";
import { waitForApplicationAccount } from "../../../kit/loopback/sessions";

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let directory: string;

beforeAll(async () => {
  const members = Number(process.env["MEMBERS"] ?? 3);
  cluster = await startRelaxedCluster({ subnet: 43, members });
  primary = await initialiseCluster(cluster);
  await waitForApplicationAccount(primary);
  directory = await mkdtemp(join(tmpdir(), "import-"));
});
afterAll(async () => {
  await cluster.close();
  await rm(directory, { recursive: true });
});

/** Reads as the system account, because root and the application cannot see everything. */
async function contents(database: string, readContents = readDatabaseContents): Promise<DatabaseContents> {
  const connection = await openConnection({ ...getAgentLogin(primary.directory), database });
  return readContents(connection).finally(() => connection.destroy());
}

const importDump = async (mark: string, dump: Buffer, file: string): Promise<void> => {
  await writeFile(join(directory, file), gzipSync(dump));
  await runDocumentedDumpCommands(cluster, directory, readDocCommands(mark, "dumps.md"));
};

/** Returns the contents recorded from the original server. */
const readRecordedContents = async (server: string): Promise<DatabaseContents> =>
  JSON.parse(
    await readFile(join(RECORDED_DUMPS_DIRECTORY, server, "contents.json"), "utf8"),
  ) as DatabaseContents;

describe.each(readdirSync(RECORDED_DUMPS_DIRECTORY).filter((name) => name !== MYDUMPER_RECORDING_NAME))(
  "importing a dump of %s",
  (name) => {
    const recorded = (file: string): Promise<Buffer> => readFile(join(RECORDED_DUMPS_DIRECTORY, name, file));

    test("loads one database as the application, without the routines and events that mysqldump omits", async () => {
      await primary.sql("DROP DATABASE app");
      await primary.sql("CREATE DATABASE app");
      await importDump("app", await recorded("shop.sql"), "shop.sql.gz");
      expect(await contents("app")).toEqual({
        ...(await readRecordedContents(name)),
        routines: [],
        events: [],
      });
    });

    test("loads all databases as root without changing the cluster's accounts", async () => {
      await primary.sql("DROP DATABASE IF EXISTS shop");
      const accounts = await primary.sql("SELECT * FROM mysql.user ORDER BY host, user");
      await importDump("root", await recorded("all.sql"), "all.sql.gz");
      expect(await contents("shop")).toEqual(await readRecordedContents(name));
      expect(await primary.sql("SELECT * FROM mysql.user ORDER BY host, user")).toEqual(accounts);
    });
  },
);

test("myloader imports a mydumper directory", async () => {
  await primary.sql("DROP DATABASE app");
  await primary.sql("CREATE DATABASE app");
  await cp(join(RECORDED_DUMPS_DIRECTORY, MYDUMPER_RECORDING_NAME, "dump"), join(directory, "dump"), {
    recursive: true,
  });
  await runDocumentedDumpCommands(cluster, directory, readDocCommands("mydumper", "dumps.md"));
  // myloader ends a statement at a semicolon at the end of a line, so mydumper adds a space after those in
  // stored programs.
  const loaded = JSON.stringify(await contents("app")).replaceAll("; \\n", ";\\n");
  expect(JSON.parse(loaded)).toEqual(await readRecordedContents(MYDUMPER_RECORDING_NAME));
});

describe("the documented dump and load commands", () => {
  test("preserve the application database, including exact FLOAT values", async () => {
    await primary.sql("CREATE TABLE app.`its measures` (id INT PRIMARY KEY, f FLOAT, g FLOAT AS (f * 2))");
    await primary.sql("INSERT INTO app.`its measures` (id, f) VALUES (1, 16777216), (2, 123456.789)");
    const before = await contents("app", readContentsWithChecksums);
    await runDocumentedDumpCommands(cluster, directory, readDocCommands("dump", "dumps.md"));
    await runDocumentedDumpCommands(cluster, directory, readDocCommands("floats", "dumps.md"));
    await primary.sql("DROP DATABASE app");
    await primary.sql("CREATE DATABASE app");
    await runDocumentedDumpCommands(cluster, directory, readDocCommands("app", "dumps.md"));
    expect(await contents("app", readContentsWithChecksums)).toEqual(before);
  });

  test("preserve all databases", async () => {
    const before = await contents("shop");
    await runDocumentedDumpCommands(cluster, directory, readDocCommands("dump all", "dumps.md"));
    await primary.sql("DROP DATABASE shop");
    await runDocumentedDumpCommands(cluster, directory, readDocCommands("root", "dumps.md"));
    expect(await contents("shop")).toEqual(before);
  });
});

test("the replicas have the same imported data as the primary", async () => {
  const sums = await readStableChecksums(cluster.instances);
  expect(new Set(sums.map((each) => JSON.stringify(each))).size).toBe(1);
});
