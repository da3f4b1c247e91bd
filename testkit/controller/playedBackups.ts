/** Runs the backup reconciler against a simulated cluster and simulated Jobs. */
import { FINALIZER, LABEL } from "../../api/kinds/labels";
import type { MySQLBackup, MySQLBackupSpec } from "../../api/kinds/mysqlbackup";
import type { MySQLCluster, MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../api/kinds/names";
import { ArchiveBook } from "../../capabilities/backup/archive/book";
import { neededBy } from "../../capabilities/backup/archive/needed";
import { BackupBook } from "../../capabilities/backup/copies/book";
import { openBackupsBy } from "../../capabilities/backup/copies/reconciler";
import type { BackupRules } from "../../capabilities/backup/copies/kind";
import { BackupSweeps } from "../../capabilities/backup/copies/sweep";
import { createTestReconcilers } from "./reconcilers";
import type { Log } from "../../kube/log";
import type { KubeObject } from "../../kube/objects";
import { settings } from "./fakes";
import { portsOf } from "./playedCluster";
import { PlayedJobs } from "./playedJobs";

export const STORES: NonNullable<MySQLClusterSpec["backup"]> = {
  stores: [
    {
      name: "main",
      secretName: "s3-keys",
      s3: { bucket: "shop-mysql", prefix: "prod", region: "eu-west-1" },
    },
    { name: "disk", pvc: { claimName: "backups" } },
  ],
};
export const GOOD_RESULT = {
  path: "x",
  gtids: "5e0c:1-2000",
  version: "9.7.4",
  dataBytes: 3 * 2 ** 30,
  storedBytes: 2 ** 30,
  begunAt: "2026-11-21T12:00:00Z",
  endedAt: "2026-11-21T12:05:00Z",
};

export class PlayedBackups extends PlayedJobs {
  open = openBackupsBy();
  book = new BackupBook();
  archives = new ArchiveBook();
  rules: BackupRules = () => [];
  sweeps!: BackupSweeps;
  log?: Log;
  private uids = 0;

  constructor() {
    super();
    this.startAnew();
  }

  /** Replaces the controller, which discards its in-memory state. */
  startAnew(): void {
    this.open = openBackupsBy();
    this.book = new BackupBook();
    const rules: BackupRules = (backup, cluster) => this.rules(backup, cluster);
    this.archives = new ArchiveBook();
    const { archives } = this;
    const isNeeded = neededBy(
      archives,
      () => this.kube.find<MySQLCluster>("MySQLCluster retail/shop") ?? null,
    );
    const known = { open: this.open, book: this.book, rules, isNeeded };
    this.ports = {
      ...portsOf(this.kube, this.agents, () => this.nowMs),
      reconcilers: createTestReconcilers({ backups: known, archives }),
    };
    const ports = { kube: this.kube, now: () => new Date(this.nowMs), ...(this.log && { log: this.log }) };
    this.sweeps = new BackupSweeps(ports, settings, known);
  }

  /** Simulates `kubectl create` and the resulting watch event. */
  ask(name: string, spec: Omit<Partial<MySQLBackupSpec>, "cluster"> = {}, namespace = "retail"): void {
    const creationTimestamp = new Date(this.nowMs).toISOString();
    const backup: MySQLBackup = {
      apiVersion: API_VERSION,
      kind: "MySQLBackup",
      metadata: {
        name,
        namespace,
        uid: `${(++this.uids).toString(16).padStart(8, "0")}-0000`,
        generation: 1,
        creationTimestamp,
        finalizers: [FINALIZER],
        labels: { [LABEL.cluster]: "shop" },
      },
      spec: { cluster: "shop", ...(namespace !== "retail" && { clusterNamespace: "retail" }), ...spec },
    };
    this.kube.put(backup);
    this.open.note(backup);
  }

  backup(name: string, namespace = "retail"): MySQLBackup | undefined {
    return this.kube.find<MySQLBackup & KubeObject>(`MySQLBackup ${namespace}/${name}`);
  }

  /** Returns "<phase>: <message of the Complete condition>". */
  state(name: string): string {
    const { phase = "", conditions = [] } = this.backup(name)?.status ?? {};
    return `${phase}: ${conditions.find(({ type }) => type === "Complete")?.message ?? ""}`;
  }

  /** Returns the Jobs without the values that differ between test runs. */
  plainJobs(): object[] {
    const { clusterId = "none" } = this.cluster().status ?? {};
    const text = JSON.stringify(this.jobs()).replaceAll(clusterId, "5e0c0000-0000-4000-8000-000000000001");
    return JSON.parse(text.replace(/"resourceVersion":"\d+",?|,"resourceVersion":"\d+"/g, "")) as object[];
  }

  /** Runs one periodic sweep and lets the work that it starts finish. */
  async sweep(): Promise<void> {
    this.nowMs += 1_000;
    await this.sweeps.sweep(new Date(this.nowMs));
    await new Promise((settled) => setTimeout(settled, 20));
  }
}
