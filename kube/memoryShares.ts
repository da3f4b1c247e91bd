/** Limits the memory used to cache each namespace's objects, so that one tenant cannot affect the others. */

/** Measured as JSON. This is enough for the pods of about 800 instances. */
const SHARE = 8_000_000;

export class Shares {
  private readonly taken = new Map<string, number>();

  constructor(private readonly share = SHARE) {}

  /** Reserves the bytes and returns true if they fit into the namespace's quota. */
  take(namespace: string, bytes: number): boolean {
    const total = (this.taken.get(namespace) ?? 0) + bytes;
    if (total > this.share) return false;
    this.taken.set(namespace, total);
    return true;
  }

  giveBack(namespace: string, bytes: number): void {
    const left = (this.taken.get(namespace) ?? 0) - bytes;
    if (left > 0) this.taken.set(namespace, left);
    else this.taken.delete(namespace);
  }
}
