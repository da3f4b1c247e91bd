/** Waits for backup and restore Jobs, and checks their outcome. */
import { expect } from "vitest";
import type { BackupJobConfig, BackupJobResult } from "../../../api/wire/backups";
import type { LoopbackCluster, LoopbackInstance } from "../process/cluster";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  startBackupJobProcess,
  type BackupJobProcess,
} from "./backupJob";

export type BackupJobSuccess = Extract<BackupJobResult, { path: string }>;

export async function expectJobSuccess(job: BackupJobProcess): Promise<BackupJobSuccess> {
  const { code, result } = await job.exit;
  expect({ code, result }).toMatchObject({ code: 0, result: { path: expect.any(String) } });
  return result as BackupJobSuccess;
}

export async function expectJobFailure(job: BackupJobProcess, reason: RegExp): Promise<void> {
  const { code, result } = await job.exit;
  expect({ code, result }).toEqual({ code: 1, result: { error: expect.stringMatching(reason) } });
}

/** Takes a physical backup of `source`, by default into the store of `getDirectoryStore`. Returns its path. */
export async function takeTestBackup(
  cluster: LoopbackCluster,
  source: LoopbackInstance,
  overrides: Partial<BackupJobConfig> & { readonly uid?: string } = {},
): Promise<string> {
  const config = prepareBackupJobConfig(cluster, source, {
    store: getDirectoryStore(cluster),
    uid: "11111111",
    ...overrides,
  });
  await expectJobSuccess(startBackupJobProcess(cluster.directory, "backup", config));
  return config.path;
}
