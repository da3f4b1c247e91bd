/** A minimal binary log client that stands in for a CDC tool or an external semi-synchronous replica. */
import { randomInt, randomUUID } from "node:crypto";
import type { Duplex } from "node:stream";
import { createConnection, type RowDataPacket } from "mysql2/promise";
import { EVENT_HEADER_BYTES } from "../../../api/mysql/binlog";
import { parseGtidSet } from "../../../api/mysql/gtid";
import { encodeBinlogDumpGtidCommand } from "../../../workloads/binlog/encode";
import { sleep } from "../waits";
import { getConnectionSocket } from "../../../lib/mysqlProtocol/mysql2Client";
import { framePackets, readPayloadLength } from "../../../lib/mysqlProtocol/packets";

export const BINLOG_PASSWORD = "binlog-pw";

export const buildBinlogAccountStatements = (user: string): string[] => [
  `CREATE USER ${user} IDENTIFIED BY '${BINLOG_PASSWORD}'`,
  `GRANT REPLICATION SLAVE ON *.* TO ${user}`,
];

export interface BinlogClientOptions {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** Defaults to BINLOG_PASSWORD. */
  readonly password?: string;
  readonly semiSync: boolean;
  /** Reconnects even after error 1236, which stops a MySQL replica. */
  readonly ignoresFatalError?: boolean;
}

/** One connection. Times are monotonic. */
export interface BinlogStream {
  readonly requestedAtMs: number;
  endedAtMs?: number;
  eventCount: number;
}

const MAX_CONNECTIONS = 1_000;
const RETRY_MS = 20;
const FATAL_ERROR = 1236;
const ERROR_PACKET = 0xff;
const SEMI_SYNC_MAGIC = 0xef;
const ROTATE_EVENT = 4;

/** Connects when it is created, and again whenever the connection ends. Events must be smaller than 16 MB. */
export class BinlogClient {
  readonly streams: BinlogStream[] = [];
  hasStopped = false;
  private readonly uuid = randomUUID();
  private socket: Duplex | undefined;

  constructor(private readonly options: BinlogClientOptions) {
    void this.run();
  }

  close(): void {
    this.hasStopped = true;
    this.socket?.destroy();
  }

  private async run(): Promise<void> {
    for (let attempt = 0; attempt < MAX_CONNECTIONS && !this.hasStopped; attempt += 1) {
      await this.connect().catch(() => undefined);
      this.socket?.destroy();
      await sleep(RETRY_MS);
    }
  }

  private async connect(): Promise<void> {
    const { host, port, user, password = BINLOG_PASSWORD, semiSync } = this.options;
    const ssl = { rejectUnauthorized: false };
    const connection = await createConnection({ host, port, user, password, ssl });
    connection.on("error", () => undefined);
    const socket = getConnectionSocket(connection);
    this.socket = socket;
    if (this.hasStopped) return;
    await connection.query("SET @source_binlog_checksum = 'CRC32', @replica_uuid = ?", [this.uuid]);
    if (semiSync) await connection.query("SET @rpl_semi_sync_replica = 1");
    const [[row]] = await connection.query<RowDataPacket[]>("SELECT @@global.gtid_executed executed");
    socket.pause();
    socket.removeAllListeners("data");
    const stream: BinlogStream = { requestedAtMs: performance.now(), eventCount: 0 };
    this.streams.push(stream);
    writePacket(
      socket,
      encodeBinlogDumpGtidCommand(parseGtidSet(String(row?.["executed"])), randomInt(1_000, 2 ** 31)),
    );
    await this.receive(socket, stream).finally(() => (stream.endedAtMs = performance.now()));
  }

  private async receive(socket: Duplex, stream: BinlogStream): Promise<void> {
    const { semiSync, ignoresFatalError = false } = this.options;
    let file: Buffer = Buffer.alloc(0);
    for await (const packet of readPackets(socket)) {
      const isFatal = packet[0] === ERROR_PACKET && packet.readUInt16LE(1) === FATAL_ERROR;
      if (isFatal && !ignoresFatalError) this.hasStopped = true;
      if (packet[0] !== 0) return;
      stream.eventCount += 1;
      if (!semiSync) continue;
      // After the status byte come the magic number and a flag that requests an acknowledgement.
      const event = packet.subarray(3);
      if (event[4] === ROTATE_EVENT) file = event.subarray(EVENT_HEADER_BYTES + 8, -4);
      if (packet[2] !== 1) continue;
      const endPosition = Buffer.concat([event.subarray(13, 17)], 8);
      writePacket(socket, Buffer.concat([Buffer.of(SEMI_SYNC_MAGIC), endPosition, file]));
    }
  }
}

function writePacket(socket: Duplex, payload: Buffer): void {
  socket.write(framePackets(0, [payload]));
}

async function* readPackets(socket: Duplex): AsyncGenerator<Buffer> {
  let pending = Buffer.alloc(0);
  for await (const chunk of socket) {
    pending = Buffer.concat([pending, chunk as Buffer]);
    while (pending.length >= 4 && pending.length >= 4 + readPayloadLength(pending)) {
      const end = 4 + readPayloadLength(pending);
      yield pending.subarray(4, end);
      pending = pending.subarray(end);
    }
  }
}
