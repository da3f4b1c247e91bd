/** One side of a forwarded session, read and written as MySQL packets. */
import { randomUUID } from "node:crypto";
import type { Socket } from "node:net";
import { addAbortSignal } from "node:stream";
import { buildErrorPacket, parseErrorPacket } from "../../lib/mysqlProtocol/messages";
import { MYSQL_COMMAND, RESPONSE } from "../../lib/mysqlProtocol/packets";
import { PacketConnection } from "../../lib/mysqlProtocol/connection";
import { GATEWAY_ERRNO, GatewayRefusal } from "./protocol";

/** Results and binary log events are streamed, so this limits only logins and commands. */
const MAX_BUFFERED_PACKET_BYTES = 1024 * 1024;
/** Detects a peer whose node was lost. */
const KEEP_ALIVE_MS = 10_000;
/** The column count, the column definition, an optional EOF packet and the row. */
const PACKETS_UNTIL_ROW = 4;

function checkLength(length: number): void {
  if (length > MAX_BUFFERED_PACKET_BYTES)
    throw new GatewayRefusal("packetTooLarge", "The binlog Service accepts statements of up to 1 MiB.");
}

export class PacketChannel extends PacketConnection {
  /** The signal destroys the socket. */
  constructor(
    socket: Socket,
    private readonly signal: AbortSignal,
  ) {
    super(socket, { checkLength });
    this.useSocket(socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_MS));
  }

  /** Continues on the TLS socket that wraps the current one. */
  useSocket(socket: Socket): void {
    this.socket = addAbortSignal(this.signal, socket);
    socket.on("error", () => undefined); // The next read or write fails.
  }

  /** Resolves when the kernel has taken the bytes, so a peer that does not read stops the sender. */
  writeBytes(bytes: Buffer): Promise<void> {
    return new Promise((resolve, reject) => {
      this.socket.write(bytes, (error) => (error ? reject(error) : resolve()));
    });
  }

  write(payload: Buffer): Promise<void> {
    return this.writeBytes(this.frame(payload));
  }

  writeCommand(payload: Buffer): Promise<void> {
    this.sequenceId = 0;
    return this.write(payload);
  }

  writeRefusal({ reason, message }: GatewayRefusal): Promise<void> {
    const packet = buildErrorPacket(GATEWAY_ERRNO[reason], message);
    // An error that replaces the greeting has no SQLSTATE.
    const isGreeting = this.sequenceId === 0;
    return this.write(isGreeting ? Buffer.concat([packet.subarray(0, 3), Buffer.from(message)]) : packet);
  }

  /**
   * Evaluates SQL expressions in the client's session. The random marker distinguishes the result from that of
   * a statement which the client has not waited for. Hexadecimal text is independent of session settings.
   */
  async evaluate(expressions: readonly string[]): Promise<string[]> {
    const marker = randomUUID();
    const values = expressions.map((sql) => `IFNULL(HEX(CAST(${sql} AS BINARY)), '')`);
    const query = `SELECT CAST(CONCAT_WS(' ', '${marker}', ${values.join(", ")}) AS BINARY) answer LIMIT 1`;
    await this.writeCommand(Buffer.concat([Buffer.of(MYSQL_COMMAND.query), Buffer.from(query)]));
    for (let count = 0; count < PACKETS_UNTIL_ROW; count += 1) {
      const packet = await this.read();
      if (packet[0] === RESPONSE.error) throw new Error(parseErrorPacket(packet).message);
      const [, row] = packet.toString("latin1").split(`${marker} `);
      if (row === undefined) continue;
      await this.read(); // The end of the result.
      return row.split(" ").map((hex) => Buffer.from(hex, "hex").toString());
    }
    throw new Error("the client sent a command before it had read the previous result");
  }
}
