/**
 * `make bench-backup`: compares backup and restore speed with `cp` of the same data, and measures a backup's
 * effect on clients, binary log replay speed and Job memory. Runs the Job programs against real mysqld
 * processes, without Kubernetes. Writes out/backup.json and docs/figures/backup.json.
 *
 * - GIB=1,3,10: data sizes. The machine needs six times as much free space.
 * - ROUNDS=3: rounds of cp, backup and restore. Defaults to 3 up to 1 GiB, 2 up to 3 GiB, and otherwise 1.
 * - ARCHIVE_S=60: seconds of writes to archive.
 * - SCALE=data or SCALE=tables: runs scale.ts instead, with GIB=10 or TABLES=20000.
 * - ONLY=replay: measures only the binary log replay, ROUNDS times, and writes backup-replay.json.
 * - ONLY=check: runs restoreCheck.ts instead, with ROWS=500000 and ROUNDS=2, and writes backup-check.json.
 *
 * The effect on clients and the replay are measured only at the first size. The 64 MiB/s limit that protects
 * the donor is lifted when measuring backup speed, but applies when measuring the effect on clients.
 */
import {
  printCompletedStep,
  reportCommandFailure,
  printProgressLine,
  runTimedStep,
  formatTextTable,
} from "../../kit/command/terminal";
import {
  publishBenchmarkResult,
  summariseMeasurements,
  writeBenchmarkResult,
} from "../../kit/command/result";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import { installMysqlPackage } from "../../kit/process/mysqlPackage";
import {
  BACKUP_PERFORMANCE_GOALS,
  meetsBackupGoal,
  computeBackupRatios,
  buildBackupResultRows,
  type BackupMeasurements,
  type BackupGoalName,
} from "./results";
import {
  measureArchiveReplayRates,
  measureBackupAndRestore,
  measureBackupWriteImpact,
  compareReplicaWithPrimary,
} from "./measure";
import { BackupBenchmarkCluster } from "./cluster";
import { measureRestoreCheck } from "./restoreCheck";
import { measureAtScale } from "./scale";

const sizes = (process.env["GIB"] || "1").split(",").map(Number);

async function main(): Promise<void> {
  if (sizes.some((gib) => !(gib > 0)))
    throw new Error(`GIB must be a comma-separated list of positive numbers; got ${process.env["GIB"]}`);
  const archiveS = readPositiveNumberFromEnv("ARCHIVE_S", 60);
  await installMysqlPackage();
  if (process.env["SCALE"]) return measureAtScale(process.env["SCALE"]);
  if (process.env["ONLY"] === "check") return measureRestoreCheck();
  return process.env["ONLY"] === "replay" ? measureReplay(archiveS) : measureAllSizes(archiveS);
}

async function measureReplay(archiveS: number): Promise<void> {
  const subject = await runTimedStep("creating two instances", () => BackupBenchmarkCluster.create(0));
  try {
    const { term } = await subject.primary.status();
    const rounds: Pick<BackupMeasurements, "writeRates" | "replayRates">[] = [];
    while (rounds.length < readPositiveNumberFromEnv("ROUNDS", 3))
      rounds.push(await measureArchiveReplayRates(subject, archiveS));
    const written = rounds.flatMap((one) => one.writeRates);
    const applied = rounds.flatMap((one) => one.replayRates);
    const ratios = applied.map((rate, round) => rate / (written[round] ?? NaN));
    writeBenchmarkResult({
      name: "backup-replay",
      rows: [
        ...summariseMeasurements("written while archived", "1/s", written),
        ...summariseMeasurements("applied from the archive", "1/s", applied),
        ...summariseMeasurements("archive applied / written", "ratio", ratios),
      ],
      ...(await compareReplicaWithPrimary(subject)),
      falseFailovers: (await subject.primary.status()).term - term,
    });
    publishBenchmarkResult("backup-replay");
    printCompletedStep(`archive applied / written: ${ratios.map((ratio) => ratio.toFixed(2)).join(", ")}`);
  } finally {
    await subject.cluster.close();
  }
}

async function measureAllSizes(archiveS: number): Promise<void> {
  const all: BackupMeasurements[] = [];
  const totals = { lost: 0, divergent: 0, falseFailovers: 0 };
  for (const dataGib of sizes) {
    const subject = await runTimedStep(`creating two instances with ${dataGib} GiB of data`, () =>
      BackupBenchmarkCluster.create(dataGib),
    );
    try {
      const term = (await subject.primary.status()).term;
      const rounds = readPositiveNumberFromEnv("ROUNDS", chooseDefaultRounds(dataGib));
      const copies = await measureBackupAndRestore(subject, rounds);
      const isFirst = all.length === 0;
      const writes = isFirst
        ? await measureBackupWriteImpact(subject)
        : { baselineCommitRates: [], backupCommitRates: [] };
      const archive = isFirst
        ? await measureArchiveReplayRates(subject, archiveS)
        : { writeRates: [], replayRates: [] };
      all.push({ dataGib, ...copies, ...writes, ...archive });
      if (isFirst) {
        const { lost, divergent } = await runTimedStep("comparing the data of both instances", () =>
          compareReplicaWithPrimary(subject),
        );
        totals.lost += lost;
        totals.divergent += divergent;
      }
      totals.falseFailovers += (await subject.primary.status()).term - term;
    } finally {
      await subject.cluster.close();
    }
    // Publishes after each size, so that an interrupted run keeps its results.
    writeBenchmarkResult({ name: "backup", rows: all.flatMap(buildBackupResultRows), ...totals });
    publishBenchmarkResult("backup");
  }
  printResults(all);
}

/** These defaults let all three sizes finish in half an hour. */
const chooseDefaultRounds = (gib: number): number => (gib <= 1 ? 3 : gib <= 3 ? 2 : 1);

function printResults(all: readonly BackupMeasurements[]): void {
  const ratios = all.map(computeBackupRatios);
  const names = Object.keys(BACKUP_PERFORMANCE_GOALS) as BackupGoalName[];
  const cell = (ratio: (typeof ratios)[number], what: BackupGoalName): string =>
    Number.isNaN(ratio[what]) ? "" : `${ratio[what]}${meetsBackupGoal(what, ratio[what]) ? "" : " (missed)"}`;
  const rows = names.map((what) => [what, ...ratios.map((ratio) => cell(ratio, what))]);
  formatTextTable(["", ...all.map(({ dataGib, cp }) => `${dataGib} GiB, n=${cp.length}`)], rows).forEach(
    printProgressLine,
  );
  const measured = ratios.flatMap((ratio) =>
    names.filter((what) => !Number.isNaN(ratio[what])).map((what) => meetsBackupGoal(what, ratio[what])),
  );
  printCompletedStep(
    `${measured.filter(Boolean).length} of ${measured.length} goals reached; docs/figures/backup.json`,
  );
}

main().catch((error: unknown) => reportCommandFailure(error, ["Check out/ and the Job output above."]));
