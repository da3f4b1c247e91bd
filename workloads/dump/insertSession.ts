/**
 * A session that sends INSERT statements as bytes. mysql2 accepts statements only as
 * strings, and the mysql client scans every byte, so this class uses the socket directly after the login.
 */
import { createConnection, type Connection, type ConnectionOptions } from "mysql2/promise";
import { getConnectionSocket, detachSocket } from "../../lib/mysqlProtocol/mysql2Client";
import { PacketConnection } from "../../lib/mysqlProtocol/connection";
import { parseErrorPacket } from "../../lib/mysqlProtocol/messages";
import {
  buildPacketHeader,
  MAX_PACKET_BYTES,
  MYSQL_COMMAND,
  RESPONSE,
} from "../../lib/mysqlProtocol/packets";
import { SQL_LOADER_ACCOUNT } from "./createDatadir";
import { StatementRejectedError } from "../../lib/sqlDump/client";
import { buildRowSettingsStatement, DEFAULT_ROW_SETTINGS } from "../../lib/sqlDump/rowSettings";

export const LOAD_SESSION_SQL = `${buildRowSettingsStatement(DEFAULT_ROW_SETTINGS)}, foreign_key_checks=0, autocommit=1, wait_timeout=31536000`;
/** Names and plain literals are UTF-8, but the binary client character set spares the parser from decoding. */
const SESSION = `${LOAD_SESSION_SQL}, character_set_connection=utf8mb4, character_set_client=binary`;

export class InsertSession {
  private constructor(
    private readonly connection: PacketConnection,
    private readonly lostMessage: string,
  ) {}

  /** Connects to the Job's own mysqld. */
  static open(socketPath: string): Promise<InsertSession> {
    return InsertSession.openWith(
      (options) => createConnection({ ...options, socketPath, user: SQL_LOADER_ACCOUNT }),
      "mysqld closed the connection, possibly because the Job ran out of memory or disk space",
    );
  }

  /** @param lostMessage the error for a connection that breaks */
  static async openWith(
    connect: (options: Pick<ConnectionOptions, "flags">) => Promise<Connection>,
    lostMessage: string,
  ): Promise<InsertSession> {
    const connection = await connect({ flags: ["-CLIENT_QUERY_ATTRIBUTES"] });
    connection.on("error", () => undefined); // `execute` reports a lost connection.
    const session = new InsertSession(
      new PacketConnection(detachSocket(getConnectionSocket(connection))),
      lostMessage,
    );
    await session.execute(Buffer.from(SESSION)).catch((error: unknown) => {
      session.close();
      throw error;
    });
    return session;
  }

  /** Runs one statement that returns no rows. @throws StatementRejectedError */
  async execute(statement: Buffer): Promise<void> {
    this.send(statement);
    const response = await this.connection.read().catch(() => undefined);
    if (response === undefined)
      throw Object.assign(new Error(this.lostMessage), { code: "PROTOCOL_CONNECTION_LOST" });
    if (response[0] === RESPONSE.ok) return;
    const { errno, sqlState, message } = parseErrorPacket(response);
    throw new StatementRejectedError(`ERROR ${errno} (${sqlState}): ${message}`, undefined, errno);
  }

  close(): void {
    this.connection.socket.destroy();
  }

  /** Does not copy the statement, which can span many packets. */
  private send(statement: Buffer): void {
    const { socket } = this.connection;
    const payloadBytes = 1 + statement.length;
    socket.cork();
    for (let sent = 0; sent <= payloadBytes; sent += MAX_PACKET_BYTES) {
      const length = Math.min(payloadBytes - sent, MAX_PACKET_BYTES);
      socket.write(buildPacketHeader(length, sent / MAX_PACKET_BYTES));
      if (sent === 0) socket.write(Buffer.of(MYSQL_COMMAND.query));
      socket.write(statement.subarray(Math.max(0, sent - 1), sent - 1 + length));
    }
    socket.uncork();
  }
}
