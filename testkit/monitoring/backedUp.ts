/**
 * Produces backup metrics for a cluster of local processes. A real archiver reports to the real controller
 * code through a simulated Kubernetes API, and the controller's metrics are served over HTTP.
 */
import type { Server } from "node:http";
import { join } from "node:path";
import type { Registry } from "prom-client";
import { API_VERSION } from "../../api/kinds/names";
import { meteredKube } from "../../kube/metered";
import { Service } from "../applications/service";
import { PlayedArchive } from "../controller/playedArchive";
import { STORES } from "../controller/playedBackups";
import { Archive } from "../process/archiveJob";
import { backupConfig, startJob } from "../process/backupJob";
import { ACCOUNTS, PORTS } from "../process/instance";
import type { Cluster } from "../process/cluster";
import { waitUntil } from "../waits";
import { controllerMetrics, serveMetrics } from "./controllerMetrics";

const KEY = "retail/shop";
const LOOK_MS = 1_000;

export class BackedUp {
  /** How far the controller's clock is ahead of real time. */
  aheadMs = 0;
  address = "";
  private readonly world = new PlayedArchive();
  private archive: Archive | undefined;
  private server: Server | undefined;
  private look: NodeJS.Timeout | undefined;
  private isLooking = false;
  private backups = 0;
  private readonly metrics = controllerMetrics({
    known: () => [this.world.cluster()],
    backups: () => this.world.book.ages(),
    archives: () => this.world.archives.figures(new Date(Date.now() + this.aheadMs)),
  });

  private constructor(
    private readonly members: Cluster | undefined,
    private readonly service: Service,
    /** Additional registries to serve at the same address. */
    private readonly others: readonly Registry[],
  ) {}

  /** Without `cluster`, only the controller runs. */
  static async start(cluster?: Cluster, others: readonly Registry[] = []): Promise<BackedUp> {
    const service = await Service.open(async () => {
      const endpoint = await cluster?.endpoint();
      return endpoint && { host: endpoint.ip, port: PORTS.mysql };
    });
    const one = new BackedUp(cluster, service, others);
    const { world, metrics } = one;
    world.ports = { ...world.ports, kube: meteredKube(world.kube, metrics.api), meter: metrics };
    world.nowMs = Date.now();
    await world.ready({ backup: STORES });
    await world.run();
    world.startPod();
    one.noteBackup(new Date());
    one.look = setInterval(() => void one.run(), LOOK_MS);
    await one.speak();
    return one;
  }

  /** Reconciles once, using the archiver's latest state. */
  private async run(): Promise<void> {
    if (this.isLooking) return;
    this.isLooking = true;
    try {
      const { world, archive, metrics } = this;
      world.nowMs = Date.now() + this.aheadMs;
      const state = archive?.states.at(-1);
      if (state) world.says(state);
      const from = performance.now();
      await world.run();
      metrics.runs.inc({ result: "ok" });
      metrics.runSeconds.observe((performance.now() - from) / 1_000);
      metrics.lastSweep.set(Date.now() / 1_000);
      metrics.clusters.reset();
      metrics.clusters.inc({ phase: world.cluster().status?.phase ?? "Creating" });
    } finally {
      this.isLooking = false;
    }
  }

  private get cluster(): Cluster {
    if (!this.members) throw new Error("there are no members to back up");
    return this.members;
  }

  async begin(): Promise<void> {
    await this.backUp();
    this.startArchive();
  }

  startArchive(): void {
    const { cluster, service } = this;
    this.archive = Archive.start({
      directory: join(cluster.directory, "archive"),
      home: cluster.directory,
      port: service.port,
      clusterId: cluster.intent.clusterId,
      password: ACCOUNTS.system.password,
      tls: join(cluster.directory, "agent-tls"),
    });
  }

  async stopArchive(): Promise<void> {
    await this.archive?.kill();
  }

  /** Takes a real backup of a replica into the archiver's store. */
  async backUp(): Promise<void> {
    const { cluster } = this;
    const primary = await cluster.settled({ limitMs: 240_000 });
    const source = cluster.instances.find((each) => each !== primary) ?? primary;
    const store = { kind: "directory", path: join(cluster.directory, "store") } as const;
    const uid = String(11_111_111 * ++this.backups);
    const { code } = await startJob(
      cluster.directory,
      "backup",
      backupConfig(cluster, source, { store, uid }),
    ).ended;
    if (code !== 0) throw new Error(`the backup exited with code ${code}`);
  }

  /** Simulates the watch event for the latest successful MySQLBackup. */
  noteBackup(ended: Date): void {
    const { book } = this.world;
    const endTime = ended.toISOString();
    book.replace([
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
  expectOne(): void {
    const { book } = this.world;
    book.replace([]);
    book.expect([{ cluster: KEY, namespace: "retail", sinceMs: Date.now() }]);
  }

  /** A restarted server reuses its previous address. */
  async speak(): Promise<void> {
    const port = Number(this.address.split(":")[1] ?? 0);
    const { address, server } = await serveMetrics([this.metrics.registry, ...this.others], { port });
    [this.address, this.server] = [address, server];
  }

  /**
   * Sends one admission request per second to the metrics server. `instrument` attaches the request counter.
   */
  review(follow: (server: Server) => void): NodeJS.Timeout {
    if (this.server) follow(this.server);
    const url = `http://${this.address}/validate/porpoise`;
    return setInterval(() => void fetch(url, { method: "POST", body: "{}" }).catch(() => undefined), LOOK_MS);
  }

  silence(): void {
    this.server?.close();
    this.server?.closeAllConnections();
  }

  async close(): Promise<void> {
    clearInterval(this.look);
    await waitUntil("the last reconcile to finish", () => !this.isLooking);
    this.silence();
    await this.archive?.kill();
    this.service.close();
  }
}
