/**
 * A connection for one purpose, opened on first use and reopened after a failure.
 *
 * A statement ends with its rows, with its error, or through `abort`, which rejects it immediately and kills
 * it on the server. A statement from a lost term must not take effect later (protocol.md, Promotion).
 */
import type { Connection } from "mysql2/promise";
import { connectToMysqld } from "./connect";
import type { MysqlCredentials } from "../options";
import { PendingQueries } from "./pendingQueries";

export type SqlRow = Readonly<Record<string, unknown>>;

export class QueryTimeoutError extends Error {
  constructor(sql: string, limitMs: number) {
    // The message is logged, so it must not contain a password.
    super(
      `mysqld did not respond within ${limitMs} ms: ${sql.slice(0, 60).replace(/(IDENTIFIED|PASSWORD).*/s, "…")}`,
    );
  }
}

export interface MysqlSessionOptions {
  readonly socketPath: string;
  account(): Promise<MysqlCredentials>;
  /** Called with the connection id when mysqld accepts a login. */
  onOpened(id: number): void;
  /** Called when mysqld rejects all known passwords. */
  onDenied?(): void;
  /** Kills a connection on the server and ensures that it is gone. Never throws. */
  kill(id: number): void;
}

interface OpenConnection {
  readonly connection: Connection;
  readonly id: number;
  timeZone: typeof UTC | "DEFAULT";
  /**
   * Pending queries, which are rejected when the session is aborted or the connection breaks. mysql2 never
   * settles the queries of a destroyed connection.
   */
  readonly pendingQueries: PendingQueries;
  /** Rejects the pending queries, and makes the next query reconnect. */
  readonly onClosed: (error: Error) => void;
}

const UTC = "'+00:00'";

/**
 * MySQL logs the session's time zone with these statements. An applier keeps that zone for later transactions
 * that log none, so UTC would change users' generated values on replicas and in a replay (ADR 106).
 */
const LOGS_TIME_ZONE =
  /^((CREATE|ALTER) (USER|ROLE)|(INSERT|REPLACE|UPDATE)( IGNORE)?( INTO)? porpoise\.(term|site|ask)) /;

export class MysqlSession {
  private connectionPromise: Promise<OpenConnection> | undefined;
  private pendingQueries = 0;
  private lastUsedAt = -Infinity;
  private loggedIn: Promise<OpenConnection> | undefined;

  constructor(private readonly options: MysqlSessionOptions) {}

  /** Whether the next query needs no login. */
  get isOpen(): boolean {
    return this.loggedIn !== undefined && this.loggedIn === this.connectionPromise;
  }

  /**
   * @throws the server's error, QueryTimeoutError (the statement is then killed), or the reason for an abort
   */
  async query(sql: string, limitMs?: number): Promise<readonly SqlRow[]> {
    return (await this.batch([sql], limitMs))[0] ?? [];
  }

  /**
   * Runs the statements in order in one round trip and returns the rows of each. A round trip takes 1 ms on
   * an idle machine and up to 20 ms on a busy one. The first error, or an abort, stops the batch.
   * @throws as `query`
   */
  async batch(statements: readonly string[], limitMs?: number): Promise<readonly (readonly SqlRow[])[]> {
    this.pendingQueries += 1;
    try {
      return await this.execute(statements, limitMs);
    } finally {
      this.pendingQueries -= 1;
      this.lastUsedAt = performance.now();
    }
  }

