/**
 * Replication between two clusters, of which one is the writer (docs/design/protocol.md, Standby clusters).
 * The controller sends POST /v1/site to the leader of either cluster to move the writer role.
 */
import { formatWriterEpoch, parseWriterEpoch } from "../kinds/siteRole";
import { EXTERNAL_SERVER_STATE_SCHEMA } from "./externalServer";
import {
  countSchema,
  objectSchema,
  booleanSchema,
  gtidSetSchema,
  listSchema,
  literal,
  enumSchema,
  maybe,
  parseWireMessageJson,
  stringSchema,
  variant,
  type InferMessage,
  uuidSchema,
} from "./schema";
import { ROOT_BLOCKER_SCHEMA } from "./sessions";

/** The other cluster has taken, or is about to take, the writer role by forced promotion. */
export const DEMOTION_NOTICE_SCHEMA = objectSchema({ epoch: countSchema, writer: uuidSchema });
export type DemotionNotice = InferMessage<typeof DEMOTION_NOTICE_SCHEMA>;

const DEPOSED_LINE = "# deposed ";

/**
 * The notice goes into my.cnf, the only file that every pod receives fresh before it starts. A cluster that
 * comes back therefore sees it before the controller can reach its agents.
 */
export const formatDemotionLine = ({ epoch, writer }: DemotionNotice): string =>
  `${DEPOSED_LINE}${JSON.stringify({ epoch, writer })}\n`;

export function parseDemotionLine(myCnf: string): DemotionNotice | undefined {
  const line = myCnf.split("\n").find((each) => each.startsWith(DEPOSED_LINE));
  const parsed =
    line === undefined ? "" : parseWireMessageJson(DEMOTION_NOTICE_SCHEMA, line.slice(DEPOSED_LINE.length));
  return typeof parsed === "string" ? undefined : parsed;
}

const WRITER_EPOCH_LINE = "# minimum writer epoch ";

/** This is in my.cnf and not in the intent, because the intent on a volume is as old as the volume's data. */
export const formatWriterEpochLine = (epoch: number): string =>
  epoch === 0 ? "" : `${WRITER_EPOCH_LINE}${formatWriterEpoch(epoch)}\n`;

export function parseWriterEpochLine(myCnf: string): number {
  const line = myCnf.split("\n").find((each) => each.startsWith(WRITER_EPOCH_LINE));
  return parseWriterEpoch(line?.slice(WRITER_EPOCH_LINE.length));
}

/** The part of the intent that describes this cluster's replication source. */
export const SOURCE_CLUSTER_INTENT_SCHEMA = objectSchema({
  /** The source's cluster ID. Absent if not known yet. */
  clusterId: maybe(uuidSchema),
  /** The address of this cluster's link. Absent while there is none. */
  host: maybe(stringSchema),
  port: maybe(countSchema),
  /**
   * This cluster has no history yet and starts as a replica cluster. Otherwise it becomes one only by giving
   * up the writer role.
   */
  begins: maybe(booleanSchema),
  /** Set if this cluster has been demoted by a forced promotion. */
  deposed: maybe(DEMOTION_NOTICE_SCHEMA),
  delayMs: maybe(countSchema),
  /** The source is in another Kubernetes cluster, and the link connects to its primary. */
  isFar: maybe(booleanSchema),
  /** The link can read the source's archive. */
  hasArchive: maybe(booleanSchema),
  /** The link reads nothing but the archive, so the cluster lags by design. */
  isArchiveOnly: maybe(booleanSchema),
  /** For an external server: the databases to replicate. Defaults to all. */
  databases: maybe(listSchema(stringSchema)),
  /** For an external server: the tables whose rows are not replicated, as `database.table`. */
  excludedTables: maybe(listSchema(stringSchema)),
});
export type SourceClusterIntent = InferMessage<typeof SOURCE_CLUSTER_INTENT_SCHEMA>;

/**
 * How long a leader keeps requesting the writer role after each request. It exceeds the interval between
 * reconciles.
 */
export const PROMOTION_REQUEST_TTL_MS = 15_000;

/** Commits `statements`, or an empty transaction, in place of the transaction that the applier cannot execute. */
export const TRANSACTION_SKIP_REQUEST_SCHEMA = objectSchema({
  do: literal("skip"),
  /** Repeating a request with the same ID returns its progress. */
  id: stringSchema,
  gtid: gtidSetSchema,
  statements: listSchema(stringSchema),
  /** False once the operation is cancelled. */
  mayStart: booleanSchema,
});
export type TransactionSkipRequest = InferMessage<typeof TRANSACTION_SKIP_REQUEST_SCHEMA>;

const TRANSACTION_SKIP_REPORT_SCHEMA = objectSchema({
  /** `executed` means that the GTID was committed, but not by this request on this leader. */
  state: enumSchema("waiting", "running", "committed", "executed", "rejected", "failed"),
  /** What it waits for, why it was rejected or failed, or the error of the transaction that it replaced. */
  detail: maybe(stringSchema),
});
export type TransactionSkipReport = InferMessage<typeof TRANSACTION_SKIP_REPORT_SCHEMA>;

