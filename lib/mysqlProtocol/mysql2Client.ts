/**
 * Every use of the private parts of a mysql2 client connection. Check this file and mysql2Server.ts when
 * mysql2 is upgraded.
 */
import type { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import type { Readable } from "node:stream";
import type { Connection as CallbackConnection, RowDataPacket } from "mysql2";
import type { Connection } from "mysql2/promise";

interface CoreConnection extends CallbackConnection {
  readonly stream: Socket;
  _binlogDump(options: { binlogPos: number }): EventEmitter;
}

const getCore = (connection: Connection): CoreConnection =>
  (connection as unknown as { readonly connection: CoreConnection }).connection;

/** mysql2's own `destroy` only half-closes this socket, so the server would keep sending. */
export const getConnectionSocket = (connection: Connection): Socket => getCore(connection).stream;

const QUIT_TIMEOUT_MS = 1_000;

/** Sends COM_QUIT before it closes the socket, because the server logs every aborted connection. */
export function quitConnection(connection: Connection): void {
  const socket = getConnectionSocket(connection);
  connection.end().catch(() => undefined);
  setTimeout(() => socket.destroy(), QUIT_TIMEOUT_MS).unref();
}

/** Stops mysql2 from reading a connection's socket, so that the caller can. */
export function detachSocket<S extends Readable>(socket: S): S {
  // After `removeAllListeners`, Node.js resumes the stream when a "readable" listener leaves, and drops its data.
  for (const listener of socket.listeners("data")) socket.off("data", listener as () => void);
  return socket.pause();
}

/** Sets the character set in which mysql2 encodes statements, without telling the server. */
export function setStatementCharset(connection: Connection, charsetNumber: number): void {
  connection.config.charsetNumber = charsetNumber;
}

/** Streams the decoded rows of a result of any size. */
export const streamRows = (connection: Connection, sql: string): Readable =>
  getCore(connection).query(sql).stream();

/** Sends COM_BINLOG_DUMP. mysql2 has no public way to do so without registering as a replica. */
export const requestBinlogDump = (connection: Connection, position: number): EventEmitter =>
  getCore(connection)._binlogDump({ binlogPos: position });

/** The bytes from `offset` to `end` hold each field as a length-encoded string, or as a NULL marker. */
export interface RowPacket {
  readonly buffer: Buffer;
  readonly offset: number;
  readonly end: number;
}

/** A state of a mysql2 query, which handles one packet and returns the next state. */
type QueryState = (packet: RowPacket & { isEOF(): boolean }, connection: unknown) => QueryState | null;

/**
 * Passes each row to `visit` without decoding it, by replacing the query's private `row` state. A packet is
 * valid only during the call. If `visit` throws, mysql2 closes the connection and reports that error.
 */
export function visitRows(
  connection: Connection,
  sql: string,
  visit: (row: RowPacket) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const query = getCore(connection).query<RowDataPacket[]>({ sql, rowsAsArray: true }, (error, decoded) => {
      if (error) reject(error);
      else if (decoded.length > 0) reject(new Error("this version of mysql2 does not expose row packets"));
      else resolve();
    }) as unknown as { row: QueryState };
    const finish = query.row.bind(query);
    query.row = (packet, owner) => {
      if (packet.isEOF()) return finish(packet, owner);
      visit(packet);
      return query.row;
    };
  });
}
