/** Assertions about the outcome of a backup or restore Job. */
import { expect } from "vitest";
import type { BackupJobResult } from "../../../api/wire/backups";
import type { BackupJobProcess } from "./backupJob";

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
