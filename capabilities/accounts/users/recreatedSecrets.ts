/**
 * Remembers the cluster's own Secrets, in memory only. A deleted Secret is recreated with new passwords, and
 * this lets clients keep using the previous password for the overlap period.
 */
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import type { Secret } from "../../../lib/kube/objects";

interface SecretSnapshot {
  /**
   * The UIDs of the Secret and its cluster. A new cluster with the same name must not inherit the password.
   */
  readonly uids: readonly (string | undefined)[];
  readonly password: string;
}

export class RecreatedSecretTracker {
  private readonly snapshots = new Map<string, SecretSnapshot>();

  /** Returns the previous password if the Secret was recreated with a different one. */
  getPreviousPassword(secret: Secret, cluster: string | undefined): string | undefined {
    const { uids = [], password } = this.snapshots.get(getSecretKey(secret)) ?? {};
    const wasRecreated = uids[0] !== secret.metadata.uid && uids[1] === cluster;
    return wasRecreated && password !== decodeSecretValue(secret, "password") ? password : undefined;
  }

  remember(secret: Secret, cluster: string | undefined): void {
    const password = decodeSecretValue(secret, "password");
    this.snapshots.set(getSecretKey(secret), { uids: [secret.metadata.uid, cluster], password });
  }
}

const getSecretKey = ({ metadata }: Secret): string => `${metadata.namespace ?? ""}/${metadata.name}`;
