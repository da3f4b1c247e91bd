/** One entry of MySQL's slow log or general log. */
export interface Entry {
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
  readonly isDoubtful: boolean;
  readonly slow?: {
    readonly seconds: number;
    readonly lockSeconds: number;
    readonly rowsSent: number;
    readonly rowsExamined: number;
  };
}

/** Reads a log line by line. */
export interface EntryReader {
  /** Returns the previous entry if this line shows that it is complete. */
  line(text: string): Entry | undefined;
  /** Returns the pending entry. Call it when no line has arrived for a while. */
  end(): Entry | undefined;
}

const HEADER = /^\S+, Version: .* started with:$/;
const HEADER_REST = /^(Tcp port: |Time +Id +Command)/;

/** Detects the three header lines that mysqld writes when it opens a log. They end the previous entry. */
export class Beginning {
  private left = 0;

  /** Returns the line's position in the header, or undefined if it is not a header line. */
  line(text: string, isInText: boolean): "first" | "other" | undefined {
    if (this.left > 0 && HEADER_REST.test(text)) {
      this.left -= 1;
      return "other";
    }
    this.left = 0;
    if (isInText || !HEADER.test(text)) return undefined;
    this.left = 2;
    return "first";
  }
}

/** Longer statements are truncated. */
export const TEXT_MAX = 256 * 1024;