/** The serialised values of `WriterRoleRequest.do`. The schema below describes each action. */
export const WRITER_ACTION = {
  pauseWrites: "close",
  resumeWrites: "reopen",
  transferWriterRole: "give",
  awaitGtids: "await",
  forcePromotion: "take",
  markExecuted: "note",
  rejoin: "return",
  queryExternal: "ask",
  cutOver: "cutOver",
  requestWriterRole: "want",
  awaitRemote: "far",
} as const;

export const WRITER_ROLE_REQUEST_SCHEMA = variant("do", [
  /** Pauses writes for `forMs` and returns the committed transactions. */
  objectSchema({ do: literal(WRITER_ACTION.pauseWrites), forMs: countSchema }),
  /**
   * Resumes writes immediately. With `confirmedEpoch` it opens an unconfirmed leader, provided that its last
   * site row still has that epoch.
   */
  objectSchema({ do: literal(WRITER_ACTION.resumeWrites), confirmedEpoch: maybe(countSchema) }),
  /**
   * Records the other cluster as the writer. This cluster accepts no writes until it is named the writer
   * again. `own` holds the internal transactions that the other cluster's agents wrote while it was a
   * replica.
   */
  objectSchema({ do: literal(WRITER_ACTION.transferWriterRole), to: uuidSchema, own: maybe(gtidSetSchema) }),
  /** Waits until `gtids` are executed, and reports whether that made this cluster the writer. */
  objectSchema({ do: literal(WRITER_ACTION.awaitGtids), gtids: gtidSetSchema, forMs: countSchema }),
  /**
   * Applies what has been received, then becomes the writer in this epoch without the other cluster's
   * consent.
   */
  objectSchema({ do: literal(WRITER_ACTION.forcePromotion), epoch: countSchema }),
  /** Marks `gtids` as executed with empty transactions, as many as fit into `forMs`. */
  objectSchema({ do: literal(WRITER_ACTION.markExecuted), gtids: gtidSetSchema, forMs: countSchema }),
  /**
   * Sends the new writer's GTID sets to a forcibly demoted cluster, which discards its extra transactions and
   * replicates.
   */
  objectSchema({
    do: literal(WRITER_ACTION.rejoin),
    gtids: gtidSetSchema,
    purged: gtidSetSchema,
    base: gtidSetSchema,
  }),
  /** Queries the external source's state. With `check`, it also runs the migration checks. */
  objectSchema({ do: literal(WRITER_ACTION.queryExternal), check: booleanSchema }),
  /**
   * For `forMs`, becomes the writer as soon as the external source is read-only and fully replicated. 0
   * cancels.
   */
  objectSchema({
    do: literal(WRITER_ACTION.cutOver),
    forMs: countSchema,
    acceptSourceWrites: maybe(booleanSchema),
  }),
  /** For `forMs`, requests the writer role from a remote cluster. 0 cancels. */
  objectSchema({ do: literal(WRITER_ACTION.requestWriterRole), forMs: countSchema }),
  /** Returns the remote cluster's equivalent of the response to `awaitGtids`. */
  objectSchema({ do: literal(WRITER_ACTION.awaitRemote), gtids: gtidSetSchema, forMs: countSchema }),
]);
export type WriterRoleRequest = InferMessage<typeof WRITER_ROLE_REQUEST_SCHEMA> | TransactionSkipRequest;

export const getSiteRequestPath = (request: WriterRoleRequest): string =>
  request.do === "skip" ? "/v1/skip" : "/v1/site";

/** The serialised values of `SiteReplicationStatus.phase`. */
export const SITE_PHASE = {
  writer: "writes",
  /** Writes are paused for a switchover. */
  paused: "closed",
  /** The cluster is recording the other cluster as the writer. */
  transferring: "gives",
  replica: "follows",
  /** The cluster was forcibly demoted and has not yet replicated the row that records this. */
  rejoining: "returns",
  /** The cluster's data names it as the writer but may be outdated, so it is read-only. */
  unconfirmed: "unconfirmed",
} as const;

/** Checks whether an open primary rejects client writes, because of its site's role or `spec.readOnly`. */
export const isReadOnlyPrimary = (primary: {
  readonly site?: { readonly phase: string } | undefined;
  readonly refusesWrites?: boolean | undefined;
}): boolean =>
  primary.refusesWrites === true || (primary.site?.phase ?? SITE_PHASE.writer) !== SITE_PHASE.writer;

