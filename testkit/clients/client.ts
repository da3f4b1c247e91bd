/**
 * The clients' process: writers with one connection each, which commit one row after the other and log the
 * answers. It runs where an application would (host.ts): `echo SETTINGS | tsx testkit/clients/client.ts`.
 *
 * A row is never tried twice: it is acknowledged, unknown, or refused for certain. The first line of standard
 * input is ClientSettings as JSON, since they contain a password; each further line is an Assignment. At the
 * end of each assignment the process prints ClientTotals as a line of JSON. It ends after `maxMs`, or with
 * its standard input.
 */
import { appendFileSync } from "node:fs";
import { connect as connectTcp, type Socket } from "node:net";
import { createInterface } from "node:readline";
import tls from "node:tls";
import { createConnection, type Connection, type QueryError } from "mysql2";
import { TABLE } from "./member";
import { connectionLine, logLine, type ConnectionEvent, type Entry } from "./outage";
import { sleep } from "../waits";

/** How many writers write which run from now on; 0 writers: nobody writes. */
export interface Assignment {
  /** Distinguishes the rows of this run from those of any other. */
  readonly run: string;
  readonly writers: number;
  /** The log of answers, JSON lines. */
  readonly log: string;
  /** Between two attempts, on average; default 5. */
  readonly retryMs?: number;
}

/** What the clients are sent first; its own assignment begins at once. */
export interface ClientSettings extends Assignment {
  /** Tried in turn: a Service's address, or those of the pods. */
  readonly hosts: readonly string[];
  readonly port: number;
  readonly user: string;
  readonly password: string;
  readonly database: string;
  /** PEM; the server's certificate must be signed by it. */
  readonly ca: string;
  /** For TLS, in their order and with colons; default: as OpenSSL is configured on this machine. */
  readonly curves?: string;
  /** Between two commits of a writer: think time, so that the machine is loaded and not overloaded. */
  readonly pauseMs: number;
  readonly connectTimeoutMs: number;
  readonly statementTimeoutMs: number;
  /** For the TCP connection, on average over the attempts; default: as long as the whole login may take. */
  readonly reachTimeoutMs?: number;
  /** Logs connections, too: they show when the way to a new primary was open. */
  readonly logsConnections?: boolean;
  readonly maxMs: number;
}

/** Printed at the end of each assignment. */
export interface ClientTotals {
  readonly acknowledged: number;
  readonly unknown: number;
  /** Error code → how often; connecting and writing together. */
  readonly errors: Readonly<Record<string, number>>;
}

export { TABLE };
const CREATE = `CREATE TABLE IF NOT EXISTS ${TABLE}
  (run VARCHAR(40), writer INT, seq INT, at TIMESTAMP(3) DEFAULT CURRENT_TIMESTAMP(3), PRIMARY KEY (run, writer, seq))`;
/** Between two attempts: soon, without spinning. */
const RETRY_MS = 5;

type Progress = "more" | "done";
type Work = (connection: Connection) => Promise<Progress>;

/** A random factor around 1: clients of different applications do not retry in step. */
const jitter = (): number => 0.5 + Math.random();

class Timeout extends Error {
  readonly code = "DEADLINE";
}

/** The answer of a callback. @throws Timeout; the work itself continues. */
function within<T>(
  ms: number,
  ask: (answer: (error: QueryError | null, value?: T) => void) => void,
): Promise<T> {
  return new Promise((done, fail) => {
    const timer = setTimeout(() => fail(new Timeout(`no answer in ${ms} ms`)), ms);
    ask((error, value) => {
      clearTimeout(timer);
      if (error) fail(error);
      else done(value as T);
    });
  });
}

/**
 * After these errors the row is certainly not there: the server was read-only or offline, or lacked the
 * table.
 */
const REFUSALS = new Set([
  "ER_OPTION_PREVENTS_STATEMENT",
  "ER_SERVER_OFFLINE_MODE",
  "ER_READ_ONLY_MODE",
  "ER_NO_SUCH_TABLE",
  "ER_LOCK_WAIT_TIMEOUT",
]);

class Writers {
  private ended = false;
  private readonly errors: Record<string, number> = {};
  private acknowledged = 0;
  private unknown = 0;
  /** One for all connections, as in a pool: mysql2 reads the CA anew for each such object. */
  private readonly ssl: { readonly ca: string };

  constructor(
    private readonly settings: ClientSettings,
    private readonly assignment: Assignment,
  ) {
    this.ssl = { ca: settings.ca };
  }

  stop(): void {
    this.ended = true;
  }

  /** Until it is stopped. */
  async run(): Promise<ClientTotals> {
    if (this.assignment.writers > 0) await this.createTable();
    await Promise.all(Array.from({ length: this.assignment.writers }, (_, writer) => this.write(writer)));
    return { acknowledged: this.acknowledged, unknown: this.unknown, errors: this.errors };
  }

  private async createTable(): Promise<void> {
    await this.onConnections(0, async (connection) => {
      await within(10_000, (answer) => connection.query(CREATE, answer));
      return "done";
    });
  }

