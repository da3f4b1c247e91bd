/**
 * Decides which of two replicating clusters may accept writes: the one that the latest row of `porpoise.site`
 * names. The row is replicated data, so a cluster that has applied it has also applied every earlier commit.
 *
 * A cluster that no row names is independent, whatever the rows record about others. It may have been
 * restored from a backup of one of them.
 */

import type { Deposed, SiteRow } from "../../api/wire/site";

export type { SiteRow } from "../../api/wire/site";

const concerning = (rows: readonly SiteRow[], ids: readonly string[]): readonly SiteRow[] =>
  rows.filter(({ writer, former }) => ids.includes(writer) || ids.includes(former));

/** Returns the latest row about this cluster. `ids` are its current ID and those from before any recovery. */
export function lastOf(rows: readonly SiteRow[], ids: readonly string[]): SiteRow | undefined {
  return concerning(rows, ids).reduce<SiteRow | undefined>(
    (last, row) => (last && last.epoch >= row.epoch ? last : row),
    undefined,
  );
}

export function mayWrite(rows: readonly SiteRow[], ids: readonly string[]): boolean {
  const last = lastOf(rows, ids);
  return last === undefined || ids.includes(last.writer);
}

/** Returns the third cluster that has replaced the writer which this cluster follows, if there is one. */
export function successorOf(rows: readonly SiteRow[], ids: readonly string[]): string | undefined {
  const own = lastOf(rows, ids);
  if (own === undefined || ids.includes(own.writer)) return undefined;
  const latest = lastOf(rows, [own.writer]);
  return latest && latest.epoch > own.epoch && latest.writer !== own.writer ? latest.writer : undefined;
}

/**
 * Builds the row that makes `to` the writer. Epochs always increase, whichever cluster wrote the last row.
 */
export const rowThatGives = (rows: readonly SiteRow[], from: string, to: string): SiteRow => ({
  epoch: highestEpoch(rows) + 1,
  writer: to,
  former: from,
});

export const lastBy = (how: SiteRow["how"], rows: readonly SiteRow[], ids: readonly string[]) =>
  lastOf(
    rows.filter((row) => row.how === how),
    ids,
  );

/**
 * Returns the forced promotion after which this cluster has not rejoined yet, if there is one. The cluster
 * may have unreplicated transactions until it applies the other cluster's row, and a row of its own ends that
 * state only if it has a later epoch. `reported` comes from the controller.
 */
export function deposedBy(
  rows: readonly SiteRow[],
  ids: readonly string[],
  told?: Deposed,
): Deposed | undefined {
  const undone = lastBy("undone", rows, ids);
  const word = newerOf(told, undone && ids.includes(undone.former) ? undone : undefined);
  if (word === undefined) return undefined;
  const ends = ({ epoch, how }: SiteRow): boolean =>
    epoch > word.epoch || (epoch === word.epoch && how === "taken");
  return concerning(rows, ids).some(ends) ? undefined : { epoch: word.epoch, writer: word.writer };
}

export const newerOf = (a: Deposed | undefined, b: Deposed | undefined): Deposed | undefined =>
  a === undefined || (b !== undefined && b.epoch > a.epoch) ? b : a;

/**
 * Returns the row that promotes this cluster in `epoch`, or a message that explains why it cannot be
 * promoted.
 */
export function rowThatTakes(
  rows: readonly SiteRow[],
  ids: readonly string[],
  { epoch, told }: { readonly epoch: number; readonly told?: Deposed | undefined },
): SiteRow | string {
  const [own = ""] = ids;
  const last = lastOf(rows, ids);
  const named = deposedBy(rows, ids, told) ?? last;
  if (named === undefined) return "the cluster has never replicated from another cluster";
  const isOwn = ids.includes(named.writer);
  if (named.epoch > epoch || (named.epoch === epoch && !isOwn))
    return `another promotion has taken place in the meantime (epoch ${named.epoch})`;
  return { epoch, writer: own, former: isOwn ? (last?.former ?? "") : named.writer, how: "taken" };
}

/** Includes rows about other clusters. */
export const highestEpoch = (rows: readonly SiteRow[]): number =>
  Math.max(0, ...rows.map(({ epoch }) => epoch));
