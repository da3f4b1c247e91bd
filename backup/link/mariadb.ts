/**
 * Translates MariaDB's binary log into the MySQL 5.7 format, because MySQL cannot read MariaDB's GTID or row
 * events. The state lasts for one connection. Pure.
 *
 * Sources: MariaDB's "Replication Protocol", and logs written by MariaDB 10.11.
 */
import { EVENT, HEADER_BYTES } from "../../api/mysql/binlog";
import { CHECKSUM_BYTES, textOf } from "../../api/mysql/events";
import { gtidText, uuidOf, type MariaGtid } from "../outside/mariadb";
import { event, headOf, statement } from "./events";

const GTID = 162;
/** Row annotations, checkpoints, GTID lists and start-encryption events. */
const LEFT_OUT: ReadonlySet<number> = new Set([160, 161, 163, 164]);
/** Statement context (INTVAR, RAND, USER_VAR), commits, table maps and incidents. */
const ALIKE: ReadonlySet<number> = new Set([5, 13, 14, EVENT.commit, EVENT.tableMap, 26]);
const ROWS: Readonly<Record<number, number>> = { 23: EVENT.insert, 24: EVENT.update, 25: EVENT.delete };
const FLAG = { standalone: 1, inGroup: 2, ddl: 32, xa: 64 | 128 } as const;

/** Account statements are dropped. MySQL cannot even parse some of them. */
const OF_ACCOUNTS =
  /^\s*(\/\*.*?\*\/\s*)*((CREATE(\s+OR\s+REPLACE)?|ALTER|DROP|RENAME)\s+(USER|ROLE)|GRANT|REVOKE|SET\s+(PASSWORD|DEFAULT\s+ROLE)|FLUSH)\b/is;

/** The post-header length of each event type in MySQL 5.7. */
const POST_HEADERS = [
  ...[56, 13, 0, 8, 0, 18, 0, 4, 4, 4, 4, 18, 0, 0, 95, 0, 4, 26, 8, 0, 0, 0, 8, 8, 8, 2, 0, 0, 0],
  ...[10, 10, 10, 42, 42, 0, 18, 52, 0],
];

export class FromMariadb {
  private readonly last: Map<number, number>;
  /** A transaction whose GTID has not been sent yet, because that depends on its first event. */
  private begun: { readonly gtid: MariaGtid; readonly flags: number; readonly group: string } | undefined;
  /** The logical clock. Transactions that committed together may be applied in parallel. */
  private clock = { sequence: 0, parent: 0, group: "" };

  constructor(position: readonly MariaGtid[]) {
    this.last = new Map(position.map(({ domain, number }) => [domain, number]));
  }

  /** The replacement never indicates that the server has just started. */
  description(own: Buffer): Buffer {
    this.clock = { sequence: 0, parent: 0, group: "" };
    const version = Buffer.alloc(50 + 4);
    version.write("5.7.44-mariadb");
    const body = [Buffer.of(4, 0), version, Buffer.of(HEADER_BYTES, ...POST_HEADERS, 1)];
    return event({ ...headOf(own), flags: 0 }, Buffer.concat(body));
  }

  /** @throws Error for an event that has no MySQL equivalent. */
  take(own: Buffer): readonly Buffer[] {
    const type = own.readUInt8(4);
    if (LEFT_OUT.has(type)) return [];
    if (type === GTID) return this.begin(own);
    if (type === EVENT.query) return this.onStatement(own);
    const rows = ROWS[type];
    if (rows === undefined && !ALIKE.has(type))
      throw new Error(`MariaDB sent an unsupported event of type ${type}: log_bin_compress must stay OFF`);
    // A standalone statement's context events precede it, so they can open the transaction.
    return [...this.open(own, { isAlone: this.isAlone }), rows === undefined ? own : asRows(own, rows)];
  }

  private get isAlone(): boolean {
    return ((this.begun?.flags ?? 0) & FLAG.standalone) !== 0;
  }

  private begin(own: Buffer): readonly Buffer[] {
    const body = own.subarray(HEADER_BYTES);
    const gtid = {
      domain: body.readUInt32LE(8),
      server: own.readUInt32LE(5),
      number: Number(body.readBigUInt64LE(0)),
    };
    const flags = body.readUInt8(12);
    if ((flags & FLAG.xa) !== 0)
      throw new Error(`${gtidText(gtid)} is an XA transaction, which cannot be replicated`);
    // Resuming from the highest number works only if the numbers increase.
    if (gtid.number <= (this.last.get(gtid.domain) ?? 0))
      throw new Error(
        `transaction ${gtidText(gtid)} is out of order: enable gtid_strict_mode on the source to prevent this`,
      );
    this.last.set(gtid.domain, gtid.number);
    this.begun = { gtid, flags, group: (flags & FLAG.inGroup) === 0 ? "" : body.toString("hex", 13, 21) };
    return [];
  }

