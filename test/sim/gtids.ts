import type { RaftAnnouncement } from "../../agent/raft/core";
import { containsGtidSet, parseGtidSet } from "../../api/mysql/gtid";

/**
 * A GTID set that also tracks the identity of each transaction, because MySQL cannot detect two different
 * transactions with the same GTID.
 */
export interface SimulatedTransaction {
  readonly gtid: string;
  readonly sourceUuid: string;
  readonly sequenceNumber: number;
  /**
   * A "foreign" transaction has no durability guarantee. A client's transaction becomes foreign when mysqld
   * stops waiting for acknowledgements. A "flush" changes no data, so it also stands for the empty transaction
   * with its GTID.
   */
  kind: "client" | "barrier" | "nudge" | "marker" | "foreign" | "flush";
  /** No replica can apply it, so only a clone gets past it. */
  stopsAppliers?: boolean;
}

/** Whether elections must preserve the transaction, and every member must execute it in the same order. */
export const isPartOfHistory = ({ kind }: SimulatedTransaction): boolean =>
  kind !== "foreign" && kind !== "flush";

/** Some client transactions stand for statements that change nothing, whose GTIDs InnoDB does not record. */
export const isNoOpStatement = ({ kind, sequenceNumber }: SimulatedTransaction): boolean =>
  kind === "flush" || (kind === "client" && sequenceNumber % 4 === 0);

export function createSimulatedTransaction(
  sourceUuid: string,
  sequenceNumber: number,
  kind: SimulatedTransaction["kind"],
): SimulatedTransaction {
  return { gtid: `${sourceUuid}:${sequenceNumber}`, sourceUuid, sequenceNumber, kind };
}

export class TransactionSet {
  private readonly intervals = new Map<string, [number, number][]>();
  private cachedText: string | undefined;

  constructor(readonly byGtid = new Map<string, SimulatedTransaction>()) {}

  static fromList(list: Iterable<SimulatedTransaction>): TransactionSet {
    const set = new TransactionSet();
    for (const tx of list) set.add(tx);
    return set;
  }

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
    this.cachedText = undefined;
    const list = this.intervals.get(tx.sourceUuid);
    const last = list?.at(-1);
    if (list === undefined) this.intervals.set(tx.sourceUuid, [[tx.sequenceNumber, tx.sequenceNumber]]);
    else if (last !== undefined && last[1] + 1 === tx.sequenceNumber) last[1] = tx.sequenceNumber;
    else insert(list, tx.sequenceNumber);
  }

  /** Compares the transaction's identity, not only its GTID. */
  hasTransaction(tx: SimulatedTransaction): boolean {
    return this.byGtid.get(tx.gtid) === tx;
  }

  hasGtid(gtid: string): boolean {
    return this.byGtid.has(gtid);
  }

  get size(): number {
    return this.byGtid.size;
  }

  /** Returns the source's highest transaction number, or 0 if it has none. */
  highestNumber(source: string): number {
    return this.intervals.get(source)?.at(-1)?.[1] ?? 0;
  }

  text(): string {
    this.cachedText ??= [...this.intervals]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([source, list]) => [source, ...list.map(([a, b]) => (a === b ? `${a}` : `${a}-${b}`))].join(":"))
      .join(",");
    return this.cachedText;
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
  (event.type === "Rewound" || event.type === "TransactionsDiscarded") &&
  containsGtidSet(parseGtidSet(event.gtids), parseGtidSet(gtid));
