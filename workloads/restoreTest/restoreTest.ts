/** Restores a backup with the code that real restores use, and then checks the data (ADR 71). */
import type { RestoredDataFault, RestoreTestConfig, RestoreTestResult } from "../../api/wire/restoreTest";
import { restoreEntireBackup } from "../databaseRestore/stageDatabases";
import { buildJobMysqldConfig } from "../job/mysqld";
import { resolveRestoreDestination } from "../dataDirectory/target";
import { describeCorruption, findCorruptPage, type CopiedDataDirectory } from "../dataDirectory/verify";
import { runSqlAssertion } from "./sqlAssertion";
import type { BackupJobDependencies } from "../job/dependencies";

/** @throws Error if the backup or the binary logs cannot be restored */
export async function runRestoreTest(
  config: RestoreTestConfig,
  dependencies: BackupJobDependencies,
): Promise<RestoreTestResult> {
  const { progress, signal } = dependencies;
  const startedMs = performance.now();
  const { dataOptions, restoredTo } = await restoreEntireBackup(config, dependencies);
  const recoverySeconds = Math.ceil((performance.now() - startedMs) / 1_000);
  const copy = {
    mysqld: buildJobMysqldConfig(config, signal, progress),
    datadir: resolveRestoreDestination(config).datadir,
    options: dataOptions,
  };
  const fault =
    (await checkPages(copy)) ?? (config.assertion && (await runSqlAssertion(copy, config.assertion)));
  return { recoverySeconds, restoredTo, fault };
}

async function checkPages(copy: CopiedDataDirectory): Promise<RestoredDataFault | undefined> {
  const found = await findCorruptPage(copy);
  if (found === undefined) return undefined;
  return {
    reason: "CorruptData",
    message: `The restored data is corrupt: ${describeCorruption(found)}. Take a new backup.`,
  };
}
