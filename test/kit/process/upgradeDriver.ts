/**
 * Runs the real controller against three real instances that start on MySQL 8.0. Only Kubernetes is simulated:
 * pods and the upgrade check's Job run the binary that their image tag names.
 */
import { mkdtemp, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { MySQLUser } from "../../../api/kinds/mysqluser";
import type { SchemaCheckJobConfig } from "../../../api/wire/upgradeCheck";
import type { Job } from "../../../capabilities/backup/jobs/jobs";
import type { Pod } from "../../../lib/kube/objects";
import { buildSampleCluster, buildSamplePrimarySlice } from "../controller/fakes";
import { OperationTestHarness } from "../controller/operationHarness";
import { LoopbackAccountsController } from "./accountsController";
import { startBackupJobProcess, writeMysqldWrapperScript } from "../backup/backupJob";
import { LOOPBACK_PORTS, type LoopbackCluster, type LoopbackInstance } from "./cluster";
import { createLoopbackAgentClient } from "./controllerAgents";
import { prepareMysqlPackage } from "./mysqlPackage";
import { sleep, waitUntil } from "../waits";
import { initialiseForWriters, startRelaxedCluster } from "../loopback/steps";

const LIMIT_MS = 500_000;

const findPackage = (spec: Pod["spec"]) => prepareMysqlPackage(spec?.containers[0]?.image?.split(":").at(-1));

export class UpgradeDriver {
  readonly harness = new OperationTestHarness();
  /** How far the controller's clock is ahead of real time. */
  clockSkewMs = 0;

  private constructor(readonly cluster: LoopbackCluster) {}

  /** The cluster has the table `app.sales` with the row 1. */
  static async start(subnet: number, spec: MySQLClusterSpec = {}): Promise<UpgradeDriver> {
    const driver = new UpgradeDriver(await startRelaxedCluster({ subnet }));
    const { cluster, harness } = driver;
    await initialiseForWriters(cluster, LIMIT_MS);
    await driver.runOnPrimary("CREATE TABLE app.sales (id INT PRIMARY KEY) SELECT 1 id");
    harness.dependencies = { ...harness.dependencies, agents: createLoopbackAgentClient(cluster) };
    const annotations = {
      [ANNOTATION.clusterId]: cluster.intent.clusterId,
      [ANNOTATION.initialised]: "true",
    };
    const failover = { heartbeat: "500ms", electionTimeout: "10s" };
    harness.kube.put(
      buildSampleCluster(
        { version: "8.0", failover, ...spec },
        { annotations, creationTimestamp: new Date().toISOString() },
      ),
    );
    await harness.reconcile();
    harness.syncStatefulSets();
    await driver.reconcileUntil("the version", () => harness.cluster().status?.version === "8.0.33");
    return driver;
  }

  waitForPrimary(): Promise<LoopbackInstance> {
    return this.cluster.waitForPrimary({ limitMs: LIMIT_MS });
  }

  async runOnPrimary(sql: string) {
    return (await this.waitForPrimary()).sql(sql);
  }

  async readInstances() {
    const query = "SELECT SUBSTRING_INDEX(@@version, '-', 1) version, COUNT(*) n FROM app.sales";
    return (await Promise.all(this.cluster.instances.map((one) => one.sql(query)))).flat();
  }

  async reconcileUntil(description: string, predicate: () => boolean | Promise<boolean>): Promise<void> {
    const { harness, cluster } = this;
    for (const deadline = Date.now() + LIMIT_MS; Date.now() < deadline; await sleep(500)) {
      harness.nowMs = Date.now() + this.clockSkewMs;
      harness.kube.put(buildSamplePrimarySlice(undefined, `${(await cluster.endpoint())?.instance}-0`));
      await harness.reconcile();
      await this.replaceDeletedPods();
      for (const job of harness.jobs())
        if (!harness.findJobPod(job.metadata.name)) await this.runSchemaCheck(job);
      if (await predicate()) return;
    }
    throw new Error(`Timed out waiting for ${description}: ${JSON.stringify(harness.cluster().status)}`);
  }

  async finish(operation: string) {
    await this.reconcileUntil(
      `the end of ${operation}`,
      () => this.harness.status(operation).result !== undefined,
    );
    return this.harness.status(operation);
  }

  private async replaceDeletedPods(): Promise<void> {
    const { harness, cluster } = this;
    const findPod = ({ name }: LoopbackInstance) => harness.kube.find<Pod>(`Pod retail/${name}-0`);
    const deleted = cluster.instances.find((instance) => !findPod(instance));
    const hasVolume = harness.kube.find(`PersistentVolumeClaim retail/data-${deleted?.name}-0`) !== undefined;
    await deleted?.terminate();
    harness.syncStatefulSets();
    if (!deleted) return;
    const { command, config } = findPackage(findPod(deleted)?.spec);
    const paths = Object.entries(config).map(([name, value]) => `--${name}=${value}`);
    deleted.mysqldCommand = join(deleted.directory, "mysqld-of-image.sh");
    // --defaults-file has to stay the first argument.
    const script = `#!/bin/sh\nfirst=$1; shift\nexec ${command} "$first" ${paths.join(" ")} "$@"\n`;
    await writeFile(deleted.mysqldCommand, script, { mode: 0o755 });
    await (hasVolume ? deleted.start() : deleted.wipe());
  }

  /** The Job logs in with the MySQLUser that the controller declared for it. */
  private async runSchemaCheck(job: Job): Promise<void> {
    const { harness, cluster } = this;
    const { name } = job.metadata;
    const accounts = new LoopbackAccountsController(cluster);
    try {
      accounts.applyUser(name, harness.kube.find<MySQLUser>(`MySQLUser retail/${name}`)?.spec);
      await accounts.waitUntilReady("MySQLUser", name);
      const data = await mkdtemp(join(cluster.directory, "job-"));
      for (const [key, value] of Object.entries(accounts.readSecret(`${name}-mysql`) ?? {}))
        await writeFile(join(data, key), value);
      const { series, source } = harness.getJobConfig(job) as unknown as SchemaCheckJobConfig;
      const endpoints = [{ host: (await this.waitForPrimary()).host, port: LOOPBACK_PORTS.mysql }];
      const config: SchemaCheckJobConfig = {
        series,
        data,
        source: { ...source, endpoints, account: data, ca: join(data, "ca.crt") },
        mysqld: [writeMysqldWrapperScript(data, findPackage(job.spec?.template.spec))],
      };
      const { code, result } = await startBackupJobProcess(data, "upgrade-check", config).exit;
      harness.startJobs();
      harness.finishJob(name, result, code ?? 1);
      accounts.delete("MySQLUser", name);
      const query = "SELECT 1 FROM mysql.user WHERE user LIKE 'upgrade-check-%'";
      await waitUntil("the account to be dropped", async () => (await this.runOnPrimary(query)).length === 0);
    } finally {
      await accounts.close();
    }
  }
}
