/**
 * The binlog gateway forwards MySQL sessions to the primary and holds back binary log events that a failover
 * could still discard (docs/adr/0059). It stores nothing: when either side disconnects, so does the other.
 */
import { once } from "node:events";
import { createServer, Socket } from "node:net";
import type { BinlogGatewayConfig } from "../../api/wire/binlogGateway";
import { getErrorMessage } from "../../utils/errorMessage";
import { ConnectionClosedError } from "../../lib/mysqlProtocol/connection";
import type { LoggingDependencies } from "../job/dependencies";
import { PacketChannel } from "./channel";
import { forwardDump } from "./dump";
import { forwardLogin, type GatewaySession } from "./login";
import { PRIMARY_CONNECT_TIMEOUT_MS, PrimaryWaiter } from "./primary";
import { classifyCommand, GatewayRefusal } from "./protocol";

/** With the limit on packet sizes, this bounds the gateway's memory. */
const MAX_SESSIONS = 100;
/** Beyond this the oldest is closed. Refusing the newest would let idle connections lock consumers out. */
export const MAX_PENDING_LOGINS = 32;
/** This includes the wait for a primary. */
const LOGIN_TIMEOUT_MS = 40_000;

/** Resolves when the signal is aborted. */
export async function runBinlogGateway(
  config: BinlogGatewayConfig,
  { signal: shutdown, log }: LoggingDependencies,
): Promise<void> {
  const pendingLogins = new Set<Socket>();
  const waiter = new PrimaryWaiter(config, log);
  const listener = createServer((socket) => {
    const ended = new AbortController();
    const signal = AbortSignal.any([shutdown, ended.signal]);
    socket.on("close", () => ended.abort());
    const clientAddress = (socket.remoteAddress ?? "").replace(/^::ffff:/, "");
    const client = new PacketChannel(socket, signal);
    const primary = new PacketChannel(new Socket(), signal);
    const session = { config, client, clientAddress, primary, signal };
    const logSession = (text: string): void => log(`client ${clientAddress}: ${text}`);
    void serve(session, waiter, trackLogin(pendingLogins, socket), logSession)
      .catch(async (error: unknown) => {
        if (signal.aborted || error instanceof ConnectionClosedError) return;
        logSession(getErrorMessage(error));
        if (error instanceof GatewayRefusal) await client.writeRefusal(error).catch(() => undefined);
      })
      .finally(() => ended.abort());
  });
  listener.maxConnections = MAX_SESSIONS;
  listener.on("drop", () => log(`rejected a client because ${MAX_SESSIONS} sessions are open`));
  listener.listen(config.listen);
  await once(listener, "listening");
  log(`listening on port ${config.listen.port}`);
  if (!shutdown.aborted) await once(shutdown, "abort");
  listener.close();
}

/** Limits the number and duration of logins. Returns the function to call after a successful one. */
function trackLogin(pending: Set<Socket>, socket: Socket): () => void {
  const timer = setTimeout(() => socket.destroy(), LOGIN_TIMEOUT_MS);
  const finish = (): void => {
    clearTimeout(timer);
    pending.delete(socket);
  };
  socket.on("close", finish);
  const [oldest] = pending.add(socket);
  if (oldest && pending.size > MAX_PENDING_LOGINS) pending.delete(oldest.destroy());
  return finish;
}

async function serve(
  session: GatewaySession,
  waiter: PrimaryWaiter,
  onLogin: () => void,
  log: LoggingDependencies["log"],
): Promise<void> {
  const user = await logIn(session, waiter);
  if (user === undefined) return;
  onLogin();
  const request = await forwardUntilDump(session);
  log(`user ${JSON.stringify(user)} requested the binary log`);
  await forwardDump(session, request);
}

async function logIn(session: GatewaySession, waiter: PrimaryWaiter): Promise<string | undefined> {
  const { config, primary, signal } = session;
  try {
    const restrictions = await waiter.wait(signal);
    signal.throwIfAborted(); // Connecting would revive the destroyed socket.
    primary.socket.connect(config.primary);
    await once(primary.socket, "connect", { signal: AbortSignal.timeout(PRIMARY_CONNECT_TIMEOUT_MS) });
    return await forwardLogin(session, restrictions);
  } catch (cause) {
    // A load balancer's health check disconnects without logging in, and is not worth a log line.
    if (session.client.socket.readableEnded) return undefined;
    if (cause instanceof GatewayRefusal) throw cause;
    const message = `The binlog Service cannot open a session on the primary: ${getErrorMessage(cause)}`;
    throw new GatewayRefusal("offline", message, { cause });
  }
}

/** Returns the client's request for the binary log. Results are streamed without being parsed. */
async function forwardUntilDump({ client, primary }: GatewaySession): Promise<Buffer> {
  const disconnect = (): void => client.socket.destroySoon();
  if (primary.socket.destroyed) disconnect();
  primary.socket.on("close", disconnect).pipe(client.socket);
  for (;;) {
    const command = await client.read();
    const action = classifyCommand(command);
    if (action === "dump") {
      primary.socket.off("close", disconnect).unpipe(client.socket);
      return command;
    }
    await (action === "forward" ? primary.writeCommand(command) : client.writeRefusal(action));
  }
}
