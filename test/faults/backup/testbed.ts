/** The test environment: a cluster under constant writes, its archiver, its store and a pod for Jobs. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  buildBackupPath,
  type BackupJobConfig,
  type BackupJobResult,
  type RestoreJobConfig,
} from "../../../api/wire/backups";
import { JobMysqld, type JobMysqldConfig } from "../../../workloads/job/mysqld";
import { TEST_MYSQL_ACCOUNTS } from "../../kit/process/cluster";
import { writeMysqldWrapperScript } from "../../kit/backup/backupJob";
import { prepareMysqlPackage } from "../../kit/process/mysqlPackage";
import { copyDataDirectoryTemplate } from "../../kit/process/template";
import { LoopbackService } from "../../kit/applications/service";
import { createSeededRandom, type RandomNumberSource } from "../../kit/random";
import { FaultTestCluster, type FaultHarnessSettings } from "../members/cluster";
import { waitUntil } from "../../kit/faults/command";
import type { UndoFault } from "../members/faults";
import { MEMBER_POD_PORTS, type FaultTestMember } from "../members/member";
import { getMemberLink, HARNESS_BRIDGE_IP } from "../../kit/faults/network";
import { ArchivePod } from "./archivePod";
import { BackupJobPod } from "./pod";
import { openTestStore, type TestStoreKind, type TestStore } from "./stores";
import { WRITER_SCHEMA_SQL, GtidTrackingWriters } from "./writers";

export interface BackupTestbedSettings extends FaultHarnessSettings {
  /** Every nth backup is a full one, and the others are differential. */
  readonly fullBackupEvery: number;
}

export interface SucceededBackup {
  readonly path: string;
  readonly result: Extract<BackupJobResult, { path: string }>;
  /** The backup has been verified by restoring it. */
  isVerified: boolean;
}

const ARCHIVE_INTERVAL_MS = 5_000;
const ARCHIVE_RETENTION_MS = 7 * 86_400_000;
const HEALTHY_TIMEOUT_MS = 300_000;
const [JOB_ORDINAL, ARCHIVE_ORDINAL] = [8, 9];
const KEY = "0123456789abcdef".repeat(4);

interface BackupTestbedParts {
  readonly cluster: FaultTestCluster;
  readonly store: TestStore;
  readonly service: LoopbackService;
  readonly jobPod: BackupJobPod;
  readonly archive: ArchivePod;
  readonly writers: GtidTrackingWriters;
  readonly mysqld: JobMysqldConfig;
  readonly fullBackupEvery: number;
}

export class BackupTestbed {
  readonly succeededBackups: SucceededBackup[] = [];
  /** The usual duration of each task without faults, so that faults can start while it runs. */
  readonly usualDurationsMs = { backup: 8_000, restore: 8_000 };
  private backupCount = 0;

  private constructor(private readonly parts: BackupTestbedParts) {}

  get cluster(): FaultTestCluster {
    return this.parts.cluster;
  }

  get store(): TestStore {
    return this.parts.store;
  }

  get archive(): ArchivePod {
    return this.parts.archive;
  }

  get writers(): GtidTrackingWriters {
    return this.parts.writers;
  }

  /** The pod that runs Jobs, one at a time. */
  get jobPod(): BackupJobPod {
    return this.parts.jobPod;
  }

  get mysqld(): JobMysqldConfig {
    return this.parts.mysqld;
  }

  recordDuration(task: "backup" | "restore", ms: number): void {
    this.usualDurationsMs[task] = (this.usualDurationsMs[task] + ms) / 2;
  }

  get encryptionKey(): { readonly file: string; readonly text: string } {
    return { file: join(this.cluster.directory, "key"), text: KEY };
  }

  static async open(
    shared: BackupTestbedSettings,
    number: number,
    kind: TestStoreKind,
  ): Promise<BackupTestbed> {
    const cluster = await FaultTestCluster.create(shared, number);
    const { directory } = cluster;
    for (const { dataDirectory } of cluster.members)
      await copyDataDirectoryTemplate(
        join(dataDirectory, "mysql"),
        TEST_MYSQL_ACCOUNTS,
        prepareMysqlPackage(),
      );
    await cluster.start();
    await cluster.createTables(WRITER_SCHEMA_SQL, HEALTHY_TIMEOUT_MS);
    const store = await openTestStore(kind, directory);
    writeFileSync(join(directory, "key"), KEY);
    const service = await LoopbackService.open(async () => {
      const endpoint = await cluster.endpoint();
      return endpoint && { host: endpoint.ip, port: MEMBER_POD_PORTS.mysql };
    }, HARNESS_BRIDGE_IP);
    const { shimLibrary, fullBackupEvery } = shared;
    const pod = (name: string, ordinal: number, diskMegabytes: number): Promise<BackupJobPod> =>
      BackupJobPod.create({
        veth: getMemberLink(number, ordinal),
        directory: join(directory, name),
        diskMegabytes,
        shimLibrary,
        bundlePath: join(shared.directory, "backup.js"),
      });
    const jobPod = await pod("job", JOB_ORDINAL, 1_500);
    const archivePod = await pod("archive", ARCHIVE_ORDINAL, 200);
    const source = { host: HARNESS_BRIDGE_IP, port: service.port };
    const archive = new ArchivePod(archivePod, {
      store: store.config,
      key: join(directory, "key"),
      clusterId: cluster.intent.clusterId,
      source,
      members: cluster.members.map(({ host }) => ({ host, port: MEMBER_POD_PORTS.mysql })),
      ...writeJobCredentials(directory),
      scratch: archivePod.disk.path,
      intervalMs: ARCHIVE_INTERVAL_MS,
      keepMs: ARCHIVE_RETENTION_MS,
    });
    const writers = new GtidTrackingWriters(cluster, createSeededRandom(number + 1));
    const mysqld = await createMysqldWrapper(shared, directory);
    return new BackupTestbed({ cluster, store, service, jobPod, archive, writers, mysqld, fullBackupEvery });
  }

