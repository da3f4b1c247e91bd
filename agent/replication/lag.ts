/** How far a replica is behind, from one look at mysqld to the next. Pure. */
import { containsGtid, type GtidSet } from "../../api/mysql/gtid";

/** So long after connecting at the latest a receiver has something of what it missed. */
const BACKLOG_SHOWS_MS = 2_000;
/**
 * A replica with no more lag than this has caught up: while clients write there is always something to apply.
 */
const CAUGHT_UP_MS = 1_000;
/** After so long, a lag up to this limit comes from the load, and will not go away while the load lasts. */
const STEADY = { afterMs: 60_000, lagMs: 10_000 } as const;

/** Something the member knew of and has not executed yet; `at` is by this member's clock alone. */
interface Sample {
  readonly at: number;
  readonly received: GtidSet;
}

export interface Lag {
  readonly ms: number;
  /** Once at least since mysqld was started. */
  readonly caughtUp: boolean;
  readonly samples: readonly Sample[];
  /** When the receiver was last seen connected, or this member as the primary. */
  readonly connectedAt?: number;
  /** Since when it is connected, and whether what it missed until then has been applied. */
  readonly connection?: { readonly since: number; readonly caughtUp: boolean };
}

export const UNKNOWN_LAG: Lag = { ms: 0, caughtUp: false, samples: [] };

export interface Look {
  readonly at: number;
  readonly connected: boolean;
  /** A primary misses nothing. */
  readonly writable: boolean;
  readonly received: GtidSet;
  readonly executed: GtidSet;
  /**
   * Seconds_Behind_Source: the age of what is applied now, in whole seconds, the last of which may be
   * rounding.
   */
  readonly behindSeconds: number;
  /** What the source said it held, and when. */
  readonly source?: { readonly at: number; readonly held: GtidSet };
}

/** How far the applier is behind, plus how long the receiver has been disconnected. */
export function afterLook(before: Lag, look: Look): Lag {
  const { at, connected } = look;
  const connectedAt = connected || look.writable ? at : before.connectedAt;
  const awayMs = connectedAt === undefined ? 0 : Math.round(at - connectedAt);
  const samples = sampled(before.samples, look);
  const { since, caughtUp } = before.connection ?? { since: at, caughtUp: false };
  // Later the age would reflect clocks that jump, and old timestamps that someone replays.
  const ms = behindMs(samples, at, caughtUp ? 0 : look.behindSeconds) + awayMs;
  const isDone = caughtUp || hasAll(look) || hasCaughtUp(at - since, ms);
  return {
    ms,
    caughtUp: before.caughtUp || look.writable || (connected && isDone),
    samples,
    connectedAt,
    connection: connected ? { since, caughtUp: isDone } : undefined,
  };
}

/** By the word of its source, which may be a moment old. */
const hasAll = ({ at, executed, source }: Look): boolean =>
  source !== undefined && at - source.at < CAUGHT_UP_MS && containsGtid(executed, source.held);

const hasCaughtUp = (connectedMs: number, ms: number): boolean =>
  (connectedMs >= BACKLOG_SHOWS_MS && ms < CAUGHT_UP_MS) ||
  (connectedMs >= STEADY.afterMs && ms < STEADY.lagMs);

/**
 * Keeps the oldest sample that is not executed yet and those after it. Unchanged sets are not sampled again.
 */
function sampled(samples: readonly Sample[], { at, received, executed }: Look): readonly Sample[] {
  const last = samples.at(-1);
  const news = last === undefined || !containsGtid(last.received, received) ? [{ at, received }] : [];
  return [...samples, ...news].filter((sample) => !containsGtid(executed, sample.received));
}

/**
 * After a restart this member sees its backlog only for a moment; applying it may take many seconds, for
 * which writers would wait after a switchover.
 */
function behindMs([oldest]: readonly Sample[], now: number, behindSeconds: number): number {
  return oldest === undefined ? 0 : Math.max(Math.round(now - oldest.at), (behindSeconds - 1) * 1_000);
}
