/** More cases of test/process/failover/fullServer.test.ts: other pods and Group Replication. */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { MYSQL_ADMIN_PORT } from "../../../../api/wire/agent";
import { connectToBinlogSource } from "../../../../workloads/binlog/source";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { createFloodAccounts } from "../../../kit/clients/connectionFlood";
import {
  expectCleanSwitchover,
  fillServer,
  FULL_SERVER_CONFIG,
  runPluginSqlAsRoot,
} from "../../../kit/loopback/fullServer";
import { findReplica, initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";
import type { LoopbackCluster, LoopbackClusterOptions, LoopbackInstance } from "../../../kit/process/cluster";
import { startGroupCluster, testInNamespace } from "../../../kit/process/groupCluster";
import { getAgentLogin } from "../../../kit/process/podSetup";
import { openConnection } from "../../../kit/process/query";

const POLL = { timeout: 60_000 };

async function startCluster(options: LoopbackClusterOptions): Promise<LoopbackCluster> {
  const cluster = await startRelaxedCluster({ subnet: 238, config: FULL_SERVER_CONFIG, ...options });
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") console.log((await cluster.logTails(40)).join("\n"));
    await cluster.close();
  });
  await createFloodAccounts(await initialiseForWriters(cluster));
  return cluster;
}

/** Fills the server far beyond its limit, so that not even MySQL's extra connection is ever free. */
async function overfill(cluster: LoopbackCluster, instance: LoopbackInstance): Promise<void> {
  await fillServer(instance);
  await cluster.putIntent({ onlineConfig: { max_connections: "1" } });
  await expect.poll(() => runPluginSqlAsRoot(instance, "SELECT @@max_connections"), POLL).toBe("49");
}

test("a full primary serves a clone, a backup and the archiver, and accepts a higher limit", async () => {
  const cluster = await startCluster({ members: 1 });
  const primary = await cluster.waitForPrimary();
  await primary.sql("FLUSH BINARY LOGS");
  await primary.sql("PURGE BINARY LOGS TO 'binlog.000002'");
  await overfill(cluster, primary);
  await expect(primary.connectAsAgent()).rejects.toMatchObject({ errno: 1040 });

  const replica = await cluster.add({ role: "learner" });
  await cluster.waitForPrimary({ limitMs: 180_000 });
  expect(await replica.sql("SELECT state FROM performance_schema.clone_status")).toEqual([
    { state: "Completed" },
  ]);

  const request = prepareBackupJobConfig(cluster, primary, {
    store: getDirectoryStore(cluster),
    uid: "11111111",
  });
  const source = { ...request.source, adminPort: MYSQL_ADMIN_PORT };
  const job = startBackupJobProcess(cluster.directory, "backup", { ...request, source });
  expect(await job.exit).toMatchObject({ code: 0 });

  const archiver = await connectToBinlogSource({ ...request, members: [request.source] });
  expect(await archiver.queryRow("SELECT @@super_read_only closed")).toEqual({ closed: 0 });
  archiver.close();

  await cluster.putIntent({ onlineConfig: { max_connections: "200" } });
  await expect.poll(() => runPluginSqlAsRoot(primary, "SELECT @@max_connections"), POLL).toBe("248");
}, 300_000);

test("replicas and backups do not depend on the administrative port", async () => {
  const cluster = await startCluster({});
  const primary = await cluster.waitForPrimary();
  const request = prepareBackupJobConfig(cluster, primary, {
    store: getDirectoryStore(cluster),
    uid: "22222222",
  });
  expect((await findReplica(cluster, primary).status()).ports?.source).toBe(request.source.port);
  const source = { ...request.source, adminPort: MYSQL_ADMIN_PORT + 1 };
  const job = startBackupJobProcess(cluster.directory, "backup", { ...request, source });
  expect(await job.exit).toMatchObject({ code: 0 });
}, 300_000);

test("a restarted agent logs in without the extra connection, and root cannot pass a fence", async () => {
  const cluster = await startCluster({});
  const replica = findReplica(cluster, await cluster.waitForPrimary());
  await overfill(cluster, replica);
  const [agent, mysqld] = [await replica.agentPid(), await replica.mysqldPid()];
  process.kill(agent, "SIGKILL");
  await expect.poll(() => replica.agentPid().catch(() => agent), POLL).not.toBe(agent);
  await cluster.waitForPrimary();
  expect(await replica.mysqldPid()).toBe(mysqld);
  await expect(runPluginSqlAsRoot(replica, "CREATE DATABASE forbidden")).rejects.toThrow(/ERROR 1290/);

  // The agent reopens a healthy replica, so each attempt closes it again.
  const admin = await openConnection({
    ...getAgentLogin(replica.directory),
    socketPath: join(replica.directory, "run/admin.sock"),
  });
  const tryWhileOffline = async (): Promise<string> => {
    await admin.query("SET GLOBAL offline_mode=ON");
    return runPluginSqlAsRoot(replica, "SELECT 1").catch(String);
  };
  await expect.poll(tryWhileOffline, POLL).toMatch(/ERROR 3032/);
}, 300_000);

testInNamespace("a full group admits root and switches over without a restart", async () => {
  const { cluster, primary } = await startGroupCluster({ config: FULL_SERVER_CONFIG });
  await createFloodAccounts(primary);
  for (const instance of cluster.instances) {
    await fillServer(instance);
    expect(await runPluginSqlAsRoot(instance, "SELECT CURRENT_USER()")).toBe("root@localhost");
  }
  await expectCleanSwitchover(cluster);
});
