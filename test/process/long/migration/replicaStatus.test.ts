/** The status and the read Service of a cluster that replicates from a real MySQL 8.0, while its applier or its source fails. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { connectToMysqld } from "../../../../agent/mysqld/connections/connect";
import { readEndpointSliceFile } from "../../../../agent/routing/publish";
import { EXTERNAL_SERVER_ID } from "../../../../api/wire/externalServer";
import type { SiteReplicationStatus } from "../../../../api/wire/site";
import type { BackupJobProcess } from "../../../kit/backup/backupJob";
import { TEST_MYSQL_ACCOUNTS, LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { TESTED_MYSQL_SERIES } from "../../../kit/process/mysqlPackage";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { startReplicationLinkProcess } from "../../../kit/process/siteLink";
import { sleep, waitUntil } from "../../../kit/waits";
import { ExternalTestServer } from "../../../kit/migration/externalServer";
import { runAndClose } from "../../../kit/loopback/sessions";
import { getAgentLogin } from "../../../kit/process/podSetup";

const PORTS = { source: 29_581, link: 29_582 };
const LIMIT_MS = 180_000;
const FAILED_GTID = "aaaaaaaa-0000-4000-8000-000000000001:1";

const directory = mkdtempSync(join(tmpdir(), "replica-status-"));
let source: ExternalTestServer;
let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let link: BackupJobProcess;
/** The most endpoints that the read Service had before the cluster had reached its source. */
let earlyEndpoints: number;

const countReadEndpoints = async (): Promise<number> =>
  (await readEndpointSliceFile(cluster.publishDirectory, "replicas"))?.endpoints.length ?? 0;

const waitForReadEndpoints = (count: number) =>
  waitUntil(`${count} read endpoints`, async () => (await countReadEndpoints()) === count, LIMIT_MS);

/** Returns the most endpoints that the read Service has until five seconds after the cluster has a primary. */
async function watchReadEndpoints(): Promise<number> {
  let most = 0;
  let endsAt = Infinity;
  const started = cluster
    .waitForPrimary({ limitMs: LIMIT_MS, ready: 1 })
    .finally(() => (endsAt = performance.now() + 5_000));
  for (; performance.now() < endsAt; await sleep(20)) most = Math.max(most, await countReadEndpoints());
  primary = await started;
  return most;
}

async function waitForStatus(
  description: string,
  holds: (status: SiteReplicationStatus) => boolean,
): Promise<void> {
  const check = async (): Promise<boolean> => {
    const { site } = await primary.status();
    if (!site || !holds(site)) throw new Error(JSON.stringify(site));
    return true;
  };
  await waitUntil(description, check, LIMIT_MS);
}

/** Samples the status for long enough to span several retries of the channel. */
async function sampleStatus(): Promise<(SiteReplicationStatus | undefined)[]> {
  const samples = [];
  for (; samples.length < 50; await sleep(200)) samples.push((await primary.status()).site);
  return samples;
}

const changeReplicaOnly = async (statement: string): Promise<void> =>
  runAndClose(await connectToMysqld(getAgentLogin(primary.directory)), ["SET sql_log_bin=0", statement]);

beforeAll(async () => {
  const site = { clusterId: EXTERNAL_SERVER_ID, host: "127.0.0.1", port: PORTS.link, begins: true };
  cluster = await LoopbackCluster.start({ members: 1, subnet: 146, site, ...RELAXED_FAILOVER_TIMING });
  await cluster.putIntent({ maxLagMs: 3_600_000 });
  earlyEndpoints = await watchReadEndpoints();
  source = await ExternalTestServer.start("8.0", {
    directory: join(directory, "source"),
    port: PORTS.source,
  });
  await source.run([
    "CREATE USER mover IDENTIFIED BY 'Mover-1'",
    "GRANT ALL ON *.* TO mover",
    "SET GLOBAL enforce_gtid_consistency=ON",
    ...["OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"].map((mode) => `SET GLOBAL gtid_mode=${mode}`),
    "RESET MASTER",
    "CREATE DATABASE shop",
    "CREATE TABLE shop.cards (number VARCHAR(30) PRIMARY KEY)",
  ]);
  const account = join(directory, "account");
  mkdirSync(account);
  writeFileSync(join(account, "username"), "mover");
  writeFileSync(join(account, "password"), "Mover-1");
  link = startReplicationLinkProcess(cluster, PORTS.link, {
    outside: { endpoints: [{ host: "127.0.0.1", port: PORTS.source }], account, verify: "none" },
    destination: {
      series: TESTED_MYSQL_SERIES,
      lowerCaseTableNames: "0",
      owner: TEST_MYSQL_ACCOUNTS.app.username,
    },
  });
  await waitUntil("the table", () => primary.sql("TABLE shop.cards").then(() => true), LIMIT_MS);
  await waitForStatus("replication", ({ isCurrent }) => isCurrent === true);
}, 600_000);

