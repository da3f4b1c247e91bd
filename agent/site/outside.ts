/**
 * The cut-over from a server that Porpoise does not run. Only the link can ask that; nobody here closes it.
 */
import { OUTSIDE_STATE, type OutsideState } from "../../api/wire/outside";
import type { Server } from "../mysqld/server";
import { sleep } from "../sleep";
import { askLink } from "./askLink";

/** @throws Error when the link does not answer */
export const askOutside = (server: Server, { check = false } = {}): Promise<OutsideState> =>
  askLink(server, { about: "outside", check }, OUTSIDE_STATE);

/**
 * `read_only` lets administrators write on, and managed servers have nothing stricter: they must be still.
 */
const STILL_MS = 3_000;

/** Since when it has been closed and has committed nothing, monotonic ms. */
export interface Still {
  readonly gtids: string;
  readonly since: number;
}

/** Pure. */
export function stillAfter(
  before: Still | undefined,
  { open, gtids }: OutsideState,
  now: number,
): Still | undefined {
  if (open !== undefined) return undefined;
  return before?.gtids === gtids ? before : { gtids, since: now };
}

/** Whether it commits no more. Pure. */
export const isFinal = ({ isSealed }: OutsideState, still: Still | undefined, now: number): boolean =>
  still !== undefined && (isSealed || now - still.since >= STILL_MS);

/** Writers wait from the moment at which somebody closes it. */
const LOOK_MS = 200;

export interface CutOverPorts {
  /** How many of these are not executed here. */
  lacks(gtids: string): Promise<number>;
  /** Takes the writes, in its turn, if `isWanted` then. */
  take(isWanted: () => boolean): Promise<void>;
  failed(error: unknown): void;
}

/** Of one leadership. */
export class CutOver {
  private until = 0;
  private still: Still | undefined;
  private isWatching = false;

  constructor(
    private readonly server: Server,
    private readonly ports: CutOverPorts,
  ) {}

  /** From now on for so long; the controller says it again and again. */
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
