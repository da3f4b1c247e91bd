/**
 * The fuzz targets cover every Porpoise parser. For any input, a parser must return a value or throw a
 * descriptive error. Where a value can be computed in two ways, both must agree.
 */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseHead } from "../../agent/binlog/encrypted";
import { scanFile } from "../../agent/binlog/scan";
import { GeneralLog } from "../../agent/logs/generalLog";
import { Lines } from "../../agent/logs/lines";
import { SlowLog } from "../../agent/logs/slowLog";
import { frameIn } from "../../agent/peers/frames";
import { parseMessage } from "../../agent/raftTopology/messages";
import { step } from "../../agent/raft";
import { readAccountsReport, readStatus } from "../../agentClient/agentAnswers";
import { formatRecord, parseRecord } from "../../agent/store/record";
import { INTENT } from "../../api/wire/intent";
import { WANTED_ACCOUNTS } from "../../api/wire/users";
import { messageIn } from "../../api/wire/schema";
import { parseDurationMs } from "../../api/kinds/duration";
import { textOf as savedText } from "../../api/mysql/fileText";
import { parseOptionFile } from "../../api/mysql/optionFile";
import { containsGtid, formatGtidSet, parseGtidSet, subtractGtid, unionGtid } from "../../api/mysql/gtid";
import { canonicalQuantity, exactQuantity, parseMysqlSize } from "../../api/kinds/quantity";
import { EventReader } from "../../backup/binlogs/events";
import { parseDump } from "../../backup/catalog/dump";
import { parseManifest } from "../../backup/catalog/manifest";
import { parsePiece, parseReached } from "../../backup/catalog/piece";
import { sqlText } from "../../backup/dump/sqlText";
import { parseMoment } from "../../backup/replay/moment";
import { transactionsOf } from "../../backup/replay/transactions";
import { formatKeyring, parseKeyring, readyFor } from "../../keyring/keys";
import { parseSealed } from "../../keyring/sealed";
import type { Random } from "../../testkit/random";
import { following, input as now, K, leading, member } from "../samples/raft";
import { mutated, mutatedJson } from "./mutate";
import * as samples from "./samples";
import { checkSpoiltTablespace, spoilTablespace } from "./tablespaces";

export interface Target {
  readonly name: string;
  readonly spoil: (random: Random) => Buffer;
  /** May reject the input with a descriptive error. Any other exception is a bug. */
  readonly read: (input: Buffer) => unknown;
}

const bytes = (from: readonly Buffer[]) => (random: Random) => mutated(from, random);
/** Half of the generated inputs are still valid JSON. */
const json = (from: readonly Buffer[]) => (random: Random) =>
  random() < 0.5 ? mutatedJson(from, random) : mutated(from, random);

const same = (one: unknown, other: unknown, what: string): void => assert.deepEqual(one, other, what);

function gtidSet(text: string): void {
  const set = parseGtidSet(text);
  const again = parseGtidSet(formatGtidSet(set));
  same([...again], [...set], "the GTID set changed in a round trip");
  const half = new Map([...set].slice(1));
  same(
    [...unionGtid(subtractGtid(set, half), half)],
    [...set],
    "the GTID set differs from the union of its parts",
  );
  assert(containsGtid(set, half), "the GTID set does not contain its own subset");
}

/** A reference parser for integer quantities without an exponent. */
function slowly(text: string): bigint | undefined {
  const found = /^\+?(\d+)(Ki|Mi|Gi|Ti|Pi|Ei)?$/.exec(text);
  if (found === null) return undefined;
  const power = ["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"].indexOf(found[2] ?? "");
  return BigInt(found[1] ?? "0") * 1_024n ** BigInt(power) * 1_000_000_000n;
}

function quantity(text: string): void {
  const exact = exactQuantity(text);
  same(exactQuantity(canonicalQuantity(text)), exact, "the quantity differs from its canonical form");
  const expected = slowly(text);
  if (expected !== undefined)
    same(exact, expected, "the quantity differs from the reference parser's result");
  parseMysqlSize(text);
}

function duration(text: string): void {
  const ms = parseDurationMs(text);
  assert(Number.isFinite(ms) && ms >= 0, `${text} is ${ms} ms`);
}

