/**
 * What `backup.js link` is told. It reads what another site has committed, and serves it to the leader of its
 * own cluster in MySQL's replication protocol. It keeps no state, and runs until it is ended.
 */
import type { ArchiveConfig } from "./archive";
import type { Destination, Outside } from "./outside";

export type LinkConfig = Listening & (FromCluster | FromOutside);

export interface FromOutside {
  readonly outside: Outside;
  readonly destination: Destination;
}

export interface FromCluster {
  /** Whoever leads the other site: its Service of the primary. */
  readonly source: ArchiveConfig["source"];
  /** Folder with `repl-username` and `repl-password` of the other site. */
  readonly account: string;
  /** Folder with the other site's `ca.crt`. */
  readonly tls: string;
  /** Names of the accounts of the other site's agents: what changes them alone stays there. */
  readonly agents: readonly string[];
}

export interface Listening {
  /** Where it listens. */
  readonly listen: { readonly host?: string; readonly port: number };
  /** The same of the own cluster: who may ask, and what the link shows. With `tls.crt` and `tls.key`. */
  readonly own: { readonly account: string; readonly tls: string };
}

/** Beside MySQL's ports, in the link's own pod. */
export const LINK_PORT = 3306;
