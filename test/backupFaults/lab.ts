/** The test environment: a cluster under constant writes, its archiver, its store and a pod for Jobs. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { backupPath, type BackupConfig, type JobResult, type RestoreConfig } from "../../api/wire/backups";
import { Mysqld, type Program } from "../../backup/copy/mysqld";
import { ACCOUNTS } from "../../testkit/process/cluster";
import { mysqldScript } from "../../testkit/process/backupJob";
import { mysqlPackage } from "../../testkit/process/mysqlPackage";
import { fromTemplate } from "../../testkit/process/template";
import { Service } from "../../testkit/applications/service";
import { random, type Random } from "../../testkit/random";
import { Cluster, type SharedSettings } from "../faults/cluster";
import { waitUntil } from "../faults/command";
import type { Undo } from "../faults/faults";
import { PORTS, type Member } from "../faults/member";
import { cableOf, CLIENTS } from "../faults/network";
import { ArchivePod } from "./archivePod";
import { Pod } from "./pod";
import { openTestStore, type StoreKind, type TestStore } from "./stores";
import { TABLES, Writers } from "./writers";

export interface LabSettings extends SharedSettings {
  /** Path of the backup.js bundle. */
  readonly program: string;
}

export interface Made {
  readonly path: string;
  readonly result: Extract<JobResult, { path: string }>;
  /** The backup has been verified by restoring it. */
  isProven: boolean;
}

const INTERVAL_MS = 5_000;
const KEEP_MS = 7 * 86_400_000;
const WHOLE_MS = 300_000;
const [JOB, ARCHIVE] = [8, 9];
const KEY = "0123456789abcdef".repeat(4);

interface Parts {
  readonly cluster: Cluster;
  readonly store: TestStore;
  readonly service: Service;
  readonly job: Pod;
  readonly archive: ArchivePod;
  readonly writers: Writers;
  readonly mysqld: Program;
}

export class Lab {
  readonly made: Made[] = [];
  private backups = 0;

  private constructor(private readonly parts: Parts) {}

  get cluster(): Cluster {
    return this.parts.cluster;
  }

  get store(): TestStore {
    return this.parts.store;
  }

  get archive(): ArchivePod {
    return this.parts.archive;
  }

  get writers(): Writers {
    return this.parts.writers;
  }

  /** The pod that runs Jobs, one at a time. */
  get job(): Pod {
    return this.parts.job;
  }

  get mysqld(): Program {
    return this.parts.mysqld;
  }

  get key(): { readonly file: string; readonly text: string } {
    return { file: join(this.cluster.directory, "key"), text: KEY };
  }

  static async open(shared: LabSettings, number: number, kind: StoreKind): Promise<Lab> {
    const cluster = await Cluster.create(shared, number, { members: 3, witness: false });
    const { directory } = cluster;
    for (const { data } of cluster.members) await fromTemplate(join(data, "mysql"), ACCOUNTS, mysqlPackage());
    await cluster.start();
    await cluster.onPrimary(async (primary) => {
      const hasDatabase = async () => (await primary.sql("SHOW DATABASES LIKE 'app'")).length > 0;
      await waitUntil("the application's database", hasDatabase);
      for (const statement of TABLES) await primary.sql(statement);
    }, WHOLE_MS);
    const store = await openTestStore(kind, directory);
    writeFileSync(join(directory, "key"), KEY);
    const service = await Service.open(async () => {
      const endpoint = await cluster.endpoint();
      return endpoint && { host: endpoint.ip, port: PORTS.mysql };
    }, CLIENTS);
    const { program, shimLibrary } = shared;
    const pod = (name: string, ordinal: number, megabytes: number): Promise<Pod> =>
      Pod.create({
        cable: cableOf(number, ordinal),
        directory: join(directory, name),
        megabytes,
        shimLibrary,
        program,
      });
    const job = await pod("job", JOB, 1_500);
    const archivePod = await pod("archive", ARCHIVE, 200);
    const source = { host: CLIENTS, port: service.port };
    const archive = new ArchivePod(archivePod, {
      store: store.config,
      key: join(directory, "key"),
      clusterId: cluster.intent.clusterId,
      source,
      members: cluster.members.map(({ host }) => ({ host, port: PORTS.mysql })),
      ...accessTo(directory),
      scratch: archivePod.disk.path,
      intervalMs: INTERVAL_MS,
      keepMs: KEEP_MS,
    });
    const writers = new Writers(cluster, random(number + 1));
    const mysqld = await programFor(shared, directory);
    return new Lab({ cluster, store, service, job, archive, writers, mysqld });
  }

