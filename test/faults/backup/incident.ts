/** Runs one incident: injects faults into a backup, a restore or the archiver, and checks the result. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { BackupJobResult } from "../../../api/wire/backups";
import { EMPTY_GTID_SET, parseGtidSet, unionGtidSets, type GtidSet } from "../../../api/mysql/gtid";
import { getGtidsAfterSegment } from "../../../workloads/repository/archive/startPoint";
import { listSegmentNumbers, BinlogSegmentStore } from "../../../workloads/repository/archive/segments";
import { extractBackupPaths } from "../../../workloads/repository/catalog/layout";
import { listStoreObjects } from "../../../workloads/repository/backups/storedBackups";
import { formatThrownValue } from "../../kit/errors";
import type { BackupJobProcess } from "../../kit/backup/backupJob";
import { createSeededRandom as seeded } from "../../kit/random";
import { awaitWithTimeout, sleep, waitFor } from "../../kit/waits";
import { FaultInjector } from "./faultInjector";
import type { BackupTestbed } from "./testbed";
import type { BackupIncidentPlan } from "./plan";
import { planRestore, verifyRestoredData, type PlannedRestore } from "./verifyRestore";
import { checkErrorMessageQuality, checkEarlierCommitsPresent } from "./verdict";

export interface BackupIncident {
  readonly plan: BackupIncidentPlan;
  /** The outcome of the task. For the archiver it is "went on", which means that it continued. */
  readonly outcome: "succeeded" | "failed" | "killed" | "went on";
  /** The error that the task reported. */
  readonly reason?: string;
  readonly ms: number;
  /** The failed checks. Empty if the incident passed. */
  readonly wrong: readonly string[];
}

type TaskVerdict = Omit<BackupIncident, "plan" | "ms">;
type SuccessfulJobResult = Extract<BackupJobResult, { path: string }>;

/** A Job waits 2 minutes for a store, and 30 s for each of three requests. A busy machine needs longer. */
const JOB_TIMEOUT_MS = 480_000;
const ARCHIVE_TIMEOUT_MS = 300_000;
/** How long the archiver is observed under faults. */
const WATCHED_MS = 5_000;

/** Estimates how long each task takes without faults, so that faults can start while it runs. */
export class TaskDurationEstimator {
  private readonly averageMs: Record<"backup" | "restore", number> = { backup: 8_000, restore: 8_000 };
  estimateMs = (work: BackupIncidentPlan["work"]): number =>
    work === "archive" ? WATCHED_MS : this.averageMs[work];
  record(work: "backup" | "restore", ms: number): void {
    this.averageMs[work] = (this.averageMs[work] + ms) / 2;
  }
}

export async function runBackupIncident(
  lab: BackupTestbed,
  plan: BackupIncidentPlan,
  durations: TaskDurationEstimator,
): Promise<BackupIncident> {
  const from = performance.now();
  const judged = await TASK_RUNNERS[plan.work](lab, plan, durations);
  const archive = await verifyArchive(lab);
  const ms = Math.round(performance.now() - from);
  return { ...judged, plan, ms, wrong: [...judged.wrong, ...archive] };
}

const TASK_RUNNERS: Readonly<
  Record<
    BackupIncidentPlan["work"],
    (lab: BackupTestbed, plan: BackupIncidentPlan, durations: TaskDurationEstimator) => Promise<TaskVerdict>
  >
> = { backup: runBackupWithFaults, restore: runRestoreWithFaults, archive: runArchiverWithFaults };

async function runBackupWithFaults(
  lab: BackupTestbed,
  plan: BackupIncidentPlan,
  durations: TaskDurationEstimator,
): Promise<TaskVerdict> {
  const source = await lab.chooseSource(seeded(plan.seed));
  const config = lab.backupConfig(source);
  const faults = new FaultInjector({ lab, pod: lab.job, source }, plan, durations.estimateMs(plan.work));
  await faults.injectEarlyFaults();
  const answer = await faults.injectDuring(awaitJobResult(lab.job.start("backup", config)));
  if (isSuccess(answer)) {
    lab.made.push({ path: config.path, result: answer, isProven: false });
    const { fullBecause } = answer;
    // No fault damages a stored backup, although some make it unreadable for a while.
    const blamesBase = fullBecause?.reason === "BaseMissing" || fullBecause?.reason === "BaseDamaged";
    return {
      outcome: "succeeded",
      reason: fullBecause?.message,
      wrong: blamesBase ? ["an intact base was reported as lost"] : [],
    };
  }
  const wrong = checkJobError(answer);
  if (
    extractBackupPaths((await listStoreObjects(lab.store.eyes, config.path)).map(({ key }) => key)).length > 0
  )
    wrong.push(`backup ${config.path} failed, but the store lists it as a backup`);
  // Delete the failed backup before taking the next one, as the controller does.
  const { store, path } = config;
  const deletion = await awaitJobResult(lab.job.start("delete", { store, path }));
  if (deletion === undefined || "error" in deletion)
    wrong.push(`failed to delete the backup: ${JSON.stringify(deletion)}`);
  return {
    ...toFailureOutcome(answer),
    wrong: [...wrong, ...(await runBackupWithoutFaults(lab, plan.seed, durations))],
  };
}

/** Takes a backup and returns the failed checks. */
export async function runBackupWithoutFaults(
  lab: BackupTestbed,
  seed: number,
  durations: TaskDurationEstimator,
): Promise<string[]> {
  const config = lab.backupConfig(await lab.chooseSource(seeded(seed)));
  const from = performance.now();
  const result = await awaitJobResult(lab.job.start("backup", config));
  if (!isSuccess(result)) return [`a backup without faults failed: ${JSON.stringify(result)}`];
  durations.record("backup", performance.now() - from);
  lab.made.push({ path: config.path, result, isProven: false });
  return result.base === config.base
    ? []
    : [`a backup without faults did not use its base: ${JSON.stringify(result.fullBecause)}`];
}

