/**
 * Removes what is not migrated from an external server's events, and notes the last change to migrated data.
 * Every transaction keeps its GTID. Row events pass through, and the replica's filter drops those of excluded
 * tables (agent/replicaCluster/sql.ts). The state lasts for one connection. Pure.
 */
import { quoteString } from "../../api/mysql/quote";
import { BINLOG_EVENT, EVENT_HEADER_BYTES } from "../../api/mysql/binlog";
import {
  EVENT_CHECKSUM_BYTES,
  findQueryTextOffset,
  readMappedTable,
  readQueryDatabase,
} from "../../api/mysql/events";
import type { MigratedChangeMarker, MigrationDestination } from "../../api/wire/externalServer";
import { hasDefiner, rewriteDefiner } from "../migration/definer";
import { buildQueryEvent, readEventHeaderFields, replaceEventTail } from "./events";
import { ExcludedXaFilter } from "./excludedXa";
import { decideStatement, isMigratedObject } from "./statementScope";
import { replaceSystemTimeZone } from "./systemTimeZone";

const INCIDENT_EVENT = 26;
const FILTERED_EVENT_TYPES: ReadonlySet<number> = new Set([
  BINLOG_EVENT.query,
  BINLOG_EVENT.tableMap,
  INCIDENT_EVENT,
]);
/** Events that change tables without a table map: a statement, LOAD DATA and a compressed transaction. */
const OPAQUE_EVENT_TYPES: ReadonlySet<number> = new Set([BINLOG_EVENT.query, 18, 40]);

/** A part of a transaction that cannot be translated. It matters only if migrated data is involved. */
export interface UnsupportedEvent {
  readonly header: Buffer;
  /** At most 128 characters, the limit of SIGNAL. */
  readonly reason: string;
}

export class MigrationEventFilter {
  /** Called for each change to migrated data. */
  onChange: ((object: string | undefined) => void) | undefined;
  private readonly xaFilter = new ExcludedXaFilter();
  private changeCount = 0;
  private changedObject: string | undefined;
  private transaction = { isEmpty: false, hasBegun: false, hasChanges: false };

  constructor(
    private readonly destination: MigrationDestination,
    private readonly connectionId: string,
    /** The cluster's name for the source's SYSTEM time zone. */
    private readonly systemTimeZone = "SYSTEM",
  ) {}

  get lastChange(): MigratedChangeMarker {
    return { id: `${this.connectionId}:${this.changeCount}`, object: this.changedObject };
  }

  beginTransaction(): void {
    this.transaction = { isEmpty: true, hasBegun: false, hasChanges: false };
  }

  /** Checks whether the next event has to go through `filter`. */
  needsEvent(type: number): boolean {
    return FILTERED_EVENT_TYPES.has(type) || this.isHoldingEvents;
  }

  /** No event may bypass `filter` now, because it would overtake earlier ones. */
  get isHoldingEvents(): boolean {
    return this.xaFilter.isHolding;
  }

  /** Must be called for each event that is forwarded without `filter`. */
  noteUnreadEvent(type: number): void {
    if (OPAQUE_EVENT_TYPES.has(type)) this.noteChange(undefined);
  }

  /** Returns the events to send instead. */
  filter(event: Buffer | UnsupportedEvent): readonly Buffer[] {
    const events = this.filterEvent(event);
    return this.xaFilter.isHolding
      ? events.flatMap((one) => this.xaFilter.filterEvent(one, this.transaction.hasChanges))
      : events;
  }

  private filterEvent(event: Buffer | UnsupportedEvent): readonly Buffer[] {
    if ("reason" in event) {
      this.noteUnreadEvent(event.header.readUInt8(4));
      return this.transaction.hasChanges ? [buildFailingEvent(event)] : [];
    }
    const type = event.readUInt8(4);
    const { isEmpty } = this.transaction;
    this.transaction.isEmpty = false;
    if (type === BINLOG_EVENT.query) return this.filterStatement(event);
    if (type === INCIDENT_EVENT) return this.filterIncident(event, { hasOwnGtid: isEmpty });
    this.noteUnreadEvent(type);
    if (type === BINLOG_EVENT.gtid) this.beginTransaction();
    if (type === BINLOG_EVENT.tableMap) {
      const { db, name } = readMappedTable(event);
      if (isMigratedObject({ kind: "TABLE", db, name }, this.destination)) this.noteChange(`${db}.${name}`);
    }
    return [event];
  }