  /** Chooses a healthy replica as the backup source, as the controller does. */
  async source(by: Random): Promise<Member> {
    const { primary } = await this.cluster.whole(WHOLE_MS);
    const replicas = this.cluster.data.filter((member) => member !== primary);
    return replicas[Math.floor(by() * replicas.length)] ?? primary;
  }

  /** Builds the configuration that the controller would write for a backup Job. */
  backupConfig({ name, host }: Member): BackupConfig {
    const { cluster, store, key, job, mysqld } = this;
    const { clusterId } = cluster.intent;
    this.backups += 1;
    const uid = String(10_000_000 + this.backups);
    const scratch = join(job.disk.path, "scratch");
    mkdirSync(scratch, { recursive: true });
    return {
      store: store.config,
      key: key.file,
      clusterId,
      cluster: cluster.name,
      namespace: "test",
      backup: `backup-${uid}`,
      path: backupPath(clusterId, new Date(), uid),
      scratch,
      source: { instance: name, host, port: PORTS.mysql, serves: "replica" },
      ...accessTo(cluster.directory),
      mysqld: mysqld.command,
    };
  }

  restoreConfig(more: Pick<RestoreConfig, "path" | "to">): RestoreConfig {
    const { store, key, mysqld } = this;
    mkdirSync(this.volume, { recursive: true });
    return { store: store.config, key: key.file, data: this.volume, mysqld: mysqld.command, ...more };
  }

  /** The target directory of restores. */
  get volume(): string {
    return join(this.job.disk.path, "volume");
  }

  /** Wipes a replica so that it clones another member, then switches over to it. */
  async copiedMemberLeads(): Promise<Undo> {
    const { cluster } = this;
    const { primary } = await cluster.whole(WHOLE_MS);
    const follower = cluster.data.find((member) => member !== primary) ?? primary;
    // Pause the archiver, so that the following commits are not archived.
    this.archive.pod.signal("SIGSTOP");
    await follower.kill();
    await follower.wipe();
    follower.start();
    await cluster.whole(WHOLE_MS);
    // Retry as the controller does, because a switchover to a member that does not vote yet is rejected.
    const leads = async (): Promise<boolean> => {
      if ((await cluster.primary()) === follower) return true;
      await cluster.transfer(primary, follower.name);
      return false;
    };
    await waitUntil(`${follower.name} to become the primary`, leads, { everyMs: 1_000 });
    return () => void this.archive.pod.signal("SIGCONT");
  }

  async close(): Promise<void> {
    await this.writers.stop();
    await this.archive.close();
    await this.archive.pod.close();
    await this.job.close();
    this.parts.service.close();
    await this.store.close();
    await this.cluster.close();
  }
}

/** Prepares what a Job's pod mounts: the replication account and the trusted CA. */
function accessTo(directory: string): { readonly account: string; readonly tls: string } {
  const account = join(directory, "job-account");
  mkdirSync(account, { recursive: true });
  writeFileSync(join(account, "repl-username"), "porpoise_repl");
  writeFileSync(join(account, "repl-password"), ACCOUNTS.system.password);
  return { account, tls: join(directory, "agent-tls") };
}

/**
 * Creates the mysqld wrapper for Jobs. It copies each backup's initial data directory from a template, which
 * saves 2 s of CPU time.
 */
async function programFor({ directory: home }: LabSettings, directory: string): Promise<Program> {
  const script = mysqldScript(directory, mysqlPackage());
  const { signal } = new AbortController();
  const template = join(home, "empty-data");
  if (!existsSync(template)) {
    await Mysqld.initialise({ command: [script], signal }, template, {});
    rmSync(join(template, "auto.cnf"), { force: true });
  }
  const quick = join(directory, "mysqld-quick.sh");
  const copy = `cp -r '${template}/.' "\${arg#--datadir=}"`;
  const find = `for arg; do case "$arg" in --datadir=*) exec ${copy};; esac; done`;
  const lines = ["#!/bin/sh", `case "$*" in *--initialize-insecure=*) ${find};; esac`, `exec ${script} "$@"`];
  writeFileSync(quick, `${lines.join("\n")}\n`, { mode: 0o755 });
  return { command: [quick], signal };
}
