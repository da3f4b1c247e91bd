/**
 * The load generator process. Each writer has one connection, commits one row at a time and logs the outcome.
 * The process runs where an application would (see host.ts): `echo SETTINGS | tsx test/kit/clients/client.ts`.
 *
 * A row is never retried: it is acknowledged, definitely rejected, or of unknown outcome. The settings
 * contain a password, so they arrive on standard input, as one line of JSON (WriterProcessSettings). Each
 * later line is a WriterAssignment. After each assignment, the process prints WriterTotals as one line of
 * JSON. It exits after `maxMs`, or when its standard input closes.
 */
import { appendFileSync } from "node:fs";
import { connect as connectTcp, type Socket } from "node:net";
import { createInterface } from "node:readline";
import tls from "node:tls";
import { createConnection, type Connection, type QueryError } from "mysql2";
import { WRITE_LOAD_TABLE } from "./member";
import {
  CLIENT_TIMEOUT_CODE,
  formatConnectionLogLine,
  formatWriteLogLine,
  READ_ONLY_ERROR_CODE,
  type WriterConnectionEvent,
  type WriteLogEntry,
} from "./outage";
import { sleep } from "../waits";

/** Replaces the current workload. Zero writers pauses the load. */
export interface WriterAssignment {
  /** Distinguishes the rows of this run from those of any other. */
  readonly run: string;
  readonly writers: number;
  /** The path of the write log, in JSON Lines format. */
  readonly log: string;
  /** The average delay before reconnecting. Defaults to 5. */
  readonly retryMs?: number;
  /** Overrides the think time of the first assignment. */
  readonly pauseMs?: number;
  readonly pool?: ConnectionPoolSettings;
}

/**
 * Makes the last writers behave like SQLAlchemy's pool with pre-ping: they replace a broken connection, but
 * keep one on which a write failed with error 1290.
 */
export interface ConnectionPoolSettings {
  /** How many of the writers belong to the pool. */
  readonly connections: number;
  readonly statementTimeoutMs: number;
}

/** The first input line. It includes the first assignment, which starts immediately. */
export interface WriterProcessSettings extends WriterAssignment {
  /** Tried in turn: a Service's address, or those of the pods. */
  readonly hosts: readonly string[];
  readonly port: number;
  readonly user: string;
  readonly password: string;
  readonly database: string;
  /** The CA that must have signed the server's certificate, in PEM format. */
  readonly ca: string;
  /** Colon-separated TLS curves in order of preference. Defaults to the host's OpenSSL configuration. */
  readonly curves?: string;
  /** The think time between a writer's commits, which avoids overloading the machine. */
  readonly pauseMs: number;
  readonly connectTimeoutMs: number;
  readonly statementTimeoutMs: number;
  /** The average timeout of the TCP connect. Defaults to `connectTimeoutMs`, which covers the whole login. */
  readonly reachTimeoutMs?: number;
  /** Also logs connection events, which show when a new primary became reachable. */
  readonly logsConnections?: boolean;
  readonly maxMs: number;
}

/** Printed at the end of each assignment. */
export interface WriterTotals {
  readonly acknowledged: number;
  readonly unknown: number;
  /** The number of connection and write errors, by error code. */
  readonly errors: Readonly<Record<string, number>>;
}

export { WRITE_LOAD_TABLE };
const CREATE_TABLE_SQL = `CREATE TABLE IF NOT EXISTS ${WRITE_LOAD_TABLE}
  (run VARCHAR(40), writer INT, seq INT, at TIMESTAMP(3) DEFAULT CURRENT_TIMESTAMP(3), PRIMARY KEY (run, writer, seq))`;
/** Short enough to reconnect promptly, and long enough to avoid a busy loop. */
const RETRY_MS = 5;

type Progress = "more" | "done";
type Work = (connection: Connection) => Promise<Progress>;

/** A random factor around 1: clients of different applications do not retry in step. */
const jitter = (): number => 0.5 + Math.random();

