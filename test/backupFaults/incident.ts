/** Runs one incident: injects faults into a backup, a restore or the archiver, and checks the result. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { JobResult } from "../../api/wire/backups";
import { EMPTY, parseGtidSet, unionGtid, type GtidSet } from "../../api/mysql/gtid";
import { knownAfter } from "../../backup/binlogs/beginning";
import { numbersIn, Pieces } from "../../backup/binlogs/pieces";
import { backupsAmong } from "../../backup/catalog/layout";
import { objectsIn } from "../../backup/copy/storedBackups";
import { errorText } from "../../testkit/errors";
import type { Job } from "../../testkit/process/backupJob";
import { random as seeded } from "../../testkit/random";
import { limit, sleep, waitFor } from "../../testkit/waits";
import { Disturbance } from "./disturbance";
import type { Lab } from "./lab";
import type { IncidentPlan } from "./plan";
import { aimAt, judgeRestored, type Aim } from "./proof";
import { judgeReason, judgeUntil } from "./verdict";

export interface Incident {
  readonly plan: IncidentPlan;
  /** The outcome of the task. For the archiver it is "went on", which means that it continued. */
  readonly outcome: "succeeded" | "failed" | "killed" | "went on";
  /** The error that the task reported. */
  readonly reason?: string;
  readonly ms: number;
  /** The failed checks. Empty if the incident passed. */
  readonly wrong: readonly string[];
}

type Judged = Omit<Incident, "plan" | "ms">;
type Good = Extract<JobResult, { path: string }>;

/** A Job waits 2 minutes for a store, and 30 s for each of three requests. A busy machine needs longer. */
const JOB_MS = 480_000;
const ARCHIVED_MS = 300_000;
/** How long the archiver is observed under faults. */
const WATCHED_MS = 5_000;

/** Estimates how long each task takes without faults, so that faults can start while it runs. */
export class Pace {
  private readonly lately: Record<"backup" | "restore", number> = { backup: 8_000, restore: 8_000 };
  of = (work: IncidentPlan["work"]): number => (work === "archive" ? WATCHED_MS : this.lately[work]);
  note(work: "backup" | "restore", ms: number): void {
    this.lately[work] = (this.lately[work] + ms) / 2;
  }
}

export async function runIncident(lab: Lab, plan: IncidentPlan, pace: Pace): Promise<Incident> {
  const from = performance.now();
  const judged = await WORKS[plan.work](lab, plan, pace);
  const archive = await judgeArchive(lab);
  const ms = Math.round(performance.now() - from);
  return { ...judged, plan, ms, wrong: [...judged.wrong, ...archive] };
}

const WORKS: Readonly<
  Record<IncidentPlan["work"], (lab: Lab, plan: IncidentPlan, pace: Pace) => Promise<Judged>>
> = { backup: disturbBackup, restore: disturbRestore, archive: disturbArchive };

async function disturbBackup(lab: Lab, plan: IncidentPlan, pace: Pace): Promise<Judged> {
  const source = await lab.source(seeded(plan.seed));
  const config = lab.backupConfig(source);
  const faults = new Disturbance({ lab, pod: lab.job, source }, plan, pace.of(plan.work));
  await faults.early();
  const answer = await faults.beside(endOf(lab.job.start("backup", config)));
  if (isGood(answer)) {
    lab.made.push({ path: config.path, result: answer, isProven: false });
    return { outcome: "succeeded", wrong: [] };
  }
  const wrong = judgeFailure(answer);
  if (backupsAmong((await objectsIn(lab.store.eyes, config.path)).map(({ key }) => key)).length > 0)
    wrong.push(`backup ${config.path} failed, but the store lists it as a backup`);
  // Delete the failed backup before taking the next one, as the controller does.
  const { store, path } = config;
  const tidied = await endOf(lab.job.start("delete", { store, path }));
  if (tidied === undefined || "error" in tidied)
    wrong.push(`failed to delete the backup: ${JSON.stringify(tidied)}`);
  return { ...failureOf(answer), wrong: [...wrong, ...(await makeBackup(lab, plan.seed, pace))] };
}

/** Takes a backup and returns the failed checks. */
export async function makeBackup(lab: Lab, seed: number, pace: Pace): Promise<string[]> {
  const config = lab.backupConfig(await lab.source(seeded(seed)));
  const from = performance.now();
  const result = await endOf(lab.job.start("backup", config));
  if (!isGood(result)) return [`a backup without faults failed: ${JSON.stringify(result)}`];
  pace.note("backup", performance.now() - from);
  lab.made.push({ path: config.path, result, isProven: false });
  return [];
}

