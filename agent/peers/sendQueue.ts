/**
 * Limits the messages in flight to one peer. If the network drops packets, every message hangs until it times
 * out, and without a limit they would pile up and arrive stale. Only a few are therefore in flight, only the
 * newest heartbeat is queued, and a full queue drops its oldest message. Messages may be lost
 * (agent/raft/core/types.ts, rule 5).
 */
export interface QueuedMessage {
  /**
   * A queued message is replaced by a newer one of the same kind. Messages without a kind are never replaced.
   */
  readonly kind?: string;
  readonly body: string;
}

export interface SendQueueOptions {
  readonly maxInFlight: number;
  readonly maxWaiting: number;
  /** Delivers one message. It must enforce its own timeout and handle its own errors. */
  readonly deliver: (message: QueuedMessage) => Promise<void>;
}

export interface SendQueue {
  put(message: QueuedMessage): void;
  /** Returns the queue's size, for tests and metrics. */
  getSize(): { readonly inFlight: number; readonly waiting: number };
}

export function createSendQueue({ maxInFlight, maxWaiting, deliver }: SendQueueOptions): SendQueue {
  let inFlight = 0;
  let waiting: QueuedMessage[] = [];
  const start = (message: QueuedMessage): void => {
    inFlight += 1;
    const done = (): void => {
      inFlight -= 1;
      const next = waiting.shift();
      if (next) start(next);
    };
    deliver(message).then(done, done);
  };
  return {
    put(message) {
      if (inFlight < maxInFlight) return start(message);
      if (message.kind !== undefined) waiting = waiting.filter(({ kind }) => kind !== message.kind);
      waiting.push(message);
      if (waiting.length > maxWaiting) waiting.shift();
    },
    getSize: () => ({ inFlight, waiting: waiting.length }),
  };
}
