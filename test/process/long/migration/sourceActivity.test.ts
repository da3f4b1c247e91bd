/**
 * Replicates from real servers without TLS while their administrators and providers keep working. The cluster
 * starts empty and receives the schema through the link. `FROM` selects sources as in onlineMigration.test.ts.
 */
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { formatGtidSet, parseGtidSet } from "../../../../api/mysql/gtid";
import { EXTERNAL_SERVER_ID } from "../../../../api/wire/externalServer";
import type { ExternalLinkSource } from "../../../../api/wire/link";
import { getSiteRequestPath, type WriterRoleRequest } from "../../../../api/wire/site";
import { parseSiteResponse } from "../../../../lib/agentClient/parseResponses";
import { ExternalCommitTracker } from "../../../../workloads/link/externalCommits";
import { ExternalBinlogFeed } from "../../../../workloads/link/externalFeed";
import { BinlogSender } from "../../../../workloads/link/sender";
import { buildAnchorGtidSet } from "../../../../workloads/migration/positions";
import { ExternalServerSession } from "../../../../workloads/migration/server";
import type { BackupJobProcess } from "../../../kit/backup/backupJob";
import { LoopbackCluster, TEST_MYSQL_ACCOUNTS, type LoopbackInstance } from "../../../kit/process/cluster";
import { TESTED_MYSQL_SERIES } from "../../../kit/process/mysqlPackage";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { queryOnNewConnection } from "../../../kit/process/query";
import { startReplicationLinkProcess } from "../../../kit/process/siteLink";
import { sleep, waitUntil } from "../../../kit/waits";
import { ExternalTestServer } from "../../../kit/migration/externalServer";
import { getAgentLogin } from "../../../kit/process/podSetup";

const PORTS = { source: 29_732, link: 29_733 };
const LIMIT_MS = 40_000;
const ORIGINS = (process.env["FROM"] ?? "5.7,5.7-plain,8.0,mariadb,mariadb-11").split(",");
const DATABASES = ["shop"];
const EXCLUDED = { tables: ["shop.cache"], views: ["shop.old_view"], routines: ["shop.old_routine"] };

async function waitForValue<T>(description: string, read: () => Promise<T | false | undefined>): Promise<T> {
  let value: T | false | undefined;
  await waitUntil(description, async () => Boolean((value = await read())), LIMIT_MS);
  return value as T;
}

