/**
 * Records mysqld's last unexpected exit and the errors before it. They are stored on the volume, because a
 * container's log is deleted with the pod.
 */
import { readFileSync } from "node:fs";
import { BackgroundJsonWriter } from "./savedFile";

export interface MysqldCrashReport {
  /** RFC 3339. */
  readonly at: string;
  /** How mysqld exited, as text that follows the word "mysqld". */
  readonly how: string;
  readonly errors: readonly string[];
}

interface StoredState {
  /** mysqld is running. If a new supervisor finds this set, the exit was never observed. */
  readonly runs: boolean;
  readonly errors: readonly string[];
  readonly end?: MysqldCrashReport;
}

const MAX_ERRORS = 5;
const MAX_ERROR_LENGTH = 300;
/** An error that mysqld has survived for this long does not explain its exit. */
const MAX_ERROR_AGE_MS = 10_000;

interface LoggedError {
  readonly line: string;
  /** Monotonic time in milliseconds. */
  readonly loggedAt: number;
}

export class MysqldCrashRecorder {
  private state: StoredState;
  private readonly writer: BackgroundJsonWriter;
  private recentErrors: readonly LoggedError[] = [];
  private expiryTimer: NodeJS.Timeout | undefined;

  constructor(file: string, now = new Date()) {
    this.writer = new BackgroundJsonWriter(file);
    const found = readStoredState(file);
    const end = found.runs && {
      at: now.toISOString(),
      how: "was terminated together with its container; the cause was not recorded",
      errors: found.errors,
    };
    this.state = { ...found, runs: false, ...(end && { end }) };
  }

  get lastCrash(): MysqldCrashReport | undefined {
    return this.state.end;
  }

  recordStart(): void {
    this.recentErrors = [];
    this.save({ ...this.state, runs: true, errors: [] });
  }

  recordError(line: string): void {
    const error = { line: line.slice(0, MAX_ERROR_LENGTH), loggedAt: performance.now() };
    this.recentErrors = [...this.recentErrors, error].slice(-MAX_ERRORS);
    this.saveRecentErrors();
  }

  /** `how` is undefined for a requested exit. */
  recordExit(how: string | undefined, now = new Date()): void {
    clearTimeout(this.expiryTimer);
    const errors = this.listRecentErrors().map(({ line }) => line);
    const end = how === undefined ? this.state.end : { at: now.toISOString(), how, errors };
    this.save({ runs: false, errors, ...(end && { end }) });
  }

  /** Resolves when all pending writes have finished or failed. */
  waitUntilSaved(): Promise<void> {
    return this.writer.waitUntilSaved();
  }

  private listRecentErrors(): readonly LoggedError[] {
    return this.recentErrors.filter(({ loggedAt }) => performance.now() - loggedAt < MAX_ERROR_AGE_MS);
  }

  /** Errors are removed from the file as they expire, because the next supervisor cannot date the exit. */
  private saveRecentErrors(): void {
    clearTimeout(this.expiryTimer);
    const recent = this.listRecentErrors();
    this.save({ ...this.state, errors: recent.map(({ line }) => line) });
    const [oldest] = recent;
    if (oldest === undefined) return;
    // Node.js prints a warning for a negative delay.
    const remainingMs = Math.max(0, oldest.loggedAt + MAX_ERROR_AGE_MS - performance.now());
    this.expiryTimer = setTimeout(() => this.saveRecentErrors(), remainingMs).unref();
  }

  private save(state: StoredState): void {
    this.state = state;
    this.writer.save(state);
  }
}

const isText = (value: unknown): value is string => typeof value === "string";

function readStoredState(file: string): StoredState {
  try {
    const { runs, errors, end } = JSON.parse(readFileSync(file, "utf8")) as Partial<StoredState>;
    const isValid = end !== undefined && isText(end.at) && isText(end.how) && Array.isArray(end.errors);
    return { runs: runs === true, errors: (errors ?? []).filter(isText), ...(isValid && { end }) };
  } catch {
    return { runs: false, errors: [] };
  }
}
