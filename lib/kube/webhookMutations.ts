/**
 * Tracks objects that a mutating admission webhook changes when they are applied, for example to use another
 * registry or to inject a service mesh sidecar. Such changes are legitimate, so an object is not reapplied
 * while it still matches the result of the last apply.
 */
import { createHash } from "node:crypto";
import { toCanonicalJson } from "../../api/kinds/sortedJson";
import { isJsonObject } from "../../utils/isJsonObject";

/** Far more than a controller manages. Entries of deleted clusters are eventually evicted. */
const MAX_ENTRIES = 20_000;

export class WebhookMutationTracker {
  private readonly digests = new Map<string, string>();

  /** Records the object as it was stored right after `desired` was applied. */
  record(key: string, stored: unknown, desired: unknown): void {
    this.digests.delete(key);
    this.digests.set(key, digest(stored, desired));
    const [oldest] = this.digests.keys();
    if (this.digests.size > MAX_ENTRIES && oldest !== undefined) this.digests.delete(oldest);
  }

  /** Call this when the object was stored without mutations. */
  forget(key: string): void {
    this.digests.delete(key);
  }

  matchesLastApply(key: string, stored: unknown, desired: unknown): boolean {
    const known = this.digests.get(key);
    return known !== undefined && known === digest(stored, desired);
  }
}

const digest = (stored: unknown, desired: unknown): string =>
  createHash("sha256")
    .update(toCanonicalJson([desired, pickDesiredFields(stored, desired)]) ?? "")
    .digest("hex");

/**
 * Returns the stored values of the fields that `desired` has. A list of a different length is returned in
 * full.
 */
export function pickDesiredFields(stored: unknown, desired: unknown): unknown {
  if (Array.isArray(desired) && Array.isArray(stored) && desired.length === stored.length)
    return desired.map((item, i) => pickDesiredFields(stored[i], item));
  if (!isJsonObject(desired) || !isJsonObject(stored)) return stored;
  return Object.fromEntries(
    Object.entries(desired).map(([key, value]) => [key, pickDesiredFields(stored[key], value)]),
  );
}
