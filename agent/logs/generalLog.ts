/**
 * Parses MySQL's general log. An entry has a time, a connection id, a command and one or more lines of text.
 */
import { Beginning, TEXT_MAX, type Entry, type EntryReader } from "./entry";
import { OpenText } from "./openText";

const ENTRY = /^(\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d))\t *(\d+) ([A-Z][A-Za-z ]*)\t(.*)$/s;

export class GeneralLog implements EntryReader {
  private head: Omit<Entry, "text"> | undefined;
  private text = "";
  private open = new OpenText();
  private readonly beginning = new Beginning();

  line(text: string): Entry | undefined {
    const beginning = this.beginning.line(text, this.open.isOpen);
    if (beginning !== undefined) return beginning === "first" ? this.end() : undefined;
    const [, time, thread, command, first = ""] = ENTRY.exec(text) ?? [];
    if (time === undefined || command === undefined) {
      this.add(text);
      return undefined;
    }
    const isDoubtful = this.open.isOpen;
    const before = this.end();
    this.head = { time, thread: Number(thread), command, isDoubtful };
    this.add(first);
    return before;
  }

  end(): Entry | undefined {
    const { head, text } = this;
    this.head = undefined;
    this.text = "";
    this.open = new OpenText();
    return head && { ...head, text: text.slice(0, TEXT_MAX).replace(/;$/, "") };
  }

  private add(line: string): void {
    if (this.head === undefined) return;
    // The user name in a Connect entry may contain an unbalanced quote.
    if (/^(Query|Prepare|Execute)$/.test(this.head.command)) this.open.line(line);
    if (this.text.length < TEXT_MAX) this.text += this.text === "" ? line : `\n${line}`;
  }
}
