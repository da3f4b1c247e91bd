/** The framing and constants of the MySQL protocol (MySQL internals, "Client/Server Protocol"). Pure. */

/** A three-byte payload length and a sequence ID. */
export const PACKET_HEADER_BYTES = 4;
/** A payload of this length continues in the next packet, which may be empty. */
export const MAX_PACKET_BYTES = 0xffffff;

export const readPayloadLength = (bytes: Buffer, headerOffset = 0): number =>
  bytes.readUIntLE(headerOffset, 3);

export function buildPacketHeader(payloadLength: number, sequenceId: number): Buffer {
  const header = Buffer.alloc(PACKET_HEADER_BYTES);
  header.writeUIntLE(payloadLength, 0, 3);
  header.writeUInt8(sequenceId & 0xff, 3);
  return header;
}

/** Frames the payloads of one command or response. Each must be shorter than `MAX_PACKET_BYTES`. */
export function framePackets(firstSequenceId: number, payloads: readonly Buffer[]): Buffer {
  return Buffer.concat(
    payloads.flatMap((payload, index) => [
      buildPacketHeader(payload.length, firstSequenceId + index),
      payload,
    ]),
  );
}

/** The first byte of a client's command. */
export const MYSQL_COMMAND = {
  quit: 0x01,
  query: 0x03,
  ping: 0x0e,
  dumpByPosition: 0x12,
  registerReplica: 0x15,
  dumpGtid: 0x1e,
} as const;

/** The first byte of a server's payload. */
export const RESPONSE = { ok: 0x00, greeting: 0x0a, switchAuthentication: 0xfe, error: 0xff } as const;

export const CAPABILITY = {
  longPassword: 0x1,
  longFlag: 0x4,
  connectWithDatabase: 0x8,
  zlib: 0x20,
  localFiles: 0x80,
  protocol41: 0x200,
  tls: 0x800,
  transactions: 0x2000,
  secureConnection: 0x8000,
  multipleResults: 0x20000,
  pluginAuth: 0x80000,
  connectAttributes: 0x100000,
  longAuthData: 0x200000,
  zstd: 0x4000000,
  queryAttributes: 0x8000000,
} as const;

export const combineCapabilities = (...names: readonly (keyof typeof CAPABILITY)[]): number =>
  names.reduce((flags, name) => flags | CAPABILITY[name], 0);
