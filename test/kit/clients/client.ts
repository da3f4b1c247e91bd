/**
 * The load generator process. Each writer has one connection, commits one row at a time and logs the outcome.
 * The process runs where an application would (see host.ts): `echo SETTINGS | tsx test/kit/clients/client.ts`.
 *
 * The settings contain a password, so they arrive on standard input, as one line of JSON
 * (WriterProcessSettings). Each later line is a WriterAssignment. After each assignment, the process prints
 * WriterTotals as one line of JSON. It exits after `maxMs`, or when its standard input closes.
 */
import { appendFileSync } from "node:fs";
import { connect as connectTcp, type Socket } from "node:net";
import { createInterface } from "node:readline";
import tls from "node:tls";
import { createConnection, type Connection, type QueryError } from "mysql2";
import { WRITE_LOAD_TABLE, type ApplicationCredentials } from "./member";
import {
  CLIENT_TIMEOUT_CODE,
  formatConnectionLogLine,
  formatWriteLogLine,
  READ_ONLY_ERROR_CODE,
  type WriterConnectionEvent,
  type WriteLogEntry,
} from "./outage";
import { WriteLoop, type UnacknowledgedWrite, type WriteAttempt, type WriteLoopOptions } from "./writeLoop";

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
export interface WriterProcessSettings extends WriterAssignment, ApplicationCredentials {
  /** Tried in turn: a Service's address, or those of the pods. */
  readonly hosts: readonly string[];
  readonly port: number;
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
const INSERT_SQL = `INSERT INTO ${WRITE_LOAD_TABLE} (run, writer, seq) VALUES (?, ?, ?)`;
/** Short enough to reconnect promptly, and long enough to avoid a busy loop. */
const RETRY_MS = 5;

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

class WriterGroup {
  private isStopped = false;
  private loop: WriteLoop<Connection> | undefined;
  private readonly totals = { acknowledged: 0, unknown: 0, errors: {} as Record<string, number> };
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
    void this.loop?.stop();
  }

  /** Writes until stop() is called. */
  async run(): Promise<WriterTotals> {
    const { run, writers } = this.assignment;
    if (writers > 0) await this.createTable();
    await this.runLoop({
      writers,
      write: (connection, { writer, seq }) =>
        callWithTimeout(this.statementTimeoutMs(writer), (callback) =>
          connection.query(INSERT_SQL, [run, writer, seq], callback),
        ).then(() => ({})),
      record: (attempt) => this.recordWrite(attempt),
    });
    return this.totals;
  }

  private createTable(): Promise<void> {
    return this.runLoop({
      write: (connection) =>
        callWithTimeout(10_000, (callback) => connection.query(CREATE_TABLE_SQL, callback)),
      record: (attempt) => {
        if (attempt.outcome === "acknowledged") void this.loop?.stop();
        else this.recordFailure(attempt);
      },
    });
  }

  private async runLoop(
    options: Pick<WriteLoopOptions<Connection, object>, "writers" | "write" | "record">,
  ): Promise<void> {
    if (this.isStopped) return;
    const { pauseMs = this.settings.pauseMs, retryMs = RETRY_MS } = this.assignment;
    const keepsConnection = (attempt: WriteAttempt<object>): boolean =>
      attempt.outcome === "acknowledged" ||
      (attempt.code === READ_ONLY_ERROR_CODE && this.getPool(attempt.writer) !== undefined);
    this.loop = new WriteLoop({
      ...options,
      connect: (writer, earlierConnections) => this.connect(writer, earlierConnections),
      keepsConnection,
      getPauseMs: (attempt) => (keepsConnection(attempt) ? pauseMs : retryMs * jitter()),
      now: Date.now,
    });
    await this.loop.finished;
  }

  /** Returns undefined if the writer does not belong to the pool. */
  private getPool(writer: number): ConnectionPoolSettings | undefined {
    const { pool, writers } = this.assignment;
    return pool && writer >= writers - pool.connections ? pool : undefined;
  }

  private recordWrite(attempt: WriteAttempt<object>): void {
    const { writer, seq, finishedAtMs: at, outcome } = attempt;
    if (outcome !== "failed") {
      this.totals[outcome]++;
      const entry: WriteLogEntry = { writer, seq, at, outcome: outcome === "acknowledged" ? "ok" : outcome };
      // The write is synchronous, so acknowledged commits are in the log even if this process is killed.
      appendFileSync(this.assignment.log, formatWriteLogLine(entry));
    }
    if (attempt.outcome !== "acknowledged") this.recordFailure(attempt);
  }

  private recordFailure({ writer, code, startedAtMs, finishedAtMs: at }: UnacknowledgedWrite): void {
    this.totals.errors[code] = (this.totals.errors[code] ?? 0) + 1;
    this.logConnection({ writer, at, type: "failed", failureReason: `${code} after ${at - startedAtMs} ms` });
  }

  /**
   * If `reachTimeoutMs` is set, the writers' timeouts are spread from 50% to 100% of the configured value.
   */
  private statementTimeoutMs(writer: number): number {
    const { statementTimeoutMs, reachTimeoutMs } = this.settings;
    const share = reachTimeoutMs === undefined ? 0 : writer / (2 * this.assignment.writers);
    return this.getPool(writer)?.statementTimeoutMs ?? statementTimeoutMs * (1 - share);
  }

  private logConnection(event: WriterConnectionEvent): void {
    if (this.settings.logsConnections === true)
      appendFileSync(this.assignment.log, formatConnectionLogLine(event));
  }

  /** Each of a writer's connections goes to the next host. */
  private async connect(writer: number, earlierConnections: number): Promise<Connection> {
    const { hosts, port, user, password, database, reachTimeoutMs, connectTimeoutMs } = this.settings;
    const host = hosts[(writer + earlierConnections) % hosts.length] ?? "";
    const stream = (): Socket => {
      const socket = connectTcp(port, host).setNoDelay(true);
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
    await callWithTimeout(connectTimeoutMs, (callback) => connection.connect(callback)).catch(
      (cause: unknown) => {
        connection.destroy();
        throw cause;
      },
    );
    this.logConnection({ writer, at: Date.now(), type: "greeted" });
    return connection;
  }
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
