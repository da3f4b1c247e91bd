/** Runs the migration Job's preflight check against real legacy servers. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, beforeAll } from "vitest";
import type { MigrationDestination, MigrationJobConfig } from "../../../../api/wire/externalServer";
import { parseMigrationReportLine } from "../../../../api/wire/migrationReport";
import { bundlePodPrograms } from "../../../../scripts/images/bundle";
import { runMigrationPreflight } from "../../../../workloads/migration/preflight";
import { ExternalServerSession } from "../../../../workloads/migration/server";
import { resolveMysqlClientCommands } from "../../../dumps/clients";
import {
  listLeftoverFiles,
  startBackupJobProcess,
  writeMysqldWrapperScript,
} from "../../../kit/process/backupJob";
import { prepareMysqlPackage } from "../../../kit/process/mysqlPackage";
import { ExternalTestServer } from "../../externalServer";
import {
  expectLegacySourceReport,
  extractSourceFixes,
  LEGACY_API_PASSWORD,
  startLegacySource,
} from "../../legacySource";

const PORT = 29_655;
const LIMIT_MS = 400_000;

beforeAll(() => bundlePodPrograms(), LIMIT_MS);

async function setUp(
  start: (place: { directory: string; port: number }) => Promise<ExternalTestServer>,
  scope: Partial<MigrationDestination>,
) {
  const directory = mkdtempSync(join(tmpdir(), "preflight-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const source = await start({ directory: join(directory, "source"), port: PORT });
  onTestFinished(() => source.close());
  await source.run([
    "CREATE USER mover IDENTIFIED BY 'Mover-1'",
    "GRANT REPLICATION SLAVE, REPLICATION CLIENT, SELECT, SHOW VIEW, TRIGGER, EVENT ON *.* TO mover",
  ]);
  writeFileSync(join(directory, "username"), "mover");
  writeFileSync(join(directory, "password"), "Mover-1");
  const config: MigrationJobConfig = {
    outside: {
      endpoints: [{ host: "127.0.0.1", port: PORT }],
      account: directory,
      verify: "none",
      tlsMode: "disabled",
    },
    destination: { series: "9.7", lowerCaseTableNames: "0", owner: "app", ...scope },
    data: join(directory, "volume"),
    options: {},
    mysqld: [writeMysqldWrapperScript(directory, prepareMysqlPackage("9.7"))],
    clients: await resolveMysqlClientCommands(),
  };
  mkdirSync(config.data);
  return { source, config };
}

async function runJob(config: MigrationJobConfig) {
  const job = startBackupJobProcess(config.outside.account, "move-in", config);
  let log = "";
  job.child.stderr?.on("data", (text: string) => (log += text));
  const { error } = (await job.ended).result;
  const report = log.split("\n").map(parseMigrationReportLine).find(Boolean);
  if (!report) throw new Error(`the Job wrote no report: ${error}`);
  return { report, error, log };
}

describe.each(["5.7", "mariadb"])("a legacy %s server", (series) => {
  test(
    "gets one report before any row is copied, and is copied after the fixes in that report",
    async () => {
      const { source, config } = await setUp((place) => startLegacySource(series, place), {
        users: ["api@%"],
      });
      const { report, error, log } = await runJob(config);
      expectLegacySourceReport(report, series);
      expect(error).toMatch(/^found 11 problems/);
      expect(log).not.toContain("copied and verified");
      expect(listLeftoverFiles(config.data)).toEqual([]);

      await source.run(extractSourceFixes(report.problems));
      writeFileSync(join(config.outside.account, "password-api"), LEGACY_API_PASSWORD);
      const { sql_mode: sqlMode, default_time_zone: timeZone } = report.config;
      const fixed = {
        ...config,
        options: report.config,
        destination: { ...config.destination, exclude: report.exclude, sqlMode, timeZone },
      };
      const second = await runJob(fixed);
      expect(second.error).toBeUndefined();
      expect(second.report.config).toEqual({});
      expect(second.report.warnings.join()).not.toMatch(
        /password-api|its privileges on shop|matches nothing/,
      );

      const session = await ExternalServerSession.connectToAny(config.outside);
      onTestFinished(() => session.close());
      expect((await runMigrationPreflight(session, fixed)).obstacles).toEqual([]);
    },
    LIMIT_MS,
  );
});

test(
  "reports hash functions anywhere in a MySQL 8.0 table, and mistakes in the migration's scope",
  async () => {
    const scope = { databases: ["shop", "typo"], exclude: { tables: ["shop.parent", "shop.typo"] } };
    const { source, config } = await setUp((place) => ExternalTestServer.start("8.0", place), scope);
    await source.run([
      "GRANT LOCK TABLES ON *.* TO mover",
      "SET GLOBAL partial_revokes=ON",
      "REVOKE SELECT ON mysql.* FROM mover",
      "CREATE DATABASE shop",
      "USE shop",
      "CREATE TABLE checked (a CHAR(9) PRIMARY KEY, CHECK (SHA1(a) <> ''))",
      "CREATE TABLE defaulted (a CHAR(9) PRIMARY KEY, b CHAR(32) DEFAULT (MD5(a)))",
      "CREATE TABLE indexed (a CHAR(9) PRIMARY KEY, KEY ((MD5(a))))",
      "CREATE TABLE `schlüssellos` (a INT)",
      "CREATE TABLE parent (id INT PRIMARY KEY)",
      "CREATE TABLE child (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES parent (id))",
      "CREATE TRIGGER adopt BEFORE INSERT ON child FOR EACH ROW INSERT INTO parent VALUES (NEW.id)",
      "CREATE PROCEDURE log_end() SHOW MASTER STATUS",
    ]);
    const { report } = await runJob({
      ...config,
      outside: { ...config.outside, tlsMode: undefined },
      options: { sql_require_primary_key: "ON" },
    });
    expect(report.problems).toEqual(
      [
        /no database typo/,
        /foreign key child_ibfk_1 of shop.child refers to shop.parent/,
        /shop.checked .+Replace SHA1?\(\)/,
        /shop.defaulted .+Replace MD5\(\)/,
        /shop.indexed .+Replace MD5\(\)/,
        /shop.schlüssellos .+Set sql_require_primary_key: "OFF"/,
        /shop.log_end .+near "MASTER STATUS"/,
      ].map((pattern): unknown => expect.stringMatching(pattern)),
    );
    expect(report.warnings.join()).toMatch(
      /shop.typo in exclude.tables matches nothing.+trigger shop.adopt mentions the excluded table shop.parent/,
    );
  },
  LIMIT_MS,
);
