/**
 * Finds the transactions in a running member's binary logs that change no data, such as a FLUSH statement on
 * a replica. Verdicts and the position of the last search are remembered, so that a repeated call reads only
 * what was logged since. The event loop runs after each megabyte.
 */
import { open } from "node:fs/promises";
import { join } from "node:path";
import * as format from "../../api/mysql/binlog";
import { EVENT_CHECKSUM_BYTES, findQueryTextOffset } from "../../api/mysql/events";
import {
  containsGtidSet,
  countGtids,
  EMPTY_GTID_SET,
  formatGtidSet,
  hasGtid,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  type GtidSet,
  type GtidText,
} from "../../api/mysql/gtid";
import { ByteWindow } from "../../lib/binlogSearch/byteWindow";
import { readPayloadEvents } from "../../lib/binlogSearch/payload";
import { getErrorMessage } from "../../utils/errorMessage";
import type { BinlogKeyLookup } from "../../lib/keyring/encryptedLog";
import { areHarmlessStatements } from "./harmlessStatements";
import { openBinlogReader, scanBinlogFile, type BinlogFileReader } from "./scan";
import { readBinlogIndex } from "./tail";

const { BINLOG_EVENT, EVENT_HEADER_BYTES } = format;
const FIRST_EVENT_OFFSET = format.BINLOG_MAGIC.length;
/** One real transaction makes a member diverged, so there is no use in reading many. */
const MAX_REAL_TRANSACTIONS = 100;
/** This is enough for a statement that lists thousands of tables. */
const MAX_TRANSACTION_BYTES = 2 ** 20;
const MERGE_BATCH_SIZE = 1_000;

/** The part of `MysqldServer` that the search needs. */
export interface BinlogOwner {
  readonly runningPid: number | undefined;
  readonly keyring: { loadBinlogKeys(): Promise<BinlogKeyLookup> } | undefined;
  readonly options: {
    readonly paths: { readonly datadir: string };
    log(text: string, fields: Record<string, string>): void;
  };
  session(purpose: string): { row(sql: string): Promise<Readonly<Record<string, unknown>>> };
}

interface Findings {
  readonly pid: number | undefined;
  executed: GtidSet;
  harmless: GtidSet;
  real: GtidSet;
  /** The end of the last transaction that was judged. */
  position?: { readonly path: string; readonly offset: number };
  problem?: string;
}

const findingsByServer = new WeakMap<BinlogOwner, Findings>();

const intersect = (a: GtidSet, b: GtidSet): GtidSet => subtractGtidSet(a, subtractGtidSet(a, b));

/**
 * Returns those of `gtids` whose whole content is on the allowlist. A transaction that is not committed here,
 * or that was purged before it could be read, is left out. Among many real transactions, harmless ones may
 * be left out too.
 * @throws Error only if mysqld does not respond
 */
export async function findHarmlessGtids(server: BinlogOwner, gtids: GtidText): Promise<GtidText> {
  if (gtids === "") return "";
  const row = await server
    .session("harmless")
    .row("SELECT @@global.gtid_executed executed, @@global.gtid_purged purged");
  const executed = parseGtidSet(String(row["executed"]));
  const findings = recallFindings(server, executed);
  const wanted = intersect(parseGtidSet(gtids), executed);
  const logged = subtractGtidSet(wanted, parseGtidSet(String(row["purged"])));
  await searchLogs(server, logged, findings).catch((cause: unknown) => {
    const error = getErrorMessage(cause);
    if (error !== findings.problem) server.options.log("failed to read errant transactions", { error });
    findings.problem = error;
  });
  return formatGtidSet(intersect(wanted, findings.harmless));
}

/** After a rewind, a clone or a reset, a GTID or an offset can belong to another transaction. */
function recallFindings(server: BinlogOwner, executed: GtidSet): Findings {
  const [known, pid] = [findingsByServer.get(server), server.runningPid];
  const isValid = known !== undefined && known.pid === pid && containsGtidSet(executed, known.executed);
  const findings = isValid ? known : { pid, executed, harmless: EMPTY_GTID_SET, real: EMPTY_GTID_SET };
  findings.executed = executed;
  findingsByServer.set(server, findings);
  return findings;
}

/** Returns the transactions that are still worth reading. */
function selectPending(wanted: GtidSet, { harmless, real }: Findings): GtidSet {
  if (countGtids(intersect(wanted, real)) >= MAX_REAL_TRANSACTIONS) return EMPTY_GTID_SET;
  return subtractGtidSet(wanted, unionGtidSets(harmless, real));
}

