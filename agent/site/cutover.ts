/**
 * The cutover from an external server during a migration. Only the replication link can query that server,
 * and the agent never makes it read-only.
 */
import { EXTERNAL_SERVER_STATE_SCHEMA, type ExternalServerState } from "../../api/wire/externalServer";
import type { MysqldServer } from "../mysqld/server";
import { sleep } from "../sleep";
import { queryReplicationLink } from "./linkClient";

/** @throws if the link does not respond. */
export const queryExternalSource = (
  server: MysqldServer,
  { check = false } = {},
): Promise<ExternalServerState> =>
  queryReplicationLink(server, { about: "outside", check }, EXTERNAL_SERVER_STATE_SCHEMA);

/**
 * `read_only` still lets administrators write, and managed services offer nothing stricter, so such a source
 * must also commit nothing for this long.
 */
const QUIET_PERIOD_MS = 3_000;

/** The source has been read-only with this GTID set since `since` (monotonic milliseconds). */
export interface SourceQuietPeriod {
  readonly gtids: string;
  readonly since: number;
}

export function trackSourceQuietPeriod(
  before: SourceQuietPeriod | undefined,
  { open, gtids }: ExternalServerState,
  now: number,
): SourceQuietPeriod | undefined {
  if (open !== undefined) return undefined;
  return before?.gtids === gtids ? before : { gtids, since: now };
}

export const hasSourceStoppedCommitting = (
  { isSealed }: ExternalServerState,
  quietPeriod: SourceQuietPeriod | undefined,
  now: number,
): boolean => quietPeriod !== undefined && (isSealed || now - quietPeriod.since >= QUIET_PERIOD_MS);

/** Kept short because downtime starts as soon as the source is made read-only. */
const POLL_INTERVAL_MS = 200;

export interface CutoverDependencies {
  /** Returns how many of these GTIDs have not been executed here. */
  countMissing(gtids: string): Promise<number>;
  /** Queues the promotion, which runs only if `isRequested` is still true by then. */
  promote(isRequested: () => boolean): Promise<void>;
  onError(error: unknown): void;
}

/** One instance lasts for one leadership term. */
export class MigrationCutover {
  private until = 0;
  private quietPeriod: SourceQuietPeriod | undefined;
  private isWatching = false;

  constructor(
    private readonly server: MysqldServer,
    private readonly ports: CutoverDependencies,
  ) {}

  /** Keeps the cutover request active for `forMs`. The controller renews it repeatedly. */
  requestFor(forMs: number): void {
    this.until = performance.now() + forMs;
    if (!this.isWatching) void this.watch();
  }

  private async watch(): Promise<void> {
    const isRequested = (): boolean => performance.now() < this.until;
    for (this.isWatching = true; isRequested(); await sleep(POLL_INTERVAL_MS)) {
      try {
        const state = await queryExternalSource(this.server);
        const now = performance.now();
        this.quietPeriod = trackSourceQuietPeriod(this.quietPeriod, state, now);
        if (
          hasSourceStoppedCommitting(state, this.quietPeriod, now) &&
          (await this.ports.countMissing(state.gtids)) === 0
        )
          await this.ports.promote(isRequested);
      } catch (error) {
        this.quietPeriod = undefined;
        this.ports.onError(error);
        await sleep(5 * POLL_INTERVAL_MS);
      }
    }
    [this.isWatching, this.quietPeriod] = [false, undefined];
  }
}
