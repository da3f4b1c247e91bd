/**
 * The phases of the leader of a source or replica cluster. Each new leader derives its phase from the rows
 * (writer.ts), so a leader failure at any point needs no repair.
 */
import { SITE_PHASE, WRITER_ACTION, type DemotionNotice } from "../../api/wire/site";
import { findPendingSiteDemotion, isWriterCluster, type WriterHistoryRow } from "./writer";
import { findLatestSiteRow } from "../mysqld/siteRows";

export type SiteRolePhase =
  | { readonly kind: typeof SITE_PHASE.writer }
  /**
   * Writes are paused while the other cluster catches up. Without another command, they resume at
   * `resumesAt`.
   */
  | { readonly kind: typeof SITE_PHASE.paused; readonly resumesAt: number }
  /**
   * The row that promotes the other cluster is being written. It may have committed, so there is no rollback.
   */
  | { readonly kind: typeof SITE_PHASE.transferring }
  | { readonly kind: typeof SITE_PHASE.replica }
  /**
   * The rows name this cluster but may be outdated. It is read-only until the controller confirms its role.
   */
  | { readonly kind: typeof SITE_PHASE.unconfirmed }
  /**
   * The other cluster was promoted by force. This one rolls back its unreplicated transactions and then
   * replicates (failback.ts).
   */
  | { readonly kind: typeof SITE_PHASE.rejoining };

/**
 * What the controller knows beyond the rows. It can keep a cluster read-only, but never makes one writable.
 */
interface RoleLimits {
  readonly demotionNotice?: DemotionNotice | undefined;
  readonly minimumWriterEpoch?: number;
}

/** Returns the phase of a newly elected leader. */
export function deriveSitePhase(
  rows: readonly WriterHistoryRow[],
  ids: readonly string[],
  limits: RoleLimits = {},
): SiteRolePhase {
  const { demotionNotice, minimumWriterEpoch = 0 } = limits;
  if (findPendingSiteDemotion(rows, ids, demotionNotice)) return { kind: SITE_PHASE.rejoining };
  if (!isWriterCluster(rows, ids)) return { kind: SITE_PHASE.replica };
  return (findLatestSiteRow(rows, ids)?.epoch ?? 0) < minimumWriterEpoch
    ? { kind: SITE_PHASE.unconfirmed }
    : { kind: SITE_PHASE.writer };
}

export const isReplicaClusterPhase = ({ kind }: SiteRolePhase): boolean =>
  kind === SITE_PHASE.replica || kind === SITE_PHASE.rejoining;

export const isWritingOrPaused = ({ kind }: SiteRolePhase): boolean =>
  kind === SITE_PHASE.writer || kind === SITE_PHASE.paused;

export type SiteSwitchoverCommand =
  | typeof WRITER_ACTION.pauseWrites
  | typeof WRITER_ACTION.resumeWrites
  | typeof WRITER_ACTION.transferWriterRole;

/** Returns the reason why the command is not allowed in this phase, if there is one. */
export function findSiteCommandBlocker(
  { kind }: SiteRolePhase,
  command: SiteSwitchoverCommand,
): string | undefined {
  const isAllowed =
    kind === SITE_PHASE.paused || (command === WRITER_ACTION.pauseWrites && kind === SITE_PHASE.writer);
  if (isAllowed) return undefined;
  return {
    [SITE_PHASE.writer]: "the cluster is the writer and has not paused writes for a switchover",
    [SITE_PHASE.transferring]: "the cluster is already switching over to the other cluster",
    [SITE_PHASE.replica]: "the cluster is a read-only replica cluster",
    [SITE_PHASE.rejoining]: "the other cluster was promoted by force",
    [SITE_PHASE.unconfirmed]: "the cluster's role is not confirmed yet",
    [SITE_PHASE.paused]: "",
  }[kind];
}

/** True if the controller did not continue the switchover in time. */
export const hasWritePauseExpired = (phase: SiteRolePhase, now: number): boolean =>
  phase.kind === SITE_PHASE.paused && now >= phase.resumesAt;

/**
 * Returns the phase after reading the rows. Only the rows turn a replica cluster into the writer, or complete
 * the `transferring` phase, whose row may still commit if it is not visible yet. Rows that name another
 * writer end every phase.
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