  private async write(writer: number): Promise<void> {
    let seq = 0;
    await this.onConnections(writer, async (connection) => {
      await this.commit(connection, { writer, seq: ++seq });
      await sleep(this.settings.pauseMs);
      return "more";
    });
  }

  /**
   * Commits one row. After an error that leaves its fate open, it is logged as unknown. @throws the error.
   */
  private async commit(connection: Connection, row: { writer: number; seq: number }): Promise<void> {
    const insert = `INSERT INTO ${TABLE} (run, writer, seq) VALUES (?, ?, ?)`;
    try {
      await within(this.statementTimeoutMs(row.writer), (answer) =>
        connection.query(insert, [this.assignment.run, row.writer, row.seq], answer),
      );
      this.acknowledged++;
      this.note({ ...row, at: Date.now(), outcome: "ok" });
    } catch (cause) {
      if (!REFUSALS.has(codeOf(cause))) {
        this.unknown++;
        this.note({ ...row, at: Date.now(), outcome: "unknown" });
      }
      throw cause;
    }
  }

  /** With `reachTimeoutMs` each writer's is different, from half of the setting up to all of it. */
  private statementTimeoutMs(writer: number): number {
    const { statementTimeoutMs, reachTimeoutMs } = this.settings;
    const share = reachTimeoutMs === undefined ? 0 : writer / (2 * this.assignment.writers);
    return statementTimeoutMs * (1 - share);
  }

  // Synchronous: what was acknowledged is in the file even if this process is killed.
  private note(entry: Entry): void {
    appendFileSync(this.assignment.log, logLine(entry));
  }

  private logConnection(event: ConnectionEvent): void {
    if (this.settings.logsConnections === true) appendFileSync(this.assignment.log, connectionLine(event));
  }

  /** Repeats `work` until it is done; after an error on a new connection to the next host. */
  private async onConnections(first: number, work: Work): Promise<void> {
    const { hosts } = this.settings;
    let state: Progress = "more";
    for (let attempt = first; state === "more" && !this.ended; attempt++) {
      const connection = this.connection(hosts[attempt % hosts.length] ?? "", first);
      const since = Date.now();
      try {
        await within(this.settings.connectTimeoutMs, (answer) => connection.connect(answer));
        this.logConnection({ writer: first, at: Date.now(), what: "greeted" });
        while (state === "more" && !this.ended) state = await work(connection);
      } catch (cause) {
        const code = codeOf(cause);
        this.errors[code] = (this.errors[code] ?? 0) + 1;
        const now = Date.now();
        this.logConnection({
          writer: first,
          at: now,
          what: "failed",
          why: `${code} after ${now - since} ms`,
        });
        await sleep((this.assignment.retryMs ?? RETRY_MS) * jitter());
      } finally {
        connection.destroy();
      }
    }
  }

  private connection(host: string, writer: number): Connection {
    const { port, user, password, database } = this.settings;
    const stream = (): Socket => {
      const socket = connectTcp(port, host).setNoDelay(true);
      const { reachTimeoutMs, connectTimeoutMs } = this.settings;
      const limit = reachTimeoutMs === undefined ? connectTimeoutMs : reachTimeoutMs * jitter();
      const timer = setTimeout(() => socket.destroy(new Timeout(`no connection in ${limit} ms`)), limit);
      socket.once("close", () => clearTimeout(timer));
      return socket.once("connect", () => {
        clearTimeout(timer);
        this.logConnection({ writer, at: Date.now(), what: "reached" });
      });
    };
    const connection = createConnection({ host, port, user, password, database, ssl: this.ssl, stream });
    connection.on("error", () => undefined); // The callback reports it, too.
    return connection;
  }
}

function codeOf(cause: unknown): string {
  const code = (cause as { code?: unknown }).code;
  return typeof code === "string" ? code : String(cause);
}

/** Runs one assignment after the other: the next begins when every writer of the last one has stopped. */
class AssignmentQueue {
  private current: Writers | undefined;
  private running: Promise<void> = Promise.resolve();

  constructor(private readonly settings: ClientSettings) {}

  begin(assignment: Assignment): void {
    this.current?.stop();
    const writers = new Writers(this.settings, assignment);
    this.current = writers;
    this.running = this.running
      .then(() => writers.run())
      .then((totals) => console.log(JSON.stringify(totals)))
      .catch((cause: unknown) => {
        console.error(cause);
        process.exit(1);
      });
  }

  end(): void {
    this.current?.stop();
  }
}

function main(): void {
  let queue: AssignmentQueue | undefined;
  const lines = createInterface({ input: process.stdin });
  const end = (): void => {
    queue?.end();
    process.stdin.destroy();
  };
  lines.on("line", (line) => {
    if (queue) return queue.begin(JSON.parse(line) as Assignment);
    const settings = JSON.parse(line) as ClientSettings;
    if (settings.curves !== undefined) tls.DEFAULT_ECDH_CURVE = settings.curves; // mysql2 has no option.
    queue = new AssignmentQueue(settings);
    queue.begin(settings);
    setTimeout(end, settings.maxMs).unref();
  });
  lines.on("close", end);
  process.on("SIGTERM", end);
}

if (require.main === module) main();
