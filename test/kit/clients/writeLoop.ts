/**
 * The reconnecting writers behind the write loads of the tests and benchmarks. Each writer has one connection
 * and sends one statement at a time. A write is never retried: it is acknowledged, it has failed, or its
 * outcome is unknown.
 */
import { formatThrownValue } from "../errors";
import { sleep } from "../waits";

export interface WriteId {
  /** The writer's index, starting at 0. */
  readonly writer: number;
  /** The number of the writer's attempt, starting at 1. Attempts that fail to connect leave gaps. */
  readonly seq: number;
}

interface TimedAttempt extends WriteId {
  /** When the statement was sent or, if it never was, when the writer began to connect. */
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
}

export type AcknowledgedWrite<Result> = TimedAttempt & { readonly outcome: "acknowledged" } & Result;

export interface UnacknowledgedWrite extends TimedAttempt {
  /** A `failed` write certainly had no effect. An `unknown` one may or may not have been committed. */
  readonly outcome: "failed" | "unknown";
  readonly stage: "connect" | "firstStatement" | "laterStatement";
  /** The driver's error code, or the error as a string if it has none. */
  readonly code: string;
  readonly message: string;
}

export type WriteAttempt<Result> = AcknowledgedWrite<Result> | UnacknowledgedWrite;

interface Destroyable {
  destroy(): void;
}

export interface WriteLoopOptions<Connection, Result> {
  /** Defaults to 1. */
  readonly writers?: number;
  /** `earlierConnections` counts the writer's previous calls, so that it can try several hosts in turn. */
  connect(writer: number, earlierConnections: number): Promise<Connection>;
  /** Commits one write. The returned properties become part of its record. */
  write(connection: Connection, id: WriteId): Promise<Result>;
  getPauseMs(attempt: WriteAttempt<Result>): number;
  /** By default, a writer reconnects after every error. */
  keepsConnection?(attempt: WriteAttempt<Result>): boolean;
  /** Receives the attempts instead of `acknowledged` and `unacknowledged`, which then stay empty. */
  record?(attempt: WriteAttempt<Result>): void;
  /** The clock, in milliseconds. Defaults to the monotonic clock. */
  now?(): number;
}

/** Starts writing immediately, and continues until it is stopped. */
export class WriteLoop<Connection extends Destroyable, Result extends object = object> {
  readonly acknowledged: AcknowledgedWrite<Result>[] = [];
  readonly unacknowledged: UnacknowledgedWrite[] = [];
  /** Resolves when all writers have stopped and closed their connections. */
  readonly finished: Promise<unknown>;
  private isRunning = true;

  constructor(private readonly options: WriteLoopOptions<Connection, Result>) {
    const { writers = 1 } = options;
    this.finished = Promise.all(Array.from({ length: writers }, (_, writer) => this.runWriter(writer)));
  }

  /** Waits for the statements in progress, so that the record is complete. */
  async stop(): Promise<void> {
    this.isRunning = false;
    await this.finished;
  }

  private async runWriter(writer: number): Promise<void> {
    const { connect, write, getPauseMs, keepsConnection, now = () => performance.now() } = this.options;
    let connection: Connection | undefined;
    let connectionCount = 0;
    for (let seq = 1; this.isRunning; seq += 1) {
      let startedAtMs = now();
      const statementStage = connection ? "laterStatement" : "firstStatement";
      let stage: UnacknowledgedWrite["stage"] = "connect";
      let attempt: WriteAttempt<Result>;
      try {
        connection ??= await connect(writer, connectionCount++);
        if (!this.isRunning) break;
        stage = statementStage;
        startedAtMs = now();
        const result = await write(connection, { writer, seq });
        attempt = { ...result, writer, seq, startedAtMs, finishedAtMs: now(), outcome: "acknowledged" };
      } catch (error) {
        attempt = { ...describeFailure(error, stage), writer, seq, startedAtMs, finishedAtMs: now() };
      }
      this.record(attempt);
      if (!(keepsConnection?.(attempt) ?? attempt.outcome === "acknowledged")) {
        connection?.destroy();
        connection = undefined;
      }
      const pauseMs = getPauseMs(attempt);
      if (pauseMs > 0) await sleep(pauseMs);
    }
    connection?.destroy();
  }

  private record(attempt: WriteAttempt<Result>): void {
    if (this.options.record) this.options.record(attempt);
    else if (attempt.outcome === "acknowledged") this.acknowledged.push(attempt);
    else this.unacknowledged.push(attempt);
  }
}

/**
 * Errors which guarantee that the statement was rejected or rolled back: 1290 and 1836 read-only, 3032 offline
 * mode, 1146 no such table, 1205 lock wait timeout, 1213 deadlock, 1040 too many connections, 1045 access
 * denied, and 3101 Group Replication certification conflict.
 */
const NO_EFFECT_ERRNOS = new Set<unknown>([1290, 1836, 3032, 1146, 1205, 1213, 1040, 1045, 3101]);

/** Returns true if the statement certainly had no effect, and false if its outcome is unknown. */
export const statementHadNoEffect = (error: unknown): boolean =>
  NO_EFFECT_ERRNOS.has((error as { errno?: unknown }).errno);

function describeFailure(error: unknown, stage: UnacknowledgedWrite["stage"]) {
  const outcome = stage === "connect" || statementHadNoEffect(error) ? "failed" : "unknown";
  const code = String((error as { code?: unknown }).code ?? error);
  return { outcome, stage, code, message: formatThrownValue(error) } as const;
}

/** Counts the errors by code or by message. */
export function countWriteErrors(
  writes: readonly UnacknowledgedWrite[],
  key: "code" | "message",
): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const { [key]: text } of writes) counts[text] = (counts[text] ?? 0) + 1;
  return counts;
}
