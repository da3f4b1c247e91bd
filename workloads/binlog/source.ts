/**
 * Reads the primary's binary log, which includes transactions that no replica has acknowledged yet, and
 * queries which transactions are committed.
 *
 * Only the binary log reader stays connected. A stopping mysqld waits ten seconds for any other session, and
 * deals with binary log readers only afterwards.
 */
import { randomUUID } from "node:crypto";
import { lookup } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import pTimeout from "p-timeout";
import { createConnection, type RowDataPacket } from "mysql2/promise";
import { connectWithAdminFallback } from "../../api/wire/fullServer";
import { MYSQL_ADMIN_PORT } from "../../api/wire/agent";
import type { ArchiverConfig } from "../../api/wire/archive";
import { REPLICA_CLUSTER_VARIABLE, type ReplicaClusterAnnouncement } from "../../api/wire/replicaClusters";
import { getErrorMessage } from "../../utils/errorMessage";
import { parseGtidSet, type GtidSet } from "../../api/mysql/gtid";
import { quoteString } from "../../api/mysql/quote";
import { extractPatchVersion } from "../../api/mysql/versions";
import { detachSocket, getConnectionSocket, quitConnection } from "../../lib/mysqlProtocol/mysql2Client";
import { framePackets } from "../../lib/mysqlProtocol/packets";
import type { SqlResultRow } from "../job/mysqld";
import { encodeBinlogDumpGtidCommand } from "./encode";
import { BinlogEventReader, type BinlogEventChunk } from "./events";
import { readReplicationCredentials } from "../job/credentials";

const CONNECT_TIMEOUT_MS = 10_000;
const QUERY_TIMEOUT_MS = 15_000;
/** How often an idle server sends a heartbeat. */
const HEARTBEAT_MS = 5_000;
const READ_TIMEOUT_MS = 30_000;
/** How long the server waits for a reader that is held up by a slow store. */
const NET_WRITE_TIMEOUT_SECONDS = 3_600;
/**
 * mysqld identifies readers by UUID, so any ID works except 0, which would end the stream at the end of the
 * log.
 */
export const BINLOG_READER_SERVER_ID = 4_294_967_295;

export type BinlogSourceEndpoint = Pick<ArchiverConfig, "source" | "members" | "account" | "tls"> & {
  readonly connectTimeoutMs?: number;
};

/** The column `encrypts` is 1 on a member of a cluster with `spec.encryption`. */
export const ENCRYPTS_COLUMN = "@@GLOBAL.innodb_redo_log_encrypt encrypts";

/** A server's GTID sets at one point in time. */
export interface ServerGtidSnapshot {
  readonly uuid: string;
  readonly version: string;
  /**
   * The server's time, such as 2026-11-21T02:30:00.123456Z. Every commit acknowledged earlier is in `gtids`.
   */
  readonly serverTime: string;
  readonly gtids: GtidSet;
  /** The part of `gtids` that is no longer in the binary logs. */
  readonly purged: GtidSet;
  /** Set if the server's cluster has `spec.encryption`. */
  readonly isEncrypted?: true;
}

export interface BinlogSourceConnection {
  readonly queryRow: (statement: string) => Promise<SqlResultRow>;
  queryRows(statement: string): Promise<readonly SqlResultRow[]>;
  readonly socket: Duplex;
  close(): void;
}

/** @throws Error if the server is unreachable or is not the primary */
export async function readPrimaryGtidSnapshot(endpoint: BinlogSourceEndpoint): Promise<ServerGtidSnapshot> {
  const { isReadOnly, ...committed } = await readServerGtidSnapshot(endpoint);
  if (isReadOnly && endpoint.source.isClosed !== true)
    throw new Error(`the server at ${endpoint.source.host} is read-only, so it is not the primary`);
  return committed;
}

/**
 * Reads what any member has executed. On a read-only member (`isReadOnly`), this may include uncommitted
 * transactions.
 */
export async function readServerGtidSnapshot(
  endpoint: BinlogSourceEndpoint,
): Promise<ServerGtidSnapshot & { readonly isReadOnly: boolean }> {
  const { queryRow, socket } = await connectToBinlogSource(endpoint);
  try {
    const { uuid, version, at, encrypts } = await queryRow(
      `SELECT @@server_uuid uuid, VERSION() version, DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%H:%i:%s.%fZ') at, ${ENCRYPTS_COLUMN}`,
    );
    // The order matters. The time is read first, so every commit acknowledged before it is in the GTID set.
    // super_read_only is read last, because a deposed primary becomes read-only before it commits its
    // unacknowledged transactions: if the server is still writable, the set contains none of them.
    const { gtids, purged } = await queryRow(
      "SELECT @@GLOBAL.gtid_executed gtids, @@GLOBAL.gtid_purged purged",
    );
    const { closed } = await queryRow("SELECT @@GLOBAL.super_read_only closed");
    return {
      isReadOnly: Number(closed) !== 0,
      uuid: String(uuid),
      version: extractPatchVersion(String(version)) ?? String(version),
      serverTime: String(at),
      gtids: parseGtidSet(String(gtids)),
      purged: parseGtidSet(String(purged)),
      ...(Number(encrypts) === 1 && { isEncrypted: true }),
    };
  } finally {
    socket.destroy();
  }
}

