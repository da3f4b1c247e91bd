/** Tracks, line by line, whether SQL text ends inside a string, a quoted identifier or a comment. */

type Delimiter = "'" | '"' | "`" | "/*" | "--";

const OPENING_DELIMITER = /['"`#]|--[\s]|--$|\/\*/g;

export class SqlQuoteState {
  private openDelimiter: Delimiter | undefined;

  /** Takes one complete line without its line break. */
  scanLine(text: string): void {
    let at = 0;
    while (at < text.length) {
      const found =
        this.openDelimiter === undefined ? this.findOpening(text, at) : this.findClosing(text, at);
      if (found === undefined) break;
      at = found;
    }
    if (this.openDelimiter === "--") this.openDelimiter = undefined;
  }

  get isOpen(): boolean {
    return this.openDelimiter !== undefined;
  }

  /** Returns the index after the next opening delimiter, or undefined if the line has none. */
  private findOpening(text: string, at: number): number | undefined {
    OPENING_DELIMITER.lastIndex = at;
    const found = OPENING_DELIMITER.exec(text);
    if (found === null) return undefined;
    const [mark] = found;
    this.openDelimiter = mark === "#" || mark.startsWith("--") ? "--" : (mark as Delimiter);
    return found.index + mark.length;
  }

  /** A doubled quote is treated as closing one string and opening another, which gives the same result. */
  private findClosing(text: string, at: number): number | undefined {
    const { openDelimiter } = this;
    if (openDelimiter === "--") return undefined;
    if (openDelimiter === "/*") {
      const end = text.indexOf("*/", at);
      if (end < 0) return undefined;
      this.openDelimiter = undefined;
      return end + 2;
    }
    for (let i = at; i < text.length; i += 1) {
      const next = text[i];
      if (next === "\\" && openDelimiter !== "`") i += 1;
      else if (next === openDelimiter) {
        this.openDelimiter = undefined;
        return i + 1;
      }
    }
    return undefined;
  }
}
