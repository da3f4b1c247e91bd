/** Limits the memory used to cache each namespace's objects, so that one tenant cannot affect the others. */

/** Measured as JSON. This is enough for the pods of about 800 instances. */
const DEFAULT_QUOTA_BYTES = 8_000_000;

export class NamespaceMemoryQuotas {
  private readonly usedBytes = new Map<string, number>();

  constructor(private readonly quotaBytes = DEFAULT_QUOTA_BYTES) {}

  /** Reserves the bytes and returns true if they fit into the namespace's quota. */
  tryReserve(namespace: string, bytes: number): boolean {
    const total = (this.usedBytes.get(namespace) ?? 0) + bytes;
    if (total > this.quotaBytes) return false;
    this.usedBytes.set(namespace, total);
    return true;
  }

  release(namespace: string, bytes: number): void {
    const left = (this.usedBytes.get(namespace) ?? 0) - bytes;
    if (left > 0) this.usedBytes.set(namespace, left);
    else this.usedBytes.delete(namespace);
  }
}
