/**
 * Staggers an image update across clusters. One cluster goes first. After that, as many clusters update
 * concurrently as are already healthy on the new image. A cluster that does not become healthy halts the
 * update for all others. Each cluster decides independently from the same sorted list, so no two clusters
 * claim the same slot. Pure.
 */
import type { Taken } from "../../api/mysql/catalog";

export interface Peer {
  /** "namespace/name" */
  readonly key: string;
  readonly taken: Taken;
  /** The cluster is Ready, and every instance is up to date and runs the recorded image. */
  readonly isWell: boolean;
  /** The cluster is stopped, paused or being deleted, so it is skipped. */
  readonly isAway: boolean;
}

/** Longer than the rolling restart of most clusters. */
const PATIENCE_MS = 15 * 60_000;

/**
 * Returns what the cluster `key` is waiting for, or undefined if it may update now. `peers` lists all
 * clusters with the same image source, including this one.
 */
export function turnOf(
  key: string,
  image: string,
  { peers, now }: { readonly peers: readonly Peer[]; readonly now: number },
): string | undefined {
  const present = peers.filter(({ isAway }) => !isAway);
  const have = present.filter(({ taken }) => taken.image === image);
  const open = have.filter(({ isWell }) => !isWell);
  const late = open.find(({ taken }) => now - Date.parse(taken.at) >= PATIENCE_MS);
  if (late)
    return `cluster ${late.key} to become ready with ${image} (its update started at ${late.taken.at})`;
  const waiting = present.filter(({ taken }) => taken.image !== image).map((peer) => peer.key);
  const place = waiting.sort().indexOf(key);
  const atOnce = Math.max(1, have.length - open.length);
  if (open.length + Math.max(0, place) < atOnce) return undefined;
  const first = open[0]?.key ?? waiting[0] ?? "";
  return `cluster ${first} to be updated first`;
}
