/**
 * `make bench-migration`: migrates MediaWiki from an external MySQL 8.0 server into a cluster while users
 * edit pages, following docs/migration.md. MediaWiki uses a single address that routes to the writable
 * server.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseSiteResponse } from "../../../lib/agentClient/parseResponses";
import type { ExternalLinkSource } from "../../../api/wire/link";
import { EXTERNAL_SERVER_ID } from "../../../api/wire/externalServer";
import type { DataVerificationReport } from "../../../api/wire/verification";
import { bundlePodPrograms } from "../../../scripts/images/bundle";
import { resolveMysqlClientCommands } from "../../kit/dumps/clients";
import { ExternalTestServer } from "../../kit/migration/externalServer";
import { LoopbackService } from "../../kit/applications/service";
import type { ApplicationTestCluster } from "../../kit/applications/target";
import {
  printCompletedStep,
  reportCommandFailure,
  printProgressLine,
  formatMsAsSeconds,
  runTimedStep,
} from "../../kit/command/terminal";
import { writeMysqldWrapperScript, startBackupJobProcess } from "../../kit/backup/backupJob";
import { LoopbackCluster, LOOPBACK_PORTS, type LoopbackInstance } from "../../kit/process/cluster";
import { prepareMysqlPackage, TESTED_MYSQL_SERIES } from "../../kit/process/mysqlPackage";
import { RELAXED_FAILOVER_TIMING } from "../../kit/process/options";
import { startReplicationLinkProcess } from "../../kit/process/siteLink";
import { sleep, waitUntil } from "../../kit/waits";
import { mediawikiApplication } from "./mediawiki";
import { findLostAndDuplicatePosts, computeUserImpact, SimulatedUsers } from "./users";

const [OLD_PORT, LINK_PORT, USERS] = [29_591, 29_592, 2];
const LOGIN = { username: "wiki", password: "Wiki-old-1", database: "wiki" };

const SOURCE_SETUP_SQL = [
  "SET GLOBAL binlog_transaction_dependency_tracking=WRITESET",
  "SET GLOBAL enforce_gtid_consistency=ON",
  ...["OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"].map((mode) => `SET GLOBAL gtid_mode=${mode}`),
  "CREATE DATABASE wiki",
  `CREATE USER wiki IDENTIFIED BY '${LOGIN.password}'`,
  "GRANT ALL ON wiki.* TO wiki",
  "CREATE USER mover IDENTIFIED BY 'Mover-1'",
  "GRANT REPLICATION SLAVE, SELECT, LOCK TABLES, SHOW VIEW, TRIGGER, EVENT, RELOAD ON *.* TO mover",
];

const directory = mkdtempSync(join(tmpdir(), "wiki-"));
const cleanups: (() => unknown)[] = [() => rmSync(directory, { recursive: true, force: true })];

async function main(): Promise<void> {
  await bundlePodPrograms();
  const old = await runTimedStep("starting the MySQL 8.0 source server", () =>
    ExternalTestServer.start("8.0", { directory: join(directory, "old"), port: OLD_PORT }),
  );
  cleanups.push(() => old.close());
  await old.run(SOURCE_SETUP_SQL);
  let endpoint = { host: "127.0.0.1", port: OLD_PORT };
  const service = await LoopbackService.open(async () => endpoint);
  cleanups.push(() => service.close());
  const target = buildPartialTarget(service.port);
  await runTimedStep("installing MediaWiki", () => mediawikiApplication.install(target));
  // The installer creates this table with MyISAM, and the migration check requires InnoDB.
  await old.run(["ALTER TABLE wiki.searchindex ENGINE=InnoDB ROW_FORMAT=DYNAMIC"]);
  const site = await mediawikiApplication.start(target, "as installed");
  cleanups.push(() => site.stop());
  const users = new SimulatedUsers(USERS, site);
  const from = Date.now();
  const hasEdits = () => users.attempts.filter(({ error }) => !error).length > USERS;
  await waitUntil("the first edits", hasEdits, 120_000);
  const primary = await runTimedStep("copying the data and starting replication", () =>
    copyAndReplicate(old),
  );
  const { tables, rows, different, skipped } = await runTimedStep("verifying the data", () =>
    verifyMigratedData(primary),
  );
  printProgressLine(
    `${tables} tables, ${rows} rows; different: ${different.length}; not compared: ${skipped.length}`,
  );
  const cutoverAt = Date.now();
  await runTimedStep("cutting over", () => cutOver(old, primary));
  endpoint = { host: primary.host, port: LOOPBACK_PORTS.mysql };
  await sleep(10_000);
  await users.stop();
  const windows = {
    before: { from, to: cutoverAt },
    "during the cutover": { from: cutoverAt, to: Date.now() },
  };
  for (const [when, window] of Object.entries(windows)) {
    const { writeDowntimeMs, errorCounts } = computeUserImpact(users.attempts, window);
    printProgressLine(
      `${when}: write downtime ${formatMsAsSeconds(writeDowntimeMs)}; errors shown: ${JSON.stringify(errorCounts)}`,
    );
  }
  const { acceptedCount, lost, duplicated } = findLostAndDuplicatePosts(
    users.attempts,
    await site.listPosts(USERS),
  );
  if (lost.length + different.length > 0) throw new Error(JSON.stringify({ lost, different }));
  printCompletedStep(
    `posts accepted: ${acceptedCount}; lost: ${lost.length}; duplicated: ${duplicated.length}`,
  );
}

/** Builds a target with only the members that MediaWiki uses. */
const buildPartialTarget = (port: number): ApplicationTestCluster =>
  ({
    login: { ...LOGIN, host: "db", ip: "127.0.0.1", port, ca: "" },
    listenAddress: "127.0.0.1",
    wrapCommand: (command) => [...command],
    mountSecret: async () => () => undefined,
  }) as Pick<
    ApplicationTestCluster,
    "login" | "listenAddress" | "wrapCommand" | "mountSecret"
  > as ApplicationTestCluster;

