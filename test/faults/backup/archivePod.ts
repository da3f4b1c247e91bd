/**
 * The archiver pod. Restarts the archiver whenever it exits, as its Deployment would, and tracks the latest
 * restorable time that it has reported.
 */
import type { ArchiverConfig } from "../../../api/wire/archive";
import type { ArchiveState } from "../../../api/wire/archiveState";
import type { BackupJobProcess } from "../../kit/backup/backupJob";
import { sleep } from "../../kit/waits";
import type { BackupJobPod } from "./pod";

/** The restart delay is shorter than in Kubernetes. */
const RESTART_MS = 500;

export class ArchivePod {
  private shouldRun = true;
  private readonly runLoop: Promise<void>;
  private readonly finishedJobs = { jobs: 0, to: "" };

  constructor(
    readonly pod: BackupJobPod,
    private readonly config: ArchiverConfig,
  ) {
    this.runLoop = this.run();
  }

  private async run(): Promise<void> {
    while (this.shouldRun) {
      const job = this.pod.start("archive", this.config);
      await job.exit;
      this.finishedJobs.to = findLatestRestorableTime(listArchiveStates(job), this.finishedJobs.to);
      this.finishedJobs.jobs += 1;
      await sleep(RESTART_MS);
    }
  }

  /** The latest time that the archiver has ever reported as restorable, or "" if there is none yet. */
  get restorableTo(): string {
    const { jobs } = this.pod;
    const current = jobs.length > this.finishedJobs.jobs ? jobs.at(-1) : undefined;
    return current
      ? findLatestRestorableTime(listArchiveStates(current), this.finishedJobs.to)
      : this.finishedJobs.to;
  }

  /** The last state that the archiver reported. */
  get state(): ArchiveState | undefined {
    const last = this.pod.jobs.at(-1);
    return last && listArchiveStates(last).at(-1);
  }

  async close(): Promise<void> {
    this.shouldRun = false;
    this.pod.signal("SIGKILL");
    await this.runLoop;
  }
}

const listArchiveStates = (job: BackupJobProcess): ArchiveState[] =>
  job.lines().filter((line): line is ArchiveState => "at" in (line as object));

const findLatestRestorableTime = (states: readonly ArchiveState[], initial: string): string =>
  states.reduce((latest, { to = "" }) => (to > latest ? to : latest), initial);
