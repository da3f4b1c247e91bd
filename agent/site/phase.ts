/**
 * The phases of the leader of a source or replica cluster. Each new leader derives its phase from the rows
 * (writer.ts), so a leader failure at any point needs no repair.
 */
import type { Deposed } from "../../api/wire/site";
import { deposedBy, lastOf, mayWrite, type SiteRow } from "./writer";

export type Phase =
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
  readonly deposed?: Deposed | undefined;
  readonly minimumWriterEpoch?: number;
}

/** Returns the phase of a newly elected leader. */
export function phaseOf(rows: readonly SiteRow[], ids: readonly string[], limits: RoleLimits = {}): Phase {
  const { deposed, minimumWriterEpoch = 0 } = limits;
  if (deposedBy(rows, ids, deposed)) return { is: "returns" };
  if (!mayWrite(rows, ids)) return { is: "follows" };
  return (lastOf(rows, ids)?.epoch ?? 0) < minimumWriterEpoch ? { is: "unconfirmed" } : { is: "writes" };
}

export const isReplica = ({ is }: Phase): boolean => is === "follows" || is === "returns";

export type Order = "close" | "reopen" | "give";

/** Returns the reason why the command is not allowed in this phase, if there is one. */
export function whyNot({ is }: Phase, order: Order): string | undefined {
  const fits = is === "closed" || (order === "close" && is === "writes");
  if (fits) return undefined;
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
export const isOver = (phase: Phase, now: number): boolean => phase.is === "closed" && now >= phase.until;

/**
 * Returns the phase after reading the rows. Only the rows turn a replica cluster into the writer, or complete
 * the `gives` phase, whose row may still commit if it is not visible yet. Rows that name another writer end
 * every phase.
 */
export function onRows(
  phase: Phase,
  rows: readonly SiteRow[],
  ids: readonly string[],
  limits?: RoleLimits,
): Phase {
  const byRows = phaseOf(rows, ids, limits);
  return isReplica(byRows) || isReplica(phase) ? byRows : phase;
}
