/**
 * An encrypted object records its path under its MAC. This detects an older backup, or another cluster's,
 * that was copied over a newer one.
 */

/** If the manifest has no `path`, its cluster ID and start time are compared with its location instead. */
export interface Placed {
  readonly path?: string;
  readonly clusterId?: string;
  readonly begunAt?: string;
}

/**
 * Matches a generated backup path (api/wire/backups.ts): the cluster ID and the time at which the controller
 * chose the path.
 */
const OF_BACKUP = /(?:^|\/)([0-9a-f-]{36})\/(?:base|dump)\/(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z-/;
/** A Job starts after its path is chosen, but node clocks may differ. */
const CLOCKS_MS = 3_600_000;

/** A restore may address the store with a longer or shorter prefix. */
const isSame = (one: string, other: string): boolean =>
  `/${one}`.endsWith(`/${other}`) || `/${other}`.endsWith(`/${one}`);

/** Describes why a manifest does not belong at this path, or returns undefined if it does. */
export function foreignAt(at: string, { path, clusterId, begunAt }: Placed): string | undefined {
  if (path !== undefined) return isSame(path, at) ? undefined : `${at} was stored at ${path}`;
  const [, cluster, ...time] = OF_BACKUP.exec(at) ?? [];
  if (cluster === undefined || clusterId === undefined || begunAt === undefined) return undefined;
  if (cluster !== clusterId) return `${at} contains a backup of cluster ${clusterId}`;
  const [year = 0, month = 1, ...rest] = time.map(Number);
  const chosenMs = Date.UTC(year, month - 1, ...rest);
  return Date.parse(begunAt) < chosenMs - CLOCKS_MS
    ? `${at} contains an older backup from ${begunAt}`
    : undefined;
}
