/** Measures the age of a member's data (docs/adr/0153). Pure. */
import { containsGtidSet, parseGtidSet, type GtidSet, type GtidText } from "../../../api/mysql/gtid";
import type { ClusterIntent } from "../../../api/wire/intent";
import { SITE_PHASE, type SiteReplicationStatus } from "../../../api/wire/site";
import { mayServeReads } from "../freshness";

/** A shorter silence of the primary is a failover or a lost request, however low `maxLag` is. */
const MIN_SILENCE_MS = 3_000;
/** Samples are at least this share of the lag apart, which bounds their number while an applier is stopped. */
const SAMPLE_SPACING = 0.01;

/** All times are monotonic milliseconds on this member. */
export interface Staleness {
  /** The primary's GTID sets that this member has not executed yet, oldest first. */
  readonly missing: readonly { readonly at: number; readonly gtids: GtidSet }[];
  /** When a primary last responded, or else when the measurement began. */
  readonly contactAt: number;
  /** Undefined before the first response, and false if the primary does not report its GTIDs. */
  readonly knowsPrimaryGtids?: boolean;
  /** How far the member is behind its own cluster's primary. */
  readonly lagMs?: number;
  /** The age of the data. Undefined while it is fresh. */
  readonly staleMs?: number;
  /** No primary has responded for `maxLag`, so the member has not learnt of withdrawn accounts either. */
  readonly isCutOff?: boolean;
}

export function recordPrimaryGtids(before: Staleness, at: number, executed: GtidText | undefined): Staleness {
  if (executed === undefined) return { ...before, missing: [], contactAt: at, knowsPrimaryGtids: false };
  const gtids = parseGtidSet(executed);
  // Transactions that a failover has discarded will never arrive.
  const missing = before.missing.filter((sample) => containsGtidSet(gtids, sample.gtids));
  const isTooClose = at - (missing.at(-1)?.at ?? -Infinity) < SAMPLE_SPACING * (at - (missing[0]?.at ?? at));
  if (!isTooClose) missing.push({ at, gtids });
  return { ...before, missing, contactAt: at, knowsPrimaryGtids: true };
}

export interface StalenessObservation {
  readonly at: number;
  readonly maxLagMs: number;
  readonly executedGtids: GtidText;
  /** The lag of member/lag.ts. It covers a backlog from before the first sample, but not a slow receiver. */
  readonly lagMs: number;
  /** How far the cluster's primary is behind its source. */
  readonly sourceLagMs: number;
  /** A delayed replica's data is old on purpose, so only the silence of the primary counts. */
  readonly isDelayed: boolean;
  /** In a multi-primary group, the leader may itself lack the transactions of other members. */
  readonly hasOtherWriters: boolean;
}

export function updateStaleness(before: Staleness, observation: StalenessObservation): Staleness {
  const { at, maxLagMs, executedGtids, lagMs, sourceLagMs, isDelayed, hasOtherWriters } = observation;
  const executed = parseGtidSet(before.missing.length === 0 ? "" : executedGtids);
  const missing = before.missing.filter(({ gtids }) => !containsGtidSet(executed, gtids));
  const hasEverything = before.knowsPrimaryGtids === true && missing.length === 0 && !hasOtherWriters;
  const behindMs = hasEverything ? 0 : Math.max(lagMs, at - (missing[0]?.at ?? at));
  const silentMs = at - before.contactAt > MIN_SILENCE_MS ? at - before.contactAt : 0;
  const ownMs = Math.round(Math.max(isDelayed ? 0 : behindMs, silentMs));
  const ageMs = ownMs + (isDelayed ? 0 : sourceLagMs);
  const wasStale = before.staleMs !== undefined;
  const isFresh = mayServeReads(ageMs, maxLagMs, { wasStale }) && !(wasStale && silentMs > 0);
  const isCutOff = !mayServeReads(silentMs, maxLagMs);
  return { ...before, missing, lagMs: ownMs, staleMs: isFresh ? undefined : ageMs, isCutOff };
}

export const lagsOnPurpose = (source: ClusterIntent["site"]): boolean =>
  (source?.delayMs ?? 0) > 0 || source?.isArchiveOnly === true;

/**
 * Returns how far a primary is behind its source. That is 0 for a cluster that accepts writes or lags on purpose.
 * While the lag cannot be measured, it is `sinceCurrentMs`, the time since the cluster was known to be current.
 */
export function readSourceLagMs(
  site: Pick<SiteReplicationStatus, "phase" | "lagMs" | "isLagUnverified"> | undefined,
  source: ClusterIntent["site"],
  sinceCurrentMs: number,
): number {
  const isReplicaCluster = site?.phase === SITE_PHASE.replica || site?.phase === SITE_PHASE.rejoining;
  if (!isReplicaCluster || lagsOnPurpose(source)) return 0;
  return site.isLagUnverified === true ? sinceCurrentMs : (site.lagMs ?? sinceCurrentMs);
}
