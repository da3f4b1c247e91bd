/**
 * Keeps mysqld in sync with a mounted Secret, such as a certificate or an account's password. The kubelet
 * updates these files in place. They are polled because inotify misses the symlink swap on some file systems,
 * and because polling also finds changes made while the agent or mysqld was down.
 */
import { createValueReconciler } from "../../runtime/valueReconciler";

/** The longest delay between retries of content that mysqld rejects, which an administrator has to fix. */
const MAX_RETRY_DELAY_MS = 60_000;

export interface SecretSyncHandlers {
  /** Returns a digest of the content that mysqld should have, or undefined if there is nothing to apply. */
  wanted(): Promise<string | undefined>;
  /** Applies the content to mysqld. If it throws, it is retried with backoff. */
  apply(): Promise<void>;
  onError(error: unknown): void;
}

/**
 * Applies the content whenever it differs from what was last applied. Returns a function that polls
 * immediately and never rejects.
 */
export function syncSecretToMysqld(
  { wanted, apply, onError }: SecretSyncHandlers,
  everyMs: number,
): () => Promise<void> {
  const reconciler = createValueReconciler<string | undefined>({
    // mysqld may have exited, or this member may no longer be the primary.
    apply: async () => ((await wanted()) === undefined ? undefined : apply()),
    same: (a, b) => a === b,
    everyMs: 0,
    retryMaxMs: MAX_RETRY_DELAY_MS,
    onError,
  });
  let last: string | undefined;
  const poll = async (): Promise<void> => {
    try {
      const seen = await wanted();
      // A read during an update can mix old and new files. The next poll sees only the new ones.
      if (seen !== last && seen !== (await wanted())) return;
      last = seen;
      reconciler.setDesired(seen);
    } catch (error) {
      onError(error);
    }
  };
  setInterval(() => void poll(), everyMs).unref();
  return poll;
}
