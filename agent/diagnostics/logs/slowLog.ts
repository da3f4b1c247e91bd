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

type Head = Omit<QueryLogEntry, "text" | "database">;

export class SlowLogParser implements QueryLogParser {
  /** Lines that may begin an entry. */
  private headLines: readonly string[] = [];
  private head: Head | undefined;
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
    const headLines = [...this.headLines, text];
    if ([TIME, USER_HOST, COST][headLines.length - 1]?.test(text) !== true) {
      this.headLines = TIME.test(text) ? [text] : [];
      for (const line of this.headLines.length === 0 ? headLines : headLines.slice(0, -1)) this.add(line);
      return undefined;
    }
    this.headLines = headLines;
    if (headLines.length < 3) return undefined;
    const before = this.finishEntry();
    this.head = parseHead(headLines, this.quoteState.isOpen);
    this.quoteState = new SqlQuoteState();
    return before;
  }

  flush(): QueryLogEntry | undefined {
    for (const line of this.headLines) this.add(line);
    return this.finishEntry();
  }

  private add(line: string): void {
    if (this.head === undefined) return;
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
    const { head, database } = this;
    const text = this.text.slice(0, MAX_LOG_ENTRY_LENGTH).replace(/;$/, "");
    this.headLines = [];
    this.head = undefined;
    this.text = "";
    this.isInStatement = false;
    return head && { ...head, ...(database !== undefined && { database }), text };
  }
}

function parseHead([time = "", who = "", cost = ""]: readonly string[], isDoubtful: boolean): Head {
  const [, user = "", host = "", address = "", thread = ""] = USER_HOST.exec(who) ?? [];
  const [, seconds, lockSeconds, rowsSent, rowsExamined] = COST.exec(cost) ?? [];
  return {
    time: TIME.exec(time)?.[1] ?? "",
    thread: Number(thread),
    command: "Query",
    user,
    host: host === "" ? address : host,
    isDoubtful,
    slow: {
      seconds: Number(seconds),
      lockSeconds: Number(lockSeconds),
      rowsSent: Number(rowsSent),
      rowsExamined: Number(rowsExamined),
    },
  };
}
