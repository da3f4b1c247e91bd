/** Replaces tokens in a statement without changing its number of lines. Pure. */
import type { SqlToken } from "../../api/mysql/sqlTokens";
import { keepOnlyNewlines, tokeniseStatement, type StatementText } from "./statements";

export class StatementEditor {
  readonly text: string;
  readonly tokens: readonly SqlToken[];
  /** The keywords and symbols among the tokens, in upper case. A quoted token is an empty string. */
  readonly words: readonly string[];
  private readonly edits: { readonly start: number; readonly end: number; readonly text: string }[] = [];

  constructor(statement: StatementText) {
    this.text = statement.text;
    this.tokens = [...tokeniseStatement(statement)];
    this.words = this.tokens.map(({ kind, text: word }) =>
      kind === "word" || kind === "symbol" ? word.toUpperCase() : "",
    );
  }

  word(at: number): string {
    return this.words[at] ?? "";
  }

  find(pattern: RegExp): number[] {
    return this.words.flatMap((word, at) => (pattern.test(word) ? [at] : []));
  }

  /** Returns the index of the value of the option at `at`, whose equals sign is optional. */
  findOptionValue(at: number): number {
    return this.word(at + 1) === "=" ? at + 2 : at + 1;
  }

  /** Returns the index of the parenthesis that closes the one at `at`, or the number of tokens. */
  findClosingParenthesis(at: number): number {
    let [close, depth] = [at, 0];
    for (; close < this.words.length; close += 1) {
      depth += Number(this.word(close) === "(") - Number(this.word(close) === ")");
      if (depth === 0) break;
    }
    return close;
  }

  /** Returns the text from the token `first` to the token `last`, inclusive. */
  slice(first: number, last: number): string {
    return this.text.slice(this.tokens[first]?.start ?? this.text.length, this.tokens[last]?.end);
  }

  replace(first: number, last: number, text: string): void {
    const [start, end] = [this.tokens[first]?.start, this.tokens[last]?.end];
    if (start !== undefined && end !== undefined) this.edits.push({ start, end, text });
  }

  /** Removes the tokens, the space before them, and a version comment that contains nothing else. */
  remove(first: number, last: number): void {
    const [previous, start, end] = [
      this.tokens[first - 1]?.end,
      this.tokens[first]?.start,
      this.tokens[last]?.end,
    ];
    if (previous === undefined || start === undefined || end === undefined) return;
    const before = this.text.slice(Math.max(previous, start - 16), start);
    const [opening, closing] = [/ ?\/\*!\d* $/.exec(before), /^ ?\*\//.exec(this.text.slice(end, end + 3))];
    const lead = opening && closing ? opening[0].length : Number(before.endsWith(" "));
    this.edits.push({ start: start - lead, end: end + ((opening && closing?.[0].length) ?? 0), text: "" });
  }

  /** Of two edits that overlap, only the one that starts first is applied. */
  toString(): string {
    let [result, copied] = ["", 0];
    for (const { start, end, text } of this.edits.sort((one, other) => one.start - other.start)) {
      if (start < copied) continue;
      const lostLines = keepOnlyNewlines(this.text.slice(start, end)).slice(keepOnlyNewlines(text).length);
      result += this.text.slice(copied, start) + text + lostLines;
      copied = end;
    }
    return result + this.text.slice(copied);
  }
}
