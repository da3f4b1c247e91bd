/**
 * A session that sends INSERT statements to the Job's own mysqld as bytes. mysql2 accepts statements only as
 * strings, and the mysql client scans every byte, so this class uses the socket directly after the login.
 */
import type { Duplex } from "node:stream";
import { createConnection } from "mysql2/promise";
import { ByteReader } from "../binlog/byteReader";
import { getConnectionSocket, detachSocket } from "../../lib/mysqlProtocol/mysql2Client";
import { SQL_LOADER_ACCOUNT } from "./createDatadir";
import { StatementRejectedError } from "../../lib/sqlDump/client";

/** Accepts any value that the original server accepted. */
export const LOAD_SESSION_SETTINGS =
  "time_zone='+00:00', sql_mode='NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', foreign_key_checks=0, autocommit=1, wait_timeout=31536000";
/** Names and plain literals are UTF-8, but the binary client character set spares the parser from decoding. */
const SESSION = `SET ${LOAD_SESSION_SETTINGS}, character_set_connection=utf8mb4, character_set_client=binary`;

const COM_QUERY = 0x03;
const OK = 0x00;
const HEADER_BYTES = 4;
/** A packet of this size is continued by another one, which may be empty. */
const MAX_PACKET_BYTES = 0xffffff;

export class InsertSession {
  private readonly responses: ByteReader;

  private constructor(private readonly socket: Duplex) {
    this.responses = new ByteReader(detachSocket(socket));
  }

  static async open(socketPath: string): Promise<InsertSession> {
    const flags = ["-CLIENT_QUERY_ATTRIBUTES"];
    const connection = await createConnection({ socketPath, user: SQL_LOADER_ACCOUNT, flags });
    connection.on("error", () => undefined); // `execute` reports a lost connection.
    const session = new InsertSession(getConnectionSocket(connection));
    await session.execute(Buffer.from(SESSION));
    return session;
  }

  /** Runs one statement that returns no rows. @throws StatementRejectedError */
  async execute(statement: Buffer): Promise<void> {
    this.send(statement);
    const header = await this.responses.take(HEADER_BYTES).catch(() => undefined);
    const response = header && (await this.responses.take(header.readUIntLE(0, 3)));
    if (response === undefined)
      throw new Error(
        "mysqld closed the connection, possibly because the Job ran out of memory or disk space",
      );
    if (response[0] === OK) return;
    const [errno, state] = [response.readUInt16LE(1), response.toString("latin1", 4, 9)];
    throw new StatementRejectedError(`ERROR ${errno} (${state}): ${response.toString("utf8", 9)}`);
  }

  close(): void {
    this.socket.destroy();
  }

  private send(statement: Buffer): void {
    const payloadBytes = 1 + statement.length;
    this.socket.cork();
    for (let sent = 0; sent <= payloadBytes; sent += MAX_PACKET_BYTES) {
      const length = Math.min(payloadBytes - sent, MAX_PACKET_BYTES);
      const header = [length, length >> 8, length >> 16, sent / MAX_PACKET_BYTES];
      this.socket.write(Buffer.from(sent === 0 ? [...header, COM_QUERY] : header));
      this.socket.write(statement.subarray(Math.max(0, sent - 1), sent - 1 + length));
    }
    this.socket.uncork();
  }
}
