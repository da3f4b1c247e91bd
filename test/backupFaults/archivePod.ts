/**
 * The archiver pod. Restarts the archiver whenever it exits, as its Deployment would, and tracks the latest
 * restorable time that it has reported.
 */
import type { ArchiveConfig } from "../../api/wire/archive";
import type { ArchiveState } from "../../api/wire/archiveState";
import type { Job } from "../../testkit/process/backupJob";
import { sleep } from "../../testkit/waits";
import type { Pod } from "./pod";

/** The restart delay is shorter than in Kubernetes. */
const RESTART_MS = 500;

export class ArchivePod {
  private isWanted = true;
  private readonly running: Promise<void>;
  private readonly told = { jobs: 0, to: "" };
  /** How often the archiver reported each problem message. */
  readonly problems = new Map<string, number>();

  constructor(
    readonly pod: Pod,
    private readonly config: ArchiveConfig,
  ) {
    this.running = this.run();
  }

  private async run(): Promise<void> {
    while (this.isWanted) {
      const job = this.pod.start("archive", this.config);
      await job.ended;
      this.note(job);
      this.told.jobs += 1;
      await sleep(RESTART_MS);
    }
  }

  /** The latest time that the archiver has ever reported as restorable, or "" if there is none yet. */
  get restorableTo(): string {
    const { jobs } = this.pod;
    const current = jobs.length > this.told.jobs ? jobs.at(-1) : undefined;
    return current ? latestOf(statesOf(current), this.told.to) : this.told.to;
  }

  /** The last state that the archiver reported. */
  get state(): ArchiveState | undefined {
    const last = this.pod.jobs.at(-1);
    return last && statesOf(last).at(-1);
  }

  async close(): Promise<void> {
    this.isWanted = false;
    this.pod.signal("SIGKILL");
    await this.running;
  }

  private note(job: Job): void {
    const states = statesOf(job);
    this.told.to = latestOf(states, this.told.to);
    for (const { problem } of states)
      if (problem !== undefined) this.problems.set(problem, (this.problems.get(problem) ?? 0) + 1);
  }
}

const statesOf = (job: Job): ArchiveState[] =>
  job.lines().filter((line): line is ArchiveState => "at" in (line as object));

const latestOf = (states: readonly ArchiveState[], than: string): string =>
  states.reduce((latest, { to = "" }) => (to > latest ? to : latest), than);
