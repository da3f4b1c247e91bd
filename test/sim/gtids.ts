import type { RaftAnnouncement } from "../../agent/raft/core";
import { containsGtidSet, parseGtidSet } from "../../api/mysql/gtid";

/**
 * A GTID set that also tracks the identity of each transaction, because MySQL cannot detect two different
 * transactions with the same GTID.
 */
export interface SimulatedTransaction {
  readonly gtid: string;
  readonly source: string;
  readonly n: number;
  /**
   * A "foreign" transaction has no durability guarantee. A client's transaction becomes foreign when mysqld
   * stops waiting for acknowledgements.
   */
  kind: "client" | "barrier" | "nudge" | "marker" | "foreign";
}

/** Some client transactions stand for statements that change nothing, whose GTIDs InnoDB does not record. */
export const isNoOpStatement = ({ kind, n }: SimulatedTransaction): boolean =>
  kind === "client" && n % 4 === 0;

export function createSimulatedTransaction(
  source: string,
  n: number,
  kind: SimulatedTransaction["kind"],
): SimulatedTransaction {
  return { gtid: `${source}:${n}`, source, n, kind };
}

export class TransactionSet {
  private readonly intervals = new Map<string, [number, number][]>();
  private cached: string | undefined;

  constructor(readonly byGtid = new Map<string, SimulatedTransaction>()) {}

  static of(list: Iterable<SimulatedTransaction>): TransactionSet {
    const set = new TransactionSet();
    for (const tx of list) set.add(tx);
    return set;
  }

  /** Returns an independent copy. */
  copy(): TransactionSet {
    const copy = new TransactionSet(new Map(this.byGtid));
    for (const [source, list] of this.intervals)
      copy.intervals.set(
        source,
        list.map(([a, b]) => [a, b]),
      );
    return copy;
  }

  add(tx: SimulatedTransaction): void {
    if (this.byGtid.has(tx.gtid)) return;
    this.byGtid.set(tx.gtid, tx);
    this.cached = undefined;
    const list = this.intervals.get(tx.source);
    const last = list?.at(-1);
    if (list === undefined) this.intervals.set(tx.source, [[tx.n, tx.n]]);
    else if (last !== undefined && last[1] + 1 === tx.n) last[1] = tx.n;
    else insert(list, tx.n);
  }

  /** Compares the transaction's identity, not only its GTID. */
  holds(tx: SimulatedTransaction): boolean {
    return this.byGtid.get(tx.gtid) === tx;
  }

  has(gtid: string): boolean {
    return this.byGtid.has(gtid);
  }

  get size(): number {
    return this.byGtid.size;
  }

  /** Returns the source's highest transaction number, or 0 if it has none. */
  last(source: string): number {
    return this.intervals.get(source)?.at(-1)?.[1] ?? 0;
  }

  text(): string {
    this.cached ??= [...this.intervals]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([source, list]) => [source, ...list.map(([a, b]) => (a === b ? `${a}` : `${a}-${b}`))].join(":"))
      .join(",");
    return this.cached;
  }
}

function insert(list: [number, number][], n: number): void {
  list.push([n, n]);
  list.sort((a, b) => a[0] - b[0]);
  for (let i = list.length - 1; i > 0; i--) {
    const [left, right] = [list[i - 1], list[i]];
    if (left === undefined || right === undefined || left[1] + 1 !== right[0]) continue;
    left[1] = right[1];
    list.splice(i, 1);
  }
}

export const eventReportsDiscarded = (event: RaftAnnouncement, { gtid }: SimulatedTransaction): boolean =>
  (event.what === "Rewound" || event.what === "TransactionsDiscarded") &&
  containsGtidSet(parseGtidSet(event.gtids), parseGtidSet(gtid));
