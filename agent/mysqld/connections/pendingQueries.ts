/**
 * Tracks the queries that await a connection's responses, so that all can be rejected together. Racing each
 * against one long-lived promise would retain every response, and the agent would run out of memory.
 */
export class PendingQueries {
  private readonly rejectCallbacks = new Set<(error: Error) => void>();
  private failure: Error | undefined;

  get size(): number {
    return this.rejectCallbacks.size;
  }

  /** Settles with the response or with the error from `rejectAll`, whichever comes first. */
  wait<T>(response: Promise<T>): Promise<T> {
    const { failure } = this;
    if (failure !== undefined) return Promise.reject(failure);
    return new Promise((resolve, reject) => {
      const forget = (): boolean => this.rejectCallbacks.delete(reject);
      this.rejectCallbacks.add(reject);
      response.then(
        (value) => (forget(), resolve(value)),
        (error: unknown) => (forget(), reject(error)),
      );
    });
  }

  rejectAll(error: Error): void {
    this.failure ??= error;
    for (const reject of this.rejectCallbacks) reject(error);
    this.rejectCallbacks.clear();
  }
}
