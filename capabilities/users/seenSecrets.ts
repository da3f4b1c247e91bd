/**
 * Remembers the cluster's own Secrets, in memory only. A deleted Secret is recreated with new passwords, and
 * this lets clients keep using the previous password for the overlap period.
 */
import { valueOf } from "../cluster/secrets";
import type { Secret } from "../../kube/objects";

interface Seen {
  /**
   * The UIDs of the Secret and its cluster. A new cluster with the same name must not inherit the password.
   */
  readonly uids: readonly (string | undefined)[];
  readonly password: string;
}

export class SeenSecrets {
  private readonly seen = new Map<string, Seen>();

  /** Returns the previous password if the Secret was recreated with a different one. */
  formerOf(secret: Secret, cluster: string | undefined): string | undefined {
    const { uids = [], password } = this.seen.get(keyOf(secret)) ?? {};
    const isAnother = uids[0] !== secret.metadata.uid && uids[1] === cluster;
    return isAnother && password !== valueOf(secret, "password") ? password : undefined;
  }

  note(secret: Secret, cluster: string | undefined): void {
    const password = valueOf(secret, "password");
    this.seen.set(keyOf(secret), { uids: [secret.metadata.uid, cluster], password });
  }
}

const keyOf = ({ metadata }: Secret): string => `${metadata.namespace ?? ""}/${metadata.name}`;
