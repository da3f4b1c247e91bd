/** Keeps the cost of statements over the last hour, in five-minute buckets. */
import type { StatementExample, Statements } from "../../api/wire/statements";
import { askTotals, describe, exampleOf, type Explaining } from "./ask";
import { dearest, secondsOf, since, sum, type Totals } from "./count";

interface Part {
  /** The start of the bucket, in Unix milliseconds. */
  readonly from: number;
  readonly seconds: number;
  readonly costs: ReadonlyMap<string, Totals>;
}

const PART_MS = 300_000;
const AGAIN_MS = 5_000;
const PARTS = 12;
/** This limit and the next apply per sort key. */
const KEPT = 100;
const TOLD = 50;
/** Samples overlap, so that a statement that ran during the previous sample is not missed. */
const OVERLAP_S = 5;
/** Twice the default size of MySQL's digest table. */
const MOST = 20_000;

export interface StatementsPort {
  /** @throws the server's error */
  now(): Promise<Statements>;
  example(digest: string): Promise<StatementExample>;
}

export class StatementKeeper implements StatementsPort {
  private counted: Map<string, Totals> | undefined;
  private lookedAt = 0;
  private parts: readonly Part[] = [];
  private looking: Promise<void> | undefined;

  constructor(
    private readonly mysqld: Explaining,
    private readonly wall: () => number = Date.now,
  ) {}

  start(): void {
    // There is nothing to sample while mysqld is down.
    setInterval(() => void this.look().catch(() => undefined), PART_MS).unref();
    this.begin();
  }

  /**
   * Retries soon, because mysqld is down for a few seconds at startup and nothing before the first sample is
   * reported.
   */
  private begin(): void {
    void this.look().catch(() => void setTimeout(() => this.begin(), AGAIN_MS).unref());
  }

  async now(): Promise<Statements> {
    await this.look();
    const total = sum(this.parts.map(({ costs }) => costs));
    const from = this.parts[0]?.from ?? this.lookedAt;
    return {
      since: new Date(from).toISOString(),
      seconds: this.parts.reduce((all, { seconds }) => all + seconds, 0),
      statements: await describe(this.mysqld.about, dearest(total, TOLD)),
      ...(this.counted === undefined && { isOff: true }),
    };
  }

  example(digest: string): Promise<StatementExample> {
    return exampleOf(this.mysqld, digest);
  }

  /** Concurrent callers share one sample, because two would count the same statements twice. */
  private look(): Promise<void> {
    this.looking ??= this.count().finally(() => (this.looking = undefined));
    return this.looking;
  }

  private async count(): Promise<void> {
    const at = this.wall();
    // Digests that MySQL has dropped accumulate here, so the map is rebuilt when it grows too large.
    const before = this.counted;
    const isGrown = (before?.size ?? 0) > MOST;
    const lastSeconds = before && !isGrown ? (at - this.lookedAt) / 1_000 + OVERLAP_S : undefined;
    const now = await askTotals(this.mysqld.about, lastSeconds);
    if (now === undefined) {
      this.counted = undefined;
      return;
    }
    if (before !== undefined) this.keep({ from: this.lookedAt, costs: since(before, now) }, at);
    this.counted = isGrown ? now : new Map([...(before ?? []), ...now]);
    this.lookedAt = at;
  }

  private keep({ from, costs }: Pick<Part, "from" | "costs">, now: number): void {
    const last = this.parts.at(-1);
    const part = { from, seconds: secondsOf(costs), costs: dearest(costs, KEPT) };
    const joins = last !== undefined && now - last.from <= PART_MS;
    const joined = joins && {
      from: last.from,
      seconds: last.seconds + part.seconds,
      costs: dearest(sum([last.costs, part.costs]), KEPT),
    };
    const parts = joined ? [...this.parts.slice(0, -1), joined] : [...this.parts, part];
    this.parts = parts.filter((one) => now - one.from <= PARTS * PART_MS).slice(-PARTS);
  }
}
