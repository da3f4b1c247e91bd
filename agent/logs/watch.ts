/**
 * Manages MySQL's slow log and general log. mysqld never rotates these files, so the agent does, regardless
 * of who enabled them. The logs that `spec.logs` selects are printed, and their rotated files are deleted
 * once they have been read.
 */
import { readFile } from "node:fs/promises";
import { errorText } from "../../api/kinds/errorText";
import type { PrintedLogs } from "../../api/wire/intent";
import { replaceFile } from "../../api/wire/replaceFile";
import { count, fields, mapOf, messageInText } from "../../api/wire/schema";
import { formatCount } from "../../lib/formatCount";
import type { Log } from "../log";
import type { TableReader } from "../replication/control";
import { askFiles, begin, KINDS, removeFormer, sizeOrReopened, type Kind, type LogFile } from "./files";
import { Followed } from "./followed";
import { GeneralLog } from "./generalLog";
import { Sessions } from "./sessions";
import { SlowLog } from "./slowLog";
import { Tail, type Position } from "./tail";
import { note, tell, type Telling } from "./tell";

export interface LogLimits {
  /** How often new entries are read. */
  readonly everyMs: number;
  /** How often the agent queries the paths of the log files. */
  readonly askMs: number;
  /** The size at which a file is rotated. One rotated file is kept. */
  readonly fileBytes: number;
  /** The maximum number of entries printed per poll. */
  readonly entries: number;
}

/** With two files per log, the logs use 256 MiB plus what is written between two polls. */
const LIMITS: LogLimits = { everyMs: 1_000, askMs: 10_000, fileBytes: 64 * 1024 ** 2, entries: 100 };

export interface LogParts extends Telling {
  readonly wanted: () => PrintedLogs | undefined;
  /** A session that stays open, for the frequent query of the file paths. */
  readonly often: TableReader;
  /** The file that stores the read positions. */
  readonly file: string;
  readonly log: Log;
}

interface Printed {
  readonly path: string;
  readonly followed: Followed;
  /** Only for the general log: the slow log names the account in each entry. */
  readonly sessions: Sessions | undefined;
}

export class LogWatch {
  private files: Readonly<Record<Kind, LogFile>> | undefined;
  private askedAt = -Infinity;
  private readonly printed = new Map<Kind, Printed>();
  private positions: Positions | undefined;
  private isBusy = false;
  private problem = "";

  constructor(
    private readonly parts: LogParts,
    private readonly limits = LIMITS,
  ) {}

  start(): void {
    setInterval(() => void this.look(), this.limits.everyMs).unref();
  }

  /** Never rejects. If mysqld is unavailable, the next poll tries again. */
  async look(): Promise<void> {
    if (this.isBusy) return;
    this.isBusy = true;
    try {
      await this.ask();
      for (const kind of KINDS) await this.lookAt(kind);
      this.problem = "";
    } catch (error) {
      this.askedAt = -Infinity;
      this.complain(errorText(error));
    } finally {
      this.isBusy = false;
    }
  }

  /** Logs an error unless it repeats the last one. An unavailable mysqld is reported elsewhere. */
  private complain(problem: string): void {
    if (this.files === undefined || problem === this.problem) return;
    this.problem = problem;
    this.parts.log.warn({ error: problem }, "failed to read the MySQL slow log or general log");
  }

  private async ask(): Promise<void> {
    const now = performance.now();
    if (now - this.askedAt < this.limits.askMs) return;
    this.files = undefined;
    this.files = await askFiles(this.parts.often);
    this.askedAt = now;
  }

  private async lookAt(kind: Kind): Promise<void> {
    const file = this.files?.[kind];
    if (file === undefined) return;
    const wanted = this.parts.wanted() ?? {};
    const isPrinted = kind === "slow" ? wanted.slow : (wanted.general ?? wanted.audit);
    if (isPrinted === true) await this.print(kind, file.path, wanted);
    else this.printed.delete(kind);
    if (file.isOn) await this.limit(kind, file.path);
  }

  private async limit(kind: Kind, path: string): Promise<void> {
    const { mysqld, about, print, log } = this.parts;
    const size = await sizeOrReopened(kind, path, mysqld);
    if (size < this.limits.fileBytes) return;
    const missed = (await this.printed.get(kind)?.followed.missedByCut()) ?? 0;
    await begin(kind, path, mysqld);
    log.info({ path, size }, "rotated a MySQL log file");
    if (missed > 0)
      print(
        note(
          kind,
          about,
          `skipped ${formatCount(missed, "byte")} of the log: MySQL writes it faster than the agent can print it`,
        ),
      );
  }

  private async print(kind: Kind, path: string, wanted: PrintedLogs): Promise<void> {
    const { followed, sessions } = await this.follow(kind, path);
    const before = followed.position;
    const found = await followed.read();
    const entries = (await sessions?.attribute(found, followed.isCaughtUp)) ?? found;
    await tell(this.parts, { kind, entries, wanted, most: this.limits.entries });
    const { position } = followed;
    if (position === undefined || (position.inode === before?.inode && position.offset === before.offset))
      return;
    this.positions = { ...this.positions, [path]: position };
    await replaceFile(this.parts.file, JSON.stringify(this.positions), { synced: "nothing" });
    if (before !== undefined && position.inode !== before.inode) await removeFormer(path);
  }

  private async follow(kind: Kind, path: string): Promise<Printed> {
    const there = this.printed.get(kind);
    if (there?.path === path) return there;
    this.positions ??= await loadPositions(this.parts.file);
    const reader = kind === "slow" ? new SlowLog() : new GeneralLog();
    const followed = new Followed(new Tail(path, this.positions[path]), reader);
    const sessions = kind === "general" ? await Sessions.open(this.parts.mysqld) : undefined;
    const begun = { path, followed, sessions };
    this.printed.set(kind, begun);
    return begun;
  }
}

/** The read position in each log, saved so that a restarted agent can resume. */
type Positions = Readonly<Record<string, Position>>;

const POSITIONS = mapOf(fields({ inode: count, offset: count }));

/** A malformed file is treated as missing. */
async function loadPositions(file: string): Promise<Positions> {
  const found = messageInText(POSITIONS, await readFile(file, "utf8").catch(() => "{}"));
  return typeof found === "string" ? {} : found;
}