export async function announceReplicaCluster(
  { queryRow }: Pick<BinlogSourceConnection, "queryRow">,
  announcement: ReplicaClusterAnnouncement,
): Promise<void> {
  await queryRow(`SET @${REPLICA_CLUSTER_VARIABLE} = ${quoteString(JSON.stringify(announcement))}`);
}

/** A server's binary log files, addressed by number. */
export interface BinlogFileIndex {
  readonly firstFileNumber: number;
  /** `gtid_purged`. The GTIDs of restored or loaded data are in it, but in the previous GTIDs of no file. */
  readonly purgedGtids: GtidSet;
  /** Returns the GTIDs logged before a file, or undefined if the file does not exist. */
  readPreviousGtids(number: number): Promise<GtidSet | undefined>;
}

/** Gives `work` access to the headers of the server's binary log files. */
export async function withBinlogFileIndex<T>(
  endpoint: BinlogSourceEndpoint,
  work: (logs: BinlogFileIndex) => Promise<T>,
): Promise<T> {
  const { queryRow, socket } = await connectToBinlogSource(endpoint);
  try {
    const { Log_name: name } = await queryRow("SHOW BINLOG EVENTS LIMIT 1");
    const [, base = "", digits = ""] = /^(.+)\.(\d+)$/.exec(String(name)) ?? [];
    const readPreviousGtids = async (number: number): Promise<GtidSet | undefined> => {
      const file = `${base}.${String(number).padStart(digits.length, "0")}`;
      try {
        // PREVIOUS_GTIDS is the second event of every file.
        const { Info: gtids } = await queryRow(`SHOW BINLOG EVENTS IN '${file}' LIMIT 1, 1`);
        return parseGtidSet(String(gtids));
      } catch (error) {
        if (getWrappedMysqlErrno(error) === ERRNO_LOG_NOT_FOUND) return undefined;
        throw error;
      }
    };
    const { purged } = await queryRow("SELECT @@GLOBAL.gtid_purged purged");
    return await work({
      firstFileNumber: Number(digits),
      purgedGtids: parseGtidSet(String(purged)),
      readPreviousGtids,
    });
  } finally {
    socket.destroy();
  }
}

/** `Error when executing command SHOW BINLOG EVENTS: Could not find target log`. */
const ERRNO_LOG_NOT_FOUND = 1220;

/** Returns the MySQL error number from an error thrown by a source connection. */
export function getWrappedMysqlErrno(error: unknown): number | undefined {
  const cause = error instanceof Error ? error.cause : undefined;
  return cause instanceof Error && "errno" in cause ? Number(cause.errno) : undefined;
}

/**
 * Connects to the source. If its host name resolves to all members, selects the writable one. A full primary is
 * reached on its administrative interface, which its Service does not expose.
 */
export async function connectToBinlogSource(endpoint: BinlogSourceEndpoint): Promise<BinlogSourceConnection> {
  if (endpoint.source.isEveryone !== true) {
    const connect = (): Promise<BinlogSourceConnection> => connectTo(endpoint, endpoint.source.host);
    const host = endpoint.members?.[0]?.host;
    if (host === undefined) return connect();
    const source = { host, port: MYSQL_ADMIN_PORT, isEveryone: true } as const;
    return connectWithAdminFallback(connect, () => connectToBinlogSource({ ...endpoint, source }));
  }
  const errors: string[] = [];
  for (const { address } of await lookup(endpoint.source.host, { all: true })) {
    try {
      const session = await connectTo(endpoint, address);
      const { closed } = await session.queryRow("SELECT @@GLOBAL.super_read_only closed");
      if (Number(closed) === 0) return session;
      session.socket.destroy();
    } catch (error) {
      errors.push(getErrorMessage(error));
    }
  }
  throw new Error([`no primary was found at ${endpoint.source.host}`, ...errors].join("; "));
}

