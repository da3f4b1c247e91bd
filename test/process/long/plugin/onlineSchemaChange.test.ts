/** Runs the recipe of docs/schema-changes.md with the toolbox's configuration and Debian's Percona Toolkit. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { MySQLUser } from "../../../../api/kinds/mysqluser";
import {
  TOOLBOX_CREDENTIALS_PATH,
  TOOLBOX_HOME,
  TOOLBOX_SETUP_SCRIPT,
} from "../../../../cli/plugin/toolbox/setup";
import { resolveMysqlClientCommands } from "../../../kit/dumps/clients";
import { DEBIAN_LIBRARY_DIRECTORY, DebianPackageSet } from "../../../kit/debian";
import { LoopbackAccountsController } from "../../../kit/process/accountsController";
import { LoopbackCluster, LOOPBACK_PORTS, type LoopbackInstance } from "../../../kit/process/cluster";
import { connectAsApplication } from "../../../kit/process/instance";
import { waitUntil } from "../../../kit/waits";
import { readDocCodeBlocks } from "../../../samples/docCommands";
import { createWriterTable } from "../../../kit/clients/loopbackWriters";
import { findReplica, startRelaxedCluster } from "../../../kit/loopback/steps";

const TOOLKIT = new DebianPackageSet("percona-toolkit", ["percona-toolkit"]);
/** The tool copies a table of up to 4,000 estimated rows in one statement. */
const ROWS = 10_000;
const LIMIT_MS = 60_000;

const findCodeBlock = (part: string): string =>
  readDocCodeBlocks("schema-changes.md").find((block) => block.text.includes(part))!.text;

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let accounts: LoopbackAccountsController;
let schemaChange: ChildProcess | undefined;

