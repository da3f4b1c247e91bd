/**
 * Skips mistakes in a real server's history, with one table per case, and runs the SQL recipes of
 * docs/table-recovery.md.
 */
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { formatGtidSet, subtractGtidSet } from "../../../../api/mysql/gtid";
import type { PartialRestoreConfig } from "../../../../api/wire/restore";
import { restorePhysicalBackup } from "../../../../workloads/restore/physical";
import { openBackupStore } from "../../../../workloads/store/open";
import { buildTestMysqldConfig, prepareRestoreJobConfig } from "../../../kit/backup/backupJob";
import {
  archiveNewTransactions,
  BinlogHistoryServer,
  removeDirectoryTree,
  storeDatadirAsBackup,
} from "../../../kit/backup/historyServer";
import { IS_TESTING_SHIPPED_SERIES, prepareMysqlPackage } from "../../../kit/process/mysqlPackage";
import { readDocCodeBlocks } from "../../../samples/docCommands";

const CLUSTER = "5e0c1f7a-0000-4000-8000-000000000001";
const [SAME_ROW, OTHER_COLUMNS] = ["writes a row of app.@ that", "writes to app.@ with the columns"];
const ZERO = "UPDATE @ SET price = 0 WHERE id = 1";
const [SAME, OTHER] = ["UPDATE @ SET stock = 4 WHERE id = 1", "UPDATE @ SET stock = 4 WHERE id = 2"];
const COMPACT =
  "SET binlog_row_image = MINIMAL, binlog_row_value_options = PARTIAL_JSON, binlog_transaction_compression = ON";
const TEXT_KEY =
  "ALTER TABLE @ DROP PRIMARY KEY, ADD KEY ((price + 1)), ADD v INT AS (id + 1) FIRST, ADD code VARCHAR(300) NOT NULL DEFAULT 'é', ADD UNIQUE (code, id)";
const EDIT_JSON = "UPDATE @ SET doc = JSON_SET(doc, '$[0]', 2) WHERE id =";

/** In the SQL and the finding, @ stands for the case's table. */
const CASES: Readonly<
  Record<string, readonly [before: string, mistake: string, later: string, finding?: string]>
> = {
  same_row: ["", ZERO, SAME, SAME_ROW],
  other_row: [SAME, ZERO, `${OTHER}; INSERT INTO @ (id) VALUES (3)`],
  dropped_column: [
    "ALTER TABLE @ DROP doc",
    "ALTER TABLE @ DROP price",
    "INSERT INTO @ VALUES (3, 200)",
    OTHER_COLUMNS,
  ],
  copied_columns: [
    "ALTER TABLE @ DROP doc, RENAME TO template",
    "ALTER TABLE template DROP price",
    "CREATE TABLE @ LIKE template; INSERT INTO @ VALUES (3, 200)",
    OTHER_COLUMNS,
  ],
  idle_after_drop: ["", "ALTER TABLE @ DROP price", ""],
  added_index: ["", "ALTER TABLE @ ADD INDEX (price, stock)", SAME],
  truncated: ["", "TRUNCATE @", "INSERT INTO @ (id) VALUES (3)"],
  recreated: [
    "",
    "DROP TABLE @",
    "CREATE TABLE IF NOT EXISTS @ (id INT PRIMARY KEY, stock INT); INSERT INTO @ VALUES (3, 3)",
    OTHER_COLUMNS,
  ],
  compact_same: [COMPACT, `${EDIT_JSON} 1`, SAME, SAME_ROW],
  compact_other: [COMPACT, ZERO, `${EDIT_JSON} 2`],
  text_key_same: [TEXT_KEY, ZERO, `${COMPACT}; ${SAME}`, SAME_ROW],
  text_key_other: [TEXT_KEY, ZERO, `${COMPACT}; UPDATE @ SET id = 7 WHERE id = 2`],
  shifted_same: ["", ZERO, `ALTER TABLE @ ADD extra INT DEFAULT 9 FIRST; ${SAME}`, SAME_ROW],
  shifted_other: ["", ZERO, `ALTER TABLE @ ADD extra INT DEFAULT 1 FIRST; ${OTHER}`],
  renamed: [
    "RENAME TABLE @ TO former",
    "UPDATE former SET price = 0",
    `RENAME TABLE former TO @; ${SAME}`,
    SAME_ROW,
  ],
  emptied: ["", ZERO, "TRUNCATE @; INSERT INTO @ (id) VALUES (1)"],
  prepared: ["", ZERO, `XA START 'x'; ${SAME}; XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x'`, SAME_ROW],
  keyless: ["ALTER TABLE @ DROP PRIMARY KEY", ZERO, OTHER, "app.@ (it has no usable key)"],
  widened: ["", ZERO, `ALTER TABLE @ MODIFY id BIGINT; ${SAME}`, "app.@ (its key was altered)"],
  as_statement: [
    "SET binlog_format = STATEMENT",
    ZERO,
    `SET binlog_format = ROW; ${SAME}`,
    "app.@ (a change was logged",
  ],
  swapped: [
    "",
    ZERO,
    "CREATE TABLE ghost SELECT * FROM @; RENAME TABLE @ TO retired, ghost TO @",
    "app.@ (another table",
  ],
  child: [
    "CREATE TABLE parent (id INT PRIMARY KEY); INSERT INTO parent VALUES (10), (20); ALTER TABLE @ ADD FOREIGN KEY (price) REFERENCES parent (id) ON DELETE SET NULL",
    "DELETE FROM parent WHERE id = 10",
    SAME,
    IS_TESTING_SHIPPED_SERIES ? SAME_ROW : "app.@ (the server did not log a cascade)",
  ],
};
const INDEPENDENT = Object.keys(CASES).filter((name) => CASES[name]?.[3] === undefined);

