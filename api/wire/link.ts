/**
 * The configuration and queries of `backup.js link`. The link reads a source's committed transactions and
 * serves them to its own cluster's primary over the MySQL replication protocol. It is stateless and runs
 * until it is terminated.
 */
import type { ArchiveConfig } from "./archive";
import type { Destination, Outside } from "./outside";
import {
  count,
  fields,
  flag,
  gtids,
  listOf,
  literal,
  mapOf,
  maybe,
  text,
  variant,
  type MessageOf,
} from "./schema";

export type LinkConfig = Listening & (FromCluster | FromOutside);

export interface FromOutside {
  readonly outside: Outside;
  readonly destination: Destination;
}

/** At least one of `live` and `archive`. */
export interface FromCluster {
  /** The source's primary, and the folders with the source's account and CA. */
  readonly live?: Pick<ArchiveConfig, "source" | "account" | "tls">;
  /** The source's archive, which is read while its primary cannot supply the missing transactions. */
  readonly archive?: Pick<ArchiveConfig, "store" | "key" | "clusterId">;
  /** The source's agent accounts. Statements that affect only these accounts are not replicated. */
  readonly agents: readonly string[];
}

export interface Listening {
  readonly listen: { readonly host?: string; readonly port: number };
  /**
   * This cluster's folders: the account that may connect, and the CA with the link's `tls.crt` and `tls.key`.
   */
  readonly own: { readonly account: string; readonly tls: string };
}

/** The link has its own pod, so it can use MySQL's port. */
export const LINK_PORT = 3306;

/** The leader's agent queries the link with this keyword followed by JSON. The result is a single value. */
export const ASK = "ASK ";

export const LINK_QUESTION = variant("about", [
  /** Returns the external server's state. With `check`, it also runs the migration checks. */
  fields({ about: literal("outside"), check: flag }),
  /**
   * Runs statements on the external server, in a session that lasts as long as the connection to the link.
   */
  fields({ about: literal("rows"), statements: listOf(text) }),
  /** Returns the feed's status. */
  fields({ about: literal("feed"), withSource: maybe(flag) }),
  /** Returns the remote primary's state once it has executed `gtids`, or after `forMs`. */
  fields({ about: literal("far"), gtids, forMs: count }),
]);
export type LinkQuestion = MessageOf<typeof LINK_QUESTION>;

/** The rows of each statement, with all values as strings. NULL values are omitted. */
export const OUTSIDE_ROWS = fields({ answers: listOf(listOf(mapOf(text))) });

export const FEED = fields({
  /** For `withSource`: the source's executed GTID set, or why it cannot be read. Absent for an archive. */
  source: maybe(fields({ gtids: maybe(gtids), error: maybe(text) })),
  /** Present while the link is reading from the archive. */
  archive: maybe(
    fields({
      /** Everything committed by this time (RFC 3339) has been forwarded. Absent if not known yet. */
      until: maybe(text),
    }),
  ),
});
export type Feed = MessageOf<typeof FEED>;

/** The state of a primary in another Kubernetes cluster, as visible to the replication account. */
export const FAR_PRIMARY = fields({
  gtids,
  purged: gtids,
  /** The rows of `porpoise.site`, read after the GTID sets. Empty if the table is not readable. */
  rows: listOf(mapOf(text)),
  /** The remote cluster's IDs, while it is requesting the writer role. */
  asks: listOf(text),
  isReadOnly: flag,
});
export type FarPrimary = MessageOf<typeof FAR_PRIMARY>;
