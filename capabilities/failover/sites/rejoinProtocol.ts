/**
 * One round of rejoining a deposed cluster as a replica (agent/replicaCluster/failback.ts). Its leader receives the
 * writer's GTID set, and the writer marks the discarded transactions as executed so that it never replicates
 * them. Every request is idempotent, and a round may be interrupted at any point.
 */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { containsGtidSet, parseGtidSet } from "../../../api/mysql/gtid";
import { formatCount } from "../../../utils/formatCount";
import { READ_SITE_STATE, type SitePrimaryClient } from "../../core/lookups/siteClients";
import { MARK_GTIDS_TIMEOUT_MS } from "./siteSwitchover";
import { SITE_PHASE, WRITER_ACTION } from "../../../api/wire/site";

export interface RejoiningSite {
  readonly leader: SitePrimaryClient;
  /** The cluster's current and former IDs. */
  readonly ids: readonly string[];
  readonly epoch: number;
}

export interface WriterSite {
  readonly leader: SitePrimaryClient;
  /** The members that are not ready. */
  readonly unreadyMembers: readonly string[];
  /** The writer is in another Kubernetes cluster, whose own controller marks the discarded transactions. */
  readonly marksGtidsItself?: true;
}

export interface SiteRejoinProgress {
  readonly waitsFor?: string | undefined;
  /** The deposed cluster's extra transactions cannot be rolled back, so it has to clone the writer. */
  readonly needsClone?: true;
}

export async function advanceSiteRejoin(
  returning: RejoiningSite,
  writer: WriterSite,
): Promise<SiteRejoinProgress> {
  const { status, gtids, purged = "", base = "" } = await writer.leader.order(READ_SITE_STATE);
  const { epoch = -1, former = "" } = status.taken ?? {};
  // Until the takeover is complete, the writer may still receive transactions from the deposed cluster.
  if (status.phase !== SITE_PHASE.writer || epoch !== returning.epoch || !returning.ids.includes(former))
    return {
      waitsFor:
        "the promoted cluster to accept writes. If it never will, force the promotion of this cluster",
    };
  const { toNote = [], needsCopy: needsClone } = await returning.leader.order({
    do: WRITER_ACTION.rejoin,
    gtids,
    purged,
    base,
  });
  if (needsClone === true) return { needsClone };
  if (!writer.marksGtidsItself) return { waitsFor: await markDiscardedGtidsExecuted(toNote, writer) };
  const reason =
    "the promoted cluster to mark the discarded transactions as executed (its spec.replicaOf must refer to this cluster)";
  return containsGtidSet(parseGtidSet(gtids), parseGtidSet(toNote.join(","))) ? {} : { waitsFor: reason };
}

/** Witnesses and learners are excluded, because they can never have been the primary. */
export const listUnreadyInstances = (status: MySQLCluster["status"]): readonly string[] =>
  (status?.members ?? []).flatMap(({ name, ready, role }) =>
    ready === true || role === "witness" || role === "learner" ? [] : [name],
  );

/** Returns what the rejoin is waiting for, or undefined once all GTID sets are marked. */
export async function markDiscardedGtidsExecuted(
  toNote: readonly string[],
  writer: WriterSite,
): Promise<string | undefined> {
  // A former primary of the writer may have the real transaction at the end of its log, and would keep it.
  if (toNote.length > 0 && writer.unreadyMembers.length > 0)
    return `${writer.unreadyMembers.join(", ")} in the promoted cluster to become ready or be removed`;
  for (const set of toNote) {
    const { missing } = await writer.leader.order({
      do: WRITER_ACTION.markExecuted,
      gtids: set,
      forMs: MARK_GTIDS_TIMEOUT_MS,
    });
    if (missing > 0)
      return `the promoted cluster to mark ${formatCount(missing, "more discarded transaction")} as executed`;
  }
  return undefined;
}
