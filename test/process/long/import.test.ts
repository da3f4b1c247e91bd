/**
 * Dumps recorded from the real tools with default options (test/dumps/record.ts) must load with the commands
 * in docs/dumps.md and reproduce the original rows and objects. The same applies to the cluster's own dumps.
 */
import { readdirSync } from "node:fs";
import { cp, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { bitsOf, contentsOf, type Contents } from "../../dumps/contents";
import { MYDUMPER, RECORDED } from "../../dumps/shop";
import { typed } from "../../dumps/terminal";
import { commandsOf } from "../../samples/page";
import { sumsAtRest } from "../checksums";
import { ACCOUNTS, Cluster, connectApp, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { waitUntil } from "../../../testkit/waits";

let cluster: Cluster;
let primary: Instance;
let directory: string;

beforeAll(async () => {
  const members = Number(process.env["MEMBERS"] ?? 3);
  cluster = await Cluster.start({ net: 43, template: true, members, ...PATIENT });
  primary = await cluster.settled();
  await cluster.putIntent({ initialised: true });
  await waitUntil("the application's account", async () => {
    (await connectApp(primary.host)).destroy();
    return true;
  });
  directory = await mkdtemp(join(tmpdir(), "import-"));
});
afterAll(async () => {
  await cluster.close();
  await rm(directory, { recursive: true });
});

/** Reads as the system account, because root and the application cannot see everything. */
async function contents(database: string, tellOf = contentsOf): Promise<Contents> {
  const { username: user, password } = ACCOUNTS.system;
  const socketPath = join(primary.directory, "run/mysqld.sock");
  const connection = await createConnection({ socketPath, user, password, database });
  try {
    return await tellOf(connection);
  } finally {
    connection.destroy();
  }
}

const follow = async (mark: string, dump: Buffer, file: string): Promise<void> => {
  await writeFile(join(directory, file), gzipSync(dump));
  await typed(cluster, directory, commandsOf(mark, "dumps.md"));
};

/** Returns the contents recorded from the original server. */
const said = async (server: string): Promise<Contents> =>
  JSON.parse(await readFile(join(RECORDED, server, "contents.json"), "utf8")) as Contents;

describe.each(readdirSync(RECORDED).filter((name) => name !== MYDUMPER))("importing a dump of %s", (name) => {
  const recorded = (file: string): Promise<Buffer> => readFile(join(RECORDED, name, file));

  test("loads one database as the application, without the routines and events that mysqldump omits", async () => {
    await primary.sql("DROP DATABASE app");
    await primary.sql("CREATE DATABASE app");
    await follow("app", await recorded("shop.sql"), "shop.sql.gz");
    expect(await contents("app")).toEqual({ ...(await said(name)), routines: [], events: [] });
  });

  test("loads all databases as root without changing the cluster's accounts", async () => {
    await primary.sql("DROP DATABASE IF EXISTS shop");
    const accounts = await primary.sql("SELECT * FROM mysql.user ORDER BY host, user");
    await follow("root", await recorded("all.sql"), "all.sql.gz");
    expect(await contents("shop")).toEqual(await said(name));
    expect(await primary.sql("SELECT * FROM mysql.user ORDER BY host, user")).toEqual(accounts);
  });
});

test("myloader imports a mydumper directory", async () => {
  await primary.sql("DROP DATABASE app");
  await primary.sql("CREATE DATABASE app");
  await cp(join(RECORDED, MYDUMPER, "dump"), join(directory, "dump"), { recursive: true });
  await typed(cluster, directory, commandsOf("mydumper", "dumps.md"));
  // myloader ends a statement at a semicolon at the end of a line, so mydumper adds a space after those in
  // stored programs.
  const loaded = JSON.stringify(await contents("app")).replaceAll("; \\n", ";\\n");
  expect(JSON.parse(loaded)).toEqual(await said(MYDUMPER));
});

describe("the documented dump and load commands", () => {
  test("preserve the application database, including exact FLOAT values", async () => {
    await primary.sql("CREATE TABLE app.`its measures` (id INT PRIMARY KEY, f FLOAT, g FLOAT AS (f * 2))");
    await primary.sql("INSERT INTO app.`its measures` (id, f) VALUES (1, 16777216), (2, 123456.789)");
    const before = await contents("app", bitsOf);
    await typed(cluster, directory, commandsOf("dump", "dumps.md"));
    await typed(cluster, directory, commandsOf("floats", "dumps.md"));
    await primary.sql("DROP DATABASE app");
    await primary.sql("CREATE DATABASE app");
    await typed(cluster, directory, commandsOf("app", "dumps.md"));
    expect(await contents("app", bitsOf)).toEqual(before);
  });

  test("preserve all databases", async () => {
    const before = await contents("shop");
    await typed(cluster, directory, commandsOf("dump all", "dumps.md"));
    await primary.sql("DROP DATABASE shop");
    await typed(cluster, directory, commandsOf("root", "dumps.md"));
    expect(await contents("shop")).toEqual(before);
  });
});

test("the replicas have the same imported data as the primary", async () => {
  const sums = await sumsAtRest(cluster.instances);
  expect(new Set(sums.map((each) => JSON.stringify(each))).size).toBe(1);
});
