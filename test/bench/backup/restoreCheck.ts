/**
 * Measures how much time the checksums add to the load of a dump restore and of a database restore. The Jobs'
 * code runs in this process, because a Job reports its phase only every two seconds.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { buildBackupPath } from "../../../api/wire/backups";
import { takePhysicalBackup } from "../../../workloads/backup/physical";
import { stageRestoredDatabases } from "../../../workloads/databaseRestore/stageDatabases";
import { takeLogicalBackup } from "../../../workloads/dump/dump";
import { restoreLogicalBackup } from "../../../workloads/dump/restore";
import type { BackupJobDependencies } from "../../../workloads/job/dependencies";
import { openBackupStore } from "../../../workloads/store/open";
import { getDirectoryStore, prepareBackupJobConfig } from "../../kit/backup/backupJob";
import { declareRestoreAccount } from "../../kit/backup/restoreLogin";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import {
  publishBenchmarkResult,
  summariseMeasurements,
  writeBenchmarkResult,
} from "../../kit/command/result";
import { printCompletedStep } from "../../kit/command/terminal";
import { resolveMysqlClientCommands } from "../../kit/dumps/clients";
import { openPrimaryService } from "../../kit/loopback/steps";
import { loadWithoutLogs, startSingleInstance, UNLIMITED_BYTES_PER_SECOND } from "./cluster";

const ROWS_PER_INSERT = 10_000;
const CREATE = `CREATE TABLE app.orders (id BIGINT AUTO_INCREMENT PRIMARY KEY, customer INT, total DECIMAL(10,2),
  placed TIMESTAMP, note VARCHAR(200), day DATE AS (DATE(placed)) STORED, KEY (customer))`;
const FILL = `INSERT INTO app.orders (customer, total, placed, note)
  WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS_PER_INSERT})
  SELECT RAND() * 1e6, RAND() * 1e3, NOW() - INTERVAL i MINUTE, HEX(RANDOM_BYTES(80)) FROM n`;

/** Returns the time of the check, which ends with its last report, divided by the time of the load. */
async function measureRatio(
  dependencies: BackupJobDependencies,
  restore: (dependencies: BackupJobDependencies) => Promise<unknown>,
): Promise<number> {
  const times: Record<string, number> = {};
  const record = (event: string): void => void (times[event] = performance.now());
  await restore({
    ...dependencies,
    progress: {
      startPhase: record,
      addBytes() {
        // The load starts with its first byte, after the server has been initialised.
        if ("loading" in times) times["firstByte"] ??= performance.now();
        record("reported");
      },
      setBytes() {},
      warn(message) {
        throw new Error(message);
      },
    },
  });
  const { firstByte = NaN, checking = NaN, reported = NaN } = times;
  return (reported - checking) / (checking - firstByte);
}

export async function measureRestoreCheck(): Promise<void> {
  const { cluster, primary } = await startSingleInstance();
  const service = await openPrimaryService(cluster);
  try {
    const { term } = await primary.status();
    const inserts = Math.ceil(readPositiveNumberFromEnv("ROWS", 500_000) / ROWS_PER_INSERT);
    await loadWithoutLogs(primary, [CREATE, ...Array<string>(inserts).fill(FILL)]);
    const login = await declareRestoreAccount(cluster, service.port);
    const base = prepareBackupJobConfig(cluster, primary, {
      store: getDirectoryStore(cluster),
      uid: "11111111",
      clients: await resolveMysqlClientCommands(),
      bytesPerSecond: UNLIMITED_BYTES_PER_SECOND,
    });
    const dependencies = {
      store: await openBackupStore(base.store),
      signal: new AbortController().signal,
      progress: { startPhase() {}, addBytes() {}, setBytes() {} },
    };
    const path = buildBackupPath(base.clusterId, new Date(), "22222222", "dump");
    const manifest = await takeLogicalBackup({ ...base, path }, dependencies);
    await takePhysicalBackup(base, dependencies);
    const rows = [];
    for (const kind of ["dump", "database"]) {
      const ratios: number[] = [];
      while (ratios.length < readPositiveNumberFromEnv("ROUNDS", 2)) {
        const data = await mkdtemp(join(cluster.directory, "volume-"));
        const config = {
          ...base,
          data,
          login,
          id: String(ratios.length).padStart(8, "0"),
          databases: ["app"],
        };
        ratios.push(
          await measureRatio(dependencies, (timed) =>
            kind === "dump"
              ? restoreLogicalBackup({ path, manifest }, config, timed)
              : stageRestoredDatabases(config, timed),
          ),
        );
        await rm(data, { recursive: true });
      }
      rows.push(...summariseMeasurements(`${kind} restore: check / load`, "ratio", ratios));
      printCompletedStep(
        `${kind} restore: check / load: ${ratios.map((ratio) => ratio.toFixed(2)).join(", ")}`,
      );
    }
    // A difference would have ended the run.
    const falseFailovers = (await primary.status()).term - term;
    writeBenchmarkResult({ name: "backup-check", rows, lost: 0, divergent: 0, falseFailovers });
    publishBenchmarkResult("backup-check");
  } finally {
    service.close();
    await cluster.close();
  }
}