async function disturbRestore(lab: Lab, plan: IncidentPlan, pace: Pace): Promise<Judged> {
  const random = seeded(plan.seed);
  const aim = await aimAt(lab, plan.goal, random);
  const faults = new Disturbance(
    { lab, pod: lab.job, source: await lab.source(random) },
    plan,
    pace.of(plan.work),
  );
  await faults.early();
  const config = lab.restoreConfig({ path: aim.made.path, ...(aim.to && { to: aim.to }) });
  const answer = await faults.beside(endOf(lab.job.start("restore", config)));
  if (isGood(answer)) return { outcome: "succeeded", wrong: await judgeRestored(lab, aim, answer) };
  const wrong = judgeFailure(answer);
  if (existsSync(join(lab.volume, "restored.json")))
    wrong.push("the restore failed, but its volume is marked as restored");
  return { ...failureOf(answer), wrong: [...wrong, ...(await restoreAgain(lab, aim, pace))] };
}

/** Restores onto the volume without clearing it first, and returns the failed checks. */
export async function restoreAgain(lab: Lab, aim: Aim, pace: Pace): Promise<string[]> {
  const from = performance.now();
  const config = lab.restoreConfig({ path: aim.made.path, ...(aim.to && { to: aim.to }) });
  const result = await endOf(lab.job.start("restore", config));
  if (!isGood(result)) return [`a restore without faults failed: ${JSON.stringify(result)}`];
  pace.note("restore", performance.now() - from);
  return judgeRestored(lab, aim, result);
}

async function disturbArchive(lab: Lab, plan: IncidentPlan, pace: Pace): Promise<Judged> {
  const { primary } = await lab.cluster.whole(ARCHIVED_MS);
  const faults = new Disturbance({ lab, pod: lab.archive.pod, source: primary }, plan, pace.of(plan.work));
  await faults.early();
  await faults.beside(sleep(WATCHED_MS));
  const reason = lab.archive.state?.problem;
  const wrong = reason === undefined ? [] : judgeReason(reason);
  return { outcome: "went on", ...(reason !== undefined && { reason }), wrong };
}

/**
 * Checks that every commit acknowledged so far is archived soon, and that the archive contains everything
 * that it has ever reported as restorable.
 */
async function judgeArchive(lab: Lab): Promise<string[]> {
  const { archive, writers } = lab;
  const [now, promised] = [Date.now(), archive.restorableTo];
  const pieces = new Pieces(lab.store.eyes, lab.cluster.intent.clusterId);
  try {
    await waitFor("the archive to catch up", { deadlineMs: ARCHIVED_MS, everyMs: 250 }, () =>
      Date.parse(archive.restorableTo) > now
        ? { value: undefined }
        : `the archive is restorable up to ${archive.restorableTo}: ${archive.state?.problem ?? "no problem reported"}`,
    );
  } catch (error) {
    return [errorText(error)];
  }
  const { held, lost } = await archived(pieces);
  return [
    ...lost,
    ...judgeUntil(writers.written, promised === "" ? 0 : promised, held),
    ...judgeUntil(writers.written, now, held),
  ];
}

async function archived(
  pieces: Pieces,
): Promise<{ readonly held: GtidSet; readonly lost: readonly string[] }> {
  const numbers = numbersIn(await pieces.list());
  const last = await pieces.read(numbers.at(-1) ?? 0);
  const reached = await pieces.reached();
  const whole = numbers.every((number, at) => number === (numbers[0] ?? 0) + at);
  const lost = [
    ...(whole ? [] : [`the archive's segment numbers have a gap: ${numbers.join(" ")}`]),
    ...(last?.gaps ?? []).map(
      ({ gtids, after, until }) => `the archive is missing ${gtids}, from ${after} to ${until}`,
    ),
  ];
  return { held: unionGtid(last ? knownAfter(last) : EMPTY, parseGtidSet(reached?.gtids ?? "")), lost };
}

const isGood = (result: JobResult | undefined): result is Good => result !== undefined && "path" in result;

/** Returns the result that the Job's pod would report, or undefined if the Job was killed. */
async function endOf(job: Job): Promise<JobResult | undefined> {
  const { code, result } = await limit(JOB_MS, job.ended);
  return code === 0 || (result !== undefined && "error" in result) ? result : undefined;
}

const judgeFailure = (answer: JobResult | undefined): string[] =>
  answer !== undefined && "error" in answer ? judgeReason(answer.error) : [];

const failureOf = (answer: JobResult | undefined): Pick<Judged, "outcome" | "reason"> =>
  answer !== undefined && "error" in answer
    ? { outcome: "failed", reason: answer.error }
    : { outcome: "killed" };