describe.each(ORIGINS)("replication from %s", (origin) => {
  const isMariadb = origin.startsWith("mariadb");
  const isPlain = origin.endsWith("-plain");
  /** The source accepts this name without quotes, but it is a reserved word in the cluster. */
  const reserved = origin === "8.0" ? "qualify" : "rank";
  let directory: string;
  let config: ExternalLinkSource;
  let source: ExternalTestServer;
  let session: ExternalServerSession;
  let cluster: LoopbackCluster;
  let primary: LoopbackInstance;
  let link: BackupJobProcess;

  async function send(request: WriterRoleRequest) {
    const { status, body } = await primary.requestAgent("POST", getSiteRequestPath(request), request, 20_000);
    if (status !== 200) throw new Error(body);
    return parseSiteResponse(body);
  }

  /** Runs statements on the source, and waits until a row that follows them arrives or the applier stops. */
  async function replicate(statements: readonly string[]) {
    const id = randomUUID();
    await source.run([...statements, `INSERT INTO shop.marks VALUES ('${id}')`]);
    const read = async () => {
      const { site } = await primary.status();
      if (site?.hasApplierError === true) return { problem: site.problem, gtid: site.failedGtid };
      const rows = await primary.sql(`SELECT 1 FROM shop.marks WHERE id = '${id}'`).catch(() => []);
      if (rows.length === 0) throw new Error(JSON.stringify(site));
      return {};
    };
    return waitForValue("the applier", read);
  }

  function skip(gtid = "", statements: string[] = []) {
    const id = randomUUID();
    const read = async () => {
      const { skip: report } = await send({ do: "skip", id, gtid, statements, mayStart: true });
      return report?.state !== "waiting" && report?.state !== "running" && report;
    };
    return waitForValue("the outcome", read);
  }

  async function expectSameRows(query: string): Promise<void> {
    expect(await replicate([])).toEqual({});
    expect(await primary.sql(query)).toEqual(await session.queryRows(query));
  }

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "source-activity-"));
    const site = {
      clusterId: EXTERNAL_SERVER_ID,
      host: "127.0.0.1",
      port: PORTS.link,
      begins: true,
      databases: DATABASES,
      excludedTables: EXCLUDED.tables,
    };
    const options = [
      "--binlog-format=ROW",
      ...(isMariadb || isPlain ? [] : ["--gtid-mode=ON", "--enforce-gtid-consistency=ON"]),
    ];
    [cluster, source] = await Promise.all([
      LoopbackCluster.start({ members: 1, subnet: 227, site, ...RELAXED_FAILOVER_TIMING }),
      ExternalTestServer.start(origin.replace("-plain", ""), {
        directory: join(directory, "source"),
        port: PORTS.source,
        tls: false,
        options,
      }),
    ]);
    await source.run([
      "CREATE USER mover IDENTIFIED BY 'Mover-1'",
      "GRANT ALL ON *.* TO mover",
      "RESET MASTER",
    ]);
    writeFileSync(join(directory, "username"), "mover");
    writeFileSync(join(directory, "password"), "Mover-1");
    config = {
      outside: {
        endpoints: [{ host: "127.0.0.1", port: PORTS.source }],
        account: directory,
        tlsMode: "disabled",
        verify: "identity",
      },
      destination: {
        series: TESTED_MYSQL_SERIES,
        lowerCaseTableNames: "0",
        owner: TEST_MYSQL_ACCOUNTS.app.username,
        databases: DATABASES,
        exclude: EXCLUDED,
      },
    };
    session = await ExternalServerSession.connectToAny(config.outside);
    primary = await cluster.waitForPrimary({ limitMs: 180_000, ready: 1 });
    if (isPlain) {
      const anchor = formatGtidSet(buildAnchorGtidSet(await session.readBinlogEnd()));
      await queryOnNewConnection(
        { ...getAgentLogin(primary.directory), multipleStatements: true },
        `SET gtid_next='${anchor}'; BEGIN; COMMIT`,
      );
    }
    link = startReplicationLinkProcess(cluster, PORTS.link, config);
    expect(
      await replicate([
        "CREATE DATABASE shop",
        "CREATE TABLE shop.marks (id CHAR(36) PRIMARY KEY)",
        "CREATE TABLE shop.items (id INT PRIMARY KEY)",
        "CREATE TABLE shop.cache (id INT)",
        "CREATE DATABASE other",
        "CREATE TABLE other.notes (id INT, body LONGBLOB)",
        "CREATE TABLE mysql.heartbeat (id INT PRIMARY KEY, beat INT)",
      ]),
    ).toEqual({});
  }, 600_000);

  afterAll(async () => {
    link?.child.kill("SIGKILL");
    session?.close();
    await cluster?.close();
    await source?.close();
    rmSync(directory, { recursive: true, force: true });
  });

  test("a second migration does not disconnect the first", async () => {
    const listReaders = () =>
      session.queryRows("SELECT id FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'");
    const before = await listReaders();
    const replicaGtids = parseGtidSet((await send({ do: "ask", check: false })).gtids);
    const [stop, output] = [new AbortController(), new PassThrough()];
    let received = "";
    output.on("data", (bytes: Buffer) => (received += bytes.toString("latin1")));
    const second = ExternalBinlogFeed.run({
      ...config,
      replicaGtids,
      signal: stop.signal,
      commitTracker: new ExternalCommitTracker(),
      sender: new BinlogSender({ output, serverId: 7 }),
    }).catch(() => undefined);
    try {
      await waitUntil("the second reader", () => received !== "", LIMIT_MS);
      expect(await replicate(["INSERT INTO shop.marks VALUES ('for both')"])).toEqual({});
      expect(await listReaders()).toEqual(expect.arrayContaining([...before]));
      await waitUntil("the row in the second stream", () => received.includes("for both"), LIMIT_MS);
    } finally {
      stop.abort();
      await second;
    }
  });

  test("account statements never reach the applier", async () => {
    await source.run([
      "CREATE USER report IDENTIFIED BY 'Report-1'",
      "GRANT SELECT, INSERT ON other.* TO report",
    ]);
    // On MySQL 5.7 and MariaDB, these statements succeed for one account and are logged.
    for (const statement of ["REVOKE INSERT ON other.* FROM report, absent", "DROP USER report, absent"])
      await expect(source.run([statement])).rejects.toThrow();
    const old = [
      "GRANT SELECT ON other.* TO report IDENTIFIED BY 'Report-2'",
      "SET PASSWORD FOR report = PASSWORD('Report-3')",
      "FLUSH QUERY CACHE",
    ];
    expect(
      await replicate([
        ...(origin === "8.0"
          ? ["ALTER USER report IDENTIFIED WITH mysql_native_password BY 'Report-2'", "FLUSH HOSTS"]
          : old),
        ...(isMariadb
          ? ["SET STATEMENT max_statement_time=60 FOR GRANT USAGE ON *.* TO report IDENTIFIED BY 'Report-4'"]
          : []),
        "GRANT SELECT ON shop.items TO report",
        "-- A comment.\n/*!50000 RENAME USER report TO reporter */",
      ]),
    ).toEqual({});
    expect(await primary.sql("SELECT user FROM mysql.user WHERE user LIKE 'report%'")).toEqual([]);
    expect(
      await primary.sql(
        "SELECT data FROM performance_schema.error_log WHERE data REGEXP 'IDENTIFIED|[*][0-9A-F]{40}'",
      ),
    ).toEqual([]);
  });

  test("ignores excluded databases and objects, even in statements that the cluster cannot parse", async () => {
    expect(
      await replicate([
        "USE shop",
        `CREATE TABLE other.scores (${reserved} INT) ENGINE=MyISAM`,
        `CREATE INDEX ${reserved} ON other.scores (${reserved})`,
        "INSERT INTO other.scores VALUES (1)",
        `ALTER TABLE cache ADD ${reserved} INT`,
        `CREATE TRIGGER counted BEFORE INSERT ON cache FOR EACH ROW SET @n = (SELECT 1 AS ${reserved})`,
        "BEGIN",
        "INSERT INTO items VALUES (1)",
        "INSERT INTO cache (id) VALUES (1)",
        "COMMIT",
        "UPDATE items, cache SET items.id = 2, cache.id = 2",
        "DROP TRIGGER counted",
        "CREATE VIEW old_view AS SELECT * FROM other.scores",
        `CREATE PROCEDURE old_routine() SELECT ${reserved} FROM cache`,
        ...(origin === "5.7" ? [] : ["CREATE TABLE other.selected AS SELECT * FROM items"]),
        ...(isMariadb ? ["CREATE SEQUENCE other.numbers", "SELECT NEXTVAL(other.numbers)"] : []),
        "XA START 'x'",
        "INSERT INTO other.notes (id) VALUES (1)",
        "XA END 'x'",
        "XA PREPARE 'x'",
        "XA COMMIT 'x'",
        "CREATE TABLE scratch (id INT)",
        "RENAME TABLE other.scores TO other.results, scratch TO dropped",
        "DROP TABLE other.results, dropped",
      ]),
    ).toEqual({});
    await expectSameRows("SELECT * FROM shop.items");
    expect((await primary.sql("SHOW TABLES FROM shop")).flatMap(Object.values)).toEqual(["items", "marks"]);
    expect(await primary.sql("SHOW PROCEDURE STATUS WHERE db = 'shop'")).toEqual([]);
  });

  test.runIf(!isMariadb)("applies an XA transaction that changes an excluded table first", async () => {
    expect(
      await replicate([
        "XA START 'x'",
        "INSERT INTO other.notes (id) VALUES (2)",
        "UPDATE shop.cache, shop.items SET cache.id = 5, items.id = 5",
        "XA END 'x'",
        "XA PREPARE 'x'",
        "XA COMMIT 'x'",
      ]),
    ).toEqual({});
    await expectSameRows("SELECT * FROM shop.items");
  });

  test("replaces a failed statement, and keeps it pending when the replacement fails", async () => {
    const { gtid, problem } = await replicate([
      `ALTER TABLE shop.items ADD ${reserved} INT`,
      "INSERT INTO shop.items VALUES (3, 30)",
    ]);
    expect(problem).toBe(`transaction ${gtid} failed with error 1064 (ER_PARSE_ERROR) in ALTER TABLE`);
    expect(await skip(`${gtid}0`)).toMatchObject({ state: "rejected" });
    expect(await skip(gtid, ["ALTER TABLE shop.absent ADD n INT"])).toEqual({
      state: "failed",
      detail: expect.stringContaining("1146"),
    });
    expect(
      await skip(gtid, ["INSERT INTO shop.items VALUES (9)", "INSERT INTO shop.items VALUES (9)"]),
    ).toEqual({ state: "failed", detail: expect.stringContaining("1062") });
    expect(await skip(gtid, [`ALTER TABLE shop.items ADD \`${reserved}\` INT; -- Quoted.`])).toEqual({
      state: "committed",
      detail: problem,
    });
    expect(await skip(gtid, ["DELETE FROM shop.items"])).toEqual({ state: "executed" });
    await expectSameRows("SELECT * FROM shop.items");
  });

  test("stops at a rename out of the migrated data, which can be skipped", async () => {
    const { gtid, problem } = await replicate([
      "CREATE TABLE shop.leaving (id INT)",
      "RENAME TABLE shop.leaving TO mysql.leaving",
    ]);
    expect(problem).toContain("into or out of the migrated data");
    expect(await skip(gtid)).toMatchObject({ state: "committed" });
    await expectSameRows("SELECT * FROM shop.marks ORDER BY BINARY id");
  });

  test.runIf(isMariadb)("translates TEXT defaults, default collations and the time zone of DDL", async () => {
    expect(
      await replicate([
        "CREATE TABLE shop.texts (name VARCHAR(9)) CHARSET utf8mb4",
        "INSERT INTO shop.texts VALUES ('a')",
        "SET time_zone='+05:00'",
        "ALTER TABLE shop.texts ADD body TEXT CHARSET utf8mb4 DEFAULT 'hello', ADD at TIMESTAMP DEFAULT '2020-01-01 00:00:00'",
      ]),
    ).toEqual({});
    await expectSameRows(
      "SELECT body, CONCAT(UNIX_TIMESTAMP(at)) at, REPLACE(COLLATION(name), 'uca1400', '0900') c FROM shop.texts",
    );
  });

  test.runIf(isMariadb)(
    "replaces an XA transaction, a huge row and the CREATE of a CREATE … SELECT",
    async () => {
      const xa = await replicate([
        "XA START 'x'",
        "INSERT INTO shop.items VALUES (4, 40)",
        "XA END 'x'",
        "XA PREPARE 'x'",
        "XA COMMIT 'x'",
      ]);
      expect(xa.problem).toContain("XA transaction");
      expect(await skip(xa.gtid)).toMatchObject({ state: "committed" });
      const commit = await replicate([]);
      expect(commit.problem).toContain("commits an XA transaction");
      expect(
        await skip(commit.gtid, [
          "INSERT INTO shop.items VALUES (4, 0)",
          "UPDATE shop.items SET `rank` = 40 WHERE id = 4",
        ]),
      ).toMatchObject({ state: "committed" });
      await expectSameRows("SELECT * FROM shop.items");
      const creation = await replicate([
        "CREATE TABLE shop.files (body LONGBLOB) PAGE_CHECKSUM=1 SELECT 'a' body",
      ]);
      expect(await skip(creation.gtid, ["CREATE TABLE shop.files (body LONGBLOB)"])).toMatchObject({
        state: "committed",
      });
      const buildInsert = (table: string): string => `INSERT INTO ${table} (body) VALUES (REPEAT('x', 34e6))`;
      expect(await replicate([buildInsert("other.notes")])).toEqual({});
      const huge = await replicate([buildInsert("shop.files")]);
      expect(huge.problem).toContain("larger than 32 MiB");
      expect(await skip(huge.gtid, [buildInsert("shop.files")])).toMatchObject({ state: "committed" });
      await expectSameRows("SELECT CONCAT(LENGTH(body)) bytes FROM shop.files ORDER BY 1");
    },
  );

  test("cuts over while a heartbeat writes, but not while an administrator changes migrated data", async () => {
    await source.run(["SET GLOBAL read_only=ON"]);
    const phases = new Set<string>();
    const stop = new AbortController();
    const heartbeat = (async () => {
      for (let beat = 0; !stop.signal.aborted; beat++, await sleep(200))
        await source.run([
          `SET binlog_format=${beat % 2 === 0 ? "ROW" : "STATEMENT"}`,
          `INSERT INTO mysql.heartbeat VALUES (1, 0) ON DUPLICATE KEY UPDATE beat = ${beat}`,
          `INSERT INTO shop.cache (id) VALUES (${beat})`,
        ]);
    })();
    try {
      await send({ do: "cutOver", forMs: 120_000, acceptSourceWrites: true });
      for (let count = 0; count < 20; count++, await sleep(200)) {
        await source.run([`INSERT INTO shop.marks VALUES ('late ${count}')`]);
        phases.add((await primary.status()).site?.phase ?? "");
      }
      expect([...phases]).toEqual(["follows"]);
      await waitUntil("the cutover", async () => (await primary.status()).site?.phase === "writes", LIMIT_MS);
    } finally {
      stop.abort();
      await heartbeat;
    }
    const query = "SELECT * FROM shop.marks ORDER BY BINARY id";
    expect(await primary.sql(query)).toEqual(await session.queryRows(query));
  });
});