class TimeoutError extends Error {
  readonly code = CLIENT_TIMEOUT_CODE;
}

/** Returns the result of a callback-style call, or throws TimeoutError. The call is not cancelled. */
function callWithTimeout<T>(
  ms: number,
  call: (callback: (error: QueryError | null, value?: T) => void) => void,
): Promise<T> {
  return new Promise((done, fail) => {
    const timer = setTimeout(() => fail(new TimeoutError(`no response within ${ms} ms`)), ms);
    call((error, value) => {
      clearTimeout(timer);
      if (error) fail(error);
      else done(value as T);
    });
  });
}

/** These errors guarantee that the row was not written. */
const DEFINITE_FAILURE_CODES = new Set([
  READ_ONLY_ERROR_CODE,
  "ER_SERVER_OFFLINE_MODE",
  "ER_READ_ONLY_MODE",
  "ER_NO_SUCH_TABLE",
  "ER_LOCK_WAIT_TIMEOUT",
]);

class WriterGroup {
  private isStopped = false;
  private readonly errors: Record<string, number> = {};
  private acknowledged = 0;
  private unknown = 0;
  /** Shared by all connections, as in a pool, because mysql2 parses the CA again for every new object. */
  private readonly ssl: { readonly ca: string };

  constructor(
    private readonly settings: WriterProcessSettings,
    private readonly assignment: WriterAssignment,
  ) {
    this.ssl = { ca: settings.ca };
  }

  stop(): void {
    this.isStopped = true;
  }

  /** Writes until stop() is called. */
  async run(): Promise<WriterTotals> {
    if (this.assignment.writers > 0) await this.createTable();
    await Promise.all(Array.from({ length: this.assignment.writers }, (_, writer) => this.write(writer)));
    return { acknowledged: this.acknowledged, unknown: this.unknown, errors: this.errors };
  }

  private async createTable(): Promise<void> {
    await this.runWithReconnects(0, async (connection) => {
      await callWithTimeout(10_000, (callback) => connection.query(CREATE_TABLE_SQL, callback));
      return "done";
    });
  }

  private async write(writer: number): Promise<void> {
    let seq = 0;
    await this.runWithReconnects(writer, async (connection) => {
      const since = Date.now();
      await this.commit(connection, { writer, seq: ++seq }).catch((cause: unknown) => {
        if (!this.getPool(writer) || getErrorCode(cause) !== READ_ONLY_ERROR_CODE) throw cause;
        this.recordFailure(writer, cause, since);
      });
      await sleep(this.assignment.pauseMs ?? this.settings.pauseMs);
      return "more";
    });
  }

  /** Returns undefined if the writer does not belong to the pool. */
  private getPool(writer: number): ConnectionPoolSettings | undefined {
    const { pool, writers } = this.assignment;
    return pool && writer >= writers - pool.connections ? pool : undefined;
  }

  private recordFailure(writer: number, cause: unknown, since: number): void {
    const code = getErrorCode(cause);
    this.errors[code] = (this.errors[code] ?? 0) + 1;
    const at = Date.now();
    this.logConnection({ writer, at, type: "failed", failureReason: `${code} after ${at - since} ms` });
  }

  /** Commits one row. If an error leaves the outcome unknown, that is logged before the error is rethrown. */
  private async commit(connection: Connection, row: { writer: number; seq: number }): Promise<void> {
    const insert = `INSERT INTO ${WRITE_LOAD_TABLE} (run, writer, seq) VALUES (?, ?, ?)`;
    try {
      await callWithTimeout(this.statementTimeoutMs(row.writer), (callback) =>
        connection.query(insert, [this.assignment.run, row.writer, row.seq], callback),
      );
      this.acknowledged++;
      this.logWrite({ ...row, at: Date.now(), outcome: "ok" });
    } catch (cause) {
      if (!DEFINITE_FAILURE_CODES.has(getErrorCode(cause))) {
        this.unknown++;
        this.logWrite({ ...row, at: Date.now(), outcome: "unknown" });
      }
      throw cause;
    }
  }

