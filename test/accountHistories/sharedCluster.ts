/**
 * The cluster that a group of histories shares, with its controller, gateway and proxies. It has a primary, a replica, a
 * witness and a read replica, or three members of a Group Replication group.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { MYSQL_ADMIN_PORT } from "../../api/wire/agent";
import { POD_ENV } from "../../api/wire/paths";
import { getErrorMessage } from "../../utils/errorMessage";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../kit/backup/backupJob";
import { InPlaceRestoreDriver } from "../kit/backup/inPlaceRestoreDriver";
import { HARNESS_BRIDGE_IP } from "../kit/faults/network";
import { SlowService } from "../kit/faults/slowService";
import { crashPrimary, initialiseCluster, startRelaxedCluster } from "../kit/loopback/steps";
import { LoopbackAccountsController } from "../kit/process/accountsController";
import type { LoopbackCluster, LoopbackInstance } from "../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../kit/process/options";
import { requestSwitchover } from "../kit/process/switchover";
import { PROXYSQL_BINARY_PATH } from "../kit/proxy/proxysql";
import { waitFor, waitUntil } from "../kit/waits";
import { applyOrThrow, findResource, validateUserWithoutProxy } from "./admission";
import type { ClientCertificate } from "./client";
import { createGroupNetwork } from "./groupNetwork";
import { CLUSTER_NAMESPACE, type ClusterEvent, type NamespaceAccess } from "./model/steps";
import { ClientRoutes } from "./routes";

const CLUSTER_TIMEOUT_MS = 300_000;
/** The histories cannot follow an election that the load has caused. */
const PATIENT_TIMING = { heartbeatMs: 500, electionTimeoutMs: 10_000 };
const HOUR_MS = 3_600_000;
const MARKER = { kind: "MySQLUser", namespace: CLUSTER_NAMESPACE, name: "marker" } as const;

export interface ClusterShape {
  /** The third octet of the members' addresses. */
  readonly subnet: number;
  readonly foldsCase: boolean;
  readonly usesGroupReplication: boolean;
}

export class SharedCluster {
  readonly controller: LoopbackAccountsController;
  readonly routes: ClientRoutes;
  private primaryService: SlowService | undefined;
  primary!: LoopbackInstance;
  certificate!: ClientCertificate;
  /** The replica that is delayed or lagging. */
  behind: LoopbackInstance | undefined;
  /** Set if a fault has hit the whole cluster instead of one history. */
  failure: string | undefined;
  /** Where the `backup` event has stored its backup. */
  backupPath = "";
  private readonly namespaces = new Map<string, NamespaceAccess>();
  private applierBlocker: Connection | undefined;
  private markerCount = 0;
  private runningSync: Promise<void> = Promise.resolve();
  private nextSync: Promise<void> | undefined;

  private constructor(
    readonly cluster: LoopbackCluster,
    readonly usesGroupReplication: boolean,
  ) {
    this.controller = new LoopbackAccountsController(cluster, {}, validateUserWithoutProxy);
    this.routes = new ClientRoutes(cluster, this.controller);
    this.updateClusterSpec();
  }

  /** The caller must call `waitUntilReady` and `close`. */
  static async start({ subnet, foldsCase, usesGroupReplication }: ClusterShape): Promise<SharedCluster> {
    const config = {
      max_connections: "1000",
      table_open_cache: "1000",
      ...(foldsCase && { lower_case_table_names: "1" }),
    };
    const topology = usesGroupReplication
      ? {
          ...(await createGroupNetwork()),
          env: { ...RELAXED_FAILOVER_TIMING.env, [POD_ENV.topology]: "group" },
          config: { ...config, admin_port: String(MYSQL_ADMIN_PORT) },
          serviceHosts: { "shop-primary": HARNESS_BRIDGE_IP },
        }
      : { members: 2, witness: true, config, serviceHosts: { "shop-primary": `127.0.${subnet}.101` } };
    const cluster = await startRelaxedCluster({
      subnet,
      timing: PATIENT_TIMING,
      intentLimitMs: CLUSTER_TIMEOUT_MS,
      sharesMysqlPort: true,
      ...topology,
    });
    return new SharedCluster(cluster, usesGroupReplication);
  }

