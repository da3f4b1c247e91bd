/**
 * Tracks objects that a mutating admission webhook changes when they are applied, for example to use another
 * registry or to inject a service mesh sidecar. Such changes are legitimate, so an object is not reapplied
 * while it still matches the result of the last apply.
 */
import { createHash } from "node:crypto";
import { sortedJson } from "../api/kinds/sortedJson";
import { isMap } from "../api/kinds/isMap";

/** Far more than a controller manages. Entries of deleted clusters are eventually evicted. */
const ENTRIES_MAX = 20_000;

export class Rewritten {
  private readonly known = new Map<string, string>();

  /** Records the object as it was stored right after `desired` was applied. */
  note(key: string, stored: unknown, wanted: unknown): void {
    this.known.delete(key);
    this.known.set(key, digest(stored, wanted));
    const [oldest] = this.known.keys();
    if (this.known.size > ENTRIES_MAX && oldest !== undefined) this.known.delete(oldest);
  }

  /** Call this when the object was stored without mutations. */
  forget(key: string): void {
    this.known.delete(key);
  }

  isOf(key: string, stored: unknown, wanted: unknown): boolean {
    const known = this.known.get(key);
    return known !== undefined && known === digest(stored, wanted);
  }
}

const digest = (stored: unknown, wanted: unknown): string =>
  createHash("sha256")
    .update(sortedJson([wanted, where(stored, wanted)]) ?? "")
    .digest("hex");

/**
 * Returns the stored values of the fields that `desired` has. A list of a different length is returned in
 * full.
 */
export function where(stored: unknown, wanted: unknown): unknown {
  if (Array.isArray(wanted) && Array.isArray(stored) && wanted.length === stored.length)
    return wanted.map((item, i) => where(stored[i], item));
  if (!isMap(wanted) || !isMap(stored)) return stored;
  return Object.fromEntries(Object.entries(wanted).map(([key, value]) => [key, where(stored[key], value)]));
}
