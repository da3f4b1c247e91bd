/** One entry of MySQL's slow log or general log. */
export interface QueryLogEntry {
  /** The RFC 3339 timestamp, as MySQL wrote it. */
  readonly time: string;
  /** The connection's id. */
  readonly thread: number;
  /** Query, Execute, Connect, Quit and so on. Always Query in the slow log. */
  readonly command: string;
  readonly user?: string;
  readonly host?: string;
  readonly database?: string;
  /** The statement with its values. For Connect, the account or the reason why the login failed. */
  readonly text: string;
  /**
   * The previous entry ended inside a string or a comment, so these lines may be part of its statement. Also
   * set when it is uncertain which account the session belongs to.
   */
  readonly mayBeContinuation: boolean;
  /** On a login attempt, and on the `Login` entry that the agent adds for it (loginOutcomes.ts). */
  readonly outcome?: "attempted" | "succeeded" | "failed";
  readonly slowQueryStats?: {
    readonly seconds: number;
    readonly lockSeconds: number;
    readonly rowsSent: number;
    readonly rowsExamined: number;
  };
}

export interface QueryLogParser {
  /** Returns the previous entry if this line shows that it is complete. */
  parseLine(text: string): QueryLogEntry | undefined;
  /** Returns the pending entry. Call it when no line has arrived for a while. */
  flush(): QueryLogEntry | undefined;
}

const HEADER = /^\S+, Version: .* started with:$/;
const HEADER_REST = /^(Tcp port: |Time +Id +Command)/;

/** Detects the three header lines that mysqld writes when it opens a log. They end the previous entry. */
export class LogHeaderDetector {
  private remainingLines = 0;

  /** Returns the line's position in the header, or undefined if it is not a header line. */
  classifyLine(text: string, isInText: boolean): "first" | "other" | undefined {
    if (this.remainingLines > 0 && HEADER_REST.test(text)) {
      this.remainingLines -= 1;
      return "other";
    }
    this.remainingLines = 0;
    if (isInText || !HEADER.test(text)) return undefined;
    this.remainingLines = 2;
    return "first";
  }
}

export const MAX_LOG_ENTRY_LENGTH = 256 * 1024;
