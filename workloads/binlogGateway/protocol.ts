/** What the gateway understands of a MySQL session, and which requests it lets through. Pure. */
import { MYSQL_COMMAND, CAPABILITY, combineCapabilities } from "../../lib/mysqlProtocol/packets";

export const GATEWAY_ERRNO = {
  badHandshake: 1043,
  accessDenied: 1045,
  unknownCommand: 1047,
  packetTooLarge: 1153,
  unknownVariable: 1193,
  /** A MySQL replica stops at this error instead of reconnecting. */
  cannotSendBinlog: 1236,
  /** What a member answers while it is closed to clients. */
  offline: 3032,
} as const;

/** An error that is sent to the client. */
export class GatewayRefusal extends Error {
  constructor(
    readonly reason: keyof typeof GATEWAY_ERRNO,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** Without these, every packet is readable, every client packet is a command, and a query is plain text. */
const WITHHELD = combineCapabilities("zlib", "zstd", "localFiles", "queryAttributes");

/** The capabilities come in two halves, at fixed distances from the end of the version string. */
export function restrictServerGreeting(greeting: Buffer): Buffer {
  const versionEnd = greeting.indexOf(0);
  const [low, high] = [versionEnd + 14, versionEnd + 19];
  if (versionEnd < 0 || greeting.length < high + 2) throw new Error("the primary's greeting is truncated");
  const restricted = Buffer.from(greeting);
  restricted.writeUInt16LE(greeting.readUInt16LE(low) & ~WITHHELD, low);
  restricted.writeUInt16LE(greeting.readUInt16LE(high) & ~(WITHHELD >>> 16), high);
  return restricted;
}

/** MySQL uses the capabilities that a client claims, even those that it was not offered. */
export function restrictClientHandshake(handshake: Buffer): Buffer {
  if (handshake.length < 32 || (handshake.readInt32LE(0) & CAPABILITY.protocol41) === 0)
    throw new GatewayRefusal("badHandshake", "The binlog Service requires MySQL protocol 4.1 or later.");
  const restricted = Buffer.from(handshake);
  restricted.writeInt32LE(handshake.readInt32LE(0) & ~WITHHELD, 0);
  return restricted;
}

/** COM_CHANGE_USER is absent because it would bypass the login checks. */
const FORWARDED_COMMANDS: ReadonlySet<number> = new Set(
  Object.values({
    quit: MYSQL_COMMAND.quit,
    useDatabase: 0x02,
    query: MYSQL_COMMAND.query,
    listFields: 0x04,
    statistics: 0x09,
    kill: 0x0c,
    ping: MYSQL_COMMAND.ping,
    registerReplica: MYSQL_COMMAND.registerReplica,
    prepareStatement: 0x16,
    executeStatement: 0x17,
    sendLongData: 0x18,
    closeStatement: 0x19,
    resetStatement: 0x1a,
    setOption: 0x1b,
    fetchRows: 0x1c,
    resetConnection: 0x1f,
  }),
);

/** A MySQL replica sends this query, and replicates asynchronously if the variable does not exist. */
const SEMI_SYNC_PROBE = /^SELECT @@global\.rpl_semi_sync_(source|master)_enabled$/;

export function classifyCommand(payload: Buffer): "forward" | "dump" | GatewayRefusal {
  const [command = 0] = payload;
  if (command === MYSQL_COMMAND.dumpGtid && !namesBinlogFile(payload)) return "dump";
  if (command === MYSQL_COMMAND.dumpGtid || command === MYSQL_COMMAND.dumpByPosition)
    return new GatewayRefusal(
      "cannotSendBinlog",
      "Binary log files and positions change with every failover. Use GTID auto-positioning with the binlog Service.",
    );
  if (command === MYSQL_COMMAND.query && SEMI_SYNC_PROBE.test(payload.toString("latin1", 1)))
    return new GatewayRefusal(
      "unknownVariable",
      "The binlog Service offers no semi-synchronous replication.",
    );
  return FORWARDED_COMMANDS.has(command)
    ? "forward"
    : new GatewayRefusal(
        "unknownCommand",
        `The binlog Service does not support protocol command ${command}.`,
      );
}

/** The name and its length follow the flags and the server ID. Some clients send zero bytes for no name. */
const namesBinlogFile = (dump: Buffer): boolean =>
  dump.length > 11 && dump.readUInt32LE(7) > 0 && dump[11] !== 0;
