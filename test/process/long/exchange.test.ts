/**
 * Tests swapping databases with all their objects. The swap must complete wherever its connection is killed,
 * and must wait for sessions that use the tables.
 */
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { asideName, type Aside } from "../../../api/wire/setAside";
import { discard, exchange } from "../../../backup/databases/exchange";
import type { Ask } from "../../../backup/databases/primary";
import { beginRecord, type BroughtDatabases } from "../../../backup/databases/record";
import { setApart } from "../../../backup/databases/setApart";
import type { Row } from "../../../backup/copy/mysqld";
import { contentsOf, type Contents } from "../../dumps/contents";
import { mysql, Server } from "../../dumps/servers";
import { SHOP } from "../../dumps/shop";

const ID = "aaaaaaaa";
const NAMES = ["shop", "stock"];

let server: Server;
let record: BroughtDatabases;
/** The contents of the restored databases and of the databases that they replace. */
let restored: readonly Contents[] = [];
let former: readonly Contents[] = [];

const askOn =
  (connection: Connection): Ask =>
  async (statement) => {
    const [rows] = await connection.query(statement);
    return Array.isArray(rows) ? (rows as Row[]) : [];
  };

/** Uses a separate session, as each Job does. */
async function inSession<T>(work: (ask: Ask, connection: Connection) => Promise<T>): Promise<T> {
  const connection = await server.connect();
  return work(askOn(connection), connection).finally(() => connection.destroy());
}

const run = (...statements: readonly string[]): Promise<void> =>
  inSession(async (ask) => {
    for (const statement of statements) await ask(statement);
  });

const look = (): Promise<Contents[]> =>
  Promise.all(
    NAMES.map((name) =>
      inSession(async (ask, connection) => {
        await ask(`USE ${name}`);
        return contentsOf(connection);
      }),
    ),
  );

/** Creates databases with nested views, triggers, events and a cross-database foreign key. */
async function makeDatabases(): Promise<void> {
  await inSession(async (_, connection) => {
    for (const each of SHOP)
      await (typeof each === "string"
        ? connection.query(
            each
              .replace("CREATE USER", "CREATE USER IF NOT EXISTS")
              .replace("ROW_FORMAT=FIXED", "")
              .replace(/ENGINE=(MyISAM|MEMORY)/, "ENGINE=InnoDB"),
          )
        : connection.query(...each));
  });
  await run(
    "CREATE DATABASE stock DEFAULT CHARACTER SET latin1",
    "CREATE TABLE stock.reserved (customer INT UNSIGNED PRIMARY KEY, CONSTRAINT whose FOREIGN KEY (customer) REFERENCES shop.customers (id))",
    "INSERT INTO stock.reserved VALUES (1)",
    "CREATE VIEW stock.people AS SELECT name FROM shop.spenders",
  );
}

const MISTAKES = [
  "DELETE FROM shop.sales",
  "DROP TRIGGER shop.numbered",
  // The same name is a table in one version and a view in the other.
  "DROP VIEW shop.`a view of it`",
  "CREATE TABLE shop.`a view of it` (id INT PRIMARY KEY)",
  "DROP TABLE shop.codes",
  "CREATE VIEW shop.codes AS SELECT 1 AS one",
  "DROP FUNCTION shop.twice",
  "CREATE FUNCTION shop.twice(n INT) RETURNS INT DETERMINISTIC RETURN 3 * n",
  "GRANT EXECUTE ON FUNCTION shop.twice TO joe",
  "CREATE TABLE shop.later (id INT PRIMARY KEY)",
  "CREATE TRIGGER shop.odd BEFORE INSERT ON shop.later FOR EACH ROW SET NEW.id = NEW.id + 1",
];

beforeAll(async () => {
  server = await Server.start(mysql("/usr/sbin/mysqld"));
  await run("CREATE DATABASE porpoise", "CREATE USER joe");
  await makeDatabases();
  restored = await look();
  record = await inSession((ask) => setApart(ask, ID, NAMES));
  await run("DROP DATABASE stock", "DROP DATABASE shop");
  await makeDatabases();
  await run(...MISTAKES);
  former = await look();
  await inSession((ask) => beginRecord(ask, ID, record));
}, 300_000);
afterAll(() => server.close());
beforeEach(async () => {
  expect(await look()).toEqual(former);
});

const take = (aside: Aside): Promise<readonly string[]> =>
  inSession((ask) => exchange(ask, { id: ID, take: aside }));