  async waitUntilReady(): Promise<void> {
    const { cluster } = this;
    this.primaryService = await SlowService.start(cluster, "primary");
    await initialiseCluster(cluster, CLUSTER_TIMEOUT_MS);
    // A stale replica would close all connections, and so hide whether it enforces each withdrawal.
    await cluster.putIntent({ maxLagMs: HOUR_MS });
    if (!this.usesGroupReplication) await cluster.add({ role: "learner" });
    this.primary = await cluster.waitForPrimary({ limitMs: CLUSTER_TIMEOUT_MS });
    await this.primary.waitForApplicationLogin();
    await this.primary.sql("CREATE TABLE app.lagging (id INT AUTO_INCREMENT PRIMARY KEY)");
    const { certificate, key } = await cluster.authority.issue(["client"], []);
    this.certificate = { cert: certificate, key };
  }

  /** The members that run mysqld. */
  get members(): LoopbackInstance[] {
    return this.cluster.instances.filter(({ role }) => role !== "witness");
  }

  private findReplica(role: "voter" | "learner"): LoopbackInstance {
    return this.members.find((member) => member !== this.primary && member.role === role)!;
  }

  setNamespaceAccess(namespace: string, access: NamespaceAccess): void {
    this.namespaces.set(namespace, access);
    this.updateClusterSpec();
  }

  private updateClusterSpec(): void {
    const list = (wanted: NamespaceAccess): string[] =>
      [...this.namespaces].filter(([, one]) => one === wanted).map(([name]) => name);
    this.controller.changeCluster({
      allowedNamespaces: list("allowed"),
      trustedNamespaces: list("trusted"),
      ...(this.usesGroupReplication && { topology: "group", services: { binlog: {} } }),
      ...(PROXYSQL_BINARY_PATH !== undefined && { proxy: { type: "proxysql" } }),
    });
  }

  /**
   * Resolves when the members have applied everything stored so far. It changes a marker account, which
   * also spares a wait for the periodic comparison. Concurrent callers share one change.
   */
  sync(): Promise<void> {
    this.nextSync ??= this.runningSync.then(() => {
      this.nextSync = undefined;
      this.runningSync = this.changeMarker();
      this.runningSync.catch((error: unknown) => (this.failure = getErrorMessage(error)));
      return this.runningSync;
    });
    return this.nextSync;
  }

  private async changeMarker(): Promise<void> {
    const { kube } = this.controller;
    await applyOrThrow(kube, MARKER, { limits: { queriesPerHour: ++this.markerCount } });
    await waitFor(
      "an unrelated MySQLUser to be applied",
      { deadlineMs: CLUSTER_TIMEOUT_MS, intervalMs: 50 },
      () => {
        const { metadata, status } = findResource(kube, MARKER) ?? {};
        const isApplied = status?.phase === "Ready" && status.observedGeneration === metadata?.generation;
        return isApplied ? { value: true } : (status?.conditions?.[0]?.message ?? "no status");
      },
    );
    if (!this.usesGroupReplication) await this.checkReplication();
    await this.waitForReplicas();
  }

  /** Throws if a replica has an errant transaction or a stopped applier. */
  private async checkReplication(): Promise<void> {
    for (const replica of this.members.filter((member) => member !== this.primary)) {
      const [row = {}] = await replica.sql("SHOW REPLICA STATUS");
      const [{ errant } = {}] = await this.primary.sql(
        `SELECT GTID_SUBTRACT('${row["Executed_Gtid_Set"] ?? ""}', @@global.gtid_executed) errant`,
      );
      if (errant !== "") throw new Error(`${replica.name} has the errant transactions ${errant}`);
      if (row["Replica_SQL_Running"] !== "Yes")
        throw new Error(`the applier of ${replica.name} has stopped: ${row["Last_SQL_Error"]}`);
    }
  }

  /** Waits until every replica that is not meant to be behind has applied what the primary has committed. */
  private async waitForReplicas(): Promise<void> {
    const [{ executed } = {}] = await this.primary.sql("SELECT @@global.gtid_executed executed");
    for (const member of this.members.filter((one) => one !== this.behind && one !== this.primary)) {
      const [{ late } = {}] = await member.sql(`SELECT WAIT_FOR_EXECUTED_GTID_SET('${executed}', 120) late`);
      if (Number(late) !== 0) throw new Error(`${member.name} has not caught up in two minutes`);
    }
  }

