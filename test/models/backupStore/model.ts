/**
 * The truth against which the product is checked: the rows of each history, and what each stored object holds.
 * It imports nothing from the product, and decides what is restorable by brute force.
 */

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

export type SiteName = "production" | "drill";

/** Inserts one row. Histories reuse GTID numbers, but never a row. */
export interface Transaction {
  readonly number: number;
  readonly row: number;
  readonly committedMs: number;
}

/** The life of one set of data, from a creation, restore, rollback or copy until the next one. */
export interface History {
  readonly name: string;
  readonly site: SiteName;
  readonly clusterId: string;
  /** Includes the transactions that it started with. */
  readonly transactions: Transaction[];
  /** The number of transactions that are no longer in its binary logs. */
  purgedCount: number;
  readonly startMs: number;
  endMs?: number;
}

export type BackupMethod = "full" | "differential" | "snapshot" | "dump" | "partial dump";

export interface Backup {
  readonly name: string;
  readonly namespace: string;
  readonly path: string;
  readonly method: BackupMethod;
  readonly isGuest: boolean;
  readonly isScheduled: boolean;
  readonly expiresMs?: number;
  readonly history: History;
  readonly transactions: readonly Transaction[];
  readonly startMs: number;
  readonly endMs: number;
  /** The objects that a restore reads, including those of a differential backup's base. */
  readonly objectKeys: readonly string[];
  deletedBy?: "user" | "controller";
}

export interface Segment {
  readonly history: History;
  readonly transactions: readonly Transaction[];
  /** Absent once another segment has been stored under the same number. */
  manifestKey?: string;
  readonly dataKey: string;
}

/** Returns whether an object counts as present. */
export type Presence = (key: string) => boolean;

export const isPhysical = ({ method }: Backup): boolean => method !== "dump" && method !== "partial dump";

/** It has all databases, survives the loss of the cluster's storage, and only the owner can delete it. */
export const isCompleteAndDurable = ({ method, isGuest }: Backup): boolean =>
  method !== "partial dump" && method !== "snapshot" && !isGuest;

export const listTransactionsAt = ({ transactions }: History, timeMs: number): readonly Transaction[] =>
  transactions.filter(({ committedMs }) => committedMs <= timeMs);

export const haveSameRows = (a: readonly Transaction[], b: readonly Transaction[]): boolean =>
  a.length === b.length && a.every(({ row }, index) => row === b[index]?.row);

export class Model {
  readonly histories: History[] = [];
  readonly backups: Backup[] = [];
  readonly segments: Segment[] = [];
  private rowCount = 0;

  commit({ transactions }: History, committedMs: number): void {
    transactions.push({ number: transactions.length + 1, row: ++this.rowCount, committedMs });
  }

  recordSegment(segment: Segment): void {
    for (const one of this.segments) if (one.manifestKey === segment.manifestKey) delete one.manifestKey;
    this.segments.push(segment);
  }

  findHistoryAt(site: SiteName, timeMs: number): History | undefined {
    return this.histories.find(
      (one) => one.site === site && one.startMs <= timeMs && timeMs < (one.endMs ?? Infinity),
    );
  }

  /** Returns a test of whether some backup that finished by a time can be rolled forward to that time. */
  findRestorableTimes(
    history: History,
    isPresent: Presence,
    isEligible: (backup: Backup) => boolean = () => true,
  ): (timeMs: number) => boolean {
    const archived = new Set(
      this.segments
        .filter(
          (one) => one.history === history && isPresent(one.manifestKey ?? "") && isPresent(one.dataKey),
        )
        .flatMap(({ transactions }) => transactions.map(({ number }) => number)),
    );
    const ranges = this.backups
      .filter((one) => one.history === history && isPhysical(one) && isEligible(one))
      .filter(({ objectKeys }) => objectKeys.every(isPresent))
      .map(({ endMs, transactions }) => {
        let reached = transactions.length;
        while (archived.has(reached + 1)) reached += 1;
        return { fromMs: endMs, untilMs: history.transactions[reached]?.committedMs ?? Infinity };
      });
    return (timeMs) => ranges.some(({ fromMs, untilMs }) => fromMs <= timeMs && timeMs < untilMs);
  }
}

/** Applies transactions as MySQL does: it skips a GTID that it has executed, and does not notice a missing one. */
export function replay(base: readonly Transaction[], logged: readonly Transaction[]): readonly Transaction[] {
  const executed = new Map(base.map((one) => [one.number, one]));
  for (const one of logged) if (!executed.has(one.number)) executed.set(one.number, one);
  return [...executed.values()];
}
