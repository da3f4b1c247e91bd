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
import { createConnection, type Connection, type RowDataPacket } from "mysql2/promise";
import type { ArchiveConfig } from "../../api/wire/archive";
import { errorText } from "../../api/kinds/errorText";
import { parseGtidSet, type GtidSet } from "../../api/mysql/gtid";
import { patchOf } from "../../api/mysql/versions";
import { readAccount } from "../copy/donor";
import { dumpCommand } from "./encode";
import { EventReader, type Sent } from "./events";

const CONNECT_MS = 10_000;
const ANSWER_MS = 15_000;
const GOODBYE_MS = 1_000;
/** How often an idle server sends a heartbeat. */
const HEARTBEAT_MS = 5_000;
const SILENT_MS = 30_000;
/** How long the server waits for a reader that is held up by a slow store. */
const BUSY_S = 3_600;
/**
 * mysqld identifies readers by UUID, so any ID works except 0, which would end the stream at the end of the
 * log.
 */
export const SERVER_ID = 4_294_967_295;

export type Where = Pick<ArchiveConfig, "source" | "account" | "tls"> & { readonly connectMs?: number };

/** A server's GTID sets at one point in time. */
export interface Committed {
  /** The value of `server_uuid`. */
  readonly uuid: string;
  readonly version: string;
  /**
   * The server's time, such as 2026-11-21T02:30:00.123456Z. Every commit acknowledged earlier is in `gtids`.
   */
  readonly at: string;
  readonly gtids: GtidSet;
  /** The part of `gtids` that is no longer in the binary logs. */
  readonly purged: GtidSet;
}

type Row = Readonly<Record<string, unknown>>;

export interface Session {
  /** Runs a statement and returns its first row. */
  readonly ask: (statement: string) => Promise<Row>;
  rows(statement: string): Promise<readonly Row[]>;
  readonly socket: Duplex;
  /** Sends COM_QUIT first, because the server logs every aborted connection. */
  close(): void;
}

/** @throws Error if the server is unreachable or is not the primary */
export async function readCommitted(where: Where): Promise<Committed> {
  const { isClosed, ...committed } = await readServer(where);
  if (isClosed) throw new Error(`the server at ${where.source.host} is read-only, so it is not the primary`);
  return committed;
}

/**
 * Reads what any member has executed. On a read-only member (`isClosed`), this may include uncommitted
 * transactions.
 */
export async function readServer(where: Where): Promise<Committed & { readonly isClosed: boolean }> {
  const { ask, socket } = await connect(where);
  try {
    const { uuid, version, at } = await ask(
      "SELECT @@server_uuid uuid, VERSION() version, DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%H:%i:%s.%fZ') at",
    );
    // The order matters. The time is read first, so every commit acknowledged before it is in the GTID set.
    // super_read_only is read last, because a deposed primary becomes read-only before it commits its
    // unacknowledged transactions: if the server is still writable, the set contains none of them.
    const { gtids, purged } = await ask("SELECT @@GLOBAL.gtid_executed gtids, @@GLOBAL.gtid_purged purged");
    const { closed } = await ask("SELECT @@GLOBAL.super_read_only closed");
    return {
      isClosed: Number(closed) !== 0,
      uuid: String(uuid),
      version: patchOf(String(version)) ?? String(version),
      at: String(at),
      gtids: parseGtidSet(String(gtids)),
      purged: parseGtidSet(String(purged)),
    };
  } finally {
    socket.destroy();
  }
}

/** A server's binary log files, addressed by number. */
export interface Logs {
  /** The number of the oldest file. */
  readonly first: number;
  /** Returns the GTIDs logged before a file, or undefined if the file does not exist. */
  before(number: number): Promise<GtidSet | undefined>;
}

/** Gives `work` access to the headers of the server's binary log files. */
export async function readLogs<T>(where: Where, work: (logs: Logs) => Promise<T>): Promise<T> {
  const { ask, socket } = await connect(where);
  try {
    const { Log_name: name } = await ask("SHOW BINLOG EVENTS LIMIT 1");
    const [, base = "", digits = ""] = /^(.+)\.(\d+)$/.exec(String(name)) ?? [];
    const before = async (number: number): Promise<GtidSet | undefined> => {
      const file = `${base}.${String(number).padStart(digits.length, "0")}`;
      try {
        // PREVIOUS_GTIDS is the second event of every file.
        const { Info: gtids } = await ask(`SHOW BINLOG EVENTS IN '${file}' LIMIT 1, 1`);
        return parseGtidSet(String(gtids));
      } catch (error) {
        if (errnoIn(error) === NO_LOG) return undefined;
        throw error;
      }
    };
    return await work({ first: Number(digits), before });
  } finally {
    socket.destroy();
  }
}

/** `Error when executing command SHOW BINLOG EVENTS: Could not find target log`. */
const NO_LOG = 1220;

/** Returns the MySQL error number from an error thrown by a source connection. */
export function errnoIn(error: unknown): number | undefined {
  const cause = error instanceof Error ? error.cause : undefined;
  return cause instanceof Error && "errno" in cause ? Number(cause.errno) : undefined;
}

