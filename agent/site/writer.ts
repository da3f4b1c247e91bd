/**
 * Who may take writes, of two clusters with the same data: the one that the last row of `porpoise.site`
 * names. The row is data: whoever has executed it has executed all that was committed before it. Pure.
 *
 * A cluster that no row names has data of its own, whatever they say of others: it may have been restored
 * from a backup of one of them.
 */

import type { Deposed, SiteRow } from "../../api/wire/site";

export type { SiteRow } from "../../api/wire/site";

const concerning = (rows: readonly SiteRow[], ids: readonly string[]): readonly SiteRow[] =>
  rows.filter(({ writer, former }) => ids.includes(writer) || ids.includes(former));

/** The last that concerns this cluster. `ids`: its own, and those it had before a recovery. */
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

/** The row by which `from` gives the writes to `to`. Epochs only grow, whoever wrote the last one. */
export const rowThatGives = (rows: readonly SiteRow[], from: string, to: string): SiteRow => ({
  epoch: highestEpoch(rows) + 1,
  writer: to,
  former: from,
});

/** The last of that kind. */
export const lastBy = (how: SiteRow["how"], rows: readonly SiteRow[], ids: readonly string[]) =>
  lastOf(
    rows.filter((row) => row.how === how),
    ids,
  );

/**
 * From which forced promotion this cluster has not returned yet; undefined = none. It may have what the other
 * lacks until it has executed the other's row: no row of its own ends that, but one of a later epoch.
 * `told`: by the controller.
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

/** The row by which a cluster takes the writes in this epoch, or why there is none, as a sentence. */
export function rowThatTakes(
  rows: readonly SiteRow[],
  ids: readonly string[],
  { epoch, told }: { readonly epoch: number; readonly told?: Deposed | undefined },
): SiteRow | string {
  const [own = ""] = ids;
  const last = lastOf(rows, ids);
  const named = deposedBy(rows, ids, told) ?? last;
  if (named === undefined) return "it has never followed another cluster";
  const isOwn = ids.includes(named.writer);
  if (named.epoch > epoch || (named.epoch === epoch && !isOwn))
    return `the writer has changed meanwhile, in epoch ${named.epoch}`;
  return { epoch, writer: own, former: isOwn ? (last?.former ?? "") : named.writer, how: "taken" };
}

/** Also of rows about other clusters. */
export const highestEpoch = (rows: readonly SiteRow[]): number =>
  Math.max(0, ...rows.map(({ epoch }) => epoch));
