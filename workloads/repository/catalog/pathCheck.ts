/**
 * An encrypted object records its path under its MAC. This detects an older backup, or another cluster's,
 * that was copied over a newer one.
 */

/** If the manifest has no `path`, its cluster ID and start time are compared with its location instead. */
export interface ManifestOrigin {
  readonly path?: string;
  readonly clusterId?: string;
  readonly begunAt?: string;
}

/**
 * Matches a generated backup path (api/wire/backups.ts): the cluster ID and the time at which the controller
 * chose the path.
 */
const BACKUP_PATH_PATTERN =
  /(?:^|\/)([0-9a-f-]{36})(?:-copy-\w+)?\/(?:base|dump)\/(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z-/;
/** A Job starts after its path is chosen, but node clocks may differ. */
const MAX_CLOCK_SKEW_MS = 3_600_000;

/** A restore may address the store with a longer or shorter prefix. */
const isSamePath = (one: string, other: string): boolean =>
  `/${one}`.endsWith(`/${other}`) || `/${other}`.endsWith(`/${one}`);

/** Describes why a manifest does not belong at this path, or returns undefined if it does. */
export function describeBackupPathMismatch(
  actualPath: string,
  { path, clusterId, begunAt }: ManifestOrigin,
): string | undefined {
  if (path !== undefined)
    return isSamePath(path, actualPath) ? undefined : `${actualPath} was stored at ${path}`;
  const [, cluster, ...time] = BACKUP_PATH_PATTERN.exec(actualPath) ?? [];
  if (cluster === undefined || clusterId === undefined || begunAt === undefined) return undefined;
  if (cluster !== clusterId) return `${actualPath} contains a backup of cluster ${clusterId}`;
  const [year = 0, month = 1, ...rest] = time.map(Number);
  const chosenMs = Date.UTC(year, month - 1, ...rest);
  return Date.parse(begunAt) < chosenMs - MAX_CLOCK_SKEW_MS
    ? `${actualPath} contains an older backup from ${begunAt}`
    : undefined;
}
