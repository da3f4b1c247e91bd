/**
 * The fuzz targets cover every Porpoise parser. For any input, a parser must return a value or throw a
 * descriptive error. Where a value can be computed in two ways, both must agree.
 */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js";
import { parseEncryptionHeader } from "../../lib/keyring/encryptedLog";
import { scanBinlogFile } from "../../agent/binlog/scan";
import { parseDiskCounters } from "../../agent/member/health/diskIo";
import { GeneralLogParser } from "../../agent/diagnostics/logs/generalLog";
import { LineSplitter } from "../../agent/diagnostics/logs/lines";
import { SlowLogParser } from "../../agent/diagnostics/logs/slowLog";
import { parsePeerFrame } from "../../agent/peers/frames";
import { parseRaftMessage } from "../../agent/raft/loop/messages";
import { step } from "../../agent/raft/core";
import {
  parseAccountsInspection,
  parseAccountsReport,
  parseMemberStatusResponse,
} from "../../lib/agentClient/parseResponses";
import { formatAgentStateRecord, parseAgentStateRecord } from "../../agent/store/record";
import { CLUSTER_INTENT_SCHEMA } from "../../api/wire/intent";
import { DESIRED_ACCOUNTS_SCHEMA } from "../../api/wire/users";
import { parseWireMessage } from "../../api/wire/schema";
import { parseDurationMs } from "../../api/kinds/duration";
import { parseOptionFile } from "../../api/mysql/optionFile";
import {
  containsGtidSet,
  formatGtidSet,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
} from "../../api/mysql/gtid";
import { canonicaliseQuantity, parseQuantityNanos, parseMysqlSize } from "../../api/kinds/quantity";
import { BinlogEventReader } from "../../workloads/binlog/events";
import { parseDumpManifest } from "../../workloads/repository/catalog/dump";
import { parseBackupManifest } from "../../workloads/repository/catalog/manifest";
import { parseSegmentManifest, parseArchiveCheckpoint } from "../../workloads/repository/catalog/segment";
import { decodeSqlFile } from "../../lib/sqlDump/sqlText";
import { parseTimestampMicros } from "../../workloads/binlog/timestamp";
import { readBinlogTransactions } from "../../workloads/binlog/transactions";
import { DumpScanner } from "../../workloads/binlogGateway/scanner";
import { formatKeyring, parseKeyring, ensureServerKeys, type Keyring } from "../../lib/keyring/keys";
import { parseSealedKeyring } from "../../lib/keyring/sealed";
import type { RandomNumberSource } from "../kit/random";
import {
  sampleFollowerRole,
  RAFT_STEP_INPUT as now,
  RAFT_CLUSTER_ID,
  sampleLeaderRole,
  sampleRaftState,
} from "../samples/raft";
import { PacketConnection } from "../../lib/mysqlProtocol/connection";
import { framePackets } from "../../lib/mysqlProtocol/packets";
import { collectItems, splitIntoChunks } from "../kit/streams";
import { mutateSampleBytes, mutateSampleJson } from "./mutate";
import { checkRowPacket, DUMP_SECTION_CORPUS, listDumpSections, ROW_PACKET_CORPUS } from "./bulkLoad";
import { checkCorruptionLine, CORRUPTION_LINE_CORPUS } from "./corruptionMessages";
import { checkImportFilter, IMPORT_FILTER_CORPUS } from "./importFilter";
import * as samples from "./corpus";
import { checkBlockIndex, generateBlockIndex } from "./blockIndex";
import { checkDifferentialStreams, generateDifferentialSeed } from "./differentials";
import {
  checkRedaction,
  corruptEventsBehindChecksums,
  corruptLoggedChanges,
  listAllTransactions,
  listKeysAndEffects,
} from "./transactionSearch";
import { rewriteForLab } from "../samples/selectiveLog";
import { checkCorruptedTablespace, corruptTablespace } from "./tablespaces";
import { checkNamespacePolicy, POLICY_EXEMPTION_CORPUS } from "./namespacePolicy";
import { checkMessageParts, MESSAGE_CORPUS } from "./messageParts";
import { checkTableName, TABLE_NAME_CORPUS } from "./tableNames";
import { checkHarmlessStatement, HARMLESS_STATEMENT_CORPUS } from "./harmlessStatements";
import { checkReplicatedStatement, REPLICATED_STATEMENT_CORPUS } from "./replicatedStatements";

