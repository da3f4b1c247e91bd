/**
 * Rewrites binary logs so that they hold only the changes of the selected tables (ADR 0163). MySQL's replication
 * filters cannot do this: they commit every other transaction empty, and apply foreign keys to absent tables.
 */
import { BINLOG_EVENT, EVENT_HEADER_BYTES, type TransactionHeader } from "../../../api/mysql/binlog";
import { readQueryDatabase, ROW_EVENT_HEADER_BYTES, ROW_FLAG, ROW_FLAGS_AT } from "../../../api/mysql/events";
import { hasGtid, parseGtidSet, unionGtidSets, type GtidSet } from "../../../api/mysql/gtid";
import { decodeQueryEvent, mayBeMisread } from "../../../lib/binlogSearch/statements";
import {
  MAX_BUFFERED_EVENT_BYTES,
  visitBinlog,
  type MappedTable,
  type RowEvent,
  type TransactionVisitor,
} from "../../../lib/binlogSearch/visit";
import { verifyEventChecksums } from "../../binlog/checksums";
import type { RelayLogFolder } from "../replay/relayLogFolder";
import type { ForeignKeyGraph } from "./foreignKeys";
import { GtidRenumberer } from "./gtids";
import { copyEvent, RelayLogWriter } from "./relayLog";
import { FullRestoreNeededError, type SelectiveScope } from "./scope";
import type { StatementSelector } from "./statements";

const CHUNK_BYTES = 2 ** 18;

export interface SelectionRules {
  readonly scope: SelectiveScope;
  readonly foreignKeys: ForeignKeyGraph;
  readonly statements: StatementSelector;
  /** These are never replayed. They are still checked, because the check for conflicts needs their cascades. */
  readonly skippedGtids: GtidSet;
}

interface RewriteState extends SelectionRules {
  readonly selectedTables: WeakMap<MappedTable, boolean>;
  /** The XA transactions that were omitted when they were prepared. MySQL rejects an empty one. */
  readonly omittedXids: Set<string>;
}

export class SelectiveLogRewriter {
  readonly renumberer = new GtidRenumberer();
  private readonly state: RewriteState;

  /** @param executedGtids the transactions that the data has, or would have if it were complete */
  constructor(
    rules: SelectionRules,
    public executedGtids: GtidSet,
  ) {
    this.state = { ...rules, selectedTables: new WeakMap(), omittedXids: new Set() };
  }

  /** @throws FullRestoreNeededError, or Error if the log is damaged */
  async rewrite(read: () => AsyncIterable<Buffer>, folder: RelayLogFolder, name: string): Promise<void> {
    const description = await verifyEventChecksums(read());
    const output = new RelayLogWriter(folder, name, description);
    const added: string[] = [];
    const visit = ({ gtid }: TransactionHeader, event: Buffer): TransactionVisitor | undefined => {
      this.renumberer.observe(event);
      if (hasGtid(this.state.skippedGtids, gtid)) return new TransactionRewriter(gtid, this.state);
      if (hasGtid(this.executedGtids, gtid)) return undefined;
      added.push(gtid);
      const original = Buffer.from(event);
      const begin = (): RelayLogWriter => {
        output.write(this.renumberer.renumber(original, description));
        return output;
      };
      return new TransactionRewriter(gtid, this.state, begin);
    };
    try {
      await visitBinlog(read(), visit);
      output.flush();
    } finally {
      output.close();
    }
    this.executedGtids = unionGtidSets(this.executedGtids, parseGtidSet(added.join(",")));
  }
}

/** Writes nothing until the transaction changes a selected table. */
class TransactionRewriter implements TransactionVisitor {
  private output: RelayLogWriter | undefined;
  private readonly heldEvents: Buffer[] = [];
  /** The selected tables of the current statement. */
  private tableMaps: MappedTable[] = [];
  private xid: string | undefined;

  /** @param begin writes the GTID event. Without it, the transaction is only checked */
  constructor(
    private readonly gtid: string,
    private readonly state: RewriteState,
    private readonly begin?: () => RelayLogWriter,
  ) {}

