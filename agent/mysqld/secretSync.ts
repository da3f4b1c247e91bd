/**
 * Files of a mounted Secret whose content must be in mysqld: its certificate, people's accounts. The kubelet
 * changes such files in place. A look every few seconds notices that, without inotify, which misses the
 * symbolic link's swap on some file systems; it also notices what changed while the agent or mysqld was away.
 */
import { createReconciler } from "../reconciler";

/** The longest pause between two tries of what mysqld refuses; a person has to fix it meanwhile. */
const RETRY_MAX_MS = 60_000;

export interface SyncedSecret {
  /** A digest of what should be in mysqld now; undefined = nothing. */
  wanted(): Promise<string | undefined>;
  /** Brings it into mysqld. @throws why it could not: it is tried again, with growing pauses */
  apply(): Promise<void>;
  onError(error: unknown): void;
}

/**
 * Applies the content whenever it differs from what was applied last. Returns a function that looks at once,
 * and never rejects.
 */
export function syncSecret({ wanted, apply, onError }: SyncedSecret, everyMs: number): () => Promise<void> {
  const reconciler = createReconciler<string | undefined>({
    // mysqld, or the leadership, may have ended since.
    apply: async () => ((await wanted()) === undefined ? undefined : apply()),
    same: (a, b) => a === b,
    everyMs: 0,
    retryMaxMs: RETRY_MAX_MS,
    onError,
  });
  let last: string | undefined;
  const look = async (): Promise<void> => {
    try {
      const seen = await wanted();
      // Files that are read while they change are a mixture of old and new: the next look has the new ones.
      if (seen !== last && seen !== (await wanted())) return;
      last = seen;
      reconciler.want(seen);
    } catch (error) {
      onError(error);
    }
  };
  setInterval(() => void look(), everyMs).unref();
  return look;
}