export interface FuzzTarget {
  readonly name: string;
  readonly generateInput: (random: RandomNumberSource) => Buffer;
  /** May reject the input with a descriptive error. Any other exception is a bug. */
  readonly parse: (input: Buffer) => unknown;
}

function byteTarget(name: string, corpus: readonly Buffer[], parse: FuzzTarget["parse"]): FuzzTarget {
  return { name, generateInput: (random) => mutateSampleBytes(corpus, random), parse };
}

/** Half of the generated inputs are still valid JSON. */
function jsonTarget(name: string, corpus: readonly Buffer[], parse: FuzzTarget["parse"]): FuzzTarget {
  const generateInput = (random: RandomNumberSource) =>
    random() < 0.5 ? mutateSampleJson(corpus, random) : mutateSampleBytes(corpus, random);
  return { name, generateInput, parse };
}

function checkGtidSet(text: string): void {
  const set = parseGtidSet(text);
  const again = parseGtidSet(formatGtidSet(set));
  assert.deepEqual([...again], [...set], "the GTID set changed in a round trip");
  const half = new Map([...set].slice(1));
  const union = unionGtidSets(subtractGtidSet(set, half), half);
  assert.deepEqual([...union], [...set], "the GTID set differs from the union of its parts");
  assert(containsGtidSet(set, half), "the GTID set does not contain its own subset");
}

/** A reference parser for integer quantities without an exponent. */
function parseQuantityNaively(text: string): bigint | undefined {
  const found = /^\+?(\d+)(Ki|Mi|Gi|Ti|Pi|Ei)?$/.exec(text);
  if (found === null) return undefined;
  const power = ["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"].indexOf(found[2] ?? "");
  return BigInt(found[1] ?? "0") * 1_024n ** BigInt(power) * 1_000_000_000n;
}

function checkQuantity(text: string): void {
  const exact = parseQuantityNanos(text);
  const canonical = parseQuantityNanos(canonicaliseQuantity(text));
  assert.deepEqual(canonical, exact, "the quantity differs from its canonical form");
  const expected = parseQuantityNaively(text);
  if (expected !== undefined)
    assert.deepEqual(exact, expected, "the quantity differs from the reference parser's result");
  parseMysqlSize(text);
}

function checkDuration(text: string): void {
  const ms = parseDurationMs(text);
  assert(Number.isFinite(ms) && ms >= 0, `${text} is ${ms} ms`);
}

function checkTimestamp(text: string): void {
  const micros = parseTimestampMicros(text);
  assert(Number.isSafeInteger(micros), `${text} is ${micros} µs`);
}

type Outcome = { readonly value: unknown } | { readonly rejection: string };

async function captureOutcome(read: () => unknown): Promise<Outcome> {
  try {
    return { value: await read() };
  } catch (error) {
    assertDescriptiveError(error);
    return { rejection: (error as Error).message };
  }
}

async function assertChunkSizeIndependent(read: (size: number) => unknown): Promise<void> {
  assert.deepEqual(
    await captureOutcome(() => read(7)),
    await captureOutcome(() => read(1 << 20)),
    "the result depends on the chunk size",
  );
}

const collectText = async (source: AsyncIterable<Buffer>): Promise<string> =>
  (await buffer(source)).toString("latin1");

/** Passed-through bytes may be split differently, so they are concatenated before comparison. */
async function checkBinlogStream(sent: Buffer): Promise<void> {
  await assertChunkSizeIndependent(async (size) => {
    const reader = new BinlogEventReader();
    const [events, passed]: [string[], Buffer[]] = [[], []];
    for await (const chunk of splitIntoChunks(sent, size))
      for (const one of reader.read(chunk))
        if (one.type === undefined) passed.push(one.bytes);
        else events.push(`${one.type} ${one.event.toString("hex")}`);
    return [events, Buffer.concat(passed).toString("hex")];
  });
}

