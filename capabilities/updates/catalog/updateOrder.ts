/**
 * Staggers an image update across clusters. One cluster goes first. After that, as many clusters update
 * concurrently as are already healthy on the new image. A cluster that does not become healthy halts the
 * update for all others. Each cluster decides independently from the same sorted list, so no two clusters
 * claim the same slot. Pure.
 */
import type { AdoptedImage } from "../../../api/mysql/catalog";

export interface ImageUpdatePeer {
  /** "namespace/name" */
  readonly key: string;
  readonly adoptedImage: AdoptedImage;
  /** The cluster is Ready, and every instance is up to date and runs the recorded image. */
  readonly isHealthy: boolean;
  /** The cluster is stopped, paused or being deleted, so it is skipped. */
  readonly isSkipped: boolean;
}

/** Longer than the rolling restart of most clusters. */
const UPDATE_TIMEOUT_MS = 15 * 60_000;

/**
 * Returns what the cluster `key` is waiting for, or undefined if it may update now. `peers` lists all
 * clusters with the same image source, including this one.
 */
export function findImageUpdateBlocker(
  key: string,
  image: string,
  { peers, now }: { readonly peers: readonly ImageUpdatePeer[]; readonly now: number },
): string | undefined {
  const active = peers.filter(({ isSkipped }) => !isSkipped);
  const started = active.filter(({ adoptedImage }) => adoptedImage.image === image);
  const updating = started.filter(({ isHealthy }) => !isHealthy);
  const overdue = updating.find(({ adoptedImage }) => now - Date.parse(adoptedImage.at) >= UPDATE_TIMEOUT_MS);
  if (overdue)
    return `cluster ${overdue.key} to become ready with ${image} (its update started at ${overdue.adoptedImage.at})`;
  const waiting = active.filter(({ adoptedImage }) => adoptedImage.image !== image).map((peer) => peer.key);
  const position = waiting.sort().indexOf(key);
  const maxConcurrent = Math.max(1, started.length - updating.length);
  if (updating.length + Math.max(0, position) < maxConcurrent) return undefined;
  const first = updating[0]?.key ?? waiting[0] ?? "";
  return `cluster ${first} to be updated first`;
}
