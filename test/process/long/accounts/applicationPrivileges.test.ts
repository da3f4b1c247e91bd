/** Tests what the application account can do on a new cluster with default settings. */
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { LoopbackCluster, connectAsApplication } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { waitUntil } from "../../../kit/waits";
import { createWriterTable } from "../../writers";

let cluster: LoopbackCluster;
let app: Connection;

beforeAll(async () => {
  cluster = await LoopbackCluster.start({ net: 42, template: true, ...RELAXED_FAILOVER_TIMING });
  const primary = await cluster.waitForPrimary();
  await cluster.putIntent({ initialised: true });
  await createWriterTable(cluster);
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
    const made = `SELECT engine engine FROM information_schema.tables WHERE table_name = 't_${engine}'`;
    expect(await rows(made)).toEqual([{ engine: "InnoDB" }]);
    await app.query(`CREATE TABLE u_${engine} (id INT NOT NULL)`);
    await app.query(`ALTER TABLE u_${engine} ENGINE=${engine}`);
    expect(await rows(made.replace("t_", "u_"))).toEqual([{ engine: "InnoDB" }]);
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
