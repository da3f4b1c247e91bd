/** Prints progress as one updating line in a terminal, and otherwise as one line per step. */
import { sanitiseForTerminal, type CliOutputStream } from "../framework/output";

const DEFAULT_COLUMNS = 80;
/** Without a terminal, a step that takes long is repeated at this interval. */
const REMINDER_INTERVAL_MS = 60_000;
const ERASE = "\r\u001b[K";

export class ProgressLine {
  private previousText = "";
  private printedAtMs = 0;

  constructor(private readonly sink: CliOutputStream) {}

  show(step: string, elapsedMs: number, detail?: string): void {
    const text = sanitiseForTerminal(step).replace(/\s+/g, " ");
    if (!this.sink.isTerminal) {
      const isNew = text !== this.previousText;
      if (!isNew && elapsedMs - this.printedAtMs < REMINDER_INTERVAL_MS) return;
      this.sink.write(isNew ? `${text}\n` : `${text} (still waiting after ${formatElapsed(elapsedMs)})\n`);
      this.printedAtMs = elapsedMs;
      this.previousText = text;
      return;
    }
    const more = detail === undefined ? "" : `, ${sanitiseForTerminal(detail)}`;
    const line = `${formatElapsed(elapsedMs)}  ${text}${more}`;
    // A line that wraps could not be erased.
    const width = (this.sink.columns ?? DEFAULT_COLUMNS) - 1;
    this.sink.write(ERASE + (line.length > width ? `${line.slice(0, width - 1)}…` : line));
  }

  clear(): void {
    if (this.sink.isTerminal) this.sink.write(ERASE);
  }

  printLine(line: string): void {
    this.sink.write(`${sanitiseForTerminal(line)}\n`);
  }
}

/** Formats a duration as minutes and seconds, for example "12:30". */
function formatElapsed(ms: number): string {
  const seconds = Math.floor(ms / 1_000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
}
