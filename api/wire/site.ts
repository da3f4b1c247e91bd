/**
 * Replication between two clusters, of which one is the writer (docs/design/protocol.md, Standby clusters).
 * The controller sends POST /v1/site to the leader of either cluster to move the writer role.
 */
import { formatWriterEpoch, parseWriterEpoch } from "../kinds/siteRole";
import { OUTSIDE_STATE } from "./outside";
import {
  count,
  fields,
  flag,
  gtids,
  listOf,
  literal,
  matching,
  maybe,
  messageInText,
  text,
  variant,
  type MessageOf,
} from "./schema";

const uuid = matching(/^[0-9a-f-]{36}$/i, "a UUID");

/** The other cluster has taken, or is about to take, the writer role by forced promotion. */
export const DEPOSED = fields({ epoch: count, writer: uuid });
export type Deposed = MessageOf<typeof DEPOSED>;

const DEPOSED_LINE = "# deposed ";

/**
 * The notice goes into my.cnf, the only file that every pod receives fresh before it starts. A cluster that
 * comes back therefore sees it before the controller can reach its agents.
 */
export const deposedLine = ({ epoch, writer }: Deposed): string =>
  `${DEPOSED_LINE}${JSON.stringify({ epoch, writer })}\n`;

export function deposedIn(myCnf: string): Deposed | undefined {
  const line = myCnf.split("\n").find((each) => each.startsWith(DEPOSED_LINE));
  const word = line === undefined ? "" : messageInText(DEPOSED, line.slice(DEPOSED_LINE.length));
  return typeof word === "string" ? undefined : word;
}

const WRITER_EPOCH_LINE = "# minimum writer epoch ";

/** This is in my.cnf and not in the intent, because the intent on a volume is as old as the volume's data. */
export const writerEpochLine = (epoch: number): string =>
  epoch === 0 ? "" : `${WRITER_EPOCH_LINE}${formatWriterEpoch(epoch)}\n`;

export function writerEpochIn(myCnf: string): number {
  const line = myCnf.split("\n").find((each) => each.startsWith(WRITER_EPOCH_LINE));
  return parseWriterEpoch(line?.slice(WRITER_EPOCH_LINE.length));
}

/** The part of the intent that describes this cluster's replication source. */
export const FOLLOWED_SITE = fields({
  /** The source's cluster ID. Absent if not known yet. */
  clusterId: maybe(uuid),
  /** The address of this cluster's link. Absent while there is none. */
  host: maybe(text),
  port: maybe(count),
  /**
   * This cluster has no history yet and starts as a replica cluster. Otherwise it becomes one only by giving
   * up the writer role.
   */
  begins: maybe(flag),
  deposed: maybe(DEPOSED),
  /** The replication delay, if any. */
  delayMs: maybe(count),
  /** The source is in another Kubernetes cluster, and the link connects to its primary. */
  isFar: maybe(flag),
  /** The link can read the source's archive. */
  hasArchive: maybe(flag),
  /** For an external server: the databases to replicate. Defaults to all. */
  databases: maybe(listOf(text)),
});
export type FollowedSite = MessageOf<typeof FOLLOWED_SITE>;

/**
 * How long a leader keeps requesting the writer role after each request. It exceeds the interval between
 * reconciles.
 */
export const WANTED_MS = 15_000;

export const SITE_REQUEST = variant("do", [
  /** Pauses writes for `forMs` and returns the committed transactions. */
  fields({ do: literal("close"), forMs: count }),
  /**
   * Resumes writes immediately. With `confirmedEpoch` it opens an unconfirmed leader, provided that its last
   * site row still has that epoch.
   */
  fields({ do: literal("reopen"), confirmedEpoch: maybe(count) }),
  /**
   * Records the other cluster as the writer. This cluster accepts no writes until it is named the writer
   * again. `own` holds the internal transactions that the other cluster's agents wrote while it was a
   * replica.
   */
  fields({ do: literal("give"), to: uuid, own: maybe(gtids) }),
  /** Waits until `gtids` are executed, and reports whether that made this cluster the writer. */
  fields({ do: literal("await"), gtids, forMs: count }),
  /**
   * Applies what has been received, then becomes the writer in this epoch without the other cluster's
   * consent.
   */
  fields({ do: literal("take"), epoch: count }),
  /** Marks `gtids` as executed with empty transactions, as many as fit into `forMs`. */
  fields({ do: literal("note"), gtids, forMs: count }),
  /**
   * Sends the new writer's GTID sets to a forcibly demoted cluster, which discards its extra transactions and
   * replicates.
   */
  fields({ do: literal("return"), gtids, purged: gtids, base: gtids }),
  /** Queries the external source's state. With `check`, it also runs the migration checks. */
  fields({ do: literal("ask"), check: flag }),
  /**
   * For `forMs`, becomes the writer as soon as the external source is read-only and fully replicated. 0
   * cancels.
   */
  fields({ do: literal("cutOver"), forMs: count }),
  /** For `forMs`, requests the writer role from a remote cluster. 0 cancels. */
  fields({ do: literal("want"), forMs: count }),
  /** Returns the remote cluster's equivalent of the response to `await`. */
  fields({ do: literal("far"), gtids, forMs: count }),
]);
export type SiteRequest = MessageOf<typeof SITE_REQUEST>;