function moment(text: string): void {
  const micros = parseMoment(text);
  assert(Number.isSafeInteger(micros), `${text} is ${micros} µs`);
}

async function* inPieces(whole: Buffer, size: number): AsyncGenerator<Buffer> {
  for (let at = 0; at < whole.length; at += size) yield whole.subarray(at, at + size);
}

type Outcome = { readonly found: unknown } | { readonly refused: string };

async function outcomeOf(read: () => unknown): Promise<Outcome> {
  try {
    return { found: await read() };
  } catch (error) {
    assertClear(error);
    return { refused: (error as Error).message };
  }
}

async function whateverTheChunks(read: (size: number) => unknown): Promise<void> {
  same(
    await outcomeOf(() => read(7)),
    await outcomeOf(() => read(1 << 20)),
    "the result depends on the chunk size",
  );
}

async function gathered(source: AsyncIterable<unknown>): Promise<unknown[]> {
  const all: unknown[] = [];
  for await (const one of source) all.push(one);
  return all;
}

const textOf = async (source: AsyncIterable<Buffer>): Promise<string> =>
  Buffer.concat((await gathered(source)) as Buffer[]).toString("latin1");

/** Passed-through bytes may be split differently, so they are concatenated before comparison. */
async function stream(sent: Buffer): Promise<void> {
  await whateverTheChunks(async (size) => {
    const reader = new EventReader();
    const [events, passed]: [string[], Buffer[]] = [[], []];
    for await (const chunk of inPieces(sent, size))
      for (const one of reader.read(chunk))
        if (one.type === undefined) passed.push(one.bytes);
        else events.push(`${one.type} ${one.event.toString("hex")}`);
    return [events, Buffer.concat(passed).toString("hex")];
  });
}

/** Checks the parsers of the slow query log and the general log. */
async function mysqlLogs(log: Buffer): Promise<void> {
  for (const begin of [() => new SlowLog(), () => new GeneralLog()])
    await whateverTheChunks(async (size) => {
      const [lines, reader] = [new Lines(), begin()];
      const entries = [];
      for await (const piece of inPieces(log, size))
        entries.push(...lines.push(piece).map((line) => reader.line(line)));
      return [...entries, reader.end()].filter((entry) => entry !== undefined);
    });
}