  private noteChange(object: string | undefined): void {
    this.changeCount += 1;
    this.changedObject = object;
    this.transaction.hasChanges = true;
    this.onChange?.(object);
  }

  private filterStatement(event: Buffer): readonly Buffer[] {
    const offset = findQueryTextOffset(event);
    const sql = event.toString("latin1", offset, event.length - EVENT_CHECKSUM_BYTES);
    // Almost every statement in a row-based log is BEGIN.
    const decision =
      sql === "BEGIN" ? undefined : decideStatement(sql, readQueryDatabase(event), this.destination);
    if (decision === undefined || decision.action === "control")
      return this.filterTransactionControl(event, sql);
    if (decision.action === "ignore") return this.buildNoOperation(event);
    if (decision.action !== "apply") {
      this.noteChange(undefined);
      return [
        buildFailingEvent({
          header: event,
          reason: "it renames or exchanges a table into or out of the migrated data",
        }),
      ];
    }
    // MySQL 5.7 logs this statement when a client that had a temporary table disconnects.
    if (!sql.startsWith("DROP /*!40005 TEMPORARY */")) this.noteChange(decision.object);
    const text = rewriteDefiner(Buffer.from(decision.sql, "latin1"), this.destination);
    const rewritten = replaceEventTail(
      hasDefiner(text) ? allowEngineSubstitution(event) : event,
      offset,
      text,
    );
    return [replaceSystemTimeZone(rewritten, this.systemTimeZone)];
  }

  private filterTransactionControl(event: Buffer, sql: string): readonly Buffer[] {
    const [, xaVerb, xid = ""] = /^XA (START|COMMIT|ROLLBACK) (\S+)/.exec(sql) ?? [];
    if (xaVerb === "START") this.xaFilter.start(xid);
    else if (xaVerb !== undefined) {
      if (this.xaFilter.finish(xid)) return this.buildNoOperation(event);
      // The rows were logged earlier, when the transaction was prepared.
      this.noteChange(undefined);
    }
    this.transaction.hasBegun = true;
    return [event];
  }

  /** MySQL 5.7 logs an incident for a GRANT or REVOKE that partly fails. Only its text identifies it. */
  private filterIncident(event: Buffer, { hasOwnGtid }: { readonly hasOwnGtid: boolean }): readonly Buffer[] {
    if (event.toString("latin1", EVENT_HEADER_BYTES + 3).startsWith("REVOKE"))
      return hasOwnGtid ? this.buildNoOperation(event) : [];
    this.noteChange(undefined);
    return [event];
  }

  private buildNoOperation(event: Buffer): readonly Buffer[] {
    const statements = this.transaction.hasBegun ? ["DO 0"] : ["BEGIN", "COMMIT"];
    return statements.map((sql) => buildQueryEvent(readEventHeaderFields(event), sql));
  }
}

/** The status variables start with the session's flags, which take five bytes, and then the code of sql_mode. */
const SQL_MODE_VARIABLE = { offset: EVENT_HEADER_BYTES + 13 + 5, code: 1 };
/** The bits of NO_ENGINE_SUBSTITUTION and TRADITIONAL. */
const NO_SUBSTITUTION_MODES = (1n << 30n) | (1n << 27n);

/** A stored program keeps the event's sql_mode, so it loses the same modes as a copied one (migration/schema.ts). */
function allowEngineSubstitution(event: Buffer): Buffer {
  const { offset, code } = SQL_MODE_VARIABLE;
  if (event[offset - 5] !== 0 || event[offset] !== code) return event;
  const changed = Buffer.from(event);
  changed.writeBigUInt64LE(event.readBigUInt64LE(offset + 1) & ~NO_SUBSTITUTION_MODES, offset + 1);
  return changed;
}

/**
 * Stops the applier with ER_NOT_SUPPORTED_YET. Unlike an error in the link, this puts the GTID into the
 * cluster's status and lets the user skip or replace the transaction.
 */
const buildFailingEvent = ({ header, reason }: UnsupportedEvent): Buffer =>
  buildQueryEvent(
    readEventHeaderFields(header),
    `SIGNAL SQLSTATE '42000' SET MYSQL_ERRNO = 1235, MESSAGE_TEXT = ${quoteString(reason)}`,
  );