  private async execute(
    statements: readonly string[],
    limitMs: number | undefined,
  ): Promise<readonly (readonly SqlRow[])[]> {
    const sql = statements.join(";\n");
    const open = await this.open();
    const timeZone = statements.some((one) => LOGS_TIME_ZONE.test(one)) ? "DEFAULT" : UTC;
    // DEFAULT is set every time, because the server's default changes during its startup.
    const setup = timeZone === UTC && open.timeZone === UTC ? [] : [`SET SESSION time_zone=${timeZone}`];
    open.timeZone = timeZone;
    const response = open.connection.query([...setup, sql].join(";\n"));
    // If a statement is running, mysql2 reports a network error to it alone, and the connection emits no event.
    response.catch((error: unknown) => {
      if (isFatalError(error)) open.onClosed(error);
    });
    const timer =
      limitMs === undefined
        ? undefined
        : setTimeout(() => this.abort(new QueryTimeoutError(sql, limitMs)), limitMs);
    try {
      const [result] = await open.pendingQueries.wait(response);
      const results = setup.length + statements.length > 1 ? (result as unknown[]) : [result];
      return results.slice(setup.length).map(extractRows);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Returns the first row. @throws Error if there is none */
  async row(sql: string, limitMs?: number): Promise<SqlRow> {
    const [row] = await this.query(sql, limitMs);
    if (row === undefined) throw new Error(`the query returned no rows: ${sql.slice(0, 60)}`);
    return row;
  }

  /** Connects if necessary, so that the first statement does not have to. */
  async open(): Promise<OpenConnection> {
    this.lastUsedAt = performance.now();
    const opening = (this.connectionPromise ??= this.connect(() => this.forget(opening)));
    try {
      const open = await opening;
      this.loggedIn = opening;
      return open;
    } catch (error) {
      this.forget(opening);
      throw error;
    }
  }

  /**
   * The close event of an abandoned connection arrives late, when a newer connection may have replaced it.
   */
  private forget(opening: Promise<OpenConnection>): void {
    if (this.connectionPromise === opening) this.connectionPromise = undefined;
  }

  /** Rejects running statements with `error` and kills them on the server. The next query reconnects. */
  abort(error: Error): void {
    this.end(error, (id) => this.options.kill(id));
  }

  /**
   * Like `abort`, but kills nothing. Use it when mysqld has exited, because the next one reuses connection
   * ids.
   */
  drop(error: Error): void {
    this.end(error, () => undefined);
  }

  /** Closes the connection if it has been idle for `idleMs`. The next query reconnects. */
  closeIfIdle(idleMs: number): void {
    const { connectionPromise } = this;
    const isInUse = this.pendingQueries > 0 || performance.now() - this.lastUsedAt < idleMs;
    if (connectionPromise === undefined || isInUse) return;
    this.connectionPromise = undefined;
    void connectionPromise.then(
      ({ connection }) => connection.end().catch(() => connection.destroy()),
      () => undefined,
    );
  }

  private end(error: Error, kill: (id: number) => void): void {
    const { connectionPromise } = this;
    this.connectionPromise = undefined;
    void connectionPromise?.then(
      ({ connection, id, pendingQueries }) => {
        pendingQueries.rejectAll(error);
        connection.destroy();
        kill(id);
      },
      () => undefined,
    );
  }

  /** @throws the server's error */
  private async logIn(): Promise<Connection> {
    const account = await this.options.account();
    const logInWith = (password: string): Promise<Connection> =>
      connectToMysqld(
        {
          socketPath: this.options.socketPath,
          user: account.username,
          password,
          supportBigNumbers: true,
          bigNumberStrings: true,
          multipleStatements: true,
        },
        (id) => this.options.onOpened(id),
      );
    return logInWithKnownPassword(account, logInWith).catch((error: unknown) => {
      if (getMysqlErrorNumber(error) === ER_ACCESS_DENIED) this.options.onDenied?.();
      throw error;
    });
  }

  private async connect(onEnd: () => void): Promise<OpenConnection> {
    const connection = await this.logIn();
    const pendingQueries = new PendingQueries();
    const onClosed = (error: Error): void => {
      pendingQueries.rejectAll(error);
      onEnd();
    };
    connection.on("error", (error) => onClosed(error instanceof Error ? error : new Error(String(error))));
    connection.on("end", () => onClosed(new Error("mysqld closed the connection")));
    return { connection, id: connection.threadId, timeZone: UTC, pendingQueries, onClosed };
  }
}

/** Falls back to earlier passwords, because mysqld may not have the new one yet. @throws the server's error */
export async function logInWithKnownPassword<T>(
  { password, previousPasswords = [] }: MysqlCredentials,
  logInWith: (password: string) => Promise<T>,
): Promise<T> {
  let attempt = logInWith(password);
  for (const previous of previousPasswords)
    attempt = attempt.catch((error: unknown) => {
      if (getMysqlErrorNumber(error) !== ER_ACCESS_DENIED) throw error;
      return logInWith(previous);
    });
  return attempt;
}

/** Whether mysql2 has closed the connection because of this error. */
function isFatalError(error: unknown): error is Error {
  return error instanceof Error && "fatal" in error && error.fatal === true;
}

function extractRows(result: unknown): readonly SqlRow[] {
  if (!Array.isArray(result)) return isRow(result) ? [result] : [];
  return result.filter(isRow);
}

function isRow(value: unknown): value is SqlRow {
  return typeof value === "object" && value !== null;
}

/** Returns undefined for an error that did not come from the server. */
export function getMysqlErrorNumber(error: unknown): number | undefined {
  if (typeof error !== "object" || error === null || !("errno" in error)) return undefined;
  return typeof error.errno === "number" && error.errno > 0 ? error.errno : undefined;
}

/** Server shutdown, query interrupted, session killed, and disconnected for inactivity. */
const INTERRUPTIONS = [1053, 1317, 3169, 4031];

/** Whether the server rejected the statement itself, as opposed to an interruption or a lost connection. */
export function isStatementRejected(error: unknown): boolean {
  const number = getMysqlErrorNumber(error);
  return number !== undefined && !INTERRUPTIONS.includes(number);
}

/** Also returned for a wrong password. */
export const ER_ACCESS_DENIED = 1045;
/** Applies to row locks, table locks and the global read lock. */
export const ER_LOCK_WAIT_TIMEOUT = 1205;
export const ER_NO_SUCH_THREAD = 1094;

/** Kills another connection through `run`. A connection that has already closed is not an error. */
export async function killMysqlConnection(run: (sql: string) => Promise<unknown>, id: number): Promise<void> {
  await run(`KILL CONNECTION ${id}`).catch((error: unknown) => {
    if (getMysqlErrorNumber(error) !== ER_NO_SUCH_THREAD) throw error;
  });
}

/** The socket is gone or has no listener, or the server says that it is shutting down (1053). */
export function isMysqldDownError(error: unknown): boolean {
  const { code, errno } = error as { code?: unknown; errno?: unknown };
  return code === "ENOENT" || code === "ECONNREFUSED" || errno === 1053;
}