test("swaps in complete databases, keeps routine privileges and can swap back", async () => {
  expect(await take("restored")).toEqual([]);
  expect(await look()).toEqual(restored);
  expect(await take("restored")).toEqual([]);
  const grants = await inSession((ask) => ask("SHOW GRANTS FOR joe"));
  expect(JSON.stringify(grants)).toContain("GRANT EXECUTE ON FUNCTION `shop`.`twice`");
  const [aside] = await inSession((ask) =>
    ask(`SELECT COUNT(*) count FROM ${asideName(ID, "former", "shop")}.later`),
  );
  expect(aside).toEqual({ count: 0 });
  expect(await take("former")).toEqual([]);
});

test("the swap waits for open transactions without blocking other sessions for long", async () => {
  await inSession(async (ask) => {
    await ask("START TRANSACTION");
    await ask("SELECT * FROM shop.later");
    const taking = take("restored");
    const began = performance.now();
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    await run("SELECT * FROM shop.visits", "INSERT INTO shop.visits (id) VALUES (90)");
    expect(performance.now() - began).toBeLessThan(20_000);
    await run("DELETE FROM shop.visits WHERE id = 90");
    await ask("COMMIT");
    expect(await taking).toEqual([]);
  });
  expect(await look()).toEqual(restored);
  await take("former");
}, 120_000);

test("the swap is rejected when another database has gained a foreign key into it", async () => {
  await run(
    "CREATE DATABASE other",
    "CREATE TABLE other.likes (customer INT UNSIGNED, CONSTRAINT who FOREIGN KEY (customer) REFERENCES shop.customers (id))",
  );
  await expect(take("restored")).rejects.toThrow(
    /who from other.likes to shop.customers. Include those databases in the restore/,
  );
  await run("DROP DATABASE other");
});

test("a RENAME lock timeout loses no triggers", async () => {
  let isFirst = true;
  await inSession(async (ask) => {
    const impatient: Ask = async (statement) => {
      if (!statement.startsWith("RENAME") || !isFirst) return ask(statement);
      isFirst = false;
      throw Object.assign(new Error("Lock wait timeout exceeded"), { errno: 1205, sqlState: "HY000" });
    };
    expect(await exchange(impatient, { id: ID, take: "restored" })).toEqual([]);
  });
  expect([isFirst, await look()]).toEqual([false, restored]);
  await take("former");
  expect(await look()).toEqual(former);
});

/** Destroys the connection just before or after the modifying statement number `at`. */
const mortal =
  (ask: Ask, connection: Connection, { at, when }: { readonly at: number; readonly when: string }): Ask =>
  async (statement) => {
    const isChange = !/^(SELECT|SHOW|SET|USE|UNLOCK)/.test(statement);
    if (isChange) changes += 1;
    const isLast = isChange && changes === at;
    if (isLast && when === "before") connection.destroy();
    const rows = await ask(statement);
    if (isLast) connection.destroy();
    return rows;
  };
let changes = 0;

test("a retry completes a swap that was killed at any statement", async () => {
  for (let at = 1, most = at; at <= most; at += 1)
    for (const when of ["before", "after"])
      for (const aside of ["restored", "former"] as const) {
        changes = 0;
        await inSession((ask, connection) =>
          exchange(mortal(ask, connection, { at, when }), { id: ID, take: aside }),
        ).catch(() => undefined);
        most = Math.max(most, changes + 1);
        expect(await take(aside)).toEqual([]);
        expect([at, when, await look()]).toEqual([at, when, aside === "restored" ? restored : former]);
      }
}, 1_200_000);

test("discards the staging databases only if the swap record exists", async () => {
  await take("restored");
  await run(`RENAME TABLE porpoise.restore_${ID}_served TO porpoise.hidden`);
  await expect(inSession((ask) => discard(ask, ID))).rejects.toThrow(
    /^table porpoise.restore_aaaaaaaa_served, .* has been deleted.* porpoise_former_aaaaaaaa_shop, /,
  );
  await run(`RENAME TABLE porpoise.hidden TO porpoise.restore_${ID}_served`);
  await take("former");
  await inSession((ask) => discard(ask, ID));
  const left = await inSession((ask) => ask("SHOW DATABASES LIKE 'porpoise%'"));
  expect(left.map((row) => Object.values(row)[0])).toEqual(["porpoise"]);
});
