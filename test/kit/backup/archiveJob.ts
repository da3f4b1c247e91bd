/** Runs the binary log archiver (`backup.js archive`) as a process, and reads its state and stored files. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  ARCHIVE_FOLDER,
  ARCHIVE_CHECKPOINT_FILE,
  type ArchiverConfig,
  type ArchiveSegment,
  type ArchiveCheckpoint,
} from "../../../api/wire/archive";
import type { ArchiveState } from "../../../api/wire/archiveState";
import { containsGtidSet, parseGtidSet } from "../../../api/mysql/gtid";
import { queryExecutedGtidText, type QueryableServer } from "../process/checksums";
import type { LoopbackService } from "../applications/service";
import {
  LOOPBACK_PORTS,
  TEST_MYSQL_ACCOUNTS,
  type LoopbackCluster,
  type LoopbackInstance,
} from "../process/cluster";
import { waitUntil } from "../waits";
import { startBackupJobProcess, type BackupJobProcess } from "./backupJob";

export interface ArchiverProcessOptions extends Partial<ArchiverConfig> {
  /** The archiver's working directory. */
  readonly directory: string;
  readonly storeParentDirectory: string;
  readonly clusterId: string;
  readonly port: number;
  readonly password: string;
  readonly tls: string;
}

/** A running archiver. The caller must stop it. */
export class ArchiverProcess {
  private constructor(
    private readonly job: BackupJobProcess,
    private readonly archiveDirectory: string,
  ) {}

  static start({
    directory,
    storeParentDirectory,
    clusterId,
    port,
    password,
    tls,
    ...overrides
  }: ArchiverProcessOptions): ArchiverProcess {
    const [account, scratch] = [join(directory, "account"), join(directory, "scratch")];
    for (const each of [account, scratch]) mkdirSync(each, { recursive: true });
    writeFileSync(join(account, "repl-username"), "porpoise_repl");
    writeFileSync(join(account, "repl-password"), password);
    const store = join(storeParentDirectory, "store");
    const config: ArchiverConfig = {
      store: { kind: "directory", path: store },
      clusterId,
      account,
      tls,
      scratch,
      source: { host: "127.0.0.1", port },
      intervalMs: 500,
      keepMs: 7 * 86_400_000,
      ...overrides,
    };
    return new ArchiverProcess(
      startBackupJobProcess(directory, "archive", config),
      join(store, clusterId, ARCHIVE_FOLDER),
    );
  }

  get states(): readonly ArchiveState[] {
    return this.job.lines().filter((line): line is ArchiveState => "at" in (line as object));
  }

  /** Waits until the latest reported state satisfies the predicate, and returns that state. */
  async waitForState(
    description: string,
    predicate: (state: ArchiveState) => boolean,
    limitMs = 120_000,
  ): Promise<ArchiveState> {
    const last = (): ArchiveState | undefined => this.states.at(-1);
    try {
      await waitUntil(
        `archiver state: ${description}`,
        () => last() !== undefined && predicate(last() as ArchiveState),
        limitMs,
      );
    } catch (error) {
      throw new Error(`${String(error)}; last state: ${JSON.stringify(last())}`, { cause: error });
    }
    return last() as ArchiveState;
  }

  /** Waits until the archive contains everything that `server` has executed so far. */
  async waitForTransactionsOf(server: QueryableServer, timeoutMs = 120_000): Promise<void> {
    const executed = parseGtidSet(await queryExecutedGtidText(server));
    const isArchived = () => containsGtidSet(parseGtidSet(this.lastCheckpoint?.gtids ?? ""), executed);
    await waitUntil("the archive to catch up", isArchived, timeoutMs);
  }

  async kill(): Promise<void> {
    this.job.child.kill("SIGKILL");
    await this.job.exit;
  }

  /** Stops the archiver gracefully, so that it uploads a final segment, and returns its exit code. */
  async stop(): Promise<number | null> {
    this.job.child.kill("SIGTERM");
    return (await this.job.exit).code;
  }

  get lastCheckpoint(): ArchiveCheckpoint | undefined {
    const file = join(this.archiveDirectory, ARCHIVE_CHECKPOINT_FILE);
    return existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as ArchiveCheckpoint) : undefined;
  }

  /** The archived segments, in order. */
  get segments(): readonly ArchiveSegment[] {
    return readdirSync(this.archiveDirectory)
      .filter((name) => /^\d+\.json$/.test(name))
      .sort()
      .map((name) => JSON.parse(readFileSync(join(this.archiveDirectory, name), "utf8")) as ArchiveSegment);
  }

  get folder(): string {
    return this.archiveDirectory;
  }
}

/**
 * Starts an archiver for a loopback cluster, which by default writes to the store of `getDirectoryStore`. It reads
 * the binary log through a Service or directly from an instance.
 */
export function startClusterArchiver(
  { directory, intent }: LoopbackCluster,
  source: LoopbackService | LoopbackInstance,
  overrides: Partial<ArchiverProcessOptions> = {},
): ArchiverProcess {
  const { host, port } =
    "host" in source
      ? { host: source.host, port: LOOPBACK_PORTS.mysql }
      : { host: "127.0.0.1", port: source.port };
  return ArchiverProcess.start({
    directory: join(directory, "archive"),
    storeParentDirectory: directory,
    clusterId: intent.clusterId,
    port,
    source: { host, port },
    password: TEST_MYSQL_ACCOUNTS.system.password,
    tls: join(directory, "agent-tls"),
    ...overrides,
  });
}
