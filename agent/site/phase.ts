/**
 * What the leader of one of two clusters does with its clients' writes. Pure. It is decided anew by the rows
 * (writer.ts) whenever a leader opens, so that the end of a leader, at whatever moment, needs no repair.
 */
import type { Deposed } from "../../api/wire/site";
import { deposedBy, lastOf, mayWrite, type SiteRow } from "./writer";

export type Phase =
  | { readonly is: "writes" }
  /** To clients, until the other has everything. Without another word it opens again at `until`. */
  | { readonly is: "closed"; readonly until: number }
  /** The row that names the other is being written: it may be there, so there is no way back. */
  | { readonly is: "gives" }
  | { readonly is: "follows" }
  /** The rows name this cluster but may be outdated. It is read-only until the controller confirms its role. */
  | { readonly is: "unconfirmed" }
  /** The other has taken the writes by force: it gives up what only it has, and follows then (return.ts). */
  | { readonly is: "returns" };

/** What the controller knows beyond the rows. It can keep a cluster read-only, but never opens one. */
interface RoleLimits {
  readonly deposed?: Deposed | undefined;
  readonly minimumWriterEpoch?: number;
}

/** Of a leader that has just opened. */
export function phaseOf(rows: readonly SiteRow[], ids: readonly string[], limits: RoleLimits = {}): Phase {
  const { deposed, minimumWriterEpoch = 0 } = limits;
  if (deposedBy(rows, ids, deposed)) return { is: "returns" };
  if (!mayWrite(rows, ids)) return { is: "follows" };
  return (lastOf(rows, ids)?.epoch ?? 0) < minimumWriterEpoch ? { is: "unconfirmed" } : { is: "writes" };
}

export const isReplica = ({ is }: Phase): boolean => is === "follows" || is === "returns";

export type Order = "close" | "reopen" | "give";

/** @returns why it does not obey, as the end of a sentence */
export function whyNot({ is }: Phase, order: Order): string | undefined {
  const fits = is === "closed" || (order === "close" && is === "writes");
  if (fits) return undefined;
  return {
    writes: "it takes writes, and was not closed before",
    gives: "it is giving the writes away",
    follows: "it takes none",
    returns: "the other has taken them by force",
    unconfirmed: "its role is not confirmed yet",
    closed: "",
  }[is];
}

/** Nobody has gone on with it in time. */
export const isOver = (phase: Phase, now: number): boolean => phase.is === "closed" && now >= phase.until;

/**
 * After a look at the rows. They alone make a follower the writer, and a leader that gives a follower: one
 * whose row is not there yet may still see it come. Rows that name another cluster end every phase.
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
