/**
 * Implements `agent.js transactions`, which searches this member's binary logs. It reads the files directly,
 * so mysqld answers only one query and has no dump thread to serve.
 */
import { open, readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import type { RowDataPacket } from "mysql2/promise";
import {
  EVENT_HEADER_BYTES,
  parseBinlogEventHeader,
  parseTransactionHeader,
} from "../../../api/mysql/binlog";
import { formatGtidSet, hasGtid, parseGtidSet, subtractGtidSet, type GtidSet } from "../../../api/mysql/gtid";
import type { SearchRequest } from "../../../api/wire/transactionSearch";
import type { SearchableLog, SearchableLogs } from "../../../lib/binlogSearch/serve";
import { KeyringManager } from "../../../lib/keyring/manager";
import type { BinlogKeyLookup } from "../../../lib/keyring/encryptedLog";
import { openBinlogReader, scanBinlogFile } from "../../binlog/scan";
import { buildEncryptionOptions, type AgentEnv } from "../../runtime/env";
import { MYSQL_CONNECT_TIMEOUT_MS } from "../../mysqld/connections/connect";
import { connectAsAgent } from "../../mysqld/credentials/passwordHistory";
import { readSecretsWithHistory } from "../../mysqld/credentials/secrets";

export interface BinlogFileOutline {
  readonly path: string;
  readonly bytes: number;
  /** The transactions of all earlier files. Absent if the start of the file cannot be read. */
  readonly previousGtids?: GtidSet;
  /** Absent if the file has no transaction or cannot be read. */
  readonly firstCommitMicros?: number;
}

/** Commit times can go back at a failover, by the difference between two members' clocks. */
const CLOCK_MARGIN_MICROS = 60_000_000;
const CHUNK_BYTES = 2 ** 18;

/** Selects the files that can contain one of the wanted transactions within the filter's period. Pure. */
export function selectBinlogFiles(
  files: readonly BinlogFileOutline[],
  wanted: GtidSet,
  { sinceMicros = -Infinity, untilMicros = Infinity }: SearchRequest["filter"],
): BinlogFileOutline[] {
  return files.filter(({ previousGtids, firstCommitMicros = -Infinity }, index) => {
    const next = files[index + 1];
    if (firstCommitMicros > untilMicros + CLOCK_MARGIN_MICROS) return false;
    if ((next?.firstCommitMicros ?? Infinity) < sinceMicros - CLOCK_MARGIN_MICROS) return false;
    const remaining = previousGtids ? subtractGtidSet(wanted, previousGtids) : wanted;
    const later = next?.previousGtids && subtractGtidSet(remaining, next.previousGtids);
    return (later ? subtractGtidSet(remaining, later) : remaining).size > 0;
  });
}

/** @throws Error if mysqld is not running or the keyring cannot be opened */
export async function openMemberLogs(env: AgentEnv, request: SearchRequest): Promise<SearchableLogs> {
  const { datadir } = env.paths;
  // The GTIDs are read first, so that each of them is in a listed file. Uncommitted ones are left out.
  const { executed, purged } = await queryGtidSets(env);
  const encryption = buildEncryptionOptions(env, () => undefined);
  const keyring = encryption && new KeyringManager({ command: env.mysqldCommand, encryption, datadir });
  const keys = await keyring?.loadBinlogKeys();
  const names = (await readFile(join(datadir, "binlog.index"), "utf8")).split("\n").filter(Boolean);
  const files: BinlogFileOutline[] = [];
  for (const name of names) files.push(await readOutline(join(datadir, basename(name)), keys));

  const loggedGtids = subtractGtidSet(executed, purged);
  const wanted = subtractGtidSet(loggedGtids, parseGtidSet(request.skip));
  const selected = selectBinlogFiles(files, wanted, request.filter);
  const totalBytes = selected.reduce((sum, { bytes }) => sum + bytes, 1);
  let endBytes = 0;
  const logs = selected.map(({ path, bytes }): SearchableLog => {
    const startBytes = (endBytes += bytes) - bytes;
    return {
      name: basename(path),
      includesGtid: (gtid) => hasGtid(wanted, gtid),
      read: () => readBinlog(path, keys),
      getFraction: (read) => Math.min(1, (startBytes + read) / totalBytes),
    };
  });
  const firstCommitMicros = files.find((file) => file.firstCommitMicros !== undefined)?.firstCommitMicros;
  return {
    coverage: { gtids: formatGtidSet(loggedGtids), executed: formatGtidSet(executed), firstCommitMicros },
    logs,
  };
}

async function queryGtidSets({ paths }: AgentEnv): Promise<Record<"executed" | "purged", GtidSet>> {
  const connection = await connectAsAgent(paths.mysqlSocket, await readSecretsWithHistory(paths));
  const [[row]] = await connection.query<RowDataPacket[]>({
    sql: "SELECT @@GLOBAL.gtid_executed executed, @@GLOBAL.gtid_purged purged",
    timeout: MYSQL_CONNECT_TIMEOUT_MS,
  });
  await connection.end();
  return { executed: parseGtidSet(String(row?.["executed"])), purged: parseGtidSet(String(row?.["purged"])) };
}

/** Never rejects. If a file that cannot be read is needed, the search reports the reason. */
async function readOutline(path: string, keys: BinlogKeyLookup | undefined): Promise<BinlogFileOutline> {
  const file = await open(path, "r").catch(() => undefined);
  if (file === undefined) return { path, bytes: 0 };
  try {
    let first: number | undefined;
    const stopAtFirst = ({ offset }: { readonly offset: number }): boolean => {
      first = offset;
      return false;
    };
    const { previousGtids } = await scanBinlogFile(path, stopAtFirst, keys);
    const reader = await openBinlogReader(file, path, keys);
    if (first === undefined) return { path, bytes: reader.size, previousGtids };
    const at = first - reader.baseOffset;
    const { type, length } = parseBinlogEventHeader(await reader.read(at, EVENT_HEADER_BYTES));
    const body = await reader.read(at + EVENT_HEADER_BYTES, length - EVENT_HEADER_BYTES);
    return {
      path,
      bytes: reader.size,
      previousGtids,
      firstCommitMicros: parseTransactionHeader(type, body).committedMicros,
    };
  } catch {
    return { path, bytes: 0 };
  } finally {
    await file.close();
  }
}

/** Each chunk is valid only until the next one is requested. */
async function* readBinlog(path: string, keys: BinlogKeyLookup | undefined): AsyncGenerator<Buffer> {
  const file = await open(path, "r");
  try {
    const reader = await openBinlogReader(file, path, keys);
    for (let offset = 0; offset < reader.size; offset += CHUNK_BYTES)
      yield await reader.read(offset, Math.min(CHUNK_BYTES, reader.size - offset));
  } finally {
    await file.close();
  }
}