let directory = "";
let source: BinlogHistoryServer;
const gtids = new Map<string, { readonly mistake: string; readonly later: string }>();
let reusedIdsGtid = "";

const getStore = () => ({ kind: "directory", path: join(directory, "store") }) as const;
const run = (sql: string) => source.sql(...sql.split(";").filter((one) => one.trim() !== ""));

async function commit(sql: string, table = ""): Promise<string> {
  const before = await source.executedGtids();
  await run(sql.replaceAll("@", table));
  return formatGtidSet(subtractGtidSet(await source.executedGtids(), before));
}

const readRows = async (sql: string, server = source): Promise<string> =>
  (await server.sql(sql)).map((row) => Object.values(row).join(":")).join(" ");

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "porpoise-skip-"));
  const location = { store: await openBackupStore(getStore()), clusterId: CLUSTER };
  source = await new BinlogHistoryServer(
    buildTestMysqldConfig(directory),
    join(directory, "source"),
    {},
  ).start();
  await run("CREATE DATABASE app");
  for (const name of [...Object.keys(CASES), "reused"])
    await run(`CREATE TABLE app.${name} (id INT PRIMARY KEY, price INT, stock INT, doc JSON);
      INSERT INTO app.${name} VALUES (1, 10, 5, JSON_ARRAY(1, REPEAT('x', 9000))), (2, 20, 5, JSON_ARRAY(1, REPEAT('y', 99)))`);
  const executed = await source.executedGtids();
  await source.stop();
  await storeDatadirAsBackup(location, source.datadir, executed);
  await source.start();
  await run("USE app");
  for (const [name, [before, mistake, later]] of Object.entries(CASES)) {
    await commit(before, name);
    gtids.set(name, { mistake: await commit(mistake, name), later: await commit(later, name) });
    await run(COMPACT.replace(/= \w+/g, "= DEFAULT"));
  }
  reusedIdsGtid = await commit("TRUNCATE reused");
  await run("INSERT INTO reused (id) VALUES (1)");
  await archiveNewTransactions(location, source, executed, 7);
}, 300_000);

afterAll(async () => {
  await source?.kill();
  await removeDirectoryTree(directory);
});

/** Skips every case's mistake, and returns the warnings. */
async function restore(request: Partial<PartialRestoreConfig>): Promise<string> {
  const data = join(directory, "volume");
  await removeDirectoryTree(data);
  const skipGtids = [...gtids.values()].map(({ mistake }) => mistake).join();
  const config = prepareRestoreJobConfig(
    { directory, mysqlPackage: prepareMysqlPackage() },
    { store: getStore(), path: CLUSTER, data, to: { latest: true }, skipGtids, ...request },
  );
  const warnings: string[] = [];
  const progress = {
    startPhase() {},
    addBytes() {},
    setBytes() {},
    warn: (one: string) => void warnings.push(one),
  };
  const store = await openBackupStore(getStore());
  await restorePhysicalBackup(config, { store, progress, signal: new AbortController().signal });
  return warnings.join("\n");
}

test("a later write to a skipped row stops the restore with the table and both GTIDs", async () => {
  const { mistake, later } = gtids.get("same_row")!;
  await expect(restore({})).rejects.toThrow(
    `${later} writes a row of app.same_row that skipped transaction ${mistake} changed`,
  );
});

test("with the waiver, the restore names exactly the conflicting and unchecked tables", async () => {
  const warnings = await restore({ acceptSkipConflicts: true });
  for (const [name, [, , , finding]] of Object.entries(CASES))
    if (finding === undefined) expect.soft(warnings).not.toContain(`app.${name} `);
    else expect.soft(warnings).toContain(finding.replace("@", name));
});

