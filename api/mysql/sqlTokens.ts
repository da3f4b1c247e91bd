/** Splits a statement that a server has already accepted into tokens. It validates nothing. Pure. */

export interface SqlToken {
  /** Text in double quotes is a `string`, although it is a name under ANSI_QUOTES. */
  readonly kind: "word" | "name" | "string" | "symbol";
  /** The token as written, with its quotes. */
  readonly text: string;
  readonly start: number;
  readonly end: number;
}

/** White space, line comments and the delimiters of executable comments, whose contents count. */
const IGNORED = /[ \t-\r]+|(?:#|--(?=[ \t-\r]))[^\n]*|\/\*M?!\d*|\*\/(?!\*)/y;
const WORD = /[\w$\u0080-\uffff]+/y;

function matchEnd(pattern: RegExp, sql: string, start: number): number | undefined {
  pattern.lastIndex = start;
  return pattern.test(sql) ? pattern.lastIndex : undefined;
}

function findIgnoredEnd(sql: string, start: number): number | undefined {
  const end = matchEnd(IGNORED, sql, start);
  if (end !== undefined || !sql.startsWith("/*", start)) return end;
  const close = sql.indexOf("*/", start + 2);
  return close < 0 ? sql.length : close + 2;
}

function findQuotedEnd(sql: string, start: number): number {
  const quote = sql[start];
  for (let at = start + 1; at < sql.length; at++) {
    const isEscape = sql[at] === "\\" ? quote !== "`" : sql[at] === quote && sql[at + 1] === quote;
    if (isEscape) at++;
    else if (sql[at] === quote) return at + 1;
  }
  return sql.length;
}

function readToken(sql: string, start: number): Pick<SqlToken, "kind" | "end"> {
  const first = sql.charAt(start);
  if ("`'\"".includes(first))
    return { kind: first === "`" ? "name" : "string", end: findQuotedEnd(sql, start) };
  const end = matchEnd(WORD, sql, start);
  return end === undefined ? { kind: "symbol", end: start + 1 } : { kind: "word", end };
}

/** Lazy, so that reading the start of a large statement costs little. */
export function* tokeniseSql(sql: string): Generator<SqlToken, undefined> {
  for (let start = 0; start < sql.length;) {
    const ignoredEnd = findIgnoredEnd(sql, start);
    if (ignoredEnd !== undefined) {
      start = ignoredEnd;
      continue;
    }
    const { kind, end } = readToken(sql, start);
    yield { kind, text: sql.slice(start, end), start, end };
    start = end;
  }
}

export function unquoteSqlName({ kind, text }: SqlToken): string {
  const quote = text.charAt(0);
  return kind === "name" || kind === "string" ? text.slice(1, -1).replaceAll(quote + quote, quote) : text;
}

export class SqlTokenCursor {
  /** The next token, or undefined at the end. */
  current: SqlToken | undefined;
  /** The offset after the last token that was consumed. */
  consumedEnd = 0;
  private readonly tokens: Generator<SqlToken, undefined>;

  constructor(sql: string) {
    this.tokens = tokeniseSql(sql);
    this.current = this.tokens.next().value;
  }

  take(): SqlToken | undefined {
    const taken = this.current;
    this.consumedEnd = taken?.end ?? this.consumedEnd;
    this.current = this.tokens.next().value;
    return taken;
  }

  /** Consumes and returns the next token if it is one of these symbols or upper-case keywords. */
  accept<Keyword extends string>(...keywords: readonly Keyword[]): Keyword | undefined {
    const text = this.current?.text.toUpperCase();
    const found = keywords.find((keyword) => keyword === text);
    if (found !== undefined) this.take();
    return found;
  }

  skipAny(...keywords: readonly string[]): void {
    while (this.accept(...keywords) !== undefined);
  }

  /** Consumes everything up to and including the first of these keywords, and returns that keyword. */
  skipPast(...keywords: readonly string[]): string | undefined {
    for (; this.current; this.take()) {
      const found = this.accept(...keywords);
      if (found !== undefined) return found;
    }
    return undefined;
  }
}