afterAll(async () => {
  link?.child.kill("SIGKILL");
  await cluster?.close();
  await source?.close();
  rmSync(directory, { recursive: true, force: true });
});

test("reports the worker's error, without row data, until the failed transaction is executed", async () => {
  await changeReplicaOnly("INSERT INTO shop.cards VALUES ('secret')");
  await source.run([
    `SET gtid_next='${FAILED_GTID}'`,
    "INSERT INTO shop.cards VALUES ('secret')",
    "SET gtid_next=AUTOMATIC",
    "INSERT INTO shop.cards VALUES ('later')",
  ]);
  await waitForStatus("the error", ({ problem }) => problem !== undefined);
  const samples = await sampleStatus();
  expect(samples.filter((status) => status?.isCurrent !== false || status.lagMs === 0)).toEqual([]);
  expect([...new Set(samples.map((status) => status?.problem))]).toEqual([
    `transaction ${FAILED_GTID} failed with error 1062 (ER_DUP_ENTRY) on table shop.cards`,
  ]);
  expect(samples.at(-1)).toMatchObject({
    hasApplierError: true,
    missingGtids: expect.stringContaining(FAILED_GTID),
  });

  await changeReplicaOnly("DELETE FROM shop.cards WHERE number = 'secret'");
  await waitForStatus("recovery", ({ isCurrent, problem }) => isCurrent === true && problem === undefined);
  await waitUntil("both rows", async () => (await primary.sql("TABLE shop.cards")).length === 2);
});

test("names the cause of a failed DDL statement", async () => {
  await changeReplicaOnly("ALTER TABLE shop.cards ADD note INT");
  await source.run(["ALTER TABLE shop.cards ADD note CHAR(9) DEFAULT 'secret'"]);
  await waitForStatus("the error", ({ problem }) => problem !== undefined);
  expect((await primary.status()).site?.problem).toMatch(
    /error 1060 \(ER_DUP_FIELDNAME\) in ALTER TABLE: Duplicate column name 'note'$/,
  );
  await changeReplicaOnly("ALTER TABLE shop.cards DROP note");
  await waitForStatus("recovery", ({ isCurrent }) => isCurrent === true);
});

test("the read Service is empty until the cluster has first caught up, however large maxLag is", async () => {
  expect(earlyEndpoints).toBe(0);
  await waitForReadEndpoints(1);
});

test("the read Service is empty while the cluster lags behind its source, also after a restart", async () => {
  await cluster.putIntent({ maxLagMs: 6_000 });
  await changeReplicaOnly("INSERT INTO shop.cards (number) VALUES ('blocked')");
  await source.run([
    "INSERT INTO shop.cards (number) VALUES ('blocked')",
    "INSERT INTO shop.cards (number) VALUES ('newest')",
  ]);
  await waitForReadEndpoints(0);
  await primary.terminate(LIMIT_MS);
  await primary.start();
  expect(await watchReadEndpoints()).toBe(0);

  await changeReplicaOnly("DELETE FROM shop.cards WHERE number = 'blocked'");
  await waitForReadEndpoints(1);
  expect(await primary.sql("SELECT 1 FROM shop.cards WHERE number = 'newest'")).toHaveLength(1);
}, 300_000);

test("is not current while the link is up and the source is down", async () => {
  await source.close();
  await waitForStatus("the error", ({ problem }) => problem !== undefined);
  for (const status of await sampleStatus())
    expect(status).toMatchObject({ isCurrent: false, problem: expect.any(String) });
  await waitForReadEndpoints(0);
});
