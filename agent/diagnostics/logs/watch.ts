/**
 * Manages MySQL's slow log and general log. mysqld never rotates their files or tables, so the agent does, regardless
 * of who enabled them. The logs that `spec.logs` selects are printed, and their rotated files are deleted
 * once they have been read.
 */
import { readFile, statfs } from "node:fs/promises";
import { dirname } from "node:path";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { LogOutputSettings } from "../../../api/wire/intent";
import { replaceFileAtomically } from "../../../utils/replaceFile";
import { countSchema, objectSchema, mapSchema, parseWireMessageJson } from "../../../api/wire/schema";
import { formatCount } from "../../../utils/formatCount";
import type { AgentLogger } from "../../runtime/log";
import type { SqlBatchRunner } from "../../member/control";
import {
  locateQueryLogFiles,
  rotateQueryLog,
  rotateLogTableIfLarge,
  QUERY_LOG_KINDS,
  removeRotatedLog,
  readLogSizeOrReopen,
  type QueryLogKind,
  type QueryLogFile,
} from "./files";
import { QueryLogFollower } from "./follower";
import { GeneralLogParser } from "./generalLog";
import { GeneralLogSessionTracker } from "./sessions";
import { LoginOutcomeTracker } from "./loginOutcomes";
import { SlowLogParser } from "./slowLog";
import { FileTailer, type FileReadPosition } from "./tail";
import { buildQueryLogNotice, printQueryLogEntries, type QueryLogPrinterDependencies } from "./filter";

export interface QueryLogLimits {
  readonly intervalMs: number;
  readonly locateIntervalMs: number;
  /** The size at which a file is rotated. One rotated file is kept. */
  readonly maxFileBytes: number;
  readonly maxEntries: number;
}

/** With two files per log, the logs use 256 MiB plus what is written between two polls. */
const LIMITS: QueryLogLimits = {
  intervalMs: 1_000,
  locateIntervalMs: 10_000,
  maxFileBytes: 64 * 1024 ** 2,
  maxEntries: 100,
};

/** A file is rotated earlier on a small file system, such as an encrypted member's directory in memory. */
const MAX_FILE_SHARE = 1 / 32;

export interface QueryLogWatcherDependencies extends QueryLogPrinterDependencies {
  readonly getSettings: () => LogOutputSettings | undefined;
  /** A session that stays open, for the frequent query of the file paths. */
  readonly persistentSession: SqlBatchRunner;
  readonly positionsFile: string;
  readonly log: AgentLogger;
}

interface PrintedLog {
  readonly path: string;
  readonly follower: QueryLogFollower;
  /** Only for the general log: the slow log names the account in each entry. */
  readonly sessions: GeneralLogSessionTracker | undefined;
  readonly logins: LoginOutcomeTracker | undefined;
}

export class QueryLogWatcher {
  private files: Readonly<Record<QueryLogKind, QueryLogFile>> | undefined;
  private locatedAt = -Infinity;
  private readonly printedLogs = new Map<QueryLogKind, PrintedLog>();
  private positions: Positions | undefined;
  private isBusy = false;
  private lastError = "";

  constructor(
    private readonly dependencies: QueryLogWatcherDependencies,
    private readonly limits = LIMITS,
  ) {}

  start(): void {
    setInterval(() => void this.poll(), this.limits.intervalMs).unref();
  }

  /** Never rejects. If mysqld is unavailable, the next poll tries again. */
  async poll(): Promise<void> {
    if (this.isBusy) return;
    this.isBusy = true;
    try {
      await this.locateFiles();
      for (const kind of QUERY_LOG_KINDS) await this.pollLog(kind);
      this.lastError = "";
    } catch (error) {
      this.locatedAt = -Infinity;
      this.warnOnce(getErrorMessage(error));
    } finally {
      this.isBusy = false;
    }
  }

  /** Logs an error unless it repeats the last one. An unavailable mysqld is reported elsewhere. */
  private warnOnce(problem: string): void {
    if (this.files === undefined || problem === this.lastError) return;
    this.lastError = problem;
    this.dependencies.log.warn({ error: problem }, "failed to read the MySQL slow log or general log");
  }

