/** Prints progress as one updating line in a terminal, and otherwise as one line per step. */
import { sanitiseForTerminal, type CliOutputStream } from "../framework/output";

const DEFAULT_COLUMNS = 80;
const ERASE = "\r\u001b[K";

export class ProgressLine {
  private previousText = "";

  constructor(private readonly sink: CliOutputStream) {}

  show(step: string, elapsedMs: number, detail?: string): void {
    const text = sanitiseForTerminal(step).replace(/\s+/g, " ");
    if (!this.sink.isTerminal) {
      if (text !== this.previousText) this.sink.write(`${text}\n`);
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
