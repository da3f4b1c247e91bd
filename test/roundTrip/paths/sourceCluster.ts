/** The cluster on which the cases run, and from which the backups are taken. */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import type { ConnectionOptions } from "mysql2/promise";
import { buildBackupPath, type BackupJobConfig, type RestoreTarget } from "../../../api/wire/backups";
import { getDirectoryStore, prepareBackupJobConfig } from "../../kit/backup/backupJob";
import { freezeProcess } from "../../kit/faults/freeze";
import { runAsAgent } from "../../kit/loopback/sessions";
import type { LoopbackCluster, LoopbackInstance } from "../../kit/process/cluster";
import type { GroupRun } from "../groupRun";
import { getLogin, runJob } from "./clusters";

export class SourceCluster {
  readonly login: ConnectionOptions;
  readonly store: BackupJobConfig["store"];

  constructor(
    readonly run: GroupRun,
    readonly cluster: LoopbackCluster,
    readonly primary: LoopbackInstance,
  ) {
    this.login = getLogin(primary);
    this.store = getDirectoryStore(cluster);
  }

  buildBackupConfig(): BackupJobConfig {
    return prepareBackupJobConfig(this.cluster, this.primary, { store: this.store, uid: randomUUID() });
  }

  /** Returns the backup's path. */
  async backUp(command: "backup" | "dump" | "snapshot", overrides: object = {}): Promise<string> {
    const method = command === "backup" ? "clone" : command;
    const path = buildBackupPath(this.cluster.intent.clusterId, new Date(), randomUUID(), method);
    await runJob(this.run, command, { ...this.buildBackupConfig(), path, ...overrides });
    return path;
  }

  /** Returns a volume that holds a crash-consistent copy of the primary's. */
  async takeSnapshot(): Promise<string> {
    const pid = await this.primary.mysqldPid();
    await freezeProcess(pid);
    try {
      return this.copyVolume(join(this.primary.directory, "data"));
    } finally {
      process.kill(pid, "SIGCONT");
    }
  }

  copyVolume(volume: string): string {
    const copy = this.run.createDirectory("volume");
    execFileSync("cp", ["-a", join(volume, "mysql"), copy]);
    return copy;
  }

  /** Returns the statement's GTID. It is chosen here, because the agent may commit transactions at any time. */
  async commit(statement: string): Promise<string> {
    const gtid = `${randomUUID()}:1`;
    await runAsAgent(this.primary, `SET gtid_next = '${gtid}'`, statement);
    return gtid;
  }
}

/** The data that a restore starts from. */
export interface RestorePoint {
  readonly path: string;
  readonly to?: RestoreTarget;
}
