/**
 * Produces backup metrics for a cluster of local processes. A real archiver reports to the real controller
 * code through a simulated Kubernetes API, and the controller's metrics are served over HTTP.
 */
import type { Server } from "node:http";
import type { Registry } from "prom-client";
import { API_VERSION } from "../../../api/kinds/names";
import { withKubeRequestMetrics } from "../../../lib/kube/metered";
import { LoopbackService } from "../applications/service";
import { ArchiveTestHarness } from "../controller/archiveHarness";
import { SAMPLE_BACKUP_STORES } from "../controller/backupHarness";
import { startClusterArchiver, ArchiverProcess } from "../backup/archiveJob";
import { getDirectoryStore, prepareBackupJobConfig, startBackupJobProcess } from "../backup/backupJob";
import { LOOPBACK_PORTS } from "../process/instance";
import type { LoopbackCluster } from "../process/cluster";
import { waitUntil } from "../waits";
import { createTestControllerMetrics, startTestMetricsServer } from "./controllerMetrics";

const CLUSTER_KEY = "retail/shop";
const POLL_INTERVAL_MS = 1_000;

export class BackupMetricsHarness {
  /** How far the controller's clock is ahead of real time. */
  clockSkewMs = 0;
  address = "";
  private readonly controller = new ArchiveTestHarness();
  private archiver: ArchiverProcess | undefined;
  private server: Server | undefined;
  private reconcileTimer: NodeJS.Timeout | undefined;
  private isReconciling = false;
  private backupCounter = 0;
  private readonly metrics = createTestControllerMetrics({
    cachedClusters: () => [this.controller.cluster()],
    backups: () => this.controller.historyCache.listLastSuccessTimes(),
    backupHistory: (cluster) => this.controller.historyCache.summariseCluster(cluster),
    archives: () => this.controller.archiveProgress.collectMetrics(new Date(Date.now() + this.clockSkewMs)),
  });

  private constructor(
    private readonly loopbackCluster: LoopbackCluster | undefined,
    private readonly service: LoopbackService,
    /** Additional registries to serve at the same address. */
    private readonly extraRegistries: readonly Registry[],
  ) {}

  /** Without `cluster`, only the controller runs. */
  static async start(
    cluster?: LoopbackCluster,
    others: readonly Registry[] = [],
  ): Promise<BackupMetricsHarness> {
    const service = await LoopbackService.open(async () => {
      const endpoint = await cluster?.endpoint();
      return endpoint && { host: endpoint.ip, port: LOOPBACK_PORTS.mysql };
    });
    const harness = new BackupMetricsHarness(cluster, service, others);
    const { controller, metrics } = harness;
    controller.dependencies = {
      ...controller.dependencies,
      kube: withKubeRequestMetrics(controller.kube, metrics.recordApiRequest),
      metricsRecorder: metrics,
    };
    controller.nowMs = Date.now();
    await controller.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
    await controller.reconcile();
    controller.startPod();
    harness.recordSuccessfulBackup(new Date());
    harness.reconcileTimer = setInterval(() => void harness.reconcile(), POLL_INTERVAL_MS);
    await harness.startMetricsServer();
    return harness;
  }

  /** Reconciles once, using the archiver's latest state. */
  private async reconcile(): Promise<void> {
    if (this.isReconciling) return;
    this.isReconciling = true;
    try {
      const { controller, archiver, metrics } = this;
      controller.nowMs = Date.now() + this.clockSkewMs;
      const state = archiver?.states.at(-1);
      if (state) controller.reportArchiveState(state);
      const from = performance.now();
      await controller.reconcile();
      metrics.runs.inc({ result: "ok" });
      metrics.runSeconds.observe((performance.now() - from) / 1_000);
      metrics.lastResync.set(Date.now() / 1_000);
      metrics.clusters.reset();
      metrics.clusters.inc({ phase: controller.cluster().status?.phase ?? "Creating" });
    } finally {
      this.isReconciling = false;
    }
  }

  private get cluster(): LoopbackCluster {
    if (!this.loopbackCluster) throw new Error("there are no members to back up");
    return this.loopbackCluster;
  }

  async backUpAndStartArchive(): Promise<void> {
    await this.backUp();
    this.startArchive();
  }

  startArchive(): void {
    const { cluster, service } = this;
    this.archiver = startClusterArchiver(cluster, service);
  }

  async stopArchive(): Promise<void> {
    await this.archiver?.kill();
  }

  /** Takes a real backup of a replica into the archiver's store. */
  async backUp(): Promise<void> {
    const { cluster } = this;
    const primary = await cluster.waitForPrimary({ limitMs: 240_000 });
    const source = cluster.instances.find((each) => each !== primary) ?? primary;
    const store = getDirectoryStore(cluster);
    const uid = String(11_111_111 * ++this.backupCounter);
    const { code } = await startBackupJobProcess(
      cluster.directory,
      "backup",
      prepareBackupJobConfig(cluster, source, { store, uid }),
    ).exit;
    if (code !== 0) throw new Error(`the backup exited with code ${code}`);
  }

  /** Simulates the watch event for the latest successful MySQLBackup. */
  recordSuccessfulBackup(ended: Date): void {
    const { historyCache } = this.controller;
    const endTime = ended.toISOString();
    // A nightly schedule expects a backup from the last two days.
    historyCache.setExpectations([
      { cluster: CLUSTER_KEY, namespace: "retail", sinceMs: Date.now() - 2 * 86_400_000 },
    ]);
    historyCache.replaceAll([
      {
        apiVersion: API_VERSION,
        kind: "MySQLBackup",
        spec: { cluster: "shop" },
        metadata: { name: "nightly", namespace: "retail" },
        status: { phase: "Succeeded", endTime },
      },
    ]);
  }

  /** Simulates a schedule that has never produced a successful backup. */
  simulateMissingBackup(): void {
    const { historyCache } = this.controller;
    historyCache.replaceAll([]);
    historyCache.setExpectations([{ cluster: CLUSTER_KEY, namespace: "retail", sinceMs: Date.now() }]);
  }

  /** A restarted server reuses its previous address. */
  async startMetricsServer(): Promise<void> {
    const port = Number(this.address.split(":")[1] ?? 0);
    const { address, server } = await startTestMetricsServer(
      [this.metrics.registry, ...this.extraRegistries],
      { port },
    );
    [this.address, this.server] = [address, server];
  }

  /**
   * Sends one admission request per second to the metrics server. `instrument` attaches the request counter.
   */
  startAdmissionRequests(instrument: (server: Server) => void): NodeJS.Timeout {
    if (this.server) instrument(this.server);
    const url = `http://${this.address}/validate/porpoise`;
    return setInterval(
      () => void fetch(url, { method: "POST", body: "{}" }).catch(() => undefined),
      POLL_INTERVAL_MS,
    );
  }

  stopMetricsServer(): void {
    this.server?.close();
    this.server?.closeAllConnections();
  }

  async close(): Promise<void> {
    clearInterval(this.reconcileTimer);
    await waitUntil("the last reconcile to finish", () => !this.isReconciling);
    this.stopMetricsServer();
    await this.archiver?.kill();
    this.service.close();
  }
}
