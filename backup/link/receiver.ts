/** Handles a replica's connection from its login until it requests the binary log. */
import { readFile } from "node:fs/promises";
import type { Socket } from "node:net";
import { join } from "node:path";
import { createServer, type TLSSocket } from "node:tls";
import { errorText } from "../../api/kinds/errorText";
import { previousGtids } from "../../api/mysql/binlog";
import type { GtidSet } from "../../api/mysql/gtid";
import type { LinkConfig } from "../../api/wire/link";
import { errnoOf } from "../outside/server";
import { readAccount } from "../copy/donor";
import {
  ASK_PASSWORD,
  COMMAND,
  GONE,
  greeting,
  OK,
  oneValue,
  PACKET_MAX,
  packets,
  passwordOf,
  refusal,
  userOf,
  wantsTls,
} from "./packets";
import { answerTo, type Server } from "./statements";

/** MySQL's error number for a failed login. */
const ACCESS_DENIED = 1045;
/** A TLS request has 32 bytes. This also fits a plain-text login, which is refused with a reason. */
const FIRST_PACKET_MAX = 4_096;
/** The timeout for each read until the replica requests the log. */
const SILENT_MS = 60_000;

interface Packet {
  readonly number: number;
  readonly payload: Buffer;
}

export interface Asked {
  readonly socket: TLSSocket;
  /** The transactions that the replica already has. */
  readonly known: GtidSet;
}

/**
 * Resolves when the client requests the log, or with undefined if it quits after only sending queries.
 * @throws Error if the login fails or the connection is lost.
 */
export async function receive(
  socket: Socket,
  own: LinkConfig["own"],
  server: Server,
  onAuthenticated?: () => void,
): Promise<Asked | undefined> {
  socket.write(packets(0, [greeting("9.7.4-link")]));
  const first = await readPacket(socket, FIRST_PACKET_MAX);
  if (!wantsTls(first.payload)) {
    socket.end(packets(first.number + 1, [refusal(ACCESS_DENIED, "the replication link requires TLS")]));
    throw new Error("rejected a client that connected without TLS");
  }
  const secured = await secure(socket, own.tls);
  await logIn(secured, own.account);
  onAuthenticated?.();
  const known = await answerUntilDump(secured, server);
  return known && { socket: secured, known };
}

/**
 * Reloads the certificates for each connection. @throws Error if the client has no certificate from the
 * cluster's CA.
 */
async function secure(socket: Socket, folder: string): Promise<TLSSocket> {
  const [ca, cert, key] = await Promise.all(
    ["ca.crt", "tls.crt", "tls.key"].map((file) => readFile(join(folder, file))),
  );
  const server = createServer({ ca, cert, key, requestCert: true, rejectUnauthorized: true });
  return new Promise((resolve, reject) => {
    const refuse = (why: string): void =>
      reject(new Error(`rejected a client without a certificate from this cluster: ${why}`));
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
  const { payload, number } = await readPacket(socket);
  socket.write(packets(number + 1, [ASK_PASSWORD]));
  const answer = await readPacket(socket);
  const { username, password } = await readAccount(folder);
  if (userOf(payload) !== username || passwordOf(answer.payload) !== password) {
    socket.end(
      packets(answer.number + 1, [
        refusal(ACCESS_DENIED, "access denied: use this cluster's replication account"),
      ]),
    );
    throw new Error(`access denied for user ${userOf(payload)}`);
  }
  socket.write(packets(answer.number + 1, [OK]));
}

async function answerUntilDump(socket: TLSSocket, server: Server): Promise<GtidSet | undefined> {
  for (;;) {
    const { payload } = await readPacket(socket);
    const command = payload.readUInt8(0);
    if (command === COMMAND.dumpGtid) return setIn(payload);
    if (command === COMMAND.quit) return undefined;
    const told = command === COMMAND.query ? server.ask?.(payload.toString("utf8", 1)) : undefined;
    if (told !== undefined) {
      socket.write(packets(1, await told.then((text) => oneValue("answer", text), unanswered)));
      continue;
    }
    const seconds = Math.floor(Date.now() / 1_000);
    const answer =
      command === COMMAND.query
        ? answerTo(payload.toString("utf8", 1), { ...server, seconds })
        : [
            command === COMMAND.ping || command === COMMAND.registerReplica
              ? OK
              : refusal(1047, "unknown command"),
          ];
    socket.write(packets(1, answer));
  }
}

/** Preserves the source's error number, because the agent acts on it. */
const unanswered = (error: unknown): readonly Buffer[] => [refusal(errnoOf(error) ?? GONE, errorText(error))];

/**
 * The payload holds the flags, server ID, length-prefixed file name, position and length-prefixed GTID set.
 */
function setIn(payload: Buffer): GtidSet {
  const name = payload.readUInt32LE(7);
  const at = 11 + name + 8;
  return previousGtids(payload.subarray(at + 4, at + 4 + payload.readUInt32LE(at)));
}

/** A packet of MAX_PACKET_BYTES continues in the next one, and no replica sends that much. */
async function readPacket(socket: Socket, maxBytes = PACKET_MAX - 1): Promise<Packet> {
  const head = await readBytes(socket, 4);
  const length = head.readUIntLE(0, 3);
  if (length === 0 || length > maxBytes)
    throw new Error("the client sent a MySQL packet with an invalid length");
  return { number: head.readUInt8(3), payload: await readBytes(socket, length) };
}

/** Takes partial data out of the stream: otherwise "readable" fires again at once and starves the event loop. */
async function readBytes(socket: Socket, count: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for (let left = count; left > 0;) {
    const chunk = socket.read(Math.min(left, socket.readableLength)) as Buffer | null;
    if (chunk !== null) {
      chunks.push(chunk);
      left -= chunk.length;
    } else if (socket.readableEnded || socket.destroyed) throw new Error("the client disconnected");
    else await moreFrom(socket);
  }
  return Buffer.concat(chunks);
}

/** Resolves when data arrives or the connection closes. @throws Error on timeout. */
function moreFrom(socket: Socket): Promise<void> {
  return new Promise((resolve, reject) => {
    const events = ["readable", "end", "close"] as const;
    const end = (settle: () => void) => (): void => {
      clearTimeout(timer);
      for (const event of events) socket.off(event, come);
      settle();
    };
    const come = end(resolve);
    const timer = setTimeout(
      end(() => reject(new Error("timed out waiting for the client to send data"))),
      SILENT_MS,
    );
    for (const event of events) socket.on(event, come);
  });
}
