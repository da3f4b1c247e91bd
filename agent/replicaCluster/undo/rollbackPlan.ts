/**
 * Reads from the binary logs what this cluster's unreplicated transactions changed, and whether they can be
 * rolled back.
 */
import { open } from "node:fs/promises";
import {
  BINLOG_EVENT,
  parseBinlogEventHeader,
  parseGtidEvent,
  formatGtidList,
  EVENT_HEADER_BYTES,
} from "../../../api/mysql/binlog";
import {
  isInternalAccountStatement,
  CLUSTER_LOCAL_TABLES,
  readMappedTableName,
  readQueryText,
  type InternalAccountNames,
  mayHaveUnloggedCascades,
  ROW_EVENT_HEADER_BYTES,
} from "../../../api/mysql/events";
import { parseGtidSet, type GtidSet } from "../../../api/mysql/gtid";
import type { BinlogKeyLookup } from "../../../lib/keyring/encryptedLog";
import { areHarmlessStatements } from "../../binlog/harmlessStatements";
import type { BinlogRange } from "../../binlog/locate";
import { openBinlogReader } from "../../binlog/scan";
import type { SqlRow } from "../../mysqld/connections/session";
import { isRowEventType } from "./invertRowEvent";

export interface RowChangeEvent extends BinlogRange {
  readonly tableMap: Buffer;
}

export interface RollbackPlan {
  /** Oldest first. */
  readonly changes: readonly RowChangeEvent[];
  readonly noOpGtids: GtidSet;
  /** The first reason why the transactions cannot be rolled back, as a complete clause. */
  readonly blocker?: string | undefined;
}

export const SELECT_FOREIGN_KEY_RULES_SQL =
  "SELECT CONCAT(unique_constraint_schema, '.', referenced_table_name) parent, update_rule onUpdate, delete_rule onDelete FROM information_schema.referential_constraints";

export interface RollbackPlanContext {
  readonly keys?: BinlogKeyLookup | undefined;
  readonly accounts: InternalAccountNames;
  readonly cascadingForeignKeys: readonly SqlRow[];
}

/** The agent keeps the position of every row event in memory, but the contents of only one at a time. */
const MAX_ROW_EVENTS = 100_000;
const MAX_EVENT_BYTES = 8 * 2 ** 20;
/** Enough for any table map, and for the beginning of a statement. */
const READ_BYTES = 2 ** 20;

/** @throws if a binary log cannot be read. */
export async function buildRollbackPlan(
  ranges: readonly BinlogRange[],
  context: RollbackPlanContext,
): Promise<RollbackPlan> {
  const planner = new RollbackPlanner(context);
  for (const { file, from, to } of ranges) {
    const handle = await open(file, "r");
    try {
      const log = await openBinlogReader(handle, file, context.keys);
      for (let at = from; at < to;) {
        const offset = at - log.baseOffset;
        const { type, length } = parseBinlogEventHeader(await log.read(offset, EVENT_HEADER_BYTES));
        const limit = isRowEventType(type) ? ROW_EVENT_HEADER_BYTES : READ_BYTES;
        const event = await log.read(offset, Math.min(length, limit));
        planner.addEvent(event, { file, from: at, to: at + length });
        at += length;
      }
    } finally {
      await handle.close();
    }
  }
  return planner.end();
}

/** Statements that change no data. Agents create their own tables on demand. */
const NO_OP_STATEMENT =
  /^(BEGIN$|COMMIT$|SAVEPOINT\s|(ANALYZE|OPTIMIZE|FLUSH)\s|CREATE TABLE IF NOT EXISTS porpoise\.)/i;
/** Includes STOP (3) and ROTATE (4), which occur between transactions. */
const IGNORED_EVENT_TYPES: ReadonlySet<number> = new Set([
  BINLOG_EVENT.commit,
  BINLOG_EVENT.rowsQuery,
  BINLOG_EVENT.stop,
  BINLOG_EVENT.rotate,
]);
const UNSUPPORTED_EVENTS: Readonly<Record<number, string>> = {
  39: "a partial JSON update (binlog_row_value_options)",
  40: "compressed changes (binlog_transaction_compression)",
};