  private async locateFiles(): Promise<void> {
    const now = performance.now();
    if (now - this.locatedAt < this.limits.locateIntervalMs) return;
    this.files = undefined;
    this.files = await locateQueryLogFiles(this.dependencies.persistentSession);
    this.locatedAt = now;
  }

  private async pollLog(kind: QueryLogKind): Promise<void> {
    const file = this.files?.[kind];
    if (file === undefined) return;
    const settings = this.dependencies.getSettings() ?? {};
    const isPrinted = kind === "slow" ? settings.slow : (settings.general ?? settings.audit);
    if (isPrinted === true) await this.print(kind, file.path, settings);
    else this.printedLogs.delete(kind);
    if (!file.isOn) return;
    await this.rotateIfLarge(kind, file.path);
    const { mysqld, log } = this.dependencies;
    const table = { tablePath: file.tablePath, maxBytes: this.limits.maxFileBytes };
    if (await rotateLogTableIfLarge(kind, table, mysqld)) log.info({ kind }, "rotated a MySQL log table");
  }

  private async rotateIfLarge(kind: QueryLogKind, path: string): Promise<void> {
    const { mysqld, labels, print, log } = this.dependencies;
    const size = await readLogSizeOrReopen(kind, path, mysqld);
    const { blocks, bsize } = await statfs(dirname(path));
    // /dev reports no capacity on some systems.
    if (size < Math.min(this.limits.maxFileBytes, blocks * bsize * MAX_FILE_SHARE || Infinity)) return;
    const missed = (await this.printedLogs.get(kind)?.follower.countBytesLostByRotation()) ?? 0;
    await rotateQueryLog(kind, path, mysqld);
    log.info({ path, size }, "rotated a MySQL log file");
    if (missed <= 0) return;
    const notice = `skipped ${formatCount(missed, "byte")} of the log: MySQL writes it faster than the agent can print it`;
    print(buildQueryLogNotice(kind, labels, notice));
  }

  private async print(kind: QueryLogKind, path: string, settings: LogOutputSettings): Promise<void> {
    const { follower, sessions, logins } = await this.follow(kind, path);
    const before = follower.position;
    const found = await follower.read();
    const attributed = (await sessions?.addAccounts(found, follower.isCaughtUp)) ?? found;
    const entries = (await logins?.addOutcomes(attributed, follower.isCaughtUp)) ?? attributed;
    const { maxEntries } = this.limits;
    await printQueryLogEntries(this.dependencies, { kind, entries, settings, maxEntries });
    const { position } = follower;
    if (position === undefined || (position.inode === before?.inode && position.offset === before.offset))
      return;
    this.positions = { ...this.positions, [path]: position };
    await replaceFileAtomically(this.dependencies.positionsFile, JSON.stringify(this.positions), {
      durability: "nothing",
    });
    if (before !== undefined && position.inode !== before.inode) await removeRotatedLog(path);
  }

  private async follow(kind: QueryLogKind, path: string): Promise<PrintedLog> {
    const existing = this.printedLogs.get(kind);
    if (existing?.path === path) return existing;
    this.positions ??= await loadPositions(this.dependencies.positionsFile);
    const reader = kind === "slow" ? new SlowLogParser() : new GeneralLogParser();
    const follower = new QueryLogFollower(new FileTailer(path, this.positions[path]), reader);
    const sessions =
      kind === "general" ? await GeneralLogSessionTracker.open(this.dependencies.mysqld) : undefined;
    const logins = sessions && new LoginOutcomeTracker(this.dependencies.mysqld);
    const created = { path, follower, sessions, logins };
    this.printedLogs.set(kind, created);
    return created;
  }
}

/** The read position in each log, saved so that a restarted agent can resume. */
type Positions = Readonly<Record<string, FileReadPosition>>;

const POSITIONS = mapSchema(objectSchema({ inode: countSchema, offset: countSchema }));

/** A malformed file is treated as missing. */
async function loadPositions(file: string): Promise<Positions> {
  const found = parseWireMessageJson(POSITIONS, await readFile(file, "utf8").catch(() => "{}"));
  return typeof found === "string" ? {} : found;
}