async function copyAndReplicate(old: ExternalTestServer): Promise<LoopbackInstance> {
  const [account, data] = [join(directory, "account"), join(directory, "volume")];
  for (const folder of [account, data]) mkdirSync(folder);
  writeFileSync(join(account, "username"), "mover");
  writeFileSync(join(account, "password"), "Mover-1");
  const source: ExternalLinkSource = {
    outside: { endpoints: [{ host: "localhost", port: OLD_PORT }], account, verify: "identity", ca: old.ca },
    destination: { series: TESTED_MYSQL_SERIES, lowerCaseTableNames: "0", owner: "app", users: ["wiki@%"] },
  };
  const programs = {
    mysqld: [writeMysqldWrapperScript(directory, prepareMysqlPackage())],
    clients: await resolveMysqlClientCommands(),
  };
  const config = { ...source, ...programs, data, options: {} };
  const { result } = await startBackupJobProcess(directory, "move-in", config).exit;
  if ("error" in result) throw new Error(result.error);
  const site = { clusterId: EXTERNAL_SERVER_ID, host: "127.0.0.1", port: LINK_PORT, begins: true };
  const cluster = await LoopbackCluster.start({
    members: 1,
    restoredVolume: data,
    subnet: 73,
    site,
    ...RELAXED_FAILOVER_TIMING,
  });
  const link = startReplicationLinkProcess(cluster, LINK_PORT, source);
  cleanups.push(
    () => cluster.close(),
    () => link.child.kill("SIGKILL"),
  );
  const primary = await cluster.waitForPrimary({ limitMs: 120_000 });
  const isCurrent = async () => (await primary.status()).site?.isCurrent === true;
  await waitUntil("the cluster to catch up with the source", isCurrent, 300_000);
  return primary;
}

async function verifyMigratedData(primary: LoopbackInstance): Promise<DataVerificationReport> {
  for (; ; await sleep(500)) {
    const { body } = await primary.requestAgent("POST", "/v1/verify", { id: "wiki", outside: true });
    const report = JSON.parse(body) as DataVerificationReport;
    if (report.failure !== undefined) throw new Error(report.failure);
    if (report.done) return report;
  }
}

async function cutOver(old: ExternalTestServer, primary: LoopbackInstance): Promise<void> {
  const { body } = await primary.requestAgent("POST", "/v1/site", { do: "cutOver", forMs: 60_000 });
  parseSiteResponse(body);
  await old.run(["SET GLOBAL super_read_only=ON"]);
  await waitUntil(
    "the cluster to accept writes",
    async () => (await primary.status()).site?.phase === "writes",
  );
}

main()
  .finally(async () => {
    for (const end of cleanups.reverse()) await end();
  })
  .catch((cause: unknown) => reportCommandFailure(cause, ["out/applications-*.log"]));