  /** Chooses a healthy replica as the backup source, as the controller does. */
  async chooseSource(random: RandomNumberSource): Promise<FaultTestMember> {
    const { primary } = await this.cluster.waitUntilHealthy(HEALTHY_TIMEOUT_MS);
    const replicas = this.cluster.dataMembers.filter((member) => member !== primary);
    return replicas[Math.floor(random() * replicas.length)] ?? primary;
  }

  /** Builds the configuration that the controller would write for a backup Job. */
  backupConfig({ name, host }: FaultTestMember): BackupJobConfig {
    const { cluster, store, encryptionKey, jobPod, mysqld } = this;
    const { clusterId } = cluster.intent;
    this.backupCount += 1;
    const uid = String(10_000_000 + this.backupCount);
    const scratch = join(jobPod.disk.path, "scratch");
    mkdirSync(scratch, { recursive: true });
    return {
      store: store.config,
      key: encryptionKey.file,
      clusterId,
      cluster: cluster.name,
      namespace: "test",
      backup: `backup-${uid}`,
      path: buildBackupPath(clusterId, new Date(), uid),
      base: this.chooseBase(),
      scratch,
      source: { instance: name, host, port: MEMBER_POD_PORTS.mysql, serves: "replica" },
      ...writeJobCredentials(cluster.directory),
      mysqld: mysqld.command,
    };
  }

  /** Returns the path of the latest full backup, or undefined if another full backup is due. */
  private chooseBase(): string | undefined {
    if (this.succeededBackups.length % this.parts.fullBackupEvery === 0) return undefined;
    return this.succeededBackups.filter(({ result }) => result.base === undefined).at(-1)?.path;
  }

  restoreConfig(path: string, to: RestoreJobConfig["to"]): RestoreJobConfig {
    const { store, encryptionKey, mysqld } = this;
    mkdirSync(this.restoreDirectory, { recursive: true });
    return {
      store: store.config,
      key: encryptionKey.file,
      data: this.restoreDirectory,
      mysqld: mysqld.command,
      path,
      to,
    };
  }

  get restoreDirectory(): string {
    return join(this.jobPod.disk.path, "volume");
  }

  /** Wipes a replica so that it clones another member, then switches over to it. */
  async promoteClonedMember(): Promise<UndoFault> {
    const { cluster } = this;
    const { primary } = await cluster.waitUntilHealthy(HEALTHY_TIMEOUT_MS);
    const follower = cluster.dataMembers.find((member) => member !== primary) ?? primary;
    // Pause the archiver, so that the following commits are not archived.
    this.archive.pod.signal("SIGSTOP");
    await follower.kill();
    await follower.wipe();
    follower.start();
    await cluster.waitUntilHealthy(HEALTHY_TIMEOUT_MS);
    // Retry as the controller does, because a switchover to a member that does not vote yet is rejected.
    const trySwitchover = async (): Promise<boolean> => {
      if ((await cluster.primary()) === follower) return true;
      await cluster.requestSwitchover(primary, follower.name);
      return false;
    };
    await waitUntil(`${follower.name} to become the primary`, trySwitchover, { intervalMs: 1_000 });
    return () => void this.archive.pod.signal("SIGCONT");
  }

  async close(): Promise<void> {
    await this.writers.stop();
    await this.archive.close();
    await this.archive.pod.close();
    await this.jobPod.close();
    this.parts.service.close();
    await this.store.close();
    await this.cluster.close();
  }
}

/** Prepares what a Job's pod mounts: the replication account and the trusted CA. */
function writeJobCredentials(directory: string): { readonly account: string; readonly tls: string } {
  const account = join(directory, "job-account");
  mkdirSync(account, { recursive: true });
  writeFileSync(join(account, "repl-username"), "porpoise_repl");
  writeFileSync(join(account, "repl-password"), TEST_MYSQL_ACCOUNTS.system.password);
  return { account, tls: join(directory, "agent-tls") };
}

/**
 * Creates the mysqld wrapper for Jobs. It copies each backup's initial data directory from a template, which
 * saves 2 s of CPU time.
 */
async function createMysqldWrapper(
  { directory: home }: BackupTestbedSettings,
  directory: string,
): Promise<JobMysqldConfig> {
  const script = writeMysqldWrapperScript(directory, prepareMysqlPackage());
  const { signal } = new AbortController();
  const template = join(home, "empty-data");
  if (!existsSync(template)) {
    await JobMysqld.initialise({ command: [script], signal }, template, {});
    rmSync(join(template, "auto.cnf"), { force: true });
  }
  const quick = join(directory, "mysqld-quick.sh");
  const copy = `cp -r '${template}/.' "\${arg#--datadir=}"`;
  const find = `for arg; do case "$arg" in --datadir=*) exec ${copy};; esac; done`;
  const lines = ["#!/bin/sh", `case "$*" in *--initialize-insecure=*) ${find};; esac`, `exec ${script} "$@"`];
  writeFileSync(quick, `${lines.join("\n")}\n`, { mode: 0o755 });
  return { command: [quick], signal };
}