test("independent writes are replayed, and conflicts outside the restored tables are ignored", async () => {
  expect(
    await restore({ selection: { tables: INDEPENDENT.map((name) => ({ database: "app", name })) } }),
  ).not.toContain("skipped");
  const server = new BinlogHistoryServer(
    buildTestMysqldConfig(directory),
    join(directory, "volume/mysql"),
    {},
  );
  onTestFinished(() => server.kill());
  await server.start();
  const rows: Record<string, string> = {};
  for (const name of INDEPENDENT)
    rows[name] = await readRows(`SELECT id, price, stock FROM app.${name} ORDER BY id`, server);
  expect(rows).toEqual({
    other_row: "1:10:4 2:20:4 3::",
    idle_after_drop: "1:10:5 2:20:5",
    added_index: "1:10:4 2:20:5",
    truncated: "1:10:5 2:20:5 3::",
    compact_other: "1:10:5 2:20:5",
    text_key_other: "1:10:5 7:20:5",
    shifted_other: "1:10:5 2:20:4",
    emptied: "1::",
  });
});

test("a key that was reused after a skipped TRUNCATE stops the restore without showing its value", async () => {
  await expect(restore({ skipGtids: reusedIdsGtid })).rejects.toThrow(
    /transaction '[\w-]+:\d+'.* app.reused; Duplicate entry for key/,
  );
});

const RECIPES = readDocCodeBlocks("table-recovery.md").filter(({ language }) => language === "sql");
const findRecipe = (part: string): string => RECIPES.find(({ text }) => text.includes(part))?.text ?? "";

/** Stands in for a restore with `into`, whose copies also have no foreign keys. */
async function saveCopies(...tables: readonly string[]): Promise<void> {
  await run("CREATE DATABASE IF NOT EXISTS app_recovered");
  for (const name of tables)
    await run(
      `CREATE TABLE app_recovered.${name} LIKE ${name}; INSERT INTO app_recovered.${name} TABLE ${name}`,
    );
}

test("the manual's recipe for an UPDATE keeps later changes", async () => {
  await run(
    "CREATE TABLE products (id INT PRIMARY KEY, price INT, stock INT); INSERT INTO products VALUES (1, 10, 5), (2, 20, 5)",
  );
  await saveCopies("products");
  await run(
    "UPDATE products SET price = 0; UPDATE products SET stock = 4 WHERE id = 1; UPDATE products SET price = 25 WHERE id = 2",
  );
  await run(findRecipe("app.products"));
  expect(await readRows("TABLE products")).toBe("1:10:4 2:25:5");
});

test("the manual's recipe for a cascade returns children and links, but no row that was deleted on purpose", async () => {
  await run(`CREATE TABLE customers (id INT PRIMARY KEY); INSERT INTO customers VALUES (1), (2)`);
  const children = [
    ["orders", "customer", "customers", "CASCADE"],
    ["items", "order_id", "orders", "CASCADE"],
    ["tickets", "customer", "customers", "SET NULL"],
  ];
  for (const [name, column, parent, rule] of children)
    await run(`CREATE TABLE ${name} (id INT PRIMARY KEY, ${column} INT, FOREIGN KEY (${column}) REFERENCES ${parent} (id) ON DELETE ${rule});
      INSERT INTO ${name} VALUES (1, 1), (2, 2), (3, 2)`);
  await saveCopies("customers", "orders", "items", "tickets");
  await run("DELETE FROM customers WHERE id = 1; DELETE FROM orders WHERE id = 3");
  const listed = await readRows(findRecipe("referential_constraints"));
  for (const [name, , parent] of children) expect(listed).toContain(`${parent}:app.${name}`);
  await run(findRecipe("app.customers"));
  expect(await readRows("TABLE orders ORDER BY id")).toBe("1:1 2:2");
  for (const name of ["items", "tickets"])
    expect(await readRows(`TABLE ${name} ORDER BY id`)).toBe("1:1 2:2 3:2");
});

test.each(["", "PARTITION BY HASH (id) PARTITIONS 2"])(
  "the manual's recipe for a TRUNCATE keeps old and new rows with the same ID (%s)",
  async (partitions) => {
    await run(`DROP TABLE IF EXISTS visits, app_recovered.visits;
    CREATE TABLE visits (id INT AUTO_INCREMENT PRIMARY KEY, page CHAR(1)) ${partitions}; INSERT INTO visits (page) VALUES ('a'), ('b')`);
    await saveCopies("visits");
    await run("TRUNCATE visits; INSERT INTO visits (page) VALUES ('c'), ('d'), ('e')");
    await run(findRecipe("app.visits"));
    await run("INSERT INTO visits (page) VALUES ('f')");
    expect(await readRows("TABLE visits ORDER BY id")).toBe("1:a 2:b 3:c 4:d 5:e 6:f");
  },
);
