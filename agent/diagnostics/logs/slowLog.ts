/**
 * Parses MySQL's slow log. An entry has three lines that begin with "#", an optional `use`, `SET timestamp`,
 * and the statement. The statement's own text may imitate all of these.
 */
import { LogHeaderDetector, MAX_LOG_ENTRY_LENGTH, type QueryLogEntry, type QueryLogParser } from "./entry";
import { SqlQuoteState } from "./sqlQuoteState";

const TIME = /^# Time: (\S+)$/;
const USER_HOST = /^# User@Host: .*\[(.*)\] @ (\S*) \[(\S*)\] {2}Id: *(\d+)$/;
const COST = /^# Query_time: ([\d.]+) {2}Lock_time: ([\d.]+) Rows_sent: (\d+) {2}Rows_examined: (\d+)/;
const USE = /^use (.+);$/;
const SET_TIMESTAMP = /^SET (?:\w+=\d+,)*timestamp=\d+;$/;

type EntryHeader = Omit<QueryLogEntry, "text" | "database">;

export class SlowLogParser implements QueryLogParser {
  /** Lines that may begin an entry. */
  private headerLines: readonly string[] = [];
  private entryHeader: EntryHeader | undefined;
  private text = "";
  /** The parser has passed the `use` and `SET timestamp` lines. */
  private isInStatement = false;
  /** MySQL writes `use` only if the database differs from that of the previous entry. */
  private database: string | undefined;
  private quoteState = new SqlQuoteState();
  private readonly headerDetector = new LogHeaderDetector();

  parseLine(text: string): QueryLogEntry | undefined {
    const headerLine = this.headerDetector.classifyLine(text, this.quoteState.isOpen);
    if (headerLine === "other") return undefined;
    if (headerLine === "first") {
      const last = this.flush();
      this.database = undefined;
      return last;
    }
    const headLines = [...this.headerLines, text];
    if ([TIME, USER_HOST, COST][headLines.length - 1]?.test(text) !== true) {
      this.headerLines = TIME.test(text) ? [text] : [];
      for (const line of this.headerLines.length === 0 ? headLines : headLines.slice(0, -1)) this.add(line);
      return undefined;
    }
    this.headerLines = headLines;
    if (headLines.length < 3) return undefined;
    const before = this.finishEntry();
    this.entryHeader = parseEntryHeader(headLines, this.quoteState.isOpen);
    this.quoteState = new SqlQuoteState();
    return before;
  }

  flush(): QueryLogEntry | undefined {
    for (const line of this.headerLines) this.add(line);
    return this.finishEntry();
  }

  private add(line: string): void {
    if (this.entryHeader === undefined) return;
    if (!this.isInStatement) {
      const [, database] = USE.exec(line) ?? [];
      if (database !== undefined) {
        this.database = database.replace(/^`|`$/g, "");
        return;
      }
      this.isInStatement = true;
      if (SET_TIMESTAMP.test(line)) return;
    }
    this.quoteState.scanLine(line);
    if (this.text.length < MAX_LOG_ENTRY_LENGTH) this.text += this.text === "" ? line : `\n${line}`;
  }

  private finishEntry(): QueryLogEntry | undefined {
    const { entryHeader, database } = this;
    const text = this.text.slice(0, MAX_LOG_ENTRY_LENGTH).replace(/;$/, "");
    this.headerLines = [];
    this.entryHeader = undefined;
    this.text = "";
    this.isInStatement = false;
    return entryHeader && { ...entryHeader, ...(database !== undefined && { database }), text };
  }
}

function parseEntryHeader(
  [time = "", accountLine = "", statsLine = ""]: readonly string[],
  mayBeContinuation: boolean,
): EntryHeader {
  const [, user = "", host = "", address = "", thread = ""] = USER_HOST.exec(accountLine) ?? [];
  const [, seconds, lockSeconds, rowsSent, rowsExamined] = COST.exec(statsLine) ?? [];
  return {
    time: TIME.exec(time)?.[1] ?? "",
    thread: Number(thread),
    command: "Query",
    user,
    host: host === "" ? address : host,
    mayBeContinuation,
    slowQueryStats: {
      seconds: Number(seconds),
      lockSeconds: Number(lockSeconds),
      rowsSent: Number(rowsSent),
      rowsExamined: Number(rowsExamined),
    },
  };
}