  private onStatement(own: Buffer): readonly Buffer[] {
    const { begun, isAlone } = this;
    if (isAlone && OF_ACCOUNTS.test(textOf(own)))
      return [...this.open(own, { isAlone: false }), statement(headOf(own), "COMMIT")];
    const isCreation = begun && !isAlone && (begun.flags & FLAG.ddl) !== 0 && /^CREATE\b/.test(textOf(own));
    if (isCreation) return [this.gtidEvent(own, begun.gtid, { part: 1, group: "" }), asStatement(own)];
    return [...this.open(own, { isAlone }), asStatement(own)];
  }

  /** Returns the events that start a MySQL transaction, unless they were already sent. */
  private open(first: Buffer, { isAlone }: { readonly isAlone: boolean }): readonly Buffer[] {
    const { begun } = this;
    if (begun === undefined) return [];
    this.begun = undefined;
    const group = (begun.flags & FLAG.ddl) === 0 ? begun.group : "";
    const gtid = this.gtidEvent(first, begun.gtid, { part: 0, group });
    return isAlone ? [gtid] : [gtid, statement(headOf(first), "BEGIN")];
  }

  private gtidEvent(
    first: Buffer,
    gtid: MariaGtid,
    { part, group }: { part: number; group: string },
  ): Buffer {
    const { sequence, parent, group: before } = this.clock;
    this.clock = {
      sequence: sequence + 1,
      parent: group !== "" && group === before ? parent : sequence,
      group,
    };
    const numbers = Buffer.alloc(25);
    numbers.writeBigUInt64LE(BigInt(gtid.number), 0);
    numbers.writeUInt8(2, 8); // The next two numbers are a logical clock.
    numbers.writeBigUInt64LE(BigInt(this.clock.parent), 9);
    numbers.writeBigUInt64LE(BigInt(this.clock.sequence), 17);
    const head = { ...headOf(first), type: EVENT.gtid, flags: 0 };
    return event(head, Buffer.concat([Buffer.of(1), uuidOf(gtid, part), numbers]));
  }
}

/**
 * Version 2 row events add an extra-data length after the table ID and flags. Only four flags are compatible.
 */
function asRows(own: Buffer, type: number): Buffer {
  const flagsAt = HEADER_BYTES + 6;
  const middle = Buffer.of(own.readUInt8(flagsAt) & 0xf, 0, 2, 0);
  const parts = [own.subarray(HEADER_BYTES, flagsAt), middle, own.subarray(flagsAt + 2, -CHECKSUM_BYTES)];
  return event({ ...headOf(own), type }, Buffer.concat(parts));
}

const SETTINGS_AT = HEADER_BYTES + 13;
const SETTING = { options: 0, mode: 1, explicitTimestamps: 16 } as const;
/**
 * The sizes of the status variables that both servers know, which precede MariaDB's own. "counted" means
 * length-prefixed.
 */
const SETTINGS: Readonly<Record<number, number | "counted">> = {
  0: 4,
  1: 8,
  3: 4,
  4: 6,
  5: "counted",
  6: "counted",
  7: 2,
  8: 2,
};
/** The bits for foreign key checks and unique checks. */
const OPTIONS = (1 << 26) | (1 << 27);
const EXPLICIT_TIMESTAMPS = 1 << 24;
/** The SQL modes that MySQL still supports, except NO_ENGINE_SUBSTITUTION. */
const MODES = 0xaffc00efn;

function asStatement(own: Buffer): Buffer {
  const end = SETTINGS_AT + own.readUInt16LE(SETTINGS_AT - 2);
  const kept: Buffer[] = [];
  for (let at = SETTINGS_AT; at < end;) {
    const [code, size] = [own.readUInt8(at), SETTINGS[own.readUInt8(at)]];
    if (size === undefined) break;
    const setting = Buffer.from(
      own.subarray(at, at + 1 + (size === "counted" ? 1 + own.readUInt8(at + 1) : size)),
    );
    at += setting.length;
    if (code === SETTING.mode) setting.writeBigUInt64LE(setting.readBigUInt64LE(1) & MODES, 1);
    kept.push(setting);
    if (code !== SETTING.options) continue;
    const options = setting.readUInt32LE(1);
    setting.writeUInt32LE(options & OPTIONS, 1);
    kept.push(Buffer.of(SETTING.explicitTimestamps, Number((options & EXPLICIT_TIMESTAMPS) !== 0)));
  }
  const [fixed, settings] = [Buffer.from(own.subarray(HEADER_BYTES, SETTINGS_AT)), Buffer.concat(kept)];
  fixed.writeUInt16LE(settings.length, fixed.length - 2);
  return event(headOf(own), Buffer.concat([fixed, settings, own.subarray(end, -CHECKSUM_BYTES)]));
}
