/**
 * The server that serves as primary: its binary log, which also has what no replica has acknowledged yet, and
 * what of it is committed.
 *
 * Only the reader of the log stays connected. A mysqld that stops waits ten seconds for any other session,
 * and for readers only after that.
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
/** An idle server says so often that it is there. */
const HEARTBEAT_MS = 5_000;
const SILENT_MS = 30_000;
/** The server waits so long for a reader that is busy with a slow store. */
const BUSY_S = 3_600;
/**
 * mysqld tells readers apart by their UUID. Nothing else is done with this number, but 0 would mean "to the
 * end, then stop".
 */
export const SERVER_ID = 4_294_967_295;

export type Where = Pick<ArchiveConfig, "source" | "account" | "tls"> & { readonly connectMs?: number };

/** What the primary had committed. */
export interface Committed {
  /** The server's. */
  readonly uuid: string;
  readonly version: string;
  /** By its clock, as 2026-11-21T02:30:00.123456Z: whatever was acknowledged before is in `gtids`. */
  readonly at: string;
  readonly gtids: GtidSet;
  /** What of it its binary logs no longer have. */
  readonly purged: GtidSet;
}

type Row = Readonly<Record<string, unknown>>;

export interface Session {
  /** The first row. */
  readonly ask: (statement: string) => Promise<Row>;
  rows(statement: string): Promise<readonly Row[]>;
  readonly socket: Duplex;
  /** Says goodbye first: a server logs each connection that just ends. */
  close(): void;
}

/** @throws Error that says why there is no primary to ask */
export async function readCommitted(where: Where): Promise<Committed> {
  const { isClosed, ...committed } = await readServer(where);
  if (isClosed) throw new Error(`${where.source.host} leads to a server that is no primary`);
  return committed;
}

/** What any member has executed. Of a closed one it need not be committed. */
export async function readServer(where: Where): Promise<Committed & { readonly isClosed: boolean }> {
  const { ask, socket } = await connect(where);
  try {
    const { uuid, version, at } = await ask(
      "SELECT @@server_uuid uuid, VERSION() version, DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%H:%i:%s.%fZ') at",
    );
    // In this order: a commit that is acknowledged after the first answer may be missing, none before. And a
    // server that is open at the end had not given up what it waits for when it was asked: a deposed one
    // commits its tail, closed.
    const { gtids, purged } = await ask("SELECT @@GLOBAL.gtid_executed gtids, @@GLOBAL.gtid_purged purged");
    const { closed } = await ask("SELECT @@GLOBAL.super_read_only closed");
    return {
      isClosed: Number(closed) !== 0,
      ...{ uuid: String(uuid), version: patchOf(String(version)) ?? String(version), at: String(at) },
      ...{ gtids: parseGtidSet(String(gtids)), purged: parseGtidSet(String(purged)) },
    };
  } finally {
    socket.destroy();
  }
}

/** The binary logs of a server, by their numbers. */
export interface Logs {
  /** The oldest that is there. */
  readonly first: number;
  /** What was logged before this one; undefined = it is not there. */
  before(number: number): Promise<GtidSet | undefined>;
}

/** Their beginnings alone. */
export async function readLogs<T>(where: Where, work: (logs: Logs) => Promise<T>): Promise<T> {
  const { ask, socket } = await connect(where);
  try {
    const { Log_name: name } = await ask("SHOW BINLOG EVENTS LIMIT 1");
    const [, base = "", digits = ""] = /^(.+)\.(\d+)$/.exec(String(name)) ?? [];
    const before = async (number: number): Promise<GtidSet | undefined> => {
      const file = `${base}.${String(number).padStart(digits.length, "0")}`;
      try {
        // The second event of each.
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

/** Of what a session has thrown. */
export function errnoIn(error: unknown): number | undefined {
  const cause = error instanceof Error ? error.cause : undefined;
  return cause instanceof Error && "errno" in cause ? Number(cause.errno) : undefined;
}

/** To the primary; where the host is everyone, to the member that is open. */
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
  throw new Error([`${where.source.host} leads to no primary`, ...refused].join("; "));
}

async function connectTo(where: Where, host: string): Promise<Session> {
  const { source, account, tls, connectMs = CONNECT_MS } = where;
  const { username: user, password } = await readAccount(account);
  const ssl = { ca: await readFile(join(tls, "ca.crt")), verifyIdentity: source.isNamed === true };
  try {
    const options = { host, port: source.port, user, password, ssl, connectTimeout: connectMs };
    const connection = await createConnection(options);
    connection.on("error", () => undefined); // Whoever uses it learns it, too.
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
  // A host with several addresses fails with a code and no words.
  const reason = errorText(cause) || String((cause as NodeJS.ErrnoException).code);
  return new Error(`${host} cannot be read: ${reason}`, { cause });
}

/**
 * mysql2's types leave it out. Its own `destroy` only says that no more will be sent, and the server would go
 * on sending.
 */
export const socketOf = (connection: Connection): Duplex =>
  (connection as unknown as { readonly connection: { readonly stream: Duplex } }).connection.stream;

/**
 * The server's answer to the request for its binary log. mysql2 would gather each packet in memory, and an
 * event may have a gigabyte: once the request is sent, the socket is read here.
 */
export class Dump {
  private readonly chunks: AsyncIterator<Buffer>;
  private next: { readonly chunk: Promise<IteratorResult<Buffer>>; readonly since: number } | undefined;

  private constructor(
    private readonly socket: Duplex,
    /** The server's. */
    readonly uuid: string,
    private readonly reader: EventReader,
  ) {
    this.chunks = socket[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  }

  /** Asks for all that is not in `known`, from whatever file, and without end. */
  static async begin(where: Where, known: GtidSet): Promise<Dump> {
    return Dump.over(await connect(where), dumpCommand(known, SERVER_ID));
  }

  /** The session is its own from then on. `identity`: what tells the server from others. */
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
   * What the server sends next; nothing when the time is up. @throws Refused; Error when the server is gone
   */
  async read(withinMs: number): Promise<readonly Sent[]> {
    this.next ??= { chunk: this.chunks.next(), since: performance.now() };
    const { chunk, since } = this.next;
    const got = await within(withinMs, chunk);
    if (got === undefined) {
      if (performance.now() - since > SILENT_MS)
        throw new Error(`the primary has been silent for ${SILENT_MS / 1_000} s`);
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

/** @returns undefined when the time is up; the work goes on */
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
