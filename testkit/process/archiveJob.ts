/** Runs the binary log archiver (`backup.js archive`) as a process, and reads its state and stored files. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  ARCHIVE_FOLDER,
  REACHED,
  type ArchiveConfig,
  type ArchivedPiece,
  type ArchiveReached,
} from "../../api/wire/archive";
import type { ArchiveState } from "../../api/wire/archiveState";
import { waitUntil } from "../waits";
import { startJob, type Job } from "./backupJob";

export interface ArchiveOptions extends Partial<ArchiveConfig> {
  /** The archiver's working directory. */
  readonly directory: string;
  /** The parent of the `store` directory. */
  readonly home: string;
  readonly clusterId: string;
  readonly port: number;
  readonly password: string;
  readonly tls: string;
}

/** A running archiver. The caller must stop it. */
export class Archive {
  private constructor(
    private readonly job: Job,
    private readonly log: string,
  ) {}

  static start({ directory, home, clusterId, port, password, tls, ...more }: ArchiveOptions): Archive {
    const [account, scratch] = [join(directory, "account"), join(directory, "scratch")];
    for (const each of [account, scratch]) mkdirSync(each, { recursive: true });
    writeFileSync(join(account, "repl-username"), "porpoise_repl");
    writeFileSync(join(account, "repl-password"), password);
    const store = join(home, "store");
    const config: ArchiveConfig = {
      store: { kind: "directory", path: store },
      clusterId,
      account,
      tls,
      scratch,
      source: { host: "127.0.0.1", port },
      intervalMs: 500,
      keepMs: 7 * 86_400_000,
      ...more,
    };
    return new Archive(startJob(directory, "archive", config), join(store, clusterId, ARCHIVE_FOLDER));
  }

  get states(): readonly ArchiveState[] {
    return this.job.lines().filter((line): line is ArchiveState => "at" in (line as object));
  }

  /** Waits until the latest reported state satisfies the predicate, and returns that state. */
  async says(
    what: string,
    holds: (state: ArchiveState) => boolean,
    limitMs = 120_000,
  ): Promise<ArchiveState> {
    const last = (): ArchiveState | undefined => this.states.at(-1);
    try {
      await waitUntil(
        `archiver state: ${what}`,
        () => last() !== undefined && holds(last() as ArchiveState),
        limitMs,
      );
    } catch (error) {
      throw new Error(`${String(error)}; last state: ${JSON.stringify(last())}`, { cause: error });
    }
    return last() as ArchiveState;
  }

  async kill(): Promise<void> {
    this.job.child.kill("SIGKILL");
    await this.job.ended;
  }

  /** Stops the archiver gracefully, so that it uploads a final segment, and returns its exit code. */
  async stop(): Promise<number | null> {
    this.job.child.kill("SIGTERM");
    return (await this.job.ended).code;
  }

  get reached(): ArchiveReached | undefined {
    const file = join(this.log, REACHED);
    return existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as ArchiveReached) : undefined;
  }

  /** The archived segments, in order. */
  get pieces(): readonly ArchivedPiece[] {
    return readdirSync(this.log)
      .filter((name) => /^\d+\.json$/.test(name))
      .sort()
      .map((name) => JSON.parse(readFileSync(join(this.log, name), "utf8")) as ArchivedPiece);
  }

  get folder(): string {
    return this.log;
  }
}
