/** Prints progress as one updating line in a terminal, and otherwise as one line per step. */
import { harmless, type Sink } from "../frame/output";

const COLUMNS = 80;
const ERASE = "\r\u001b[K";

export class ProgressLine {
  private before = "";

  constructor(private readonly sink: Sink) {}

  show(step: string, elapsedMs: number, detail?: string): void {
    const text = harmless(step).replace(/\s+/g, " ");
    if (!this.sink.isTerminal) {
      if (text !== this.before) this.sink.write(`${text}\n`);
      this.before = text;
      return;
    }
    const more = detail === undefined ? "" : `, ${harmless(detail)}`;
    const whole = `${clockOf(elapsedMs)}  ${text}${more}`;
    // A line that wraps could not be erased.
    const width = (this.sink.columns ?? COLUMNS) - 1;
    this.sink.write(ERASE + (whole.length > width ? `${whole.slice(0, width - 1)}…` : whole));
  }

  clear(): void {
    if (this.sink.isTerminal) this.sink.write(ERASE);
  }

  say(line: string): void {
    this.sink.write(`${harmless(line)}\n`);
  }
}

/** Formats a duration as minutes and seconds, for example "12:30". */
function clockOf(ms: number): string {
  const seconds = Math.floor(ms / 1_000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
}