/** The leader's report on replication between the clusters. */
export const SITE_STATUS_SCHEMA = objectSchema({
  /** A value of `SITE_PHASE`, or one that a later release adds. */
  phase: stringSchema,
  /** The epoch of the last change of writer, or 0 if there was none. */
  epoch: countSchema,
  /** The writer's cluster ID. Absent if this cluster has never been paired. */
  writer: maybe(stringSchema),
  /** The ID of a third cluster to which `writer` has since passed the writer role. */
  successor: maybe(stringSchema),
  /** Whether the cluster is connected to its link and has applied everything received. */
  isCurrent: maybe(booleanSchema),
  /** The replication lag behind the writer. Absent if unknown. */
  lagMs: maybe(countSchema),
  /** The lag may be any amount higher, because this leader has not yet reached a position that it saw at the source. */
  isLagUnverified: maybe(booleanSchema),
  /** The number of transactions received but not yet applied. */
  backlog: maybe(countSchema),
  /** The MySQL version that wrote the last binary log received from a source cluster. */
  sourceVersion: maybe(stringSchema),
  /** Why replication has stopped. */
  problem: maybe(stringSchema),
  /** The problem is a transaction that the applier cannot execute. */
  hasApplierError: maybe(booleanSchema),
  /** That transaction's GTID, if known. */
  failedGtid: maybe(gtidSetSchema),
  /** The problem is that the source has purged binary logs that this cluster needs. */
  isSourcePurged: maybe(booleanSchema),
  /** The session whose lock replication is waiting for. */
  blocker: maybe(ROOT_BLOCKER_SCHEMA),
  /** The leader rejects clients, because their locks delayed a promotion. */
  rejectsClients: maybe(booleanSchema),
  /** Transactions that the source is known to have and this cluster lacks. */
  missingGtids: maybe(gtidSetSchema),
  /** How long this leader has observed nothing arriving through the link. */
  silentMs: maybe(countSchema),
  /**
   * The cluster has everything that the source committed by this time (RFC 3339). Absent if this leader does
   * not know.
   */
  hasUntil: maybe(stringSchema),
  /** The most recent forced promotion of either cluster, and the writer that it replaced. */
  taken: maybe(objectSchema({ epoch: countSchema, former: stringSchema })),
  /** Describes the transactions that the cluster discarded when it rejoined. */
  givenUp: maybe(stringSchema),
  /**
   * Present while replicating from the archive. The cluster has everything committed by `until` (RFC 3339),
   * if known.
   */
  archive: maybe(objectSchema({ until: maybe(stringSchema) })),
  /** On a writer: the remote cluster's phase, whether it `asks` for the writer role, or why that is unknown. */
  far: maybe(
    objectSchema({ phase: maybe(stringSchema), asks: maybe(booleanSchema), problem: maybe(stringSchema) }),
  ),
});
export type SiteReplicationStatus = InferMessage<typeof SITE_STATUS_SCHEMA>;

/**
 * Returns a notice if the other cluster's status shows a forced promotion over this cluster, in a newer
 * epoch. Pure.
 */
export function detectForcedDemotion(
  { epoch, writer, taken }: SiteReplicationStatus,
  own: { readonly clusterIds: readonly string[]; readonly epoch: number },
): DemotionNotice | undefined {
  const wasTakenFromUs = taken?.epoch === epoch && own.clusterIds.includes(taken.former);
  return wasTakenFromUs && writer !== undefined && epoch > own.epoch ? { epoch, writer } : undefined;
}

export const WRITER_ROLE_RESPONSE_SCHEMA = objectSchema({
  status: SITE_STATUS_SCHEMA,
  /** All committed transactions. */
  gtids: gtidSetSchema,
  /** For `awaitGtids`, `forcePromotion` and `markExecuted`: the number of transactions still missing. */
  missing: countSchema,
  /** The UUIDs under which its own cluster commits. */
  clusterUuids: maybe(listSchema(stringSchema)),
  purged: maybe(gtidSetSchema),
  /** The transactions that the cluster had at its last forced promotion. */
  base: maybe(gtidSetSchema),
  /**
   * For `rejoin`: the sets that the writer must mark as executed, in order, before this cluster can
   * replicate.
   */
  toNote: maybe(listSchema(gtidSetSchema)),
  /** For `rejoin`: the cluster's extra transactions cannot be undone, so it must be cloned. */
  needsCopy: maybe(booleanSchema),
  /** For `queryExternal` and `cutOver`: the external server's state. `missing` is then relative to that server. */
  outside: maybe(EXTERNAL_SERVER_STATE_SCHEMA),
  skip: maybe(TRANSACTION_SKIP_REPORT_SCHEMA),
  /** For `awaitRemote`: the remote cluster is requesting the writer role. */
  asks: maybe(booleanSchema),
});
export type WriterRoleResponse = InferMessage<typeof WRITER_ROLE_RESPONSE_SCHEMA>;

/** The stored values of the column `how` in `porpoise.site`. */
export const WRITER_CHANGE = { switchover: "given", forcedPromotion: "taken", rejoin: "undone" } as const;

/**
 * A row of `porpoise.site`. The cluster that gives up the writer role writes it. A new replica cluster writes
 * epoch 0.
 */
export interface WriterHistoryRow {
  readonly epoch: number;
  readonly writer: string;
  /** The previous writer, or the cluster that started as a replica. */
  readonly former: string;
  /** Absent for a switchover. The new writer records a forced promotion, and the former writer its rejoin. */
  readonly how?: typeof WRITER_CHANGE.forcedPromotion | typeof WRITER_CHANGE.rejoin;
  /** For a forced promotion: the new writer's transactions. For a rejoin: those that only the former had. */
  readonly gtids?: string;
  /** For a rejoin: a description for users. */
  readonly note?: string;
}
