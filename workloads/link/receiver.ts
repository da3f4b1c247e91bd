/** Handles a replica's connection from its login until it requests the binary log. */
import { readFile } from "node:fs/promises";
import type { Socket } from "node:net";
import { join } from "node:path";
import { createServer, type TLSSocket } from "node:tls";
import { getErrorMessage } from "../../utils/errorMessage";
import { parsePreviousGtidsEvent } from "../../api/mysql/binlog";
import type { GtidSet } from "../../api/mysql/gtid";
import type { ReplicationLinkConfig } from "../../api/wire/link";
import { getMysqlErrno } from "../migration/server";
import {
  FULL_AUTHENTICATION_REQUEST,
  MYSQL_COMMAND,
  SERVER_LOST_ERRNO,
  buildServerGreeting,
  OK_PACKET,
  buildSingleValueResult,
  MAX_PACKET_BYTES,
  framePackets,
  parseLoginPassword,
  buildErrorPacket,
  parseLoginUsername,
  isTlsRequest,
} from "./packets";
import { readSocketBytes } from "../../utils/readSocketBytes";
import { answerHandshakeQuery, type EmulatedMysqlServer } from "./statements";
import { readReplicationCredentials } from "../job/credentials";

/** MySQL's error number for a failed login. */
const ACCESS_DENIED = 1045;
/** A TLS request has 32 bytes. This also fits a plain-text login, which is refused with a reason. */
const MAX_FIRST_PACKET_BYTES = 4_096;
/** The timeout for each read until the replica requests the log. */
const READ_TIMEOUT_MS = 60_000;

interface Packet {
  readonly sequenceId: number;
  readonly payload: Buffer;
}

export interface BinlogDumpRequest {
  readonly socket: TLSSocket;
  /** The transactions that the replica already has. */
  readonly replicaGtids: GtidSet;
}

/**
 * Resolves when the client requests the log, or with undefined if it quits after only sending queries.
 * @throws Error if the login fails or the connection is lost.
 */
export async function acceptReplicaConnection(
  socket: Socket,
  own: ReplicationLinkConfig["own"],
  server: EmulatedMysqlServer,
  onAuthenticated?: () => void,
): Promise<BinlogDumpRequest | undefined> {
  socket.write(framePackets(0, [buildServerGreeting("9.7.4-link")]));
  const first = await readPacket(socket, MAX_FIRST_PACKET_BYTES);
  if (!isTlsRequest(first.payload)) {
    socket.end(
      framePackets(first.sequenceId + 1, [
        buildErrorPacket(ACCESS_DENIED, "the replication link requires TLS"),
      ]),
    );
    throw new Error("rejected a client that connected without TLS");
  }
  const secured = await upgradeToTls(socket, own.tls);
  await logIn(secured, own.account);
  onAuthenticated?.();
  const replicaGtids = await answerUntilDump(secured, server);
  return replicaGtids && { socket: secured, replicaGtids };
}

/**
 * Reloads the certificates for each connection. @throws Error if the client has no certificate from the
 * cluster's CA.
 */
async function upgradeToTls(socket: Socket, folder: string): Promise<TLSSocket> {
  const [ca, cert, key] = await Promise.all(
    ["ca.crt", "tls.crt", "tls.key"].map((file) => readFile(join(folder, file))),
  );
  const server = createServer({ ca, cert, key, requestCert: true, rejectUnauthorized: true });
  return new Promise((resolve, reject) => {
    const refuse = (reason: string): void =>
      reject(new Error(`rejected a client without a certificate from this cluster: ${reason}`));
    server.once("secureConnection", (client) => {
      client.on("error", () => undefined);
      resolve(client);
    });
    server.once("tlsClientError", ({ message }) => refuse(message));
    socket.once("close", () => refuse("the client disconnected"));
    server.emit("connection", socket);
  });
}

async function logIn(socket: TLSSocket, folder: string): Promise<void> {
  const { payload, sequenceId } = await readPacket(socket);
  socket.write(framePackets(sequenceId + 1, [FULL_AUTHENTICATION_REQUEST]));
  const answer = await readPacket(socket);
  const { username, password } = await readReplicationCredentials(folder);
  if (parseLoginUsername(payload) !== username || parseLoginPassword(answer.payload) !== password) {
    socket.end(
      framePackets(answer.sequenceId + 1, [
        buildErrorPacket(ACCESS_DENIED, "access denied: use this cluster's replication account"),
      ]),
    );
    throw new Error(`access denied for user ${parseLoginUsername(payload)}`);
  }
  socket.write(framePackets(answer.sequenceId + 1, [OK_PACKET]));
}

async function answerUntilDump(socket: TLSSocket, server: EmulatedMysqlServer): Promise<GtidSet | undefined> {
  for (;;) {
    const { payload } = await readPacket(socket);
    const command = payload.readUInt8(0);
    if (command === MYSQL_COMMAND.dumpGtid) return parseDumpGtidSet(payload);
    if (command === MYSQL_COMMAND.quit) return undefined;
    const response =
      command === MYSQL_COMMAND.query ? server.answerAgentQuery?.(payload.toString("utf8", 1)) : undefined;
    if (response !== undefined) {
      socket.write(
        framePackets(
          1,
          await response.then((text) => buildSingleValueResult("answer", text), buildErrorResponse),
        ),
      );
      continue;
    }
    const nowSeconds = Math.floor(Date.now() / 1_000);
    const answer =
      command === MYSQL_COMMAND.query
        ? answerHandshakeQuery(payload.toString("utf8", 1), { ...server, nowSeconds })
        : [
            command === MYSQL_COMMAND.ping || command === MYSQL_COMMAND.registerReplica
              ? OK_PACKET
              : buildErrorPacket(1047, "unknown command"),
          ];
    socket.write(framePackets(1, answer));
  }
}

/** Preserves the source's error number, because the agent acts on it. */
const buildErrorResponse = (error: unknown): readonly Buffer[] => [
  buildErrorPacket(getMysqlErrno(error) ?? SERVER_LOST_ERRNO, getErrorMessage(error)),
];

/**
 * The payload holds the flags, server ID, length-prefixed file name, position and length-prefixed GTID set.
 */
function parseDumpGtidSet(payload: Buffer): GtidSet {
  const name = payload.readUInt32LE(7);
  const at = 11 + name + 8;
  return parsePreviousGtidsEvent(payload.subarray(at + 4, at + 4 + payload.readUInt32LE(at)));
}

/** A packet of MAX_PACKET_BYTES continues in the next one, and no replica sends that much. */
async function readPacket(socket: Socket, maxBytes = MAX_PACKET_BYTES - 1): Promise<Packet> {
  const head = await readSocketBytes(socket, 4, READ_TIMEOUT_MS);
  const length = head.readUIntLE(0, 3);
  if (length === 0 || length > maxBytes)
    throw new Error("the client sent a MySQL packet with an invalid length");
  return { sequenceId: head.readUInt8(3), payload: await readSocketBytes(socket, length, READ_TIMEOUT_MS) };
}
