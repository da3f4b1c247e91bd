/**
 * A failure at every step of a restore Job, on real mysqlds. The volume is never marked as restored too early,
 * and the retry completes every step. The controller's part: capabilities/backup/restores/interrupted.test.ts.
 */
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readdir, rename, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { OWN_TABLES } from "../../../api/mysql/ownData";
import type { RestoreConfig } from "../../../api/wire/backups";
import { FOREIGN_DATA, Mysqld, PASSING, type Program } from "../../../backup/copy/mysqld";
import { partialOf } from "../../../backup/copy/note";
import { restore } from "../../../backup/copy/restore";
import { targetOf } from "../../../backup/copy/target";
import { STEPS } from "../../../backup/databases/conclude";
import type { Ask } from "../../../backup/databases/primary";
import { beginRecord } from "../../../backup/databases/record";
import { setApart } from "../../../backup/databases/setApart";
import { openStore } from "../../../backup/store/open";
import type { Store } from "../../../backup/store/store";
import { mysqldScript } from "../../../testkit/process/backupJob";
import { mysqlPackage } from "../../../testkit/process/mysqlPackage";
import { archiveLogs, PastServer, removeAll, shelve } from "../pastServer";

const CLUSTER = "5e0c1f7a-0000-4000-8000-000000000001";

let directory = "";
let program: Program;
let store: Store;
let source: PastServer;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "porpoise-steps-"));
  program = { command: [mysqldScript(directory, mysqlPackage())], signal: new AbortController().signal };
  store = await openStore({ kind: "directory", path: join(directory, "store") });
  source = await new PastServer(program, join(directory, "source"), PASSING).start();
  await source.sql(
    "CREATE DATABASE app",
    "CREATE TABLE app.t (id INT PRIMARY KEY)",
    "CREATE USER joe IDENTIFIED BY 'swordfish'",
    ...OWN_TABLES,
  );
  const held = await source.executed();
  await source.stop();
  await shelve({ store, clusterId: CLUSTER }, source.datadir, held);
  await source.start();
  await source.sql("INSERT INTO app.t VALUES (1)", "INSERT INTO app.t VALUES (2)");
  await archiveLogs({ store, clusterId: CLUSTER }, source, held, 1);
  await source.stop();
});
afterAll(async () => {
  await source?.kill();
  await removeAll(directory);
});

test.each([
  ["a new cluster's volume", false],
  ["the staging directory of an in-place restore", true],
])("fills %s completely after a failure at every step", async (_, beside) => {
  const data = await mkdtemp(join(directory, "volume-"));
  const config = {
    data,
    beside,
    path: CLUSTER,
    to: { latest: true },
    mysqld: program.command,
  } as RestoreConfig;
  const target = targetOf(config);
  const failed = new Set<string>();
  const failOnce = (step: string): void => {
    if (failed.has(step)) return;
    failed.add(step);
    throw new Error(`injected at ${step}`);
  };
  const around = {
    signal: program.signal,
    progress: { phase: failOnce, add: () => failOnce("unpacking"), at: () => failOnce("applying") },
    store: {
      list: (prefix: string) => (failOnce(`list ${prefix}`), store.list(prefix)),
      get: async (key: string) => (failOnce(`get ${key}`), store.get(key)),
    } as Store,
  };
  for (let attempt = 0; ; attempt += 1) {
    const outcome = await restore(config, around).catch((error: Error) => error);
    if (!(outcome instanceof Error)) break;
    expect(outcome.message).toContain("injected");
    expect(attempt).toBeLessThan(failed.size);
    expect([existsSync(target.note), existsSync(target.datadir)], outcome.message).toEqual([false, false]);
    // A Job that is killed does not clean up.
    await mkdir(partialOf(target), { recursive: true });
    await writeFile(join(partialOf(target), "leftover"), "");
  }
  expect([...failed]).toEqual(
    expect.arrayContaining(["fetching", "unpacking", "replaying", "applying", "checking"]),
  );
  expect(await readdir(target.datadir)).not.toContain("leftover");

  // The last two steps rename the data directory and then the marker file.
  for (const isDataRenamed of [false, true]) {
    await rename(target.note, `${target.note}.tmp`);
    if (!isDataRenamed) await rename(target.datadir, partialOf(target));
    expect((await restore(config, around)).accounts).toContain("joe@%");
  }
  expect(existsSync(target.note)).toBe(true);
  const server = await Mysqld.start(program, target.datadir, FOREIGN_DATA);
  expect(await server.query("SELECT id FROM app.t").finally(() => server.kill())).toEqual([
    { id: 1 },
    { id: 2 },
  ]);
});

