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
  SERVER_LOST_ERRNO,
  buildServerGreeting,
  OK_PACKET,
  buildSingleValueResult,
  parseLoginPassword,
  buildErrorPacket,
  parseLoginUsername,
  isTlsRequest,
} from "../../lib/mysqlProtocol/messages";
import { MAX_PACKET_BYTES, MYSQL_COMMAND, framePackets } from "../../lib/mysqlProtocol/packets";
import { PacketConnection } from "../../lib/mysqlProtocol/connection";
import { answerHandshakeQuery, type EmulatedMysqlServer } from "./statements";
import { readReplicationCredentials } from "../job/credentials";

/** MySQL's error number for a failed login. */
const ACCESS_DENIED = 1045;
/** A TLS request has 32 bytes. This also fits a plain-text login, which is refused with a reason. */
const MAX_FIRST_PACKET_BYTES = 4_096;
/** The timeout for each read until the replica requests the log. */
const READ_TIMEOUT_MS = 60_000;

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
  const plain = createPacketConnection(socket, MAX_FIRST_PACKET_BYTES);
  socket.write(plain.frame(buildServerGreeting("9.7.4-link")));
  if (!isTlsRequest(await plain.read())) {
    socket.end(plain.frame(buildErrorPacket(ACCESS_DENIED, "the replication link requires TLS")));
    throw new Error("rejected a client that connected without TLS");
  }
  const secured = await upgradeToTls(socket, own.tls);
  // A packet of MAX_PACKET_BYTES continues in the next one, and no replica sends that much.
  const connection = createPacketConnection(secured, MAX_PACKET_BYTES - 1);
  await logIn(connection, own.account);
  onAuthenticated?.();
  const replicaGtids = await answerUntilDump(connection, server);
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

async function logIn(connection: PacketConnection, folder: string): Promise<void> {
  const { socket } = connection;
  const login = await connection.read();
  socket.write(connection.frame(FULL_AUTHENTICATION_REQUEST));
  const response = await connection.read();
  const { username, password } = await readReplicationCredentials(folder);
  if (parseLoginUsername(login) !== username || parseLoginPassword(response) !== password) {
    const error = buildErrorPacket(ACCESS_DENIED, "access denied: use this cluster's replication account");
    socket.end(connection.frame(error));
    throw new Error(`access denied for user ${parseLoginUsername(login)}`);
  }
  socket.write(connection.frame(OK_PACKET));
}

async function answerUntilDump(
  connection: PacketConnection,
  server: EmulatedMysqlServer,
): Promise<GtidSet | undefined> {
  for (;;) {
    const payload = await connection.read();
    if (payload[0] === MYSQL_COMMAND.dumpGtid) return parseDumpGtidSet(payload);
    if (payload[0] === MYSQL_COMMAND.quit) return undefined;
    connection.socket.write(framePackets(1, await answerCommand(payload, server)));
  }
}

async function answerCommand(payload: Buffer, server: EmulatedMysqlServer): Promise<readonly Buffer[]> {
  const [command] = payload;
  if (command === MYSQL_COMMAND.ping || command === MYSQL_COMMAND.registerReplica) return [OK_PACKET];
  if (command !== MYSQL_COMMAND.query) return [buildErrorPacket(1047, "unknown command")];
  const statement = payload.toString("utf8", 1);
  const response = server.answerAgentQuery?.(statement);
  if (response) return response.then((text) => buildSingleValueResult("answer", text), buildErrorResponse);
  return answerHandshakeQuery(statement, { ...server, nowSeconds: Math.floor(Date.now() / 1_000) });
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

function createPacketConnection(socket: Socket, maxBytes: number): PacketConnection {
  const checkLength = (length: number): void => {
    if (length === 0 || length > maxBytes)
      throw new Error("the client sent a MySQL packet with an invalid length");
  };
  return new PacketConnection(socket, { checkLength, idleTimeoutMs: READ_TIMEOUT_MS });
}
