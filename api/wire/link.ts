/**
 * The configuration and queries of `backup.js link`. The link reads a source's committed transactions and
 * serves them to its own cluster's primary over the MySQL replication protocol. It is stateless and runs
 * until it is terminated.
 */
import type { ArchiverConfig } from "./archive";
import type { MigrationDestination, ExternalServerConfig } from "./externalServer";
import type { ReplicaClusterAnnouncement } from "./replicaClusters";
import {
  countSchema,
  objectSchema,
  booleanSchema,
  gtidSetSchema,
  listSchema,
  literal,
  mapSchema,
  maybe,
  stringSchema,
  variant,
  type InferMessage,
} from "./schema";

export type ReplicationLinkConfig = LinkListenerConfig & (ClusterLinkSource | ExternalLinkSource);

export interface ExternalLinkSource {
  /** The external server. */
  readonly outside: ExternalServerConfig;
  readonly destination: MigrationDestination;
}

/** The configuration of `backup.js watch-source`, which returns a SourceWrite or an empty object. */
export interface SourceWatchConfig extends ExternalLinkSource {
  /** The transactions that the cluster had at the cutover. */
  readonly gtids: string;
  /** RFC 3339. */
  readonly until: string;
}

/** A change to migrated data on an external server. `object` is the table or other object, if it is known. */
export const SOURCE_WRITE_SCHEMA = objectSchema({ server: stringSchema, object: maybe(stringSchema) });
export type SourceWrite = InferMessage<typeof SOURCE_WRITE_SCHEMA>;

/** At least one of `live` and `archive`. */
export interface ClusterLinkSource {
  /** The source's primary, and the folders with the source's account and CA. */
  readonly live?: Pick<ArchiverConfig, "source" | "account" | "tls">;
  /** The source's archive, which is read while its primary cannot supply the missing transactions. */
  readonly archive?: Pick<ArchiverConfig, "store" | "key" | "clusterId">;
  /** The source's agent accounts. Statements that affect only these accounts are not replicated. */
  readonly agents: readonly string[];
  /** Set if the source is in another Kubernetes cluster. */
  readonly announcement?: ReplicaClusterAnnouncement;
}

export interface LinkListenerConfig {
  readonly listen: { readonly host?: string; readonly port: number };
  /**
   * This cluster's folders: the account that may connect, and the CA with the link's `tls.crt` and `tls.key`.
   */
  readonly own: { readonly account: string; readonly tls: string };
  /** Set if this cluster has `spec.encryption`. */
  readonly isEncrypted?: true;
}

/** The link has its own pod, so it can use MySQL's port. */
export const LINK_PORT = 3306;

/** The leader's agent queries the link with this keyword followed by JSON. The result is a single value. */
export const LINK_QUERY_PREFIX = "ASK ";

/** The serialised values of `LinkQuery.about`. */
export const LINK_SUBJECT = {
  externalState: "outside",
  rows: "rows",
  feed: "feed",
  remotePrimary: "far",
  withdrawals: "withdrawals",
} as const;

export const LINK_QUERY_SCHEMA = variant("about", [
  /** Returns the external server's state. With `check`, it also runs the migration checks. */
  objectSchema({
    about: literal(LINK_SUBJECT.externalState),
    check: booleanSchema,
    acceptSourceWrites: maybe(booleanSchema),
  }),
  /**
   * Runs statements on the external server, in a session that lasts as long as the connection to the link.
   */
  objectSchema({ about: literal(LINK_SUBJECT.rows), statements: listSchema(stringSchema) }),
  /** Returns the source's withdrawn accounts after this serial (withdrawals.ts). */
  objectSchema({ about: literal(LINK_SUBJECT.withdrawals), after: countSchema }),
  /** Returns the feed's status. The link announces `applied`, the caller's executed set, to a remote source. */
  objectSchema({
    about: literal(LINK_SUBJECT.feed),
    withSource: maybe(booleanSchema),
    applied: maybe(gtidSetSchema),
  }),
  /** Returns the remote primary's state once it has executed `gtids`, or after `forMs`. */
  objectSchema({ about: literal(LINK_SUBJECT.remotePrimary), gtids: gtidSetSchema, forMs: countSchema }),
]);
export type LinkQuery = InferMessage<typeof LINK_QUERY_SCHEMA>;

/** The rows of each statement, with all values as strings. NULL values are omitted. */
export const EXTERNAL_ROWS_SCHEMA = objectSchema({
  answers: listSchema(listSchema(mapSchema(stringSchema))),
});

export const LINK_FEED_STATUS_SCHEMA = objectSchema({
  /** For `withSource`: the source's executed GTID set, or why it cannot be read. Absent for an archive. */
  source: maybe(objectSchema({ gtids: maybe(gtidSetSchema), error: maybe(stringSchema) })),
  /** The MySQL version that wrote the binary log that is being forwarded. */
  sourceVersion: maybe(stringSchema),
  /** Present while the link is reading from the archive. */
  archive: maybe(
    objectSchema({
      /** Everything committed by this time (RFC 3339) has been forwarded. Absent if not known yet. */
      until: maybe(stringSchema),
      /** What the replica had been sent when the link last reached the end of the archive. */
      endGtids: maybe(gtidSetSchema),
    }),
  ),
});
export type LinkFeedStatus = InferMessage<typeof LINK_FEED_STATUS_SCHEMA>;

/** The state of a primary in another Kubernetes cluster, as visible to the replication account. */
export const REMOTE_PRIMARY_STATE_SCHEMA = objectSchema({
  gtids: gtidSetSchema,
  purged: gtidSetSchema,
  /** The rows of `porpoise.site`, read after the GTID sets. Empty if the table is not readable. */
  rows: listSchema(mapSchema(stringSchema)),
  /** The remote cluster's IDs, while it is requesting the writer role. */
  asks: listSchema(stringSchema),
  isReadOnly: booleanSchema,
});
export type RemotePrimaryState = InferMessage<typeof REMOTE_PRIMARY_STATE_SCHEMA>;
