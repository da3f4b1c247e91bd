/** Simulates users who submit posts one after another and retry after an error. */
import { sleep } from "../../kit/waits";
import type { RunningWebsite } from "./application";

export interface PostAttempt {
  readonly user: number;
  readonly text: string;
  /** Start time, in epoch milliseconds. */
  readonly startedAt: number;
  readonly endedAt: number;
  /** The error shown to the user. Undefined if the post was accepted. */
  readonly error?: string;
}

/** The pause between posts and before a retry. */
const PAUSE_MS = 250;
const REQUEST_TIMEOUT_MS = 60_000;

export class SimulatedUsers {
  readonly attempts: PostAttempt[] = [];
  private isRunning = true;
  /** Distinguishes this run's posts from those of earlier runs. */
  private readonly runId = Date.now().toString(36);
  private readonly loops: Promise<unknown>;

  constructor(
    readonly count: number,
    private readonly site: RunningWebsite,
  ) {
    this.loops = Promise.all(Array.from({ length: count }, (_, user) => this.postUntilStopped(user)));
  }

  /** Stops posting and waits for each user's last post to complete. */
  async stop(): Promise<void> {
    this.isRunning = false;
    await this.loops;
  }

  private async postUntilStopped(user: number): Promise<void> {
    for (let number = 1; this.isRunning; number++) {
      const text = `${this.runId}.${user}.${number}`;
      while ((await this.attemptPost(user, text)) !== undefined) await sleep(PAUSE_MS);
      await sleep(PAUSE_MS);
    }
  }

  private async attemptPost(user: number, text: string): Promise<string | undefined> {
    const startedAt = Date.now();
    const error = await this.site
      .post(user, text, AbortSignal.timeout(REQUEST_TIMEOUT_MS))
      .catch((cause: unknown) => String(cause instanceof Error ? (cause.cause ?? cause) : cause));
    this.attempts.push({ user, text, startedAt, endedAt: Date.now(), error });
    return error;
  }
}

export interface UserImpact {
  /** The longest period in which no post was accepted. */
  readonly writeDowntimeMs: number;
  /** The longest time from a post's first attempt until it was accepted. */
  readonly longestWaitMs: number;
  /** The number of times each error was shown. */
  readonly errorCounts: Readonly<Record<string, number>>;
}

/** Summarises the attempts that completed within the window. */
export function computeUserImpact(
  attempts: readonly PostAttempt[],
  window: { from: number; to: number },
): UserImpact {
  const within = attempts.filter(({ endedAt }) => endedAt >= window.from && endedAt <= window.to);
  const acceptedTimes = within.filter(({ error }) => error === undefined).map(({ endedAt }) => endedAt);
  const times = [window.from, ...acceptedTimes.sort((a, b) => a - b), window.to];
  const waits = within
    .filter(({ error }) => error === undefined)
    .map(
      ({ endedAt, text }) =>
        endedAt -
        Math.min(...attempts.filter((each) => each.text === text).map(({ startedAt }) => startedAt)),
    );
  const errorCounts: Record<string, number> = {};
  for (const { error } of within) if (error !== undefined) errorCounts[error] = (errorCounts[error] ?? 0) + 1;
  return {
    writeDowntimeMs: Math.max(...times.slice(1).map((moment, at) => moment - (times[at] ?? moment))),
    longestWaitMs: Math.max(0, ...waits),
    errorCounts,
  };
}

/** Compares the accepted posts with those that the application has stored. */
export function findLostAndDuplicatePosts(
  attempts: readonly PostAttempt[],
  storedPosts: readonly string[],
): { readonly acceptedCount: number; readonly lost: string[]; readonly duplicated: string[] } {
  const accepted = new Set(attempts.flatMap(({ text, error }) => (error === undefined ? [text] : [])));
  const counts = new Map<string, number>();
  for (const text of storedPosts) counts.set(text, (counts.get(text) ?? 0) + 1);
  return {
    acceptedCount: accepted.size,
    lost: [...accepted].filter((text) => !counts.has(text)),
    duplicated: [...counts].flatMap(([text, count]) => (count > 1 && accepted.has(text) ? [text] : [])),
  };
}
