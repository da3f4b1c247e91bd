/**
 * Holds waiting keys ("namespace/name"), in arrival order within a namespace and round-robin between
 * namespaces. A tenant with a thousand clusters delays others no more than a tenant with one.
 */
export class FairQueueLane {
  /** The time at which each key was added, by namespace. */
  private readonly waiting = new Map<string, Map<string, number>>();

  get size(): number {
    return [...this.waiting.values()].reduce((sum, keys) => sum + keys.size, 0);
  }

  /** The time at which the oldest key was added, if there is one. */
  get oldestAddedAtMs(): number | undefined {
    const first = [...this.waiting.values()].flatMap((keys) => [...keys.values()]);
    return first.length === 0 ? undefined : first.reduce((a, b) => Math.min(a, b));
  }

  /** Returns when the key was added, or undefined if it is not waiting. */
  addedAtMs(key: string): number | undefined {
    return this.waiting.get(getNamespaceFromKey(key))?.get(key);
  }

  add(key: string, sinceMs: number): void {
    const namespace = getNamespaceFromKey(key);
    const keys = this.waiting.get(namespace) ?? new Map<string, number>();
    this.waiting.set(namespace, keys.set(key, sinceMs));
  }

  delete(key: string): void {
    const namespace = getNamespaceFromKey(key);
    const keys = this.waiting.get(namespace);
    keys?.delete(key);
    if (keys?.size === 0) this.waiting.delete(namespace);
  }

  clear(): void {
    this.waiting.clear();
  }

  /** Takes the next key from a namespace that is below its limit, and moves that namespace to the back. */
  take(mayRun: (namespace: string) => boolean): string | undefined {
    for (const [namespace, keys] of this.waiting) {
      const [key] = keys.keys();
      if (key === undefined || !mayRun(namespace)) continue;
      this.waiting.delete(namespace);
      keys.delete(key);
      if (keys.size > 0) this.waiting.set(namespace, keys);
      return key;
    }
    return undefined;
  }
}

export const getNamespaceFromKey = (key: string): string => key.split("/")[0] ?? key;