/** The leader's report on replication between the clusters. */
export const SITE_STATUS = fields({
  /**
   * - `writes`: this cluster is the writer.
   * - `closed`: writes are paused for a switchover.
   * - `gives`: it is recording the other cluster as the writer.
   * - `follows`: it is a replica cluster.
   * - `returns`: it was forcibly demoted and has not yet replicated the row that records this.
   * - `unconfirmed`: its data names it as the writer but may be outdated, so it is read-only.
   */
  phase: text,
  /** The epoch of the last change of writer, or 0 if there was none. */
  epoch: count,
  /** The writer's cluster ID. Absent if this cluster has never been paired. */
  writer: maybe(text),
  /** The ID of a third cluster to which `writer` has since passed the writer role. */
  successor: maybe(text),
  /** Whether the cluster is connected to its link and has applied everything received. */
  isCurrent: maybe(flag),
  /** The replication lag behind the writer. Absent if unknown. */
  lagMs: maybe(count),
  /** The number of transactions received but not yet applied. */
  backlog: maybe(count),
  /** Why replication has stopped. */
  problem: maybe(text),
  /** The problem is a transaction that the applier cannot execute. */
  hasApplierError: maybe(flag),
  /** Transactions that the source is known to have and this cluster lacks. */
  missingGtids: maybe(gtids),
  /** How long this leader has observed nothing arriving through the link. */
  silentMs: maybe(count),
  /**
   * The cluster has everything that the source committed by this time (RFC 3339). Absent if this leader does
   * not know.
   */
  hasUntil: maybe(text),
  /** The most recent forced promotion of either cluster, and the writer that it replaced. */
  taken: maybe(fields({ epoch: count, former: text })),
  /** Describes the transactions that the cluster discarded when it rejoined. */
  givenUp: maybe(text),
  /**
   * Present while replicating from the archive. The cluster has everything committed by `until` (RFC 3339),
   * if known.
   */
  archive: maybe(fields({ until: maybe(text) })),
  /** On a writer: the state of the remote cluster, or why it is unknown. */
  far: maybe(fields({ phase: maybe(text), asks: maybe(flag), problem: maybe(text) })),
});
export type SiteStatus = MessageOf<typeof SITE_STATUS>;

/**
 * Returns a notice if the other cluster's status shows a forced promotion over this cluster, in a newer
 * epoch. Pure.
 */
export function depositionIn(
  { epoch, writer, taken }: SiteStatus,
  own: { readonly ids: readonly string[]; readonly epoch: number },
): Deposed | undefined {
  const isOfThis = taken?.epoch === epoch && own.ids.includes(taken.former);
  return isOfThis && writer !== undefined && epoch > own.epoch ? { epoch, writer } : undefined;
}

export const SITE_ANSWER = fields({
  status: SITE_STATUS,
  /** All committed transactions. */
  gtids,
  /** For `await`, `take` and `note`: the number of transactions still missing. */
  missing: count,
  /** The UUIDs under which its own cluster commits. Agents before 0.4.0 do not send them. */
  clusterUuids: maybe(listOf(text)),
  /** The transactions purged from the binary logs. */
  purged: maybe(gtids),
  /** The transactions that the cluster had at its last forced promotion. */
  base: maybe(gtids),
  /**
   * For `return`: the sets that the writer must mark as executed, in order, before this cluster can
   * replicate.
   */
  toNote: maybe(listOf(gtids)),
  /** For `return`: the cluster's extra transactions cannot be undone, so it must be cloned. */
  needsCopy: maybe(flag),
  /** For `ask` and `cutOver`: the external server's state. `missing` is then relative to that server. */
  outside: maybe(OUTSIDE_STATE),
  /** For `far`: the remote cluster is requesting the writer role. */
  asks: maybe(flag),
});
export type SiteAnswer = MessageOf<typeof SITE_ANSWER>;

/**
 * A row of `porpoise.site`. The cluster that gives up the writer role writes it. A new replica cluster writes
 * epoch 0.
 */
export interface SiteRow {
  readonly epoch: number;
  readonly writer: string;
  /** The previous writer, or the cluster that started as a replica. */
  readonly former: string;
  /**
   * Absent for a switchover. The new writer records `taken` after a forced promotion, and the former writer
   * records `undone` when it rejoins.
   */
  readonly how?: "taken" | "undone";
  /**
   * For `taken`: the transactions that the new writer had. For `undone`: those that only the former writer
   * had.
   */
  readonly gtids?: string;
  /** For `undone`: a description for users. */
  readonly note?: string;
}