async function connectTo(endpoint: BinlogSourceEndpoint, host: string): Promise<BinlogSourceConnection> {
  const { source, account, tls, connectTimeoutMs = CONNECT_TIMEOUT_MS } = endpoint;
  const { username: user, password } = await readReplicationCredentials(account);
  const ssl = { ca: await readFile(join(tls, "ca.crt")), verifyIdentity: source.isNamed === true };
  try {
    const options = { host, port: source.port, user, password, ssl, connectTimeout: connectTimeoutMs };
    const connection = await createConnection(options);
    connection.on("error", () => undefined); // The caller receives the same error.
    const read = async (sql: string): Promise<readonly SqlResultRow[]> => {
      const pending = connection.query<RowDataPacket[]>({ sql, timeout: QUERY_TIMEOUT_MS });
      const [rows] = await pending.catch((error: unknown) => Promise.reject(wrapReadError(host, error)));
      return Array.isArray(rows) ? rows : [];
    };
    const socket = getConnectionSocket(connection);
    const close = (): void => quitConnection(connection);
    return { queryRow: async (sql) => (await read(sql))[0] ?? {}, queryRows: read, socket, close };
  } catch (error) {
    throw wrapReadError(host, error);
  }
}

function wrapReadError(host: string, cause: unknown): Error {
  // For a host with several addresses, the error has a code but no message.
  const reason = getErrorMessage(cause) || String((cause as NodeJS.ErrnoException).code);
  return new Error(`cannot read from ${host}: ${reason}`, { cause });
}

interface BinlogStreamOptions {
  /** An SQL expression that identifies the server. */
  readonly identity?: string;
  readonly includeControlEvents?: boolean;
  readonly announcement?: ReplicaClusterAnnouncement | undefined;
}

/**
 * A binary log stream. mysql2 buffers each packet in memory and an event can be a gigabyte long, so this
 * class reads the socket directly once the request is sent.
 */
export class BinlogStream {
  private readonly chunks: AsyncIterator<Buffer>;
  private pendingRead:
    | { readonly chunk: Promise<IteratorResult<Buffer>>; readonly startedAtMs: number }
    | undefined;

  private constructor(
    private readonly socket: Duplex,
    readonly serverUuid: string,
    private readonly reader: BinlogEventReader,
  ) {
    this.chunks = socket[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  }

  /** Streams, indefinitely, every transaction that is not in `known`. */
  static async begin(
    endpoint: BinlogSourceEndpoint,
    known: GtidSet,
    announcement?: ReplicaClusterAnnouncement,
  ): Promise<BinlogStream> {
    return BinlogStream.fromConnection(
      await connectToBinlogSource(endpoint),
      encodeBinlogDumpGtidCommand(known, BINLOG_READER_SERVER_ID),
      { announcement },
    );
  }

  /** Takes ownership of the connection. */
  static async fromConnection(
    { queryRow, socket }: Pick<BinlogSourceConnection, "queryRow" | "socket">,
    command: Buffer,
    { identity = "@@server_uuid", includeControlEvents = false, announcement }: BinlogStreamOptions = {},
  ): Promise<BinlogStream> {
    try {
      const { uuid } = await queryRow(`SELECT ${identity} uuid`);
      await queryRow(
        `SET @source_binlog_checksum = 'CRC32', @source_heartbeat_period = ${HEARTBEAT_MS * 1e6}, @replica_uuid = '${randomUUID()}', SESSION net_write_timeout = ${NET_WRITE_TIMEOUT_SECONDS}`,
      );
      if (announcement) await announceReplicaCluster({ queryRow }, announcement);
      detachSocket(socket).write(framePackets(0, [command]));
      return new BinlogStream(socket, String(uuid), new BinlogEventReader({ includeControlEvents }));
    } catch (error) {
      socket.destroy();
      throw error;
    }
  }

  /**
   * Returns the next chunks, or an empty list if none arrives within `timeoutMs`.
   * @throws BinlogStreamError if the server sends an error, or Error if the connection is lost
   */
  async read(timeoutMs: number): Promise<readonly BinlogEventChunk[]> {
    this.pendingRead ??= { chunk: this.chunks.next(), startedAtMs: performance.now() };
    const { chunk, startedAtMs } = this.pendingRead;
    const result = await pTimeout(chunk, { milliseconds: Math.max(1, timeoutMs), message: false });
    if (result === undefined) {
      if (performance.now() - startedAtMs > READ_TIMEOUT_MS)
        throw new Error(
          `the primary has sent no binary log events or heartbeats for ${READ_TIMEOUT_MS / 1_000} s`,
        );
      return [];
    }
    this.pendingRead = undefined;
    if (result.done === true) throw new Error("the primary has closed the connection");
    return this.reader.read(result.value);
  }

  close(): void {
    this.pendingRead?.chunk.catch(() => undefined);
    this.socket.destroy();
  }
}
