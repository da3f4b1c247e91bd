/** What one entry of MySQL's slow log or general log says. */
export interface Entry {
  /** As MySQL wrote it, RFC 3339. */
  readonly time: string;
  /** The connection's id. */
  readonly thread: number;
  /** Query, Execute, Connect, Quit …; of the slow log: Query. */
  readonly command: string;
  readonly user?: string;
  readonly host?: string;
  readonly database?: string;
  /** The statement with its values; of Connect: who, or why not. */
  readonly text: string;
  /**
   * What was written before it ended inside a string or a comment: these lines may be part of that statement.
   * Also set when it is uncertain which account the session belongs to.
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
  /** @returns the entry that this line shows to be whole */
  line(text: string): Entry | undefined;
  /** @returns the last one, when nothing has followed for a while */
  end(): Entry | undefined;
}

const HEADER = /^\S+, Version: .* started with:$/;
const HEADER_REST = /^(Tcp port: |Time +Id +Command)/;

/** The three lines that each mysqld writes when it opens a log: they end the entry before. */
export class Beginning {
  private left = 0;

  /** Whether this line is the first of them, one of the others, or none. */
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

/** Of a statement; what follows is not kept. */
export const TEXT_MAX = 256 * 1024;
