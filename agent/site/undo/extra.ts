/**
 * Reads from the binary logs what this cluster's unreplicated transactions changed, and whether they can be
 * rolled back.
 */
import { open } from "node:fs/promises";
import { EVENT, eventHeader, gtidOf, gtidText, HEADER_BYTES } from "../../../api/mysql/binlog";
import {
  isAboutOwnAccounts,
  OF_ONE_CLUSTER,
  tableOf,
  textOf,
  type OwnAccounts,
} from "../../../api/mysql/events";
import { parseGtidSet, type GtidSet } from "../../../api/mysql/gtid";
import type { LogKeys } from "../../binlog/encrypted";
import type { LogRange } from "../../binlog/locate";
import { openWindow } from "../../binlog/scan";
import type { Row } from "../../mysqld/session";
import { isRows, mayHideCascades, ROWS_HEAD_BYTES } from "./turn";

export interface Change extends LogRange {
  readonly map: Buffer;
}

export interface Extra {
  /** Oldest first. */
  readonly changes: readonly Change[];
  /** The transactions that change no user data. */
  readonly idle: GtidSet;
  /** The first reason why the transactions cannot be rolled back, as a complete clause. */
  readonly obstacle?: string | undefined;
}

/** Finds the tables whose changes cascade to other tables. */
export const CASCADES =
  "SELECT CONCAT(unique_constraint_schema, '.', referenced_table_name) parent, update_rule onUpdate, delete_rule onDelete FROM information_schema.referential_constraints";

export interface Known {
  readonly keys?: LogKeys | undefined;
  readonly accounts: OwnAccounts;
  readonly cascades: readonly Row[];
}

/** The agent keeps the position of every row event in memory, but the contents of only one at a time. */
const CHANGES_MAX = 100_000;
const EVENT_BYTES_MAX = 8 * 2 ** 20;
/** Enough for any table map, and for the beginning of a statement. */
const READ_BYTES = 2 ** 20;

/** @throws if a binary log cannot be read. */
export async function readExtra(pieces: readonly LogRange[], known: Known): Promise<Extra> {
  const sorter = new Sorter(known);
  for (const { file, from, to } of pieces) {
    const handle = await open(file, "r");
    try {
      const log = await openWindow(handle, file, known.keys);
      for (let at = from; at < to;) {
        const { type, length } = eventHeader(await log.read(at - log.base, HEADER_BYTES));
        const event = await log.read(
          at - log.base,
          Math.min(length, isRows(type) ? ROWS_HEAD_BYTES : READ_BYTES),
        );
        sorter.take(event, { file, from: at, to: at + length });
        at += length;
      }
    } finally {
      await handle.close();
    }
  }
  return sorter.end();
}

/** Statements that change no data. Agents create their own tables on demand. */
const IDLE =
  /^(BEGIN$|COMMIT$|SAVEPOINT\s|(ANALYZE|OPTIMIZE|FLUSH)\s|CREATE TABLE IF NOT EXISTS porpoise\.)/i;
/** Includes STOP (3) and ROTATE (4), which occur between transactions. */
const SAYS_NOTHING: ReadonlySet<number> = new Set([EVENT.commit, EVENT.rowsQuery, EVENT.stop, EVENT.rotate]);
const OTHER_KINDS: Readonly<Record<number, string>> = {
  39: "a partial JSON update (binlog_row_value_options)",
  40: "compressed changes (binlog_transaction_compression)",
};

/** Consumes events in binary log order. */
export class Sorter {
  private readonly changes: Change[] = [];
  private readonly idle: string[] = [];
  /** Table maps by table ID. Identical maps share one buffer. */
  private readonly maps = new Map<number, Buffer>();
  private obstacle: string | undefined;
  private gtid = "";

  constructor(private readonly known: Omit<Known, "keys">) {}

  /** `event` must contain at least the start of the event. The buffer is not retained. */
  take(event: Buffer, place: LogRange): void {
    const type = event.readUInt8(4);
    if (type === EVENT.gtid || type === EVENT.taggedGtid) {
      this.gtid = gtidOf(type, event.subarray(HEADER_BYTES));
      this.idle.push(this.gtid);
    } else if (type === EVENT.tableMap) this.onMap(event);
    else if (isRows(type)) this.onRows(event, place);
    else if (type === EVENT.query) this.onStatement(textOf(event).trim());
    else if (!SAYS_NOTHING.has(type))
      this.refuse(OTHER_KINDS[type] ?? `an unsupported binary log event of type ${type}`);
  }

  end(): Extra {
    return { changes: this.changes, idle: parseGtidSet(gtidText(this.idle)), obstacle: this.obstacle };
  }

  private onMap(event: Buffer): void {
    const number = event.readUIntLE(HEADER_BYTES, 6);
    const body = (of: Buffer): Buffer => of.subarray(HEADER_BYTES, -4);
    const known = this.maps.get(number);
    if (known === undefined || !body(known).equals(body(event))) this.maps.set(number, Buffer.from(event));
  }

  private onRows(event: Buffer, place: LogRange): void {
    const map = this.maps.get(event.readUIntLE(HEADER_BYTES, 6));
    if (map === undefined) return this.refuse("a row event without a table map");
    const table = tableOf(map);
    // Rows of porpoise.site stay as the history of writers. They do not collide with the other cluster's
    // rows.
    if (OF_ONE_CLUSTER.has(table) || table === "porpoise.site") return;
    if (mayHideCascades(event) && this.cascades(table, event.readUInt8(4)))
      return this.refuse(`changes to ${table} whose foreign key cascades are not in the binary log`);
    if (place.to - place.from > EVENT_BYTES_MAX)
      return this.refuse(`a row event larger than 8 MiB in ${table}`);
    if (this.changes.length >= CHANGES_MAX)
      return this.refuse(`row events beyond the rollback limit of ${CHANGES_MAX} in total`);
    this.changesData();
    this.changes.push({ ...place, map });
  }

  private cascades(table: string, type: number): boolean {
    const rule = type === EVENT.update ? "onUpdate" : "onDelete";
    const carriesOn = (row: Row): boolean =>
      row["parent"] === table && /^(CASCADE|SET)/.test(String(row[rule]));
    return type !== EVENT.insert && this.known.cascades.some(carriesOn);
  }

  /** Reports only the statement's first keywords, because the rest may contain values or a password hash. */
  private onStatement(text: string): void {
    if (IDLE.test(text) || isAboutOwnAccounts(text, this.known.accounts)) return;
    const [words = "another statement"] = /^[a-z]+(\s+[a-z]+\b(?!'))?/i.exec(text) ?? [];
    this.refuse(words.toUpperCase());
  }

  private changesData(): void {
    if (this.idle.at(-1) === this.gtid) this.idle.pop();
  }

  private refuse(what: string): void {
    this.changesData();
    this.obstacle ??= `transaction ${this.gtid} contains ${what}`;
  }
}