/** Consumes events in binary log order. */
export class RollbackPlanner {
  private readonly changes: RowChangeEvent[] = [];
  private readonly noOpGtids: string[] = [];
  /** Table maps by table ID. Identical maps share one buffer. */
  private readonly tableMaps = new Map<number, Buffer>();
  private blocker: string | undefined;
  private gtid = "";

  constructor(private readonly context: Omit<RollbackPlanContext, "keys">) {}

  /** `event` must contain at least the start of the event. The buffer is not retained. */
  addEvent(event: Buffer, range: BinlogRange): void {
    const type = event.readUInt8(4);
    if (type === BINLOG_EVENT.gtid || type === BINLOG_EVENT.taggedGtid) {
      this.gtid = parseGtidEvent(type, event.subarray(EVENT_HEADER_BYTES));
      this.noOpGtids.push(this.gtid);
    } else if (type === BINLOG_EVENT.tableMap) this.onMap(event);
    else if (isRowEventType(type)) this.onRows(event, range);
    else if (type === BINLOG_EVENT.query) this.onStatement(readQueryText(event).trim());
    else if (!IGNORED_EVENT_TYPES.has(type))
      this.recordBlocker(UNSUPPORTED_EVENTS[type] ?? `an unsupported binary log event of type ${type}`);
  }

  end(): RollbackPlan {
    const { changes, blocker } = this;
    return { changes, noOpGtids: parseGtidSet(formatGtidList(this.noOpGtids)), blocker };
  }

  private onMap(event: Buffer): void {
    const number = event.readUIntLE(EVENT_HEADER_BYTES, 6);
    const body = (of: Buffer): Buffer => of.subarray(EVENT_HEADER_BYTES, -4);
    const known = this.tableMaps.get(number);
    if (known === undefined || !body(known).equals(body(event)))
      this.tableMaps.set(number, Buffer.from(event));
  }

  private onRows(event: Buffer, range: BinlogRange): void {
    const tableMap = this.tableMaps.get(event.readUIntLE(EVENT_HEADER_BYTES, 6));
    if (tableMap === undefined) return this.recordBlocker("a row event without a table map");
    const table = readMappedTableName(tableMap);
    // Rows of porpoise.site stay as the history of writers. They do not collide with the other cluster's
    // rows.
    if (CLUSTER_LOCAL_TABLES.has(table) || table === "porpoise.site") return;
    if (mayHaveUnloggedCascades(event) && this.hasCascadingKey(table, event.readUInt8(4)))
      return this.recordBlocker(`changes to ${table} whose foreign key cascades are not in the binary log`);
    if (range.to - range.from > MAX_EVENT_BYTES)
      return this.recordBlocker(`a row event larger than 8 MiB in ${table}`);
    if (this.changes.length >= MAX_ROW_EVENTS)
      return this.recordBlocker(`row events beyond the rollback limit of ${MAX_ROW_EVENTS} in total`);
    this.markAsChangingData();
    this.changes.push({ ...range, tableMap });
  }

  private hasCascadingKey(table: string, type: number): boolean {
    const rule = type === BINLOG_EVENT.update ? "onUpdate" : "onDelete";
    const isCascading = (row: SqlRow): boolean =>
      row["parent"] === table && /^(CASCADE|SET)/.test(String(row[rule]));
    return type !== BINLOG_EVENT.insert && this.context.cascadingForeignKeys.some(isCascading);
  }

  /** Reports only the statement's first keywords, because the rest may contain values or a password hash. */
  private onStatement(text: string): void {
    if (NO_OP_STATEMENT.test(text) || isInternalAccountStatement(text, this.context.accounts)) return;
    if (areHarmlessStatements([text])) return;
    const [keywords = "another statement"] = /^[a-z]+(\s+[a-z]+\b(?!'))?/i.exec(text) ?? [];
    this.recordBlocker(keywords.toUpperCase());
  }

  private markAsChangingData(): void {
    if (this.noOpGtids.at(-1) === this.gtid) this.noOpGtids.pop();
  }

  private recordBlocker(description: string): void {
    this.markAsChangingData();
    this.blocker ??= `transaction ${this.gtid} contains ${description}`;
  }
}