async function checkForwardedDump(sent: Buffer): Promise<void> {
  await assertChunkSizeIndependent(async (size) => {
    const scanner = new DumpScanner();
    const found: string[] = [];
    let passed = 0;
    for await (const chunk of splitIntoChunks(sent, size)) {
      const { bytes, transactionStarts } = scanner.scan(chunk);
      assert(bytes.equals(sent.subarray(passed, passed + bytes.length)), "the bytes were changed");
      for (const { offset, gtid } of transactionStarts) found.push(`${passed + offset} ${gtid}`);
      passed += bytes.length;
    }
    return [found, passed];
  });
}

async function checkPackets(sent: Buffer): Promise<void> {
  await assertChunkSizeIndependent(async (size) => {
    const socket = Readable.from(splitIntoChunks(sent, size)).pipe(new PassThrough());
    const connection = new PacketConnection(socket);
    for (let offset = 0; offset < sent.length;) {
      const payload = await connection.read();
      const packet = framePackets(connection.sequenceId - 1, [payload]);
      const original = sent.subarray(offset, offset + packet.length);
      assert(packet.equals(original), "a packet changed in a round trip");
      offset += packet.length;
    }
  });
}

/** Checks the parsers of the slow query log and the general log. */
async function checkQueryLogs(log: Buffer): Promise<void> {
  for (const createReader of [() => new SlowLogParser(), () => new GeneralLogParser()])
    await assertChunkSizeIndependent(async (size) => {
      const [lines, reader] = [new LineSplitter(), createReader()];
      const entries = [];
      for await (const piece of splitIntoChunks(log, size))
        entries.push(...lines.push(piece).map((line) => reader.parseLine(line)));
      return [...entries, reader.flush()].filter((entry) => entry !== undefined);
    });
}

async function checkBinlogFile(log: Buffer): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "fuzz-"));
  try {
    const path = join(folder, "binlog.000001");
    writeFileSync(path, log);
    const found = await scanBinlogFile(path, () => true);
    assert(found.endOffset <= log.length, `the log of ${log.length} bytes ends at ${found.endOffset}`);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const STATES = [
  sampleRaftState(),
  sampleRaftState({ state: { role: sampleFollowerRole("x-1.b") } }),
  sampleRaftState({ state: { role: sampleLeaderRole() } }),
];

/**
 * The Raft core must handle every well-formed message. A protocol violation is a bug in the sender, and must
 * be reported as one.
 */
function checkRaftMessage(body: Buffer): void {
  const parsed = parseRaftMessage(JSON.parse(body.toString()), RAFT_CLUSTER_ID);
  if ("reason" in parsed) return;
  for (const state of STATES)
    try {
      const [after] = step(state, { type: "message", message: parsed.message }, now);
      step(after, { type: "timer" }, { ...now, now: now.now + 10_000 });
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error);
      assert(text.startsWith("bug: "), `the Raft core threw on a message that passed validation: ${text}`);
    }
}

function checkAgentState(text: string): void {
  const read = parseAgentStateRecord(text);
  const again = parseAgentStateRecord(formatAgentStateRecord(read));
  assert.deepEqual(again, read, "the agent state changed in a round trip");
}

const UUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562";

/** `extension` is not compared. No key depends on it, and JSON does not preserve numbers such as 1e999. */
const listKeys = ({ version, elements }: Keyring) => [
  version,
  ...elements.map(({ user, data_id, data_type, data }) => [user, data_id, data_type, data]),
];

function checkKeyring(text: string): void {
  const keys = ensureServerKeys(parseKeyring(text), UUID);
  const again = parseKeyring(formatKeyring(keys));
  assert.deepEqual(listKeys(again), listKeys(keys), "the keyring changed in a round trip");
}

