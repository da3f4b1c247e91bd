/**
 * One connection for one purpose, opened when first used and again after it broke.
 *
 * A statement ends in one of three ways: its rows, its error, or `abort`, which rejects it at once and has
 * the server kill it (a statement of a lost term must not take effect later; protocol.md, Promotion).
 */
import type { Connection } from "mysql2/promise";
import { connect } from "./connect";
import type { Account } from "./options";
import { Waiters } from "./waiters";

export type Row = Readonly<Record<string, unknown>>;

export class TimedOut extends Error {
  constructor(sql: string, limitMs: number) {
    // It will be logged, and must not contain a password.
    super(`no answer within ${limitMs} ms: ${sql.slice(0, 60).replace(/(IDENTIFIED|PASSWORD).*/s, "…")}`);
  }
}

export interface SessionOptions {
  readonly socketPath: string;
  account(): Promise<Account>;
  /** mysqld let a connection in, under this id. */
  opened(id: number): void;
  /** Kills a connection of the server by id and makes sure that it is gone; never rejects. */
  kill(id: number): void;
}

interface Open {
  readonly connection: Connection;
  readonly id: number;
  /**
   * Refused when the session is aborted or the connection breaks: mysql2 forgets queries of a destroyed one.
   */
  readonly waiters: Waiters;
}

export class Session {
  private opening: Promise<Open> | undefined;
  /** Questions that are not answered yet. */
  private asking = 0;
  private usedAt = -Infinity;

  constructor(private readonly options: SessionOptions) {}

  /** @throws the server's error, TimedOut (then the statement is killed), or the reason of an abort. */
  async query(sql: string, limitMs?: number): Promise<readonly Row[]> {
    return (await this.batch([sql], limitMs))[0] ?? [];
  }

  /**
   * One after the other in one round trip, which takes 1 ms on a quiet machine and up to 20 on a busy one,
   * since both ends wait for CPU. The rows of each; the first error ends them, and so does an abort. @throws
   * as `query`
   */
  async batch(statements: readonly string[], limitMs?: number): Promise<readonly (readonly Row[])[]> {
    this.asking += 1;
    try {
      return await this.ask(statements, limitMs);
    } finally {
      this.asking -= 1;
      this.usedAt = performance.now();
    }
  }

  private async ask(
    statements: readonly string[],
    limitMs: number | undefined,
  ): Promise<readonly (readonly Row[])[]> {
    const sql = statements.join(";\n");
    const open = await this.open();
    const answer = open.connection.query(sql);
    answer.catch(() => undefined); // Nobody waits for it once the connection has broken.
    const timer =
      limitMs === undefined ? undefined : setTimeout(() => this.abort(new TimedOut(sql, limitMs)), limitMs);
    try {
      const [result] = await open.waiters.wait(answer);
      return (statements.length > 1 ? (result as unknown[]) : [result]).map(rowsOf);
    } finally {
      clearTimeout(timer);
    }
  }

  /** The first row. @throws Error when there is none. */
  async row(sql: string, limitMs?: number): Promise<Row> {
    const [row] = await this.query(sql, limitMs);
    if (row === undefined) throw new Error(`no row: ${sql.slice(0, 60)}`);
    return row;
  }

  /** Connects if not connected, so that the first statement need not. */
  async open(): Promise<Open> {
    this.usedAt = performance.now();
    const opening = (this.opening ??= this.connect(() => this.forget(opening)));
    try {
      return await opening;
    } catch (error) {
      this.forget(opening);
      throw error;
    }
  }

  /** The end of a connection that was given up is heard late: by then a newer one may have its place. */
  private forget(opening: Promise<Open>): void {
    if (this.opening === opening) this.opening = undefined;
  }

  /** Ends what runs here with `error`, on the server too. The next query opens a new connection. */
  abort(error: Error): void {
    this.end(error, (id) => this.options.kill(id));
  }

  /** The same when the server is gone: the ids of its connections mean nothing to its successor. */
  drop(error: Error): void {
    this.end(error, () => undefined);
  }

  /** Logs out where nothing was asked for so long. The next query opens a new connection. */
  closeIfIdle(idleMs: number): void {
    const { opening } = this;
    if (opening === undefined || this.asking > 0 || performance.now() - this.usedAt < idleMs) return;
    this.opening = undefined;
    void opening.then(
      ({ connection }) => connection.end().catch(() => connection.destroy()),
      () => undefined,
    );
  }

  private end(error: Error, kill: (id: number) => void): void {
    const { opening } = this;
    this.opening = undefined;
    void opening?.then(
      ({ connection, id, waiters }) => {
        waiters.refuseAll(error);
        connection.destroy();
        kill(id);
      },
      () => undefined,
    );
  }

  /** If mysqld does not have the newest password yet, with the previous one. @throws the server's error */
  private async logIn(): Promise<Connection> {
    const { username, password, previousPassword } = await this.options.account();
    const logInWith = (secret: string): Promise<Connection> =>
      connect(
        {
          socketPath: this.options.socketPath,
          user: username,
          password: secret,
          supportBigNumbers: true,
          bigNumberStrings: true,
          multipleStatements: true,
        },
        (id) => this.options.opened(id),
      );
    return logInWith(password).catch((error: unknown) => {
      if (previousPassword === undefined || errorNumber(error) !== ACCESS_DENIED) throw error;
      return logInWith(previousPassword);
    });
  }

  private async connect(onEnd: () => void): Promise<Open> {
    const connection = await this.logIn();
    const waiters = new Waiters();
    const ended = (error: Error): void => {
      waiters.refuseAll(error);
      onEnd();
    };
    connection.on("error", (error) => ended(error instanceof Error ? error : new Error(String(error))));
    connection.on("end", () => ended(new Error("mysqld closed the connection")));
    return { connection, id: connection.threadId, waiters };
  }
}

function rowsOf(result: unknown): readonly Row[] {
  if (!Array.isArray(result)) return isRow(result) ? [result] : [];
  return result.filter(isRow);
}

function isRow(value: unknown): value is Row {
  return typeof value === "object" && value !== null;
}

/** The error number of the server, or undefined for another kind of error. */
export function errorNumber(error: unknown): number | undefined {
  if (typeof error !== "object" || error === null || !("errno" in error)) return undefined;
  return typeof error.errno === "number" && error.errno > 0 ? error.errno : undefined;
}

/** Server shutdown, query interrupted, session killed, and disconnected for inactivity. */
const INTERRUPTIONS = [1053, 1317, 3169, 4031];

/** Whether the server rejected the statement itself, as opposed to an interruption or a lost connection. */
export function isRejection(error: unknown): boolean {
  const number = errorNumber(error);
  return number !== undefined && !INTERRUPTIONS.includes(number);
}

/** For another password, too. */
export const ACCESS_DENIED = 1045;
/** Of a row or of a table, or the global one. */
export const LOCK_WAIT_TIMEOUT = 1205;
const NO_SUCH_THREAD = 1094;

/**
 * Has `run` kill another connection; one that has gone by itself is fine. @throws what `run` does otherwise
 */
export async function killOther(run: (sql: string) => Promise<unknown>, id: number): Promise<void> {
  await run(`KILL CONNECTION ${id}`).catch((error: unknown) => {
    if (errorNumber(error) !== NO_SUCH_THREAD) throw error;
  });
}

/** The socket is gone or has no listener, or the server says that it is shutting down (1053). */
export function isGone(error: unknown): boolean {
  const { code, errno } = error as { code?: unknown; errno?: unknown };
  return code === "ENOENT" || code === "ECONNREFUSED" || errno === 1053;
}
