/** Estimates a replica's lag from successive observations of mysqld. */
import { containsGtidSet, type GtidSet } from "../../api/mysql/gtid";

/** Within this time of connecting, a receiver has fetched at least part of its backlog. */
const BACKLOG_VISIBLE_AFTER_MS = 2_000;
/** This is not zero, because while clients write there is always something to apply. */
const CAUGHT_UP_MS = 1_000;
/**
 * Lag below `lagMs` that remains after `afterMs` is caused by the load, and lasts as long as the load does.
 */
const STEADY_STATE = { afterMs: 60_000, lagMs: 10_000 } as const;

/** A received set that is not fully executed yet. `sampledAt` uses only this member's clock. */
interface ReceivedGtidsSample {
  readonly sampledAt: number;
  readonly received: GtidSet;
}

export interface ReplicationLagState {
  readonly lagMs: number;
  /** The replica has caught up at least once since mysqld started. */
  readonly caughtUp: boolean;
  readonly samples: readonly ReceivedGtidsSample[];
  /** When the receiver was last seen connected, or this member was last seen as the primary. */
  readonly connectedAt?: number;
  /** Since when the receiver has been connected, and whether its backlog has been applied. */
  readonly connection?: { readonly since: number; readonly caughtUp: boolean };
}

export const UNKNOWN_REPLICATION_LAG: ReplicationLagState = { lagMs: 0, caughtUp: false, samples: [] };

export interface ReplicationLagObservation {
  readonly at: number;
  readonly connected: boolean;
  /** A writable member is the primary, so it has no lag. */
  readonly writable: boolean;
  readonly received: GtidSet;
  readonly executed: GtidSet;
  /** Seconds_Behind_Source: the age of the transaction being applied. It can be up to one second too high. */
  readonly behindSeconds: number;
  /** The GTIDs that the source last reported, and when. */
  readonly source?: { readonly at: number; readonly gtids: GtidSet };
}

/** How far the applier is behind, plus how long the receiver has been disconnected. */
export function updateReplicationLag(
  before: ReplicationLagState,
  observation: ReplicationLagObservation,
): ReplicationLagState {
  const { at, connected } = observation;
  const connectedAt = connected || observation.writable ? at : before.connectedAt;
  const disconnectedMs = connectedAt === undefined ? 0 : Math.round(at - connectedAt);
  const samples = updateSamples(before.samples, observation);
  const { since, caughtUp } = before.connection ?? { since: at, caughtUp: false };
  // Once the replica has caught up, Seconds_Behind_Source would only add clock jumps and replayed old
  // timestamps.
  const lagMs = computeApplierLagMs(samples, at, caughtUp ? 0 : observation.behindSeconds) + disconnectedMs;
  const isDone = caughtUp || hasAllSourceGtids(observation) || hasCaughtUp(at - since, lagMs);
  return {
    lagMs,
    caughtUp: before.caughtUp || observation.writable || (connected && isDone),
    samples,
    connectedAt,
    connection: connected ? { since, caughtUp: isDone } : undefined,
  };
}

/** The source's report may be slightly out of date. */
const hasAllSourceGtids = ({ at, executed, source }: ReplicationLagObservation): boolean =>
  source !== undefined && at - source.at < CAUGHT_UP_MS && containsGtidSet(executed, source.gtids);

const hasCaughtUp = (connectedMs: number, ms: number): boolean =>
  (connectedMs >= BACKLOG_VISIBLE_AFTER_MS && ms < CAUGHT_UP_MS) ||
  (connectedMs >= STEADY_STATE.afterMs && ms < STEADY_STATE.lagMs);

/**
 * Keeps the oldest sample that is not executed yet and those after it. Unchanged sets are not sampled again.
 */
function updateSamples(
  samples: readonly ReceivedGtidsSample[],
  { at: sampledAt, received, executed }: ReplicationLagObservation,
): readonly ReceivedGtidsSample[] {
  const last = samples.at(-1);
  const added =
    last === undefined || !containsGtidSet(last.received, received) ? [{ sampledAt, received }] : [];
  return [...samples, ...added].filter((sample) => !containsGtidSet(executed, sample.received));
}

/**
 * After a restart the samples are recent even if the backlog is old, so Seconds_Behind_Source is used too.
 * Applying that backlog may take many seconds, for which writers would wait after a switchover.
 */
function computeApplierLagMs(
  [oldest]: readonly ReceivedGtidsSample[],
  now: number,
  behindSeconds: number,
): number {
  return oldest === undefined ? 0 : Math.max(Math.round(now - oldest.sampledAt), (behindSeconds - 1) * 1_000);
}