beforeAll(async () => {
  await TOOLKIT.install();
  cluster = await startRelaxedCluster({ subnet: 163 });
  primary = await cluster.waitForPrimary({ limitMs: 300_000 });
  await createWriterTable(cluster);
  accounts = new LoopbackAccountsController(cluster);
  const manifest = findCodeBlock("kind: MySQLUser").replace(/^.*# only for gh-ost$/m, "");
  const { metadata, spec } = load(manifest) as MySQLUser;
  accounts.applyUser(metadata.name, spec);
  await accounts.waitUntilReady("MySQLUser", metadata.name);
  await primary.sql("CREATE TABLE app.orders (id SERIAL PRIMARY KEY, total INT NOT NULL)");
  await primary.sql(`INSERT INTO app.orders (total) VALUES ${Array(ROWS).fill("(1)").join()}`);
  await primary.sql("ANALYZE TABLE app.orders");
}, 600_000);
afterAll(async () => {
  if (schemaChange?.pid !== undefined && schemaChange.exitCode === null)
    process.kill(-schemaChange.pid, "SIGKILL");
  await accounts?.close();
  await cluster?.close();
});

function listPerlLibraries(): string[] {
  const versioned = [
    "usr/share/perl",
    `${DEBIAN_LIBRARY_DIRECTORY}/perl`,
    `${DEBIAN_LIBRARY_DIRECTORY}/perl5`,
  ];
  return versioned
    .map((path) => TOOLKIT.resolvePath(path))
    .flatMap((path) => readdirSync(path).map((version) => join(path, version)));
}

async function startInToolbox(script: string): Promise<ChildProcess> {
  const [bin, login, home] = ["bin", "login", "home"].map((name) => join(cluster.directory, "tools", name));
  for (const folder of [bin, login, home]) mkdirSync(folder, { recursive: true });
  for (const [key, value] of Object.entries(accounts.readSecret("schema-change-mysql")!))
    writeFileSync(join(login, key), value);
  // Without apt-get on the PATH, the toolbox's script installs nothing.
  for (const tool of ["basename", "cat", "grep", "id", "sed", "touch"])
    symlinkSync(`/usr/bin/${tool}`, join(bin, tool));
  const programs = {
    mysql: (await resolveMysqlClientCommands()).mysql,
    "pt-online-schema-change": [
      ...TOOLKIT.buildCommand("usr/bin/perl"),
      TOOLKIT.resolvePath("usr/bin/pt-online-schema-change"),
    ],
  };
  for (const [name, command] of Object.entries(programs))
    writeFileSync(join(bin, name), `#!/bin/sh\nexec ${command.join(" ")} "$@"\n`, { mode: 0o755 });
  const setup = TOOLBOX_SETUP_SCRIPT.replaceAll(TOOLBOX_HOME, home)
    .replaceAll(TOOLBOX_CREDENTIALS_PATH, login)
    .replace("/usr/bin/pt-", TOOLKIT.resolvePath("usr/bin/pt-"));
  const env = {
    PATH: bin,
    HOME: home,
    PRIMARY: primary.host,
    INSTANCES: cluster.instances.map(({ host }) => host).join(" "),
    MYSQL_TCP_PORT: String(LOOPBACK_PORTS.mysql),
    PERL5LIB: listPerlLibraries().join(":"),
    MARIADB_PLUGIN_DIR: TOOLKIT.resolvePath(`${DEBIAN_LIBRARY_DIRECTORY}/libmariadb3/plugin`),
  };
  return spawn("/bin/sh", ["-c", `exec 2>&1\n${setup}\n${script}`], { env, detached: true });
}

test("the documented recipe pauses while a replica lags, and then changes the table on every member", async () => {
  const replica = findReplica(cluster, primary);
  const countCopiedRows = async (instance: LoopbackInstance) =>
    Number((await instance.sql("SELECT COUNT(*) n FROM app._orders_new"))[0]["n"]);
  // An open transaction delays the triggers, and so the copy, until the replica lags.
  const [transaction, blocker] = await Promise.all(
    [primary, replica].map(({ host }) => connectAsApplication(host, LIMIT_MS)),
  );
  await transaction.query("BEGIN");
  await transaction.query("SELECT 1 FROM app.orders LIMIT 1");
  let output = "";
  schemaChange = await startInToolbox(findCodeBlock("--recursion-method"));
  schemaChange.stdout?.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const closed = once(schemaChange, "close");
  const waitForOutput = async (pattern: RegExp): Promise<void> => {
    await waitUntil(
      String(pattern),
      () => pattern.test(output) || schemaChange?.exitCode !== null,
      LIMIT_MS,
    ).catch(() => undefined);
    expect(output).toMatch(pattern);
  };
  await waitForOutput(/Creating triggers/);
  await blocker.query("LOCK TABLES app.ids READ");
  await primary.sql("INSERT INTO app.ids VALUES ('blocks the applier')");
  await waitUntil(
    "the replica to lag",
    async () => Number((await replica.sql("SHOW REPLICA STATUS"))[0]["Seconds_Behind_Source"]) > 3,
    LIMIT_MS,
  );
  await transaction.end();

  await waitForOutput(new RegExp(`Replica lag is \\d+ seconds on .*${replica.host}`));
  const copied = await countCopiedRows(primary);
  expect(copied).toBeLessThan(ROWS);
  // A stale replica closes the tool's connection once.
  await waitUntil(
    "the replica to be stale",
    async () => (await replica.status()).staleReaders === "moved",
    LIMIT_MS,
  );
  output = "";
  await waitForOutput(/Replica lag is[^]*Replica lag is/);
  expect(await countCopiedRows(primary)).toBe(copied);
  await primary.sql(`UPDATE app.orders SET total = 2 WHERE id IN (1, ${ROWS})`);

  await blocker.end();
  await waitForOutput(/Successfully altered/);
  expect(await closed).toEqual([0, null]);
  for (const instance of cluster.instances) {
    const listTables = async () => (await instance.sql("SHOW TABLES FROM app")).flatMap(Object.values);
    await expect.poll(listTables, { timeout: LIMIT_MS, interval: 500 }).toEqual(["ids", "orders"]);
    expect(JSON.stringify(await instance.sql("SHOW CREATE TABLE app.orders"))).toMatch(
      /`total` bigint.*KEY `total`/,
    );
    expect(Number((await instance.sql("SELECT SUM(total) n FROM app.orders"))[0]["n"])).toBe(ROWS + 2);
  }
}, 300_000);