  onQuery(event: Buffer): void {
    const { sql } = decodeQueryEvent(event) ?? {};
    if (sql === undefined) return this.addControlEvent(event);
    const decision = this.state.statements.decide({
      gtid: this.gtid,
      sql,
      database: readQueryDatabase(event),
      isAmbiguous: event.length >= MAX_BUFFERED_EVENT_BYTES || mayBeMisread(event),
    });
    if (decision === "omit") return;
    const [, verb, xid = ""] = /^XA (START|COMMIT|ROLLBACK) (\S+)/.exec(sql) ?? [];
    if (verb === "START") this.xid = xid;
    else if (decision === "replay" || (verb !== undefined && !this.state.omittedXids.delete(xid)))
      this.keep();
    this.addControlEvent(event);
  }

  onTableMap(table: MappedTable): void {
    if (!this.isSelected(table)) return;
    if (table.event.length >= MAX_BUFFERED_EVENT_BYTES)
      this.refuse("describes a table at too great a length");
    this.tableMaps.push(table);
  }

  /** Each row event becomes a statement of its own, because MySQL takes a statement's flags from its first. */
  async onRows({ kind, table, mayHideCascades, window, end }: RowEvent): Promise<void> {
    const { foreignKeys } = this.state;
    if (mayHideCascades) foreignKeys.assertReplayable(table, kind === "delete" ? kind : "update", this.gtid);
    const { tableMaps } = this;
    const flags = window.buffer.readUInt16LE(window.position + ROW_FLAGS_AT);
    if ((flags & ROW_FLAG.endsStatement) !== 0) this.tableMaps = [];
    const output = this.isSelected(table) ? this.keep() : undefined;
    if (!output) return;
    if (!tableMaps.includes(table)) this.refuse("has rows that do not follow the description of their table");
    for (const { event } of tableMaps) output.write(copyEvent(event));
    // The source has checked the foreign keys, and the parent tables may be absent here.
    const needsCascades = mayHideCascades && foreignKeys.hasInnerCascades;
    const head = copyEvent(window.peek(ROW_EVENT_HEADER_BYTES), end - window.offset);
    head.writeUInt16LE(
      flags | ROW_FLAG.endsStatement | (needsCascades ? 0 : ROW_FLAG.noForeignKeys),
      ROW_FLAGS_AT,
    );
    output.write(head);
    for (window.position += head.length; window.offset < end;) {
      const count = Math.min(end - window.offset, CHUNK_BYTES);
      if (!window.has(count)) await window.require(count);
      output.write(window.peek(count));
      window.position += count;
    }
  }

  onOtherEvent(event: Buffer): void {
    const type = event[4];
    if (type === BINLOG_EVENT.rowsQuery || type === BINLOG_EVENT.viewChange) return;
    if (type !== BINLOG_EVENT.commit && type !== BINLOG_EVENT.xaPrepare)
      this.refuse("was not logged as rows, so it may have read or changed any table");
    const isPrepared = type === BINLOG_EVENT.xaPrepare && event[EVENT_HEADER_BYTES] === 0;
    if (isPrepared && !this.output && this.xid !== undefined) this.state.omittedXids.add(this.xid);
    this.output?.write(copyEvent(event));
  }

  private addControlEvent(event: Buffer): void {
    if (this.output) this.output.write(copyEvent(event));
    else this.heldEvents.push(copyEvent(event));
  }

  private keep(): RelayLogWriter | undefined {
    this.output ??= this.begin?.();
    for (const event of this.heldEvents.splice(0)) this.output?.write(event);
    return this.output;
  }

  private isSelected(table: MappedTable): boolean {
    const { selectedTables, scope } = this.state;
    if (!selectedTables.has(table)) selectedTables.set(table, scope.hasTable(table));
    return selectedTables.get(table) === true;
  }

  private refuse(problem: string): never {
    throw new FullRestoreNeededError(`transaction ${this.gtid} ${problem}`);
  }
}
