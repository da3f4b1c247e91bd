/**
 * A Unix socket that leads to mysqld's own socket even when all connections are in use (ADR 147). The agent only
 * relays bytes, so the client logs in at `localhost` as usual, and fencing applies to it.
 */
import { rmSync } from "node:fs";
import { connect, createServer, type Server, type Socket } from "node:net";
import { basename, dirname, join } from "node:path";
import { ER_CON_COUNT_ERROR } from "../../../api/wire/agent";
import { POD_PATHS } from "../../../api/wire/paths";
import { getErrorMessage } from "../../../utils/errorMessage";
import { sleep } from "../../runtime/sleep";

/** After this time the client gets mysqld's error. It is shorter than the agent's timeout for a login. */
const ACCEPT_TIMEOUT_MS = 4_000;
const RETRY_MS = 1;
const FAILED_LIFT_PAUSE_MS = 200;

export const getAdminSocketPath = (mysqlSocket: string): string =>
  join(dirname(mysqlSocket), basename(POD_PATHS.adminSocket));

export interface AdminSocketOptions {
  readonly mysqlSocket: string;
  /** mysqld accepts connections at some point before this resolves, and has its limits again afterwards. */
  liftLimit(): Promise<void>;
  log(text: string, fields?: Readonly<Record<string, unknown>>): void;
}

interface Upstream {
  readonly socket: Socket;
  /** The handshake or an error packet. */
  readonly greeting: Buffer;
}

export class AdminSocketRelay {
  private readonly server: Server = createServer((client) => void this.relay(client)).unref();
  /** Clients that wait at the same time share one lift. */
  private lift: Promise<void> | undefined;
  private lastLiftError: string | undefined;

  constructor(private readonly options: AdminSocketOptions) {
    this.server.on("error", (error) =>
      options.log("failed to listen on the administrative socket", { error: error.message }),
    );
  }

  listen(): void {
    const path = getAdminSocketPath(this.options.mysqlSocket);
    rmSync(path, { force: true }); // A previous agent may have left it.
    this.server.listen(path);
  }

  close(): void {
    this.server.close();
  }

  private async relay(client: Socket): Promise<void> {
    client.on("error", () => undefined); // The close event follows.
    const upstream = await this.connectUntilAccepted(client).catch(() => undefined);
    // A login during the lift would be subject to its max_user_connections, and be disconnected afterwards.
    await this.lift;
    if (upstream === undefined || client.destroyed) {
      upstream?.socket.destroy();
      client.destroy();
      return;
    }
    const { socket, greeting } = upstream;
    client.write(greeting);
    client.on("close", () => socket.destroy()).pipe(socket);
    if (socket.destroyed) client.end();
    else socket.on("close", () => client.end()).pipe(client);
  }

  /** Where the limit cannot be lifted, the attempts compete with clients for MySQL's one extra connection. */
  private async connectUntilAccepted(client: Socket): Promise<Upstream> {
    const deadline = performance.now() + ACCEPT_TIMEOUT_MS;
    for (;;) {
      const upstream = await readGreeting(this.options.mysqlSocket);
      if (!isServerFull(upstream.greeting) || client.destroyed || performance.now() > deadline)
        return upstream;
      upstream.socket.destroy();
      this.lift ??= this.liftLimit().finally(() => (this.lift = undefined));
      await sleep(RETRY_MS);
    }
  }

  private async liftLimit(): Promise<void> {
    try {
      await this.options.liftLimit();
      this.lastLiftError = undefined;
    } catch (cause) {
      const error = getErrorMessage(cause);
      if (error !== this.lastLiftError)
        this.options.log("failed to lift the connection limit for a login", { error });
      this.lastLiftError = error;
      await sleep(FAILED_LIFT_PAUSE_MS);
    }
  }
}

function readGreeting(path: string): Promise<Upstream> {
  return new Promise((resolve, reject) => {
    const socket = connect(path);
    socket.on("error", reject).once("close", () => reject(new Error("mysqld closed the connection")));
    socket.once("data", (greeting: Buffer) => resolve({ socket: socket.pause(), greeting }));
  });
}

/** After its four-byte header, an error packet has the byte 0xff and the error number. */
const isServerFull = (packet: Buffer): boolean =>
  packet.length >= 7 && packet[4] === 0xff && packet.readUInt16LE(5) === ER_CON_COUNT_ERROR;
