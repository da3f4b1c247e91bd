/**
 * Caches the contents of the clusters' own Secrets from their last read. The watch (cache.ts) delivers only a
 * Secret's version, and until that changes a cluster in steady state needs no request. A Secret that the
 * cluster does not use is never cached, even if it has the cluster's label.
 */
import { LABEL } from "../../api/kinds/labels";
import { describeObjectRef, type KubeObject, toObjectRef, type Secret } from "./objects";
import { NamespaceMemoryQuotas } from "./memoryQuotas";
import { listClusterSecretNames } from "../../api/kinds/names";

/** Measured as Base64. Passwords and certificates take a few thousand characters. */
const MAX_SECRET_BYTES = 100_000;

interface CachedSecret {
  readonly secret: Secret;
  readonly bytes: number;
}

export class SecretContentCache {
  private readonly entries = new Map<string, CachedSecret>();
  private readonly quotas = new NamespaceMemoryQuotas();

  /** Caches a Secret that was just read or written. */
  put(secret: Secret): void {
    this.forget(secret);
    if (!isClusterSecret(secret)) return;
    const bytes = JSON.stringify(secret.data ?? {}).length;
    const { namespace = "" } = secret.metadata;
    if (bytes > MAX_SECRET_BYTES || !this.quotas.tryReserve(namespace, bytes)) return;
    this.entries.set(getKey(secret), { secret, bytes });
  }

  /** Returns the full Secret if this version of it is cached. */
  get(stored: KubeObject): Secret | undefined {
    const { secret } = this.entries.get(getKey(stored)) ?? {};
    return secret?.metadata.resourceVersion === stored.metadata.resourceVersion ? secret : undefined;
  }

  forget(stored: KubeObject): void {
    const key = getKey(stored);
    const known = this.entries.get(key);
    if (!known) return;
    this.quotas.release(stored.metadata.namespace ?? "", known.bytes);
    this.entries.delete(key);
  }
}

const getKey = (secret: KubeObject): string => describeObjectRef(toObjectRef(secret));

/** True if the Secret has a cluster's label and is one of those that the cluster creates or reads. */
export function isClusterSecret({ metadata }: KubeObject): boolean {
  const cluster = metadata.labels?.[LABEL.cluster];
  return cluster !== undefined && listClusterSecretNames(cluster).includes(metadata.name);
}
