/**
 * Two clusters with the same data, of which one takes writes (docs/design/protocol.md, Standby clusters).
 * POST /v1/site: what the controller asks of the leader of either while the writer changes.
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

/** The other cluster takes the writes by force, or is about to: this one has not given them. */
export const DEPOSED = fields({ epoch: count, writer: uuid });
export type Deposed = MessageOf<typeof DEPOSED>;

const DEPOSED_LINE = "# deposed ";

/**
 * For my.cnf, the one file that every pod gets anew before it starts: a site that comes back knows it before
 * the controller can reach it.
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

/** Of the intent: whom this cluster follows. */
export const FOLLOWED_SITE = fields({
  /** Its cluster id; absent = not known yet. */
  clusterId: maybe(uuid),
  /** Where the own link listens; absent = there is none now. */
  host: maybe(text),
  port: maybe(count),
  /**
   * This cluster has no history of its own yet, and begins as a follower. Absent: it becomes one only when it
   * gives the writes away.
   */
  begins: maybe(flag),
  deposed: maybe(DEPOSED),
  /** How long after the other it executes a transaction; absent = at once. */
  delayMs: maybe(count),
  /** It is in another Kubernetes, and the link reaches its primary. */
  isFar: maybe(flag),
  /** The link may read its archive. */
  hasArchive: maybe(flag),
  /** Of a server outside: those that are followed; absent = all. */
  databases: maybe(listOf(text)),
});
export type FollowedSite = MessageOf<typeof FOLLOWED_SITE>;

/** A leader goes on wanting the writes for so long after each word: longer than between two runs. */
export const WANTED_MS = 15_000;

export const SITE_REQUEST = variant("do", [
  /** Takes no more writes for so long, and then again. Answers what it has committed. */
  fields({ do: literal("close"), forMs: count }),
  /**
   * Takes writes again at once. With `confirmedEpoch` it opens an unconfirmed leader, provided that its last
   * site row still has that epoch.
   */
  fields({ do: literal("reopen"), confirmedEpoch: maybe(count) }),
  /**
   * Names the other as the writer. From then on this one opens only when it is named again. `own`: what the
   * other's agents have written for themselves while it followed.
   */
  fields({ do: literal("give"), to: uuid, own: maybe(gtids) }),
  /** Waits until it has executed these, and whether that has made it the writer. */
  fields({ do: literal("await"), gtids, forMs: count }),
  /** Executes what has come, and names itself the writer in this epoch, without the other's word. */
  fields({ do: literal("take"), epoch: count }),
  /** Counts these as executed, by an empty transaction for each: as many as fit in so long. */
  fields({ do: literal("note"), gtids, forMs: count }),
  /** To one that was deposed: what the new writer has answered. It gives up the rest, and follows. */
  fields({ do: literal("return"), gtids, purged: gtids, base: gtids }),
  /** Of one that follows a server outside: asks that, with `check` also whether it is fit. */
  fields({ do: literal("ask"), check: flag }),
  /** For so long it takes the writes as soon as that server is closed, and all of it has come. 0 ends it. */
  fields({ do: literal("cutOver"), forMs: count }),
  /** For so long it asks a cluster in another Kubernetes for the writes. 0 ends it. */
  fields({ do: literal("want"), forMs: count }),
  /** What that cluster's leader would answer to `await`. */
  fields({ do: literal("far"), gtids, forMs: count }),
]);
export type SiteRequest = MessageOf<typeof SITE_REQUEST>;

/** What the leader says of it. */
export const SITE_STATUS = fields({
  /**
   * writes; closed: for a moment, while the writer changes; gives: it names the other; follows; returns: it
   * was deposed, and does not have the row yet that says so; unconfirmed: its data name it as the writer but
   * may be outdated, so it is read-only.
   */
  phase: text,
  /** Of the last change of the writer; 0 = there was none. */
  epoch: count,
  /** Cluster id of the writer; absent = this cluster has never been one of two. */
  writer: maybe(text),
  /** The ID of a third cluster to which `writer` has since passed the writer role. */
  successor: maybe(text),
  /** It has executed all that its link has brought, and is connected. */
  isCurrent: maybe(flag),
  /** How far it is behind the writer; absent = not known. */
  lagMs: maybe(count),
  /** Transactions that have come, and are not executed yet. */
  backlog: maybe(count),
  /** Why it does not follow, in a sentence. */
  problem: maybe(text),
  /** The problem is a transaction that the applier cannot execute. */
  hasApplierError: maybe(flag),
  /** Transactions that the source is known to have and this cluster lacks. */
  missingGtids: maybe(gtids),
  /** For how long nothing has come by the link, as far as this leader has looked. */
  silentMs: maybe(count),
  /** It has all that the other had committed by then (RFC 3339); absent = this leader has not seen it. */
  hasUntil: maybe(text),
  /** The last time that one of the two took the writes by force, and from whom. */
  taken: maybe(fields({ epoch: count, former: text })),
  /** What it has given up when it returned, in a sentence. */
  givenUp: maybe(text),
  /** It follows by the archive; `until`: it has what was committed by then (RFC 3339), as far as is known. */
  archive: maybe(fields({ until: maybe(text) })),
  /** Of a writer: the cluster in another Kubernetes, or why nothing is known of it. */
  far: maybe(fields({ phase: maybe(text), asks: maybe(flag), problem: maybe(text) })),
});
export type SiteStatus = MessageOf<typeof SITE_STATUS>;

/** The other has taken the writes of this cluster by force, after all that this one knows. Pure. */
export function depositionIn(
  { epoch, writer, taken }: SiteStatus,
  own: { readonly ids: readonly string[]; readonly epoch: number },
): Deposed | undefined {
  const isOfThis = taken?.epoch === epoch && own.ids.includes(taken.former);
  return isOfThis && writer !== undefined && epoch > own.epoch ? { epoch, writer } : undefined;
}

export const SITE_ANSWER = fields({
  status: SITE_STATUS,
  /** All that it has committed. */
  gtids,
  /** Of `await`, `take` and `note`: so many transactions are missing; 0 = none. */
  missing: count,
  /** The UUIDs under which its own cluster commits. Agents before 0.4.0 do not send them. */
  clusterUuids: maybe(listOf(text)),
  /** What its binary logs no longer have. */
  purged: maybe(gtids),
  /** What it had as a follower, when it last took the writes by force. */
  base: maybe(gtids),
  /** Of `return`: what the writer has to note before this one follows, in this order. */
  toNote: maybe(listOf(gtids)),
  /** Of `return`: what only it has cannot be undone. */
  needsCopy: maybe(flag),
  /** Of `ask` and `cutOver`; `missing` is what it lacks of that. */
  outside: maybe(OUTSIDE_STATE),
  /** Of `far`: that cluster asks for the writes. */
  asks: maybe(flag),
});
export type SiteAnswer = MessageOf<typeof SITE_ANSWER>;

/** Written by the cluster that gives the writes away; with epoch 0, by one that begins as a follower. */
export interface SiteRow {
  readonly epoch: number;
  readonly writer: string;
  /** Who took writes before, or has begun to follow. */
  readonly former: string;
  /**
   * Absent: given. `taken`: by force, written by the new writer. `undone`: by the former one, at its return.
   */
  readonly how?: "taken" | "undone";
  /** `taken`: what it had as a follower; `undone`: what only it had. */
  readonly gtids?: string;
  /** `undone`: for people. */
  readonly note?: string;
}
