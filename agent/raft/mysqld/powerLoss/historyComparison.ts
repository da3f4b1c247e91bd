/**
 * Checks that the transactions which InnoDB recovered are a prefix of the leader's history. Pure.
 *
 * InnoDB does not record the GTID of a statement that changed nothing, such as DROP TABLE IF EXISTS for a
 * missing table. Replication would run it again after later transactions, when it may drop a real table.
 * Commits reach the redo log in binary log order, so such a statement has run if any later transaction has.
 * A harmless transaction proves nothing, because the replica may have logged it long before the leader did.
 */
import { formatGtidList } from "../../../../api/mysql/binlog";
import { countGtids, hasGtid, type GtidSet, type GtidText } from "../../../../api/mysql/gtid";

export interface LoggedTransaction {
  readonly gtid: string;
  /** `harmless` includes empty transactions. `xa` is any phase of an XA transaction. */
  readonly kind: "harmless" | "statement" | "rows" | "xa";
}

export type HistoryVerdict =
  /** `unrecordedGtids` are the statements that have run although InnoDB does not have their GTIDs. */
  | { readonly isSound: true; readonly unrecordedGtids: GtidText }
  | { readonly isSound: false; readonly reason: string };

export class HistoryComparison {
  private remaining: number;
  private readonly unrecorded: string[] = [];
  /** The last recovered transaction that is not harmless, and the number of unrecorded ones before it. */
  private last: (LoggedTransaction & { readonly unrecordedCount: number }) | undefined;
  private problem: string | undefined;

  /** @param recovered the recovered GTIDs, without those that precede the part of the log to be read */
  constructor(private readonly recovered: GtidSet) {
    this.remaining = countGtids(recovered);
  }

  get isFinished(): boolean {
    return this.remaining === 0 || this.problem !== undefined;
  }

  /** Takes the leader's transactions in log order. */
  add({ gtid, kind }: LoggedTransaction): void {
    if (this.isFinished) return;
    if (hasGtid(this.recovered, gtid)) {
      this.remaining -= 1;
      if (kind !== "harmless") this.last = { gtid, kind, unrecordedCount: this.unrecorded.length };
      // An XA phase takes several redo records, so only a later commit proves that it was completed.
      if (this.remaining === 0 && this.last?.kind === "xa")
        this.problem = `its last transaction, ${this.last.gtid}, is part of an XA transaction`;
    } else if (kind === "statement" || kind === "harmless") this.unrecorded.push(gtid);
    else this.problem = `it lacks transaction ${gtid} but has others that do not precede it on the primary`;
  }

  get verdict(): HistoryVerdict {
    if (this.problem !== undefined) return { isSound: false, reason: this.problem };
    return this.remaining > 0
      ? { isSound: false, reason: "it has transactions that are not in the primary's binary logs" }
      : {
          isSound: true,
          unrecordedGtids: formatGtidList(this.unrecorded.slice(0, this.last?.unrecordedCount ?? 0)),
        };
  }
}
