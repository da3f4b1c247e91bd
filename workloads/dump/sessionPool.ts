/** Spreads the work of a bulk load over several sessions (docs/adr/0057-parallel-copy.md). */
import { availableParallelism } from "node:os";
import { POD_ENV } from "../../api/wire/paths";

const MIN_LOAD_SESSIONS = 2;
export const MAX_LOAD_SESSIONS = 8;
const MEMORY_BYTES_PER_SESSION = 512 * 2 ** 20;

/** Allows two sessions for each core, because a session also waits for the network and the disk. */
export function chooseLoadSessionCount(
  memoryBytes = Number(process.env[POD_ENV.memory]) || 0,
  cores = availableParallelism(),
): number {
  const affordable = Math.min(2 * cores, Math.floor(memoryBytes / MEMORY_BYTES_PER_SESSION));
  return Math.max(MIN_LOAD_SESSIONS, Math.min(MAX_LOAD_SESSIONS, affordable));
}

/**
 * Serves one caller, who awaits each call, so no work is ever queued. Once a task has failed, every call
 * rejects with its error, without waiting for the other tasks. The caller ends those by closing the sessions.
 */
export class SessionPool<Session> {
  private readonly idleSessions: Session[];
  private failure: { readonly error: unknown } | undefined;
  private wakeWaiter: (() => void) | undefined;

  constructor(private readonly sessions: readonly Session[]) {
    this.idleSessions = [...sessions];
  }

  /** Waits for an idle session, which the caller may use until its next call. */
  async borrow(): Promise<Session> {
    await this.waitForIdle(1);
    return this.idleSessions[0] as Session;
  }

  /** Resolves as soon as the task has started. */
  async start(task: (session: Session) => Promise<void>): Promise<void> {
    const session = await this.borrow();
    this.idleSessions.shift();
    void task(session)
      .then(
        () => this.idleSessions.push(session),
        (error: unknown) => (this.failure ??= { error }),
      )
      .then(() => this.wakeWaiter?.());
  }

  /** Resolves when all tasks have succeeded. */
  drain(): Promise<void> {
    return this.waitForIdle(this.sessions.length);
  }

  private async waitForIdle(count: number): Promise<void> {
    while (this.failure === undefined && this.idleSessions.length < count)
      await new Promise<void>((resolve) => (this.wakeWaiter = resolve));
    if (this.failure) throw this.failure.error;
  }
}