describe("swapping single databases", () => {
  const ID = "aaaaaaaa";
  const RESTORED = 1;
  const FORMER = 2;
  let server: Mysqld;

  beforeAll(async () => {
    server = await Mysqld.start(program, source.datadir, { ...PASSING, innodb_flush_log_at_trx_commit: "0" });
  });
  afterAll(() => server.kill());

  /** Every object of the database yields `version`. */
  async function create(version: number): Promise<void> {
    for (const statement of [
      "DROP DATABASE IF EXISTS shop",
      "CREATE DATABASE shop",
      `CREATE TABLE shop.t (id INT PRIMARY KEY) SELECT ${version} id`,
      `CREATE TRIGGER shop.g BEFORE INSERT ON shop.t FOR EACH ROW SET @version = ${version}`,
      `CREATE FUNCTION shop.f() RETURNS INT DETERMINISTIC RETURN ${version}`,
      `CREATE VIEW shop.v AS SELECT ${version} id`,
      "GRANT EXECUTE ON FUNCTION shop.f TO joe",
    ])
      await server.query(statement);
  }

  async function load(): Promise<void> {
    await create(RESTORED);
    const record = await server.inOneSession((ask) => setApart(ask, ID, ["shop"]));
    await create(FORMER);
    await server.inOneSession((ask) => beginRecord(ask, ID, record));
  }

  const STATE = `SELECT (SELECT id FROM shop.t) t, (SELECT id FROM shop.v) v, shop.f() f,
    (SELECT RIGHT(action_statement, 1) + 0 FROM information_schema.triggers WHERE trigger_schema = 'shop') g,
    (SELECT COUNT(*) FROM mysql.procs_priv WHERE user = 'joe') grants,
    (SELECT COUNT(*) FROM information_schema.tables WHERE CONCAT(table_schema, table_name) LIKE '%${ID}%') leftovers`;

  async function expectVersion(version: number, label: string): Promise<void> {
    await expect(server.query(STATE), label).resolves.toEqual([
      { t: version, v: version, f: version, g: version, grants: 1, leftovers: 0 },
    ]);
  }

  /** Runs a step as one Job does. The statements that `fails` selects are interrupted, as by KILL QUERY. */
  const run = (step: keyof typeof STEPS, fails: (statement: string) => boolean = () => false) =>
    server.inOneSession((ask) => {
      const failing: Ask = async (statement) => {
        if (fails(statement)) throw Object.assign(new Error("injected"), { errno: 1317, sqlState: "70100" });
        return ask(statement);
      };
      return STEPS[step](failing, ID);
    });

  test.each([
    [["take", "accept"], RESTORED],
    [["take", "revert"], FORMER],
    [["giveUp"], FORMER],
  ] as const)("%j completes whichever statement fails", async (steps, version) => {
    for (let failAt = 1; ; failAt += 1) {
      await load();
      let changes = 0;
      const fails = (statement: string): boolean =>
        !/^(SELECT|SHOW|SET|USE|UNLOCK)/.test(statement) && ++changes === failAt;
      for (const step of steps) expect(await run(step, fails).catch(() => run(step))).toEqual([]);
      await expectVersion(version, `failure at change ${failAt}`);
      if (changes < failAt) return;
    }
  });

  test("keeps privileges on routines when an interrupted swap is abandoned", async () => {
    await load();
    await expect(run("take", (statement) => statement.startsWith("RENAME"))).rejects.toThrow("injected");
    await run("giveUp");
    await expectVersion(FORMER, "after giving up");
  });
});
