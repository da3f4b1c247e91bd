/**
 * The cutover from an external server during a migration. Only the replication link can query that server,
 * and the agent never makes it read-only.
 */
import { OUTSIDE_STATE, type OutsideState } from "../../api/wire/outside";
import type { Server } from "../mysqld/server";
import { sleep } from "../sleep";
import { askLink } from "./askLink";

/** @throws if the link does not respond. */
export const askOutside = (server: Server, { check = false } = {}): Promise<OutsideState> =>
  askLink(server, { about: "outside", check }, OUTSIDE_STATE);

/**
 * `read_only` still lets administrators write, and managed services offer nothing stricter, so such a source
 * must also commit nothing for this long.
 */
const STILL_MS = 3_000;

/** The source has been read-only with this GTID set since `since` (monotonic milliseconds). */
export interface Still {
  readonly gtids: string;
  readonly since: number;
}

export function stillAfter(
  before: Still | undefined,
  { open, gtids }: OutsideState,
  now: number,
): Still | undefined {
  if (open !== undefined) return undefined;
  return before?.gtids === gtids ? before : { gtids, since: now };
}

export const isFinal = ({ isSealed }: OutsideState, still: Still | undefined, now: number): boolean =>
  still !== undefined && (isSealed || now - still.since >= STILL_MS);

/** Kept short because downtime starts as soon as the source is made read-only. */
const LOOK_MS = 200;

export interface CutOverPorts {
  /** Returns how many of these GTIDs have not been executed here. */
  lacks(gtids: string): Promise<number>;
  /** Queues the promotion, which runs only if `isRequested` is still true by then. */
  take(isWanted: () => boolean): Promise<void>;
  failed(error: unknown): void;
}

/** One instance lasts for one leadership term. */
export class CutOver {
  private until = 0;
  private still: Still | undefined;
  private isWatching = false;

  constructor(
    private readonly server: Server,
    private readonly ports: CutOverPorts,
  ) {}

  /** Keeps the cutover request active for `forMs`. The controller renews it repeatedly. */
  want(forMs: number): void {
    this.until = performance.now() + forMs;
    if (!this.isWatching) void this.watch();
  }

  private async watch(): Promise<void> {
    const isWanted = (): boolean => performance.now() < this.until;
    for (this.isWatching = true; isWanted(); await sleep(LOOK_MS)) {
      try {
        const state = await askOutside(this.server);
        const now = performance.now();
        this.still = stillAfter(this.still, state, now);
        if (isFinal(state, this.still, now) && (await this.ports.lacks(state.gtids)) === 0)
          await this.ports.take(isWanted);
      } catch (error) {
        this.still = undefined;
        this.ports.failed(error);
        await sleep(5 * LOOK_MS);
      }
    }
    [this.isWatching, this.still] = [false, undefined];
  }
}
