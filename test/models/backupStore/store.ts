/** An in-memory backup store that records who changes it, and whose listings can fail or be incomplete. */
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import {
  ObjectNotFoundError,
  StoreError,
  type BackupObjectStore,
  type StoredObject,
} from "../../../workloads/store/store";
import type { SiteName } from "./model";

export interface StoreChange {
  readonly site: SiteName;
  readonly key: string;
  readonly isDeletion: boolean;
}

export type ListingFault = { readonly fails: true } | { readonly omits: string };

export class MemoryStore {
  readonly objects = new Map<string, { readonly body: Buffer; readonly storedAt: Date }>();
  /** The changes that the rules have not examined yet. */
  changes: StoreChange[] = [];
  fault: ListingFault | undefined;

  constructor(private readonly nowMs: () => number) {}

  readonly has = (key: string): boolean => this.objects.has(key);

  write(site: SiteName, key: string, body: Buffer): void {
    this.objects.set(key, { body, storedAt: new Date(this.nowMs()) });
    this.changes.push({ site, key, isDeletion: false });
  }

  /** Returns the store as the pods of one site see it. */
  open(site: SiteName): BackupObjectStore {
    return {
      put: async (key, body) => this.write(site, key, await buffer(body)),
      putIfAbsent: async (key, body) => {
        if (this.has(key)) return false;
        this.write(site, key, body);
        return true;
      },
      get: async (key) => {
        const object = this.objects.get(key);
        if (!object) throw new ObjectNotFoundError(key);
        return Readable.from([object.body]);
      },
      list: (prefix) => this.list(prefix),
      delete: async (keys) => {
        for (const key of keys)
          if (this.objects.delete(key)) this.changes.push({ site, key, isDeletion: true });
      },
    };
  }

  private async *list(prefix: string): AsyncGenerator<StoredObject> {
    const { fault } = this;
    if (fault && "fails" in fault) throw new StoreError("the store did not answer");
    for (const [key, { body, storedAt }] of this.objects)
      if (key.startsWith(prefix) && key !== fault?.omits) yield { key, bytes: body.length, storedAt };
  }
}