async function searchLogs(server: BinlogOwner, wanted: GtidSet, findings: Findings): Promise<void> {
  if (selectPending(wanted, findings).size === 0) return;
  const keys = await server.keyring?.loadBinlogKeys();
  const paths = await readBinlogIndex(join(server.options.paths.datadir, "binlog.index"));
  for (const path of paths.reverse()) {
    const { previousGtids } = await scanBinlogFile(path, () => false, keys);
    const { position } = findings;
    for (const offset of [...(position?.path === path ? [position.offset] : []), FIRST_EVENT_OFFSET]) {
      const here = subtractGtidSet(selectPending(wanted, findings), previousGtids);
      if (here.size === 0) break;
      const file = await open(path, "r");
      try {
        await judgeTransactions(await openBinlogReader(file, path, keys), offset, here, findings);
      } finally {
        await file.close();
      }
    }
    if (intersect(selectPending(wanted, findings), previousGtids).size === 0) return;
  }
}

async function judgeTransactions(
  log: BinlogFileReader,
  from: number,
  wanted: GtidSet,
  findings: Findings,
): Promise<void> {
  const checksumBytes = await readChecksumBytes(log);
  const [harmless, real]: [string[], string[]] = [[], []];
  const record = (): void => {
    findings.harmless = unionGtidSets(findings.harmless, parseGtidSet(harmless.splice(0).join(",")));
    findings.real = unionGtidSets(findings.real, parseGtidSet(real.join(",")));
  };
  for await (const { gtid, start, end } of locateEvents(log, from, wanted)) {
    const events = end - start <= MAX_TRANSACTION_BYTES && (await log.read(start, end - start));
    const statements =
      events && (await readStatements(ByteWindow.fromBuffer(events), events.length, checksumBytes));
    (statements && areHarmlessStatements(statements) ? harmless : real).push(gtid);
    findings.position = { path: log.path, offset: end };
    if (real.length >= MAX_REAL_TRANSACTIONS) break;
    if (harmless.length >= MERGE_BATCH_SIZE) record();
  }
  record();
}

async function readChecksumBytes(log: BinlogFileReader): Promise<number> {
  const { length } = format.parseBinlogEventHeader(await log.read(FIRST_EVENT_OFFSET, EVENT_HEADER_BYTES));
  return format.hasEventChecksums(await log.read(FIRST_EVENT_OFFSET, length)) ? EVENT_CHECKSUM_BYTES : 0;
}

/**
 * Yields the range of the events that follow each wanted GTID event. A log can hold millions of other
 * transactions, which are skipped by their length, most of them without formatting their GTID.
 */
async function* locateEvents(
  log: BinlogFileReader,
  from: number,
  wanted: GtidSet,
): AsyncGenerator<{ readonly gtid: string; readonly start: number; readonly end: number }> {
  const uuidPrefixes = new Set([...wanted.keys()].map((source) => Number.parseInt(source.slice(0, 8), 16)));
  for (let offset = from, left = countGtids(wanted); left > 0 && offset + EVENT_HEADER_BYTES <= log.size;) {
    const count = Math.min(log.size - offset, EVENT_HEADER_BYTES + 2 * format.GTID_EVENT_PREFIX_BYTES);
    const event = log.readBuffered(offset, count) ?? (await log.read(offset, count));
    const { type, length } = format.parseBinlogEventHeader(event);
    const start = offset + length;
    if (start > log.size || !format.GTID_EVENT_TYPES.has(type)) {
      offset = start;
      continue;
    }
    const body = event.subarray(EVENT_HEADER_BYTES);
    if (type === BINLOG_EVENT.gtid && !uuidPrefixes.has(body.readUInt32BE(1))) {
      offset += Math.max(length, format.parseTimeAndLength(body).bytes);
      continue;
    }
    const { gtid, bytes } = format.parseTransactionHeader(type, body);
    offset += Math.max(length, bytes);
    if (!hasGtid(wanted, gtid)) continue;
    left -= 1;
    yield { gtid, start, end: offset };
  }
}

/** Returns undefined if there is any other kind of event, such as a row change. */
async function readStatements(
  window: ByteWindow,
  end: number,
  checksumBytes: number,
): Promise<string[] | undefined> {
  let statements: string[] | undefined = end <= MAX_TRANSACTION_BYTES ? [] : undefined;
  while (statements !== undefined && window.offset < end) {
    await window.require(EVENT_HEADER_BYTES);
    const { type, length } = format.parseBinlogEventHeader(window.peek(EVENT_HEADER_BYTES));
    const next = window.offset + length;
    if (next > end) return undefined;
    if (type === BINLOG_EVENT.query) {
      await window.require(length);
      const event = window.peek(length - checksumBytes);
      statements.push(event.toString("latin1", findQueryTextOffset(event)));
    } else if (type === BINLOG_EVENT.payload && statements.length === 0)
      await readPayloadEvents(window, next - checksumBytes, async (events, size) => {
        statements = await readStatements(events, size, 0);
      });
    else return undefined;
    window.skipTo(next);
  }
  return statements;
}
