/**
 * Finds the transactions of one binary log that match a filter. A transaction that is excluded by its time or
 * GTID is not read, and rows are counted only for the tables and kinds that match.
 */
import type { FoundTransaction, TransactionFilter } from "../../api/wire/transactionSearch";
import { matchesKindFilter, matchesTableFilter, matchesTimeFilter, TransactionChanges } from "./changes";
import { describeQueryEvent } from "./statements";
import { visitBinlog } from "./visit";

export interface BinlogSearch {
  readonly filter: TransactionFilter;
  readonly includesGtid: (gtid: string) => boolean;
  readonly onMatch: (transaction: FoundTransaction) => void;
}

/**
 * The log may end within a transaction that the search excludes, as the log of a running server does.
 * @throws Error if the log is malformed
 */
export function searchBinlog(
  source: AsyncIterable<Buffer>,
  { filter, includesGtid, onMatch }: BinlogSearch,
): Promise<void> {
  return visitBinlog(source, ({ gtid, committedMicros }) => {
    if (!matchesTimeFilter(filter, committedMicros) || !includesGtid(gtid)) return undefined;
    const changes = new TransactionChanges(filter);
    let cascades: Pick<FoundTransaction, "mayHideCascades"> | undefined;
    return {
      onQuery(event) {
        const statement = describeQueryEvent(event);
        if (statement) changes.addStatement(statement);
      },
      async onRows({ kind, table, mayHideCascades, window, end }) {
        const { database, name } = table;
        if (mayHideCascades) cascades = { mayHideCascades };
        if (!matchesKindFilter(filter, kind) || !matchesTableFilter(filter, { database, table: name }))
          return changes.addRows(kind, database, name, undefined);
        if (!table.rows) throw new Error(`table ${database}.${name} has a column of an unknown type`);
        changes.addRows(kind, database, name, await table.rows.count(window, end));
      },
      onEnd() {
        const summary = changes.summarise();
        if (summary) onMatch({ gtid, committedMicros, ...summary, ...cascades });
      },
    };
  });
}
