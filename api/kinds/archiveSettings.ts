/** Resolves `spec.backup.archive`. Pure. */
import { parseDurationMs } from "./duration";
import type { MySQLClusterSpec } from "./mysqlcluster";

export interface ArchiveSettings {
  /** The name of an entry in `spec.backup.stores`. Defaults to the first entry. */
  readonly store?: string;
  readonly intervalMs: number;
  readonly keepMs: number;
}

/** The schema's defaults. The API server does not apply them if the whole block is omitted. */
const DEFAULTS = { interval: "30s", keep: "7d" } as const;

/** Returns undefined if binary logs are not archived, because there is no store or archiving is disabled. */
export function resolveArchiveSettings({
  backup,
}: Pick<MySQLClusterSpec, "backup">): ArchiveSettings | undefined {
  const { enabled = true, store, interval, keep } = backup?.archive ?? {};
  if ((backup?.stores ?? []).length === 0 || !enabled) return undefined;
  return {
    ...(store !== undefined && { store }),
    intervalMs: parseDurationMs(interval ?? DEFAULTS.interval),
    keepMs: parseDurationMs(keep ?? DEFAULTS.keep),
  };
}
