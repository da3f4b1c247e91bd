/** Tests a new cluster with default settings: what the application can do, and how accounts are stored. */
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { LoopbackCluster, connectAsApplication, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { crashPrimary, initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;
let app: Connection;

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 42 });
  const primary = await initialiseForWriters(cluster);
  app = await connectAsApplication(primary.host, 5_000);
  await app.query("CREATE TABLE visits (id INT PRIMARY KEY, seen INT DEFAULT 0)");
});
afterAll(async () => {
  app.destroy();
  await cluster.close();
});

const rows = async (sql: string): Promise<unknown> => (await app.query(sql))[0];

test("the application can create triggers, functions, procedures and events", async () => {
  await app.query("CREATE TRIGGER seen BEFORE INSERT ON visits FOR EACH ROW SET NEW.seen = NEW.id + 1");
  await app.query("CREATE FUNCTION twice(n INT) RETURNS INT RETURN 2 * n");
  await app.query("CREATE PROCEDURE visit(id INT) INSERT INTO visits (id) VALUES (twice(id))");
  await app.query("CREATE EVENT forget ON SCHEDULE EVERY 1 DAY DO DELETE FROM visits");
  await app.query("CALL visit(4)");
  expect(await rows("SELECT id, seen FROM visits")).toEqual([{ id: 8, seen: 9 }]);
});

test.each(["MyISAM", "MEMORY", "ARCHIVE", "BLACKHOLE", "CSV"])(
  "a table with ENGINE=%s is created as InnoDB, with a warning",
  async (engine) => {
    await app.query(`CREATE TABLE t_${engine} (id INT NOT NULL) ENGINE=${engine}`);
    expect(await rows("SHOW WARNINGS")).toContainEqual({
      Level: "Warning",
      Code: 1266,
      Message: `Using storage engine InnoDB for table 't_${engine}'`,
    });
    const selectEngine = `SELECT engine engine FROM information_schema.tables WHERE table_name = 't_${engine}'`;
    expect(await rows(selectEngine)).toEqual([{ engine: "InnoDB" }]);
    await app.query(`CREATE TABLE u_${engine} (id INT NOT NULL)`);
    await app.query(`ALTER TABLE u_${engine} ENGINE=${engine}`);
    expect(await rows(selectEngine.replace("t_", "u_"))).toEqual([{ engine: "InnoDB" }]);
  },
);

test("the application can create a temporary MEMORY table", async () => {
  await app.query("CREATE TEMPORARY TABLE basket (id INT) ENGINE=MEMORY");
  await app.query("INSERT INTO basket VALUES (1)");
  expect(await rows("SELECT id FROM basket")).toEqual([{ id: 1 }]);
});

test("the application's tables and routines are replicated", async () => {
  const count =
    "SELECT (SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = 'app' AND engine = 'InnoDB') tables, (SELECT COUNT(*) FROM information_schema.routines WHERE routine_schema = 'app') routines";
  for (const instance of cluster.instances)
    await waitUntil(
      instance.name,
      async () => JSON.stringify(await instance.sql(count)) === '[{"tables":12,"routines":2}]',
    );
});

const SCRYPT_ACCOUNTS = [
  "app:app",
  "root:root",
  "system:porpoise",
  "system:porpoise_link",
  "system:porpoise_repl",
];

test("every member stores account digests with scrypt", async () => {
  const read = (slow: string): string =>
    `SELECT name FROM porpoise.account WHERE name LIKE '%:%' AND digest ${slow} 'scrypt:%' ORDER BY name`;
  for (const instance of cluster.instances) {
    await waitUntil(
      "its accounts",
      async () => (await instance.sql(read("LIKE"))).length === SCRYPT_ACCOUNTS.length,
    );
    expect((await instance.sql(read("LIKE"))).map(({ name }) => name)).toEqual(SCRYPT_ACCOUNTS);
    expect(await instance.sql(read("NOT LIKE"))).toEqual([]);
  }
});

/** MD5() and SHA1() moved into a component in MySQL 9.6. */
const DIGESTS = [
  { md5: "0cc175b9c0f1b6a831c399e269772661", sha1: "86f7e437faa5a7fce15d1ddcb9eaeaea377667b8" },
];

async function asApplication(instance: LoopbackInstance, statement: string): Promise<unknown> {
  const client = await instance.connect();
  try {
    return (await client.query(statement))[0];
  } finally {
    client.destroy();
  }
}

test("MD5() and SHA1() work in queries and in views on every member", async () => {
  const primary = await cluster.waitForPrimary();
  expect(await asApplication(primary, "SELECT MD5('a') md5, SHA1('a') sha1")).toEqual(DIGESTS);
  await asApplication(primary, "CREATE VIEW digests AS SELECT MD5('a') md5, SHA1('a') sha1");
  for (const instance of cluster.instances)
    await waitUntil(`the view on ${instance.name}`, async () => {
      const rows = await instance.sql("SELECT md5, sha1 FROM app.digests");
      return JSON.stringify(rows) === JSON.stringify(DIGESTS);
    });
});

test("MD5() and SHA1() work on the new primary after a failover", async () => {
  app.destroy();
  const former = await cluster.waitForPrimary();
  const next = await crashPrimary(cluster, former);
  expect(next.name).not.toBe(former.name);
  expect(await asApplication(next, "SELECT md5, sha1 FROM digests")).toEqual(DIGESTS);
});
