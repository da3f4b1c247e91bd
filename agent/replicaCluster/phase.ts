/**
 * The phases of the leader of a source or replica cluster. Each new leader derives its phase from the rows
 * (writer.ts), so a leader failure at any point needs no repair.
 */
import type { DemotionNotice } from "../../api/wire/site";
import { findPendingSiteDemotion, findLatestSiteRow, isWriterCluster, type WriterHistoryRow } from "./writer";

export type SiteRolePhase =
  | { readonly is: "writes" }
  /**
   * Writes are paused while the other cluster catches up. Without another command, they resume at `until`.
   */
  | { readonly is: "closed"; readonly until: number }
  /**
   * The row that promotes the other cluster is being written. It may have committed, so there is no rollback.
   */
  | { readonly is: "gives" }
  | { readonly is: "follows" }
  /** The rows name this cluster but may be outdated. It is read-only until the controller confirms its role. */
  | { readonly is: "unconfirmed" }
  /**
   * The other cluster was promoted by force. This one rolls back its unreplicated transactions and then
   * replicates (failback.ts).
   */
  | { readonly is: "returns" };

/**
 * What the controller knows beyond the rows. It can keep a cluster read-only, but never makes one writable.
 */
interface RoleLimits {
  readonly deposed?: DemotionNotice | undefined;
  readonly minimumWriterEpoch?: number;
}

/** Returns the phase of a newly elected leader. */
export function deriveSitePhase(
  rows: readonly WriterHistoryRow[],
  ids: readonly string[],
  limits: RoleLimits = {},
): SiteRolePhase {
  const { deposed, minimumWriterEpoch = 0 } = limits;
  if (findPendingSiteDemotion(rows, ids, deposed)) return { is: "returns" };
  if (!isWriterCluster(rows, ids)) return { is: "follows" };
  return (findLatestSiteRow(rows, ids)?.epoch ?? 0) < minimumWriterEpoch
    ? { is: "unconfirmed" }
    : { is: "writes" };
}

export const isReplicaClusterPhase = ({ is }: SiteRolePhase): boolean => is === "follows" || is === "returns";

export type SiteSwitchoverCommand = "close" | "reopen" | "give";

/** Returns the reason why the command is not allowed in this phase, if there is one. */
export function findSiteCommandBlocker(
  { is }: SiteRolePhase,
  command: SiteSwitchoverCommand,
): string | undefined {
  const isAllowed = is === "closed" || (command === "close" && is === "writes");
  if (isAllowed) return undefined;
  return {
    writes: "the cluster is accepting writes and has not paused them for a switchover",
    gives: "the cluster is already switching over to the other cluster",
    follows: "the cluster is a read-only replica cluster",
    returns: "the other cluster was promoted by force",
    unconfirmed: "the cluster's role is not confirmed yet",
    closed: "",
  }[is];
}

/** True if the controller did not continue the switchover in time. */
export const hasWritePauseExpired = (phase: SiteRolePhase, now: number): boolean =>
  phase.is === "closed" && now >= phase.until;

/**
 * Returns the phase after reading the rows. Only the rows turn a replica cluster into the writer, or complete
 * the `gives` phase, whose row may still commit if it is not visible yet. Rows that name another writer end
 * every phase.
 */
export function advanceSitePhase(
  phase: SiteRolePhase,
  rows: readonly WriterHistoryRow[],
  ids: readonly string[],
  limits?: RoleLimits,
): SiteRolePhase {
  const byRows = deriveSitePhase(rows, ids, limits);
  return isReplicaClusterPhase(byRows) || isReplicaClusterPhase(phase) ? byRows : phase;
}