async function runRestoreWithFaults(
  lab: BackupTestbed,
  plan: BackupIncidentPlan,
  durations: TaskDurationEstimator,
): Promise<TaskVerdict> {
  const random = seeded(plan.seed);
  const restorePlan = await planRestore(lab, plan.goal, random);
  const faults = new FaultInjector(
    { lab, pod: lab.job, source: await lab.chooseSource(random) },
    plan,
    durations.estimateMs(plan.work),
  );
  await faults.injectEarlyFaults();
  const config = lab.restoreConfig({
    path: restorePlan.made.path,
    ...(restorePlan.to && { to: restorePlan.to }),
  });
  const answer = await faults.injectDuring(awaitJobResult(lab.job.start("restore", config)));
  if (isSuccess(answer))
    return { outcome: "succeeded", wrong: await verifyRestoredData(lab, restorePlan, answer) };
  const wrong = checkJobError(answer);
  if (existsSync(join(lab.volume, "restored.json")))
    wrong.push("the restore failed, but its volume is marked as restored");
  return {
    ...toFailureOutcome(answer),
    wrong: [...wrong, ...(await runRestoreWithoutFaults(lab, restorePlan, durations))],
  };
}

/** Restores onto the volume without clearing it first, and returns the failed checks. */
export async function runRestoreWithoutFaults(
  lab: BackupTestbed,
  restorePlan: PlannedRestore,
  durations: TaskDurationEstimator,
): Promise<string[]> {
  const from = performance.now();
  const config = lab.restoreConfig({
    path: restorePlan.made.path,
    ...(restorePlan.to && { to: restorePlan.to }),
  });
  const result = await awaitJobResult(lab.job.start("restore", config));
  if (!isSuccess(result)) return [`a restore without faults failed: ${JSON.stringify(result)}`];
  durations.record("restore", performance.now() - from);
  return verifyRestoredData(lab, restorePlan, result);
}

async function runArchiverWithFaults(
  lab: BackupTestbed,
  plan: BackupIncidentPlan,
  durations: TaskDurationEstimator,
): Promise<TaskVerdict> {
  const { primary } = await lab.cluster.waitUntilHealthy(ARCHIVE_TIMEOUT_MS);
  const faults = new FaultInjector(
    { lab, pod: lab.archive.pod, source: primary },
    plan,
    durations.estimateMs(plan.work),
  );
  await faults.injectEarlyFaults();
  await faults.injectDuring(sleep(WATCHED_MS));
  const reason = lab.archive.state?.problem;
  const wrong = reason === undefined ? [] : checkErrorMessageQuality(reason);
  return { outcome: "went on", ...(reason !== undefined && { reason }), wrong };
}

/**
 * Checks that every commit acknowledged so far is archived soon, and that the archive contains everything
 * that it has ever reported as restorable.
 */
async function verifyArchive(lab: BackupTestbed): Promise<string[]> {
  const { archive, writers } = lab;
  const [now, promised] = [Date.now(), archive.restorableTo];
  const segments = new BinlogSegmentStore(lab.store.eyes, lab.cluster.intent.clusterId);
  try {
    await waitFor("the archive to catch up", { deadlineMs: ARCHIVE_TIMEOUT_MS, everyMs: 250 }, () =>
      Date.parse(archive.restorableTo) > now
        ? { value: undefined }
        : `the archive is restorable up to ${archive.restorableTo}: ${archive.state?.problem ?? "no problem reported"}`,
    );
  } catch (error) {
    return [formatThrownValue(error)];
  }
  const { held, lost } = await readArchivedGtids(segments);
  return [
    ...lost,
    ...checkEarlierCommitsPresent(writers.written, promised === "" ? 0 : promised, held),
    ...checkEarlierCommitsPresent(writers.written, now, held),
  ];
}

async function readArchivedGtids(
  segments: BinlogSegmentStore,
): Promise<{ readonly held: GtidSet; readonly lost: readonly string[] }> {
  const numbers = listSegmentNumbers(await segments.list());
  const last = await segments.read(numbers.at(-1) ?? 0);
  const reached = await segments.readCheckpoint();
  const isContiguous = numbers.every((number, at) => number === (numbers[0] ?? 0) + at);
  const lost = [
    ...(isContiguous ? [] : [`the archive's segment numbers have a gap: ${numbers.join(" ")}`]),
    ...(last?.gaps ?? []).map(
      ({ gtids, after, until }) => `the archive is missing ${gtids}, from ${after} to ${until}`,
    ),
  ];
  return {
    held: unionGtidSets(
      last ? getGtidsAfterSegment(last) : EMPTY_GTID_SET,
      parseGtidSet(reached?.gtids ?? ""),
    ),
    lost,
  };
}

const isSuccess = (result: BackupJobResult | undefined): result is SuccessfulJobResult =>
  result !== undefined && "path" in result;

/** Returns the result that the Job's pod would report, or undefined if the Job was killed. */
async function awaitJobResult(job: BackupJobProcess): Promise<BackupJobResult | undefined> {
  const { code, result } = await awaitWithTimeout(JOB_TIMEOUT_MS, job.ended);
  return code === 0 || (result !== undefined && "error" in result) ? result : undefined;
}

const checkJobError = (answer: BackupJobResult | undefined): string[] =>
  answer !== undefined && "error" in answer ? checkErrorMessageQuality(answer.error) : [];

const toFailureOutcome = (answer: BackupJobResult | undefined): Pick<TaskVerdict, "outcome" | "reason"> =>
  answer !== undefined && "error" in answer
    ? { outcome: "failed", reason: answer.error }
    : { outcome: "killed" };