  /**
   * If `reachTimeoutMs` is set, the writers' timeouts are spread from 50% to 100% of the configured value.
   */
  private statementTimeoutMs(writer: number): number {
    const { statementTimeoutMs, reachTimeoutMs } = this.settings;
    const share = reachTimeoutMs === undefined ? 0 : writer / (2 * this.assignment.writers);
    return this.getPool(writer)?.statementTimeoutMs ?? statementTimeoutMs * (1 - share);
  }

  // The write is synchronous, so acknowledged commits are in the log even if this process is killed.
  private logWrite(entry: WriteLogEntry): void {
    appendFileSync(this.assignment.log, formatWriteLogLine(entry));
  }

  private logConnection(event: WriterConnectionEvent): void {
    if (this.settings.logsConnections === true)
      appendFileSync(this.assignment.log, formatConnectionLogLine(event));
  }

  /** Repeats `work` until it is done, reconnecting to the next host after every error. */
  private async runWithReconnects(first: number, work: Work): Promise<void> {
    const { hosts } = this.settings;
    let state: Progress = "more";
    for (let attempt = first; state === "more" && !this.isStopped; attempt++) {
      const connection = this.openConnection(hosts[attempt % hosts.length] ?? "", first);
      const since = Date.now();
      try {
        await callWithTimeout(this.settings.connectTimeoutMs, (callback) => connection.connect(callback));
        this.logConnection({ writer: first, at: Date.now(), type: "greeted" });
        while (state === "more" && !this.isStopped) state = await work(connection);
      } catch (cause) {
        this.recordFailure(first, cause, since);
        await sleep((this.assignment.retryMs ?? RETRY_MS) * jitter());
      } finally {
        connection.destroy();
      }
    }
  }

  private openConnection(host: string, writer: number): Connection {
    const { port, user, password, database } = this.settings;
    const stream = (): Socket => {
      const socket = connectTcp(port, host).setNoDelay(true);
      const { reachTimeoutMs, connectTimeoutMs } = this.settings;
      const limit = reachTimeoutMs === undefined ? connectTimeoutMs : reachTimeoutMs * jitter();
      const timer = setTimeout(() => socket.destroy(new TimeoutError(`no connection in ${limit} ms`)), limit);
      socket.once("close", () => clearTimeout(timer));
      return socket.once("connect", () => {
        clearTimeout(timer);
        this.logConnection({ writer, at: Date.now(), type: "reached" });
      });
    };
    const connection = createConnection({ host, port, user, password, database, ssl: this.ssl, stream });
    connection.on("error", () => undefined); // The callback reports it, too.
    return connection;
  }
}

function getErrorCode(cause: unknown): string {
  const code = (cause as { code?: unknown }).code;
  return typeof code === "string" ? code : String(cause);
}

/** Runs assignments in sequence. Each starts when all writers of the previous one have stopped. */
class AssignmentQueue {
  private currentGroup: WriterGroup | undefined;
  private completion: Promise<void> = Promise.resolve();

  constructor(private readonly settings: WriterProcessSettings) {}

  begin(assignment: WriterAssignment): void {
    this.currentGroup?.stop();
    const writers = new WriterGroup(this.settings, assignment);
    this.currentGroup = writers;
    this.completion = this.completion
      .then(() => writers.run())
      .then((totals) => console.log(JSON.stringify(totals)))
      .catch((cause: unknown) => {
        console.error(cause);
        process.exit(1);
      });
  }

  end(): void {
    this.currentGroup?.stop();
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
    if (queue) return queue.begin(JSON.parse(line) as WriterAssignment);
    const settings = JSON.parse(line) as WriterProcessSettings;
    if (settings.curves !== undefined) tls.DEFAULT_ECDH_CURVE = settings.curves; // mysql2 has no option.
    queue = new AssignmentQueue(settings);
    queue.begin(settings);
    setTimeout(end, settings.maxMs).unref();
  });
  lines.on("close", end);
  process.on("SIGTERM", end);
}

if (require.main === module) main();
