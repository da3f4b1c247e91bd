/**
 * Parses MySQL's slow log. An entry has three lines that begin with "#", an optional `use`, `SET timestamp`,
 * and the statement. The statement's own text may imitate all of these.
 */
import { Beginning, TEXT_MAX, type Entry, type EntryReader } from "./entry";
import { OpenText } from "./openText";

const TIME = /^# Time: (\S+)$/;
const WHO = /^# User@Host: .*\[(.*)\] @ (\S*) \[(\S*)\] {2}Id: *(\d+)$/;
const COST = /^# Query_time: ([\d.]+) {2}Lock_time: ([\d.]+) Rows_sent: (\d+) {2}Rows_examined: (\d+)/;
const USE = /^use (.+);$/;
const AT = /^SET (?:\w+=\d+,)*timestamp=\d+;$/;

type Head = Omit<Entry, "text" | "database">;

export class SlowLog implements EntryReader {
  /** Lines that may begin an entry. */
  private begun: readonly string[] = [];
  private head: Head | undefined;
  private text = "";
  /** The parser has passed the `use` and `SET timestamp` lines. */
  private isInStatement = false;
  /** MySQL writes `use` only if the database differs from that of the previous entry. */
  private database: string | undefined;
  private open = new OpenText();
  private readonly beginning = new Beginning();

  line(text: string): Entry | undefined {
    const beginning = this.beginning.line(text, this.open.isOpen);
    if (beginning === "other") return undefined;
    if (beginning === "first") {
      const last = this.end();
      this.database = undefined;
      return last;
    }
    const begun = [...this.begun, text];
    if ([TIME, WHO, COST][begun.length - 1]?.test(text) !== true) {
      this.begun = TIME.test(text) ? [text] : [];
      for (const line of this.begun.length === 0 ? begun : begun.slice(0, -1)) this.add(line);
      return undefined;
    }
    this.begun = begun;
    if (begun.length < 3) return undefined;
    const before = this.finished();
    this.head = headOf(begun, this.open.isOpen);
    this.open = new OpenText();
    return before;
  }

  end(): Entry | undefined {
    for (const line of this.begun) this.add(line);
    return this.finished();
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
      if (AT.test(line)) return;
    }
    this.open.line(line);
    if (this.text.length < TEXT_MAX) this.text += this.text === "" ? line : `\n${line}`;
  }

  private finished(): Entry | undefined {
    const { head, database } = this;
    const text = this.text.slice(0, TEXT_MAX).replace(/;$/, "");
    this.begun = [];
    this.head = undefined;
    this.text = "";
    this.isInStatement = false;
    return head && { ...head, ...(database !== undefined && { database }), text };
  }
}

function headOf([time = "", who = "", cost = ""]: readonly string[], isDoubtful: boolean): Head {
  const [, user = "", host = "", address = "", thread = ""] = WHO.exec(who) ?? [];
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
