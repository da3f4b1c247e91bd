/**
 * Records mysqld's last unexpected exit and the errors before it. They are stored on the volume, because a
 * container's log is deleted with the pod.
 */
import { readFileSync } from "node:fs";
import { SavedFile } from "./savedFile";

export interface LastEnd {
  /** RFC 3339. */
  readonly at: string;
  /** How mysqld exited, as text that follows the word "mysqld". */
  readonly how: string;
  /** The last errors that mysqld logged. */
  readonly errors: readonly string[];
}

interface Kept {
  /** mysqld is running. If a new supervisor finds this set, the exit was never observed. */
  readonly runs: boolean;
  readonly errors: readonly string[];
  readonly end?: LastEnd;
}

const ERRORS_MAX = 5;
const LENGTH_MAX = 300;

export class LastWords {
  private kept: Kept;
  private readonly saving: SavedFile;

  constructor(file: string, now = new Date()) {
    this.saving = new SavedFile(file);
    const found = read(file);
    const end = found.runs && {
      at: now.toISOString(),
      how: "was terminated together with its container; the cause was not recorded",
      errors: found.errors,
    };
    this.kept = { ...found, runs: false, ...(end && { end }) };
  }

  get end(): LastEnd | undefined {
    return this.kept.end;
  }

  begins(): void {
    this.save({ ...this.kept, runs: true, errors: [] });
  }

  complains(line: string): void {
    const errors = [...this.kept.errors, line.slice(0, LENGTH_MAX)].slice(-ERRORS_MAX);
    this.save({ ...this.kept, errors });
  }

  /** `how` is undefined for a requested exit. */
  ends(how: string | undefined, now = new Date()): void {
    const { errors } = this.kept;
    const end = how === undefined ? this.kept.end : { at: now.toISOString(), how, errors };
    this.save({ runs: false, errors, ...(end && { end }) });
  }

  /** Resolves when all pending writes have finished or failed. */
  saved(): Promise<void> {
    return this.saving.saved();
  }

  private save(kept: Kept): void {
    this.kept = kept;
    this.saving.save(kept);
  }
}

const isText = (value: unknown): value is string => typeof value === "string";

function read(file: string): Kept {
  try {
    const { runs, errors, end } = JSON.parse(readFileSync(file, "utf8")) as Partial<Kept>;
    const isWhole = end !== undefined && isText(end.at) && isText(end.how) && Array.isArray(end.errors);
    return { runs: runs === true, errors: (errors ?? []).filter(isText), ...(isWhole && { end }) };
  } catch {
    return { runs: false, errors: [] };
  }
}
