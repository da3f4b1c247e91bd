/**
 * Caches the contents of the clusters' own Secrets from their last read. The watch (cache.ts) delivers only a
 * Secret's version, and until that changes a cluster in steady state needs no request. A Secret that the
 * cluster does not use is never cached, even if it has the cluster's label.
 */
import { LABEL } from "../api/kinds/labels";
import { describeRef, type KubeObject, refOf, type Secret } from "./objects";
import { Shares } from "./memoryShares";
import { secretNames } from "../api/kinds/names";

/** Measured as Base64. Passwords and certificates take a few thousand characters. */
const SECRET_MAX = 100_000;

interface RememberedSecret {
  readonly secret: Secret;
  readonly bytes: number;
}

export class SecretMemory {
  private readonly known = new Map<string, RememberedSecret>();
  private readonly shares = new Shares();

  /** Caches a Secret that was just read or written. */
  take(secret: Secret): void {
    this.forget(secret);
    if (!isOwn(secret)) return;
    const bytes = JSON.stringify(secret.data ?? {}).length;
    const { namespace = "" } = secret.metadata;
    if (bytes > SECRET_MAX || !this.shares.take(namespace, bytes)) return;
    this.known.set(keyOf(secret), { secret, bytes });
  }

  /** Returns the full Secret if this version of it is cached. */
  get(stored: KubeObject): Secret | undefined {
    const { secret } = this.known.get(keyOf(stored)) ?? {};
    return secret?.metadata.resourceVersion === stored.metadata.resourceVersion ? secret : undefined;
  }

  forget(stored: KubeObject): void {
    const key = keyOf(stored);
    const known = this.known.get(key);
    if (!known) return;
    this.shares.giveBack(stored.metadata.namespace ?? "", known.bytes);
    this.known.delete(key);
  }
}

const keyOf = (secret: KubeObject): string => describeRef(refOf(secret));

/** True if the Secret has a cluster's label and is one of those that the cluster creates or reads. */
export function isOwn({ metadata }: KubeObject): boolean {
  const cluster = metadata.labels?.[LABEL.cluster];
  return cluster !== undefined && secretNames(cluster).includes(metadata.name);
}
