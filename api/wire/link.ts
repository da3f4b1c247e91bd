/**
 * What `backup.js link` is told. It reads what another site has committed, and serves it to the leader of its
 * own cluster in MySQL's replication protocol. It keeps no state, and runs until it is ended.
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
  /** Whoever leads the other site, with the folders of that site's account and authority. */
  readonly live?: Pick<ArchiveConfig, "source" | "account" | "tls">;
  /** Read for as long as no primary there can give what is missing. */
  readonly archive?: Pick<ArchiveConfig, "store" | "key" | "clusterId">;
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

/** The leader's agent asks by a statement of this word and a question as JSON. The answer is one value. */
export const ASK = "ASK ";

export const LINK_QUESTION = variant("about", [
  /** OUTSIDE_STATE; with `check` also whether that server is fit. */
  fields({ about: literal("outside"), check: flag }),
  /** OUTSIDE_ROWS, in one session that lasts as long as the connection to the link. */
  fields({ about: literal("rows"), statements: listOf(text) }),
  /** FEED */
  fields({ about: literal("feed"), withSource: maybe(flag) }),
  /** FAR_PRIMARY, once it has executed these or the time is up. */
  fields({ about: literal("far"), gtids, forMs: count }),
]);
export type LinkQuestion = MessageOf<typeof LINK_QUESTION>;

/** Of each statement, all values as texts; NULL is left out. */
export const OUTSIDE_ROWS = fields({ answers: listOf(listOf(mapOf(text))) });

export const FEED = fields({
  /** For `withSource`: the source's executed GTID set, or why it cannot be read. Absent for an archive. */
  source: maybe(fields({ gtids: maybe(gtids), error: maybe(text) })),
  /** The archive is read. Absent: the other's primary, or nothing. */
  archive: maybe(
    fields({
      /** All that was committed by then has been passed on (RFC 3339); absent = nobody knows yet. */
      until: maybe(text),
    }),
  ),
});
export type Feed = MessageOf<typeof FEED>;

/** The primary of a cluster in another Kubernetes, as the account of its replicas sees it. */
export const FAR_PRIMARY = fields({
  gtids,
  purged: gtids,
  /** Of `porpoise.site`, read after these; none where it lets nobody read them. */
  rows: listOf(mapOf(text)),
  /** Its cluster's ids, while that asks for the writes. */
  asks: listOf(text),
  isReadOnly: flag,
});
export type FarPrimary = MessageOf<typeof FAR_PRIMARY>;
