/** Runs the backup reconciler against a simulated cluster and simulated Jobs. */
import { CLEANUP_FINALIZER, LABEL } from "../../../api/kinds/labels";
import type { MySQLBackup, MySQLBackupSpec } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster, MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { ArchiveProgressCache } from "../../../capabilities/backup/archive/progressCache";
import { createRequiredBackupCheck } from "../../../capabilities/backup/archive/requiredBackups";
import { BackupHistoryCache } from "../../../capabilities/backup/backups/historyCache";
import { createOpenBackupIndex } from "../../../capabilities/backup/backups/reconciler";
import type { BackupValidator } from "../../../capabilities/backup/backups/kind";
import { BackupSweeper } from "../../../capabilities/backup/backups/sweep";
import { createTestReconcilers } from "./reconcilers";
import type { ControllerLogger } from "../../../lib/kube/log";
import type { KubeObject } from "../../../lib/kube/objects";
import { omitServerFields, SAMPLE_CONTROLLER_SETTINGS } from "./fakes";
import { createFakeControllerDependencies } from "./clusterHarness";
import { JobTestHarness } from "./jobHarness";

export const SAMPLE_BACKUP_STORES: NonNullable<MySQLClusterSpec["backup"]> = {
  stores: [
    {
      name: "main",
      secretName: "s3-keys",
      s3: { bucket: "shop-mysql", prefix: "prod", region: "eu-west-1" },
    },
    { name: "disk", pvc: { claimName: "backups" } },
  ],
};
export const SUCCESSFUL_BACKUP_RESULT = {
  path: "x",
  gtids: "5e0c:1-2000",
  version: "9.7.4",
  dataBytes: 3 * 2 ** 30,
  storedBytes: 2 ** 30,
  begunAt: "2026-11-21T12:00:00Z",
  endedAt: "2026-11-21T12:05:00Z",
};

export class BackupTestHarness extends JobTestHarness {
  openBackups = createOpenBackupIndex();
  historyCache = new BackupHistoryCache();
  archiveProgress = new ArchiveProgressCache();
  validator: BackupValidator = () => [];
  sweeper!: BackupSweeper;
  log?: ControllerLogger;
  private uidCounter = 0;

  constructor() {
    super();
    this.restartController();
  }

  /** Replaces the controller, which discards its in-memory state. */
  restartController(): void {
    this.openBackups = createOpenBackupIndex();
    this.historyCache = new BackupHistoryCache();
    const validate: BackupValidator = (backup, cluster) => this.validator(backup, cluster);
    this.archiveProgress = new ArchiveProgressCache();
    const { archiveProgress } = this;
    const getCluster = (key: string) => this.kube.find<MySQLCluster>(`MySQLCluster ${key}`) ?? null;
    const isBackupRequired = createRequiredBackupCheck(
      archiveProgress,
      getCluster,
      () => new Date(this.nowMs),
    );
    const listClusters = () => this.kube.all("MySQLCluster") as unknown as MySQLCluster[];
    const known = {
      openRecords: this.openBackups,
      historyCache: this.historyCache,
      validate,
      isBackupRequired,
      getCluster,
      listClusters,
    };
    this.dependencies = {
      ...createFakeControllerDependencies(this.kube, this.agents, () => this.nowMs),
      reconcilers: createTestReconcilers({ backups: known, archives: archiveProgress }),
    };
    const ports = { kube: this.kube, now: () => new Date(this.nowMs), ...(this.log && { log: this.log }) };
    this.sweeper = new BackupSweeper(ports, SAMPLE_CONTROLLER_SETTINGS, known);
  }

  /** Simulates `kubectl create` and the resulting watch event. */
  createBackup(
    name: string,
    spec: Omit<Partial<MySQLBackupSpec>, "cluster"> = {},
    namespace = "retail",
  ): void {
    const creationTimestamp = new Date(this.nowMs).toISOString();
    const backup: MySQLBackup = {
      apiVersion: API_VERSION,
      kind: "MySQLBackup",
      metadata: {
        name,
        namespace,
        uid: `${(++this.uidCounter).toString(16).padStart(8, "0")}-0000`,
        generation: 1,
        creationTimestamp,
        finalizers: [CLEANUP_FINALIZER],
        labels: { [LABEL.cluster]: "shop" },
      },
      spec: { cluster: "shop", ...(namespace !== "retail" && { clusterNamespace: "retail" }), ...spec },
    };
    this.kube.put(backup);
    this.openBackups.update(backup);
  }

  backup(name: string, namespace = "retail"): MySQLBackup | undefined {
    return this.kube.find<MySQLBackup & KubeObject>(`MySQLBackup ${namespace}/${name}`);
  }

  /** Omits the deleted backups that remain until the controller removes their finalizer. */
  listLiveBackupNames(): string[] {
    return this.kube
      .all("MySQLBackup")
      .flatMap(({ metadata }) => (metadata.deletionTimestamp ? [] : metadata.name));
  }

  /** Returns "<phase>: <message of the Complete condition>". */
  describeBackup(name: string): string {
    const { phase = "", conditions = [] } = this.backup(name)?.status ?? {};
    return `${phase}: ${conditions.find(({ type }) => type === "Complete")?.message ?? ""}`;
  }

  /** Returns the Jobs without the values that differ between test runs. */
  getNormalisedJobs(): object[] {
    const { clusterId = "none" } = this.cluster().status ?? {};
    const text = JSON.stringify(this.jobs().map(omitServerFields));
    return JSON.parse(text.replaceAll(clusterId, "5e0c0000-0000-4000-8000-000000000001")) as object[];
  }

  /** Runs one periodic sweep and lets the work that it starts finish. */
  async sweep(): Promise<void> {
    this.nowMs += 1_000;
    await this.sweeper.sweep(new Date(this.nowMs));
    await new Promise((settled) => setTimeout(settled, 20));
  }
}
