/** Simulates users who submit posts one after another and retry after an error. */
import { sleep } from "../../kit/waits";
import type { RunningWebsite } from "./application";

export interface PostAttempt {
  readonly user: number;
  readonly text: string;
  /** Start time, in epoch milliseconds. */
  readonly from: number;
  readonly to: number;
  /** The error shown to the user. Undefined if the post was accepted. */
  readonly error?: string;
}

/** The pause between posts and before a retry. */
const PAUSE_MS = 250;
const REQUEST_TIMEOUT_MS = 60_000;

export class SimulatedUsers {
  readonly presses: PostAttempt[] = [];
  private going = true;
  /** Distinguishes this run's posts from those of earlier runs. */
  private readonly run = Date.now().toString(36);
  private readonly done: Promise<unknown>;

  constructor(
    readonly count: number,
    private readonly site: RunningWebsite,
  ) {
    this.done = Promise.all(Array.from({ length: count }, (_, user) => this.postUntilStopped(user)));
  }

  /** Stops posting and waits for each user's last post to complete. */
  async stop(): Promise<void> {
    this.going = false;
    await this.done;
  }

  private async postUntilStopped(user: number): Promise<void> {
    for (let number = 1; this.going; number++) {
      const text = `${this.run}.${user}.${number}`;
      while ((await this.attemptPost(user, text)) !== undefined) await sleep(PAUSE_MS);
      await sleep(PAUSE_MS);
    }
  }

  private async attemptPost(user: number, text: string): Promise<string | undefined> {
    const from = Date.now();
    const error = await this.site
      .post(user, text, AbortSignal.timeout(REQUEST_TIMEOUT_MS))
      .catch((cause: unknown) => String(cause instanceof Error ? (cause.cause ?? cause) : cause));
    this.presses.push({ user, text, from, to: Date.now(), error });
    return error;
  }
}

export interface UserImpact {
  /** The longest period in which no post was accepted. */
  readonly silenceMs: number;
  /** The longest time from a post's first attempt until it was accepted. */
  readonly waitMs: number;
  /** The number of times each error was shown. */
  readonly errors: Readonly<Record<string, number>>;
}

/** Summarises the attempts that completed within the window. */
export function computeUserImpact(
  presses: readonly PostAttempt[],
  window: { from: number; to: number },
): UserImpact {
  const within = presses.filter(({ to }) => to >= window.from && to <= window.to);
  const acceptedTimes = within.filter(({ error }) => error === undefined).map(({ to }) => to);
  const times = [window.from, ...acceptedTimes.sort((a, b) => a - b), window.to];
  const waits = within
    .filter(({ error }) => error === undefined)
    .map(
      ({ to, text }) =>
        to - Math.min(...presses.filter((each) => each.text === text).map(({ from }) => from)),
    );
  const errors: Record<string, number> = {};
  for (const { error } of within) if (error !== undefined) errors[error] = (errors[error] ?? 0) + 1;
  return {
    silenceMs: Math.max(...times.slice(1).map((moment, at) => moment - (times[at] ?? moment))),
    waitMs: Math.max(0, ...waits),
    errors,
  };
}

/** Compares the accepted posts with those that the application has stored. */
export function findLostAndDuplicatePosts(
  presses: readonly PostAttempt[],
  storedPosts: readonly string[],
): { readonly posted: number; readonly lost: string[]; readonly doubled: string[] } {
  const accepted = new Set(presses.flatMap(({ text, error }) => (error === undefined ? [text] : [])));
  const counts = new Map<string, number>();
  for (const text of storedPosts) counts.set(text, (counts.get(text) ?? 0) + 1);
  return {
    posted: accepted.size,
    lost: [...accepted].filter((text) => !counts.has(text)),
    doubled: [...counts].flatMap(([text, count]) => (count > 1 && accepted.has(text) ? [text] : [])),
  };
}