/** Connects to the source. If its host name resolves to all members, selects the writable one. */
export async function connect(where: Where): Promise<Session> {
  if (where.source.isEveryone !== true) return connectTo(where, where.source.host);
  const refused: string[] = [];
  for (const { address } of await lookup(where.source.host, { all: true })) {
    try {
      const session = await connectTo(where, address);
      const { closed } = await session.ask("SELECT @@GLOBAL.super_read_only closed");
      if (Number(closed) === 0) return session;
      session.socket.destroy();
    } catch (error) {
      refused.push(errorText(error));
    }
  }
  throw new Error([`no primary was found at ${where.source.host}`, ...refused].join("; "));
}

async function connectTo(where: Where, host: string): Promise<Session> {
  const { source, account, tls, connectMs = CONNECT_MS } = where;
  const { username: user, password } = await readAccount(account);
  const ssl = { ca: await readFile(join(tls, "ca.crt")), verifyIdentity: source.isNamed === true };
  try {
    const options = { host, port: source.port, user, password, ssl, connectTimeout: connectMs };
    const connection = await createConnection(options);
    connection.on("error", () => undefined); // The caller receives the same error.
    const read = async (sql: string): Promise<readonly Row[]> => {
      const asking = connection.query<RowDataPacket[]>({ sql, timeout: ANSWER_MS });
      const [rows] = await asking.catch((error: unknown) => Promise.reject(unread(host, error)));
      return Array.isArray(rows) ? rows : [];
    };
    const socket = socketOf(connection);
    const close = (): void => {
      connection.end().catch(() => undefined);
      setTimeout(() => socket.destroy(), GOODBYE_MS).unref();
    };
    return { ask: async (sql) => (await read(sql))[0] ?? {}, rows: read, socket, close };
  } catch (error) {
    throw unread(host, error);
  }
}

function unread(host: string, cause: unknown): Error {
  // For a host with several addresses, the error has a code but no message.
  const reason = errorText(cause) || String((cause as NodeJS.ErrnoException).code);
  return new Error(`cannot read from ${host}: ${reason}`, { cause });
}

/**
 * Returns the socket, which mysql2's types omit. mysql2's own `destroy` only half-closes the connection, so
 * the server would keep sending.
 */
export const socketOf = (connection: Connection): Duplex =>
  (connection as unknown as { readonly connection: { readonly stream: Duplex } }).connection.stream;

/**
 * A binary log stream. mysql2 buffers each packet in memory and an event can be a gigabyte long, so this
 * class reads the socket directly once the request is sent.
 */
export class Dump {
  private readonly chunks: AsyncIterator<Buffer>;
  private next: { readonly chunk: Promise<IteratorResult<Buffer>>; readonly since: number } | undefined;

  private constructor(
    private readonly socket: Duplex,
    /** The server's UUID. */
    readonly uuid: string,
    private readonly reader: EventReader,
  ) {
    this.chunks = socket[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  }

  /** Streams, indefinitely, every transaction that is not in `known`. */
  static async begin(where: Where, known: GtidSet): Promise<Dump> {
    return Dump.over(await connect(where), dumpCommand(known, SERVER_ID));
  }

  /** Takes ownership of the connection. `identity` is an SQL expression that identifies the server. */
  static async over(
    { ask, socket }: Pick<Session, "ask" | "socket">,
    command: Buffer,
    { identity = "@@server_uuid", aboutFiles = false } = {},
  ): Promise<Dump> {
    try {
      const { uuid } = await ask(`SELECT ${identity} uuid`);
      await ask(
        `SET @source_binlog_checksum = 'CRC32', @source_heartbeat_period = ${HEARTBEAT_MS * 1e6}, @replica_uuid = '${randomUUID()}', SESSION net_write_timeout = ${BUSY_S}`,
      );
      socket.pause();
      socket.removeAllListeners("data");
      const head = Buffer.alloc(4);
      head.writeUIntLE(command.length, 0, 3);
      socket.write(Buffer.concat([head, command]));
      return new Dump(socket, String(uuid), new EventReader({ aboutFiles }));
    } catch (error) {
      socket.destroy();
      throw error;
    }
  }

  /**
   * Returns the next chunks, or an empty list if none arrives within `withinMs`.
   * @throws BinlogStreamError if the server sends an error, or Error if the connection is lost
   */
  async read(withinMs: number): Promise<readonly Sent[]> {
    this.next ??= { chunk: this.chunks.next(), since: performance.now() };
    const { chunk, since } = this.next;
    const got = await within(withinMs, chunk);
    if (got === undefined) {
      if (performance.now() - since > SILENT_MS)
        throw new Error(`the primary has sent no binary log events or heartbeats for ${SILENT_MS / 1_000} s`);
      return [];
    }
    this.next = undefined;
    if (got.done === true) throw new Error("the primary has closed the connection");
    return this.reader.read(got.value);
  }

  close(): void {
    this.next?.chunk.catch(() => undefined);
    this.socket.destroy();
  }
}

/** @returns undefined on timeout, without cancelling the work */
async function within<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), ms);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