async function logFile(log: Buffer): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "fuzz-"));
  try {
    const path = join(folder, "binlog.000001");
    writeFileSync(path, log);
    const found = await scanFile(path, () => true);
    assert(found.end <= log.length, `the log of ${log.length} bytes ends at ${found.end}`);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const STATES = [
  member(),
  member({ state: { role: following("x-1.b") } }),
  member({ state: { role: leading() } }),
];

/**
 * The Raft core must handle every well-formed message. A protocol violation is a bug in the sender, and must
 * be reported as one.
 */
function message(body: Buffer): void {
  const parsed = parseMessage(JSON.parse(body.toString()), K);
  if ("refused" in parsed) return;
  for (const state of STATES)
    try {
      const [after] = step(state, { type: "message", message: parsed.message }, now);
      step(after, { type: "timer" }, { ...now, now: now.now + 10_000 });
    } catch (error) {
      const said = error instanceof Error ? error.message : String(error);
      assert(said.startsWith("bug: "), `the Raft core threw on a message that passed validation: ${said}`);
    }
}

function record(text: string): void {
  const read = parseRecord(text);
  same(parseRecord(formatRecord(read)), read, "the agent state changed in a round trip");
}

const UUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562";

function keyring(text: string): void {
  const keys = readyFor(parseKeyring(text), UUID);
  same(parseKeyring(formatKeyring(keys)), keys, "the keyring changed in a round trip");
}

const asText = (read: (text: string) => unknown) => (input: Buffer) => read(input.toString());
const asJson = (read: (body: unknown) => unknown) => (input: Buffer) => read(JSON.parse(input.toString()));

/** Each option must keep its value when it is written with quotes and parsed again. */
function optionFile(input: Buffer): void {
  const { options } = parseOptionFile(savedText(input), "9.7");
  const plain = options.filter(({ name, value }) => typeof value === "string" && /^[\w.]+$/.test(name));
  const escaped = (value: unknown): string =>
    String(value).replace(/[\\"\n\r]/g, (char) => `\\${{ "\n": "n", "\r": "r" }[char] ?? char}`);
  const lines = plain.map(({ name, value }) => `${name} = "${escaped(value)}"`);
  const again = parseOptionFile(["[mysqld]", ...lines].join("\n"), "9.7").options;
  const bare = (all: typeof options) => all.map(({ name, value }) => [name, value]);
  same(bare(again), bare(plain), "an option changed in a round trip");
}

export const TARGETS: readonly Target[] = [
  { name: "option-files", spoil: bytes(samples.OPTION_FILES), read: optionFile },
  { name: "frames", spoil: json(samples.FRAMES), read: asText(frameIn) },
  { name: "gtids", spoil: bytes(samples.GTID_SETS), read: asText(gtidSet) },
  { name: "quantities", spoil: bytes(samples.QUANTITIES), read: asText(quantity) },
  { name: "durations", spoil: bytes(samples.DURATIONS), read: asText(duration) },
  { name: "moments", spoil: bytes(samples.MOMENTS), read: asText(moment) },
  { name: "binary-logs", spoil: bytes(samples.BINARY_LOGS), read: logFile },
  {
    name: "archived-logs",
    spoil: bytes(samples.BINARY_LOGS),
    read: (log) => whateverTheChunks((size) => gathered(transactionsOf(inPieces(log, size)))),
  },
  { name: "sent-logs", spoil: bytes(samples.STREAMS), read: stream },
  {
    name: "encrypted-logs",
    spoil: bytes(samples.ENCRYPTED_LOGS),
    read: (log) => parseHead(log.subarray(0, 512)),
  },
  { name: "manifests", spoil: json(samples.MANIFESTS), read: asText((text) => parseManifest("a/b", text)) },
  { name: "dumps", spoil: json(samples.DUMPS), read: asText((text) => parseDump("a/b", text)) },
  {
    name: "pieces",
    spoil: json(samples.PIECES),
    read: asText((text) => parsePiece("log/0000000007.json", text)),
  },
  {
    name: "reached",
    spoil: json(samples.REACHED),
    read: asText((text) => parseReached("log/reached.json", text)),
  },
  { name: "states", spoil: json(samples.STATES), read: asText(record) },
  {
    name: "intents",
    spoil: (random) => mutatedJson(samples.INTENTS, random),
    read: asJson((body) => messageIn(INTENT, body)),
  },
  {
    name: "accounts",
    spoil: (random) => mutatedJson(samples.ACCOUNTS, random),
    read: asJson((body) => messageIn(WANTED_ACCOUNTS, body)),
  },
  { name: "answers", spoil: json(samples.STATUSES), read: asText(readStatus) },
  { name: "accounts-reports", spoil: json(samples.REPORTS), read: asText(readAccountsReport) },
  { name: "messages", spoil: (random) => mutatedJson(samples.MESSAGES, random), read: message },
  {
    name: "sealed-keyrings",
    spoil: json(samples.SEALED_KEYRINGS),
    read: asText((text) => parseSealed(text, "x")),
  },
  { name: "keyrings", spoil: json(samples.KEYRINGS), read: asText(keyring) },
  {
    name: "sql-files",
    spoil: bytes(samples.SQL_FILES),
    read: (file) => whateverTheChunks((size) => textOf(sqlText(inPieces(file, size)))),
  },
  { name: "tablespaces", spoil: spoilTablespace, read: checkSpoiltTablespace },
  { name: "mysql-logs", spoil: bytes(samples.MYSQL_LOGS), read: mysqlLogs },
];

/**
 * Built-in errors do not count as rejections, because they do not tell the user what is wrong with a file.
 */
const UNCLEAR = [TypeError, RangeError, ReferenceError, SyntaxError, assert.AssertionError];

/** Rethrows the error if it indicates a parser bug. */
export function assertClear(error: unknown): void {
  const isOurs =
    error instanceof Error && error.message !== "" && !UNCLEAR.some((kind) => error instanceof kind);
  if (!isOurs) throw error;
}
