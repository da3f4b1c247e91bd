/**
 * Parses MySQL's general log. An entry has a time, a connection id, a command and one or more lines of text.
 */
import { LogHeaderDetector, MAX_LOG_ENTRY_LENGTH, type QueryLogEntry, type QueryLogParser } from "./entry";
import { SqlQuoteState } from "./sqlQuoteState";

const ENTRY = /^(\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d))\t *(\d+) ([A-Z][A-Za-z ]*)\t(.*)$/s;

export class GeneralLogParser implements QueryLogParser {
  private entryHeader: Omit<QueryLogEntry, "text"> | undefined;
  private text = "";
  private quoteState = new SqlQuoteState();
  private readonly headerDetector = new LogHeaderDetector();

  parseLine(text: string): QueryLogEntry | undefined {
    const headerLine = this.headerDetector.classifyLine(text, this.quoteState.isOpen);
    if (headerLine !== undefined) return headerLine === "first" ? this.flush() : undefined;
    const [, time, thread, command, first = ""] = ENTRY.exec(text) ?? [];
    if (time === undefined || command === undefined) {
      this.add(text);
      return undefined;
    }
    const mayBeContinuation = this.quoteState.isOpen;
    const before = this.flush();
    this.entryHeader = { time, thread: Number(thread), command, mayBeContinuation };
    this.add(first);
    return before;
  }

  flush(): QueryLogEntry | undefined {
    const { entryHeader, text } = this;
    this.entryHeader = undefined;
    this.text = "";
    this.quoteState = new SqlQuoteState();
    return entryHeader && { ...entryHeader, text: text.slice(0, MAX_LOG_ENTRY_LENGTH).replace(/;$/, "") };
  }

  private add(line: string): void {
    if (this.entryHeader === undefined) return;
    // The user name in a Connect entry may contain an unbalanced quote.
    if (/^(Query|Prepare|Execute)$/.test(this.entryHeader.command)) this.quoteState.scanLine(line);
    if (this.text.length < MAX_LOG_ENTRY_LENGTH) this.text += this.text === "" ? line : `\n${line}`;
  }
}
