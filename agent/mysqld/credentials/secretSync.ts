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
  readDesiredDigest(): Promise<string | undefined>;
  /** Applies the content to mysqld. If it throws, it is retried with backoff. */
  apply(): Promise<void>;
  onError(error: unknown): void;
}

/**
 * Applies the content whenever it differs from what was last applied. Returns a function that polls
 * immediately and never rejects.
 */
export function syncSecretToMysqld(
  { readDesiredDigest, apply, onError }: SecretSyncHandlers,
  intervalMs: number,
): () => Promise<void> {
  const reconciler = createValueReconciler<string | undefined>({
    // mysqld may have exited, or this member may no longer be the primary.
    apply: async () => ((await readDesiredDigest()) === undefined ? undefined : apply()),
    isEqual: (a, b) => a === b,
    minIntervalMs: 0,
    retryMaxMs: MAX_RETRY_DELAY_MS,
    onError,
  });
  let last: string | undefined;
  const poll = async (): Promise<void> => {
    try {
      const digest = await readDesiredDigest();
      // A read during an update can mix old and new files. The next poll sees only the new ones.
      if (digest !== last && digest !== (await readDesiredDigest())) return;
      last = digest;
      reconciler.setDesired(digest);
    } catch (error) {
      onError(error);
    }
  };
  setInterval(() => void poll(), intervalMs).unref();
  return poll;
}
