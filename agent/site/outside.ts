/**
 * The cut-over from a server that Porpoise does not run. Only the link can ask that; nobody here closes it.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { ASK_OUTSIDE, OUTSIDE_ID, OUTSIDE_STATE, type OutsideState } from "../../api/wire/outside";
import { messageInText } from "../../api/wire/schema";
import { connect } from "../mysqld/connect";
import type { Server } from "../mysqld/server";
import { replicationAccount } from "../mysqld/sql";
import { sleep } from "../sleep";
import { withTimeout } from "../timeout";

const ANSWER_MS = 12_000;

/** @throws Error when the link does not answer */
export async function askOutside(
  { followedSite, options }: Server,
  { check = false } = {},
): Promise<OutsideState> {
  const { clusterId, host, port } = followedSite ?? {};
  if (clusterId !== OUTSIDE_ID || host === undefined) throw new Error("it has no link to a server outside");
  const { username: user, password } = replicationAccount(await options.secrets());
  const [ca, cert, key] = await Promise.all(
    ["ca.crt", "tls.crt", "tls.key"].map((name) => readFile(join(options.paths.agentTls ?? "", name))),
  );
  const connection = await connect({ host, port, user, password, ssl: { ca, cert, key } });
  try {
    const asked = connection.query(check ? ASK_OUTSIDE.checked : ASK_OUTSIDE.state);
    const [rows] = await withTimeout(
      asked,
      ANSWER_MS,
      () => new Error(`the link does not answer in ${ANSWER_MS} ms`),
    );
    const state = messageInText(OUTSIDE_STATE, String((rows as { answer: string }[])[0]?.answer));
    if (typeof state === "string") throw new Error(`the link's answer: ${state}`);
    void connection.end().catch(() => undefined);
    return state;
  } catch (error) {
    connection.destroy();
    throw error;
  }
}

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