  async perform(event: ClusterEvent): Promise<void> {
    const actions: Record<ClusterEvent, () => unknown> = {
      backup: () => this.backUp(),
      restore: () => this.restore(),
      failover: async () =>
        (this.primary = await crashPrimary(this.cluster, this.primary, CLUSTER_TIMEOUT_MS)),
      switchover: () => this.switchOver(),
      delay: () => this.setDelay(HOUR_MS),
      lag: () => this.blockApplier(),
      catchUp: () => this.catchUp(),
      endOverlap: () => (this.controller.clockSkewMs += 25 * HOUR_MS),
    };
    await this.waitForReplicas();
    await actions[event]();
  }

  private async runJob(command: string, config: object): Promise<void> {
    const { code, result } = await startBackupJobProcess(this.cluster.directory, command, config).exit;
    if (code !== 0) throw new Error(`the ${command} failed: ${result.error}`);
  }

  private async backUp(): Promise<void> {
    const store = getDirectoryStore(this.cluster);
    const config = prepareBackupJobConfig(this.cluster, this.findReplica("voter"), {
      store,
      uid: "11111111",
    });
    this.backupPath = config.path;
    await this.runJob("backup", config);
  }

  private async restore(): Promise<void> {
    const { cluster, primary } = this;
    const source = { store: getDirectoryStore(cluster), path: this.backupPath };
    const data = join(primary.directory, "data");
    await this.runJob("restore", prepareRestoreJobConfig(cluster, { ...source, data, beside: true }));
    await new InPlaceRestoreDriver(cluster, primary).swap("prepared");
    this.primary = await cluster.waitForPrimary({ limitMs: CLUSTER_TIMEOUT_MS });
  }

  private async switchOver(): Promise<void> {
    const { term } = await this.primary.status();
    await requestSwitchover(this.primary);
    this.primary = await this.cluster.waitForPrimary({ above: term, limitMs: CLUSTER_TIMEOUT_MS });
  }

  /** Switches over while a node keeps routing to the former primary, and runs `work` while that forwards clients. */
  async switchOverSlowly(work: (former: LoopbackInstance) => Promise<void>): Promise<void> {
    const former = this.primary;
    const countForwardings = async (): Promise<number> =>
      (await readFile(former.logFile, "utf8")).split("forwarding clients to the new primary").length;
    const before = await countForwardings();
    await this.primaryService?.freezeRoutes();
    const forwarding = waitUntil("the forwarding to start", async () => (await countForwardings()) > before);
    await Promise.all([this.switchOver(), forwarding.then(() => work(former))]);
  }

  private async setDelay(delayMs: number | undefined): Promise<void> {
    const learner = this.findReplica("learner");
    const members = this.cluster.intent.members.map((one) =>
      one.name === learner.name ? { ...one, delayMs } : one,
    );
    await this.cluster.putIntent({ members });
    await waitUntil(`${learner.name} to change its delay`, async () => {
      const [row = {}] = await learner.sql("SHOW REPLICA STATUS");
      return Number(row["SQL_Delay"]) === (delayMs ?? 0) / 1000 && row["Replica_SQL_Running"] === "Yes";
    });
    this.behind = delayMs === undefined ? undefined : learner;
  }

  /** The applier waits for a table lock, as it would behind a long report. */
  private async blockApplier(): Promise<void> {
    this.behind = this.findReplica("voter");
    this.applierBlocker = await this.behind.connect();
    await this.applierBlocker.query("LOCK TABLES app.lagging READ");
    await this.primary.sql("INSERT INTO app.lagging VALUES ()");
  }

  private async catchUp(): Promise<void> {
    if (this.behind?.role === "learner") await this.setDelay(undefined);
    this.applierBlocker?.destroy();
    this.behind = undefined;
    await this.waitForReplicas();
    await this.cluster.waitForPrimary({ limitMs: CLUSTER_TIMEOUT_MS });
  }

  async close(): Promise<void> {
    this.applierBlocker?.destroy();
    this.primaryService?.close();
    await this.routes.close();
    await this.controller.close();
    await this.cluster.close();
  }
}