const asText = (read: (text: string) => unknown) => (input: Buffer) => read(input.toString());
const asJson = (read: (body: unknown) => unknown) => (input: Buffer) => read(JSON.parse(input.toString()));

/** Each option must keep its value when it is written with quotes and parsed again. */
function checkOptionFile(input: Buffer): void {
  const { options } = parseOptionFile(legacyHookDecode(input), "9.7");
  const plain = options.filter(({ name, value }) => typeof value === "string" && /^[\w.]+$/.test(name));
  const escaped = (value: unknown): string =>
    String(value).replace(/[\\"\n\r]/g, (char) => `\\${{ "\n": "n", "\r": "r" }[char] ?? char}`);
  const lines = plain.map(({ name, value }) => `${name} = "${escaped(value)}"`);
  const again = parseOptionFile(["[mysqld]", ...lines].join("\n"), "9.7").options;
  const bare = (all: typeof options) => all.map(({ name, value }) => [name, value]);
  assert.deepEqual(bare(again), bare(plain), "an option changed in a round trip");
}

export const FUZZ_TARGETS: readonly FuzzTarget[] = [
  byteTarget("option-files", samples.OPTION_FILE_CORPUS, checkOptionFile),
  jsonTarget("frames", samples.PEER_FRAME_CORPUS, asText(parsePeerFrame)),
  byteTarget(
    "diskstats",
    [Buffer.from("   7       1 loop1 52 0 2136 9 310 4 9120 77 0 60 86\n")],
    asText((text) =>
      assert(Object.values(parseDiskCounters(text, "7:1") ?? {}).every((n) => Number.isFinite(n) && n >= 0)),
    ),
  ),
  byteTarget("corruption messages", CORRUPTION_LINE_CORPUS, asText(checkCorruptionLine)),
  byteTarget("gtids", samples.GTID_SET_CORPUS, asText(checkGtidSet)),
  byteTarget("quantities", samples.QUANTITY_CORPUS, asText(checkQuantity)),
  byteTarget("durations", samples.DURATION_CORPUS, asText(checkDuration)),
  byteTarget("moments", samples.TIMESTAMP_CORPUS, asText(checkTimestamp)),
  byteTarget("policy-exemptions", POLICY_EXEMPTION_CORPUS, asText(checkNamespacePolicy)),
  byteTarget("console-messages", MESSAGE_CORPUS, asText(checkMessageParts)),
  byteTarget("table-names", TABLE_NAME_CORPUS, asText(checkTableName)),
  byteTarget("binary-logs", samples.BINLOG_CORPUS, checkBinlogFile),
  byteTarget("archived-logs", samples.BINLOG_CORPUS, (log) =>
    assertChunkSizeIndependent((size) => collectItems(readBinlogTransactions(splitIntoChunks(log, size)))),
  ),
  byteTarget("sent-logs", samples.BINLOG_STREAM_CORPUS, checkBinlogStream),
  byteTarget("forwarded-logs", samples.BINLOG_STREAM_CORPUS, checkForwardedDump),
  byteTarget("packets", samples.BINLOG_STREAM_CORPUS, checkPackets),
  byteTarget("encrypted-logs", samples.ENCRYPTED_BINLOG_CORPUS, (log) =>
    parseEncryptionHeader(log.subarray(0, 512)),
  ),
  jsonTarget(
    "manifests",
    samples.BACKUP_MANIFEST_CORPUS,
    asText((text) => parseBackupManifest("a/b", text)),
  ),
  { name: "block-index", generateInput: generateBlockIndex, parse: checkBlockIndex },
  { name: "differentials", generateInput: generateDifferentialSeed, parse: checkDifferentialStreams },
  jsonTarget(
    "dumps",
    samples.DUMP_MANIFEST_CORPUS,
    asText((text) => parseDumpManifest("a/b", text)),
  ),
  jsonTarget(
    "pieces",
    samples.SEGMENT_MANIFEST_CORPUS,
    asText((text) => parseSegmentManifest("log/0000000007.json", text)),
  ),
  jsonTarget(
    "reached",
    samples.ARCHIVE_PROGRESS_CORPUS,
    asText((text) => parseArchiveCheckpoint("log/reached.json", text)),
  ),
  jsonTarget("states", samples.AGENT_STATE_CORPUS, asText(checkAgentState)),
  {
    name: "intents",
    generateInput: (random) => mutateSampleJson(samples.INTENT_CORPUS, random),
    parse: asJson((body) => parseWireMessage(CLUSTER_INTENT_SCHEMA, body)),
  },
  {
    name: "accounts",
    generateInput: (random) => mutateSampleJson(samples.DESIRED_ACCOUNTS_CORPUS, random),
    parse: asJson((body) => parseWireMessage(DESIRED_ACCOUNTS_SCHEMA, body)),
  },
  jsonTarget("answers", samples.MEMBER_STATUS_CORPUS, asText(parseMemberStatusResponse)),
  jsonTarget("accounts-reports", samples.ACCOUNTS_REPORT_CORPUS, asText(parseAccountsReport)),
  jsonTarget("accounts-inspections", samples.ACCOUNTS_INSPECTION_CORPUS, asText(parseAccountsInspection)),
  {
    name: "messages",
    generateInput: (random) => mutateSampleJson(samples.RAFT_MESSAGE_CORPUS, random),
    parse: checkRaftMessage,
  },
  jsonTarget(
    "sealed-keyrings",
    samples.SEALED_KEYRING_CORPUS,
    asText((text) => parseSealedKeyring(text, "x")),
  ),
  jsonTarget("keyrings", samples.KEYRING_CORPUS, asText(checkKeyring)),
  byteTarget("sql-files", samples.SQL_FILE_CORPUS, (file) =>
    assertChunkSizeIndependent((size) => collectText(decodeSqlFile(splitIntoChunks(file, size)))),
  ),
  byteTarget("import-filter", IMPORT_FILTER_CORPUS, (file) =>
    assertChunkSizeIndependent((size) => checkImportFilter(file, () => splitIntoChunks(file, size))),
  ),
  byteTarget("harmless-statements", HARMLESS_STATEMENT_CORPUS, checkHarmlessStatement),
  byteTarget("replicated-statements", REPLICATED_STATEMENT_CORPUS, checkReplicatedStatement),
  byteTarget("dump-sections", DUMP_SECTION_CORPUS, (file) =>
    assertChunkSizeIndependent((size) => listDumpSections(file, splitIntoChunks(file, size))),
  ),
  byteTarget("row-packets", ROW_PACKET_CORPUS, checkRowPacket),
  {
    name: "transaction-search",
    generateInput: corruptLoggedChanges,
    parse: (log) => assertChunkSizeIndependent((size) => listAllTransactions(splitIntoChunks(log, size))),
  },
  {
    name: "skip-conflicts",
    generateInput: corruptLoggedChanges,
    parse: (log) => assertChunkSizeIndependent((size) => listKeysAndEffects(splitIntoChunks(log, size))),
  },
  {
    name: "selective-replay",
    generateInput: corruptEventsBehindChecksums,
    parse: (log) =>
      assertChunkSizeIndependent(
        async (size) => (await rewriteForLab(() => splitIntoChunks(log, size))).log.length,
      ),
  },
  byteTarget("redaction", REPLICATED_STATEMENT_CORPUS, checkRedaction),
  { name: "tablespaces", generateInput: corruptTablespace, parse: checkCorruptedTablespace },
  byteTarget("mysql-logs", samples.QUERY_LOG_CORPUS, checkQueryLogs),
];

/**
 * Built-in errors do not count as rejections, because they do not tell the user what is wrong with a file.
 */
const BUG_ERROR_TYPES = [TypeError, RangeError, ReferenceError, SyntaxError, assert.AssertionError];

/** Rethrows the error if it indicates a parser bug. */
export function assertDescriptiveError(error: unknown): void {
  const isDescriptive =
    error instanceof Error && error.message !== "" && !BUG_ERROR_TYPES.some((kind) => error instanceof kind);
  if (!isDescriptive) throw error;
}
