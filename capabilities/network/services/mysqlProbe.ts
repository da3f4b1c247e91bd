/**
 * Connects to MySQL as a client would. The greeting alone proves that the server is reachable. The probe also
 * logs in and quits, because MySQL counts any other ending in `Aborted_connects` and `max_connect_errors`.
 * It runs no SQL (docs/adr/0085-probing-the-primary-service.md).
 */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { getErrorMessage } from "../../../utils/errorMessage";
import { readSocketBytes } from "../../../utils/readSocketBytes";
import type { ObservedClusterState } from "../../core/reconciler/observed";

export interface MysqlProbeLogin {
  readonly username: string;
  readonly password: string;
  /** The server's certificate in PEM format. No other server is sent the password, whoever signed it. */
  readonly certificate: string;
}

export interface MysqlProbeTarget {
  /** An IP address. DNS lookups share a small thread pool, so one that hangs would delay other clusters. */
  readonly host: string;
  readonly port: number;
  readonly login: MysqlProbeLogin;
}

export type MysqlProbeResult = ObservedClusterState["primaryProbe"];

/** Never rejects. */
export type MysqlProbe = (target: MysqlProbeTarget) => Promise<MysqlProbeResult>;

/** Applies to the greeting, and then again to the login. */
const TIMEOUT_MS = 5_000;
/** No packet of a login is nearly this long. */
const MAX_PACKET_BYTES = 4_096;
/** An authentication switch, the request for the password, and the result. */
const MAX_LOGIN_RESPONSES = 3;

/** The first byte of a server's packet. */
const PACKET = { ok: 0x00, greeting: 0x0a, switchAuthentication: 0xfe, error: 0xff } as const;
const PASSWORD_REQUEST = Buffer.of(0x01, 0x04);
const COM_QUIT = Buffer.of(0x01);
/** CLIENT_PROTOCOL_41, CLIENT_SSL, CLIENT_SECURE_CONNECTION and CLIENT_PLUGIN_AUTH. */
const CAPABILITIES = 0x200 | 0x800 | 0x8000 | 0x80000;
const UTF8MB4_GENERAL_CI = 45;
/** A hash that does not match makes caching_sha2_password ask for the password, which TLS protects. */
const EMPTY_SCRAMBLE = Buffer.alloc(32);

export async function probeMysql(
  { host, port, login }: MysqlProbeTarget,
  timeoutMs = TIMEOUT_MS,
): Promise<MysqlProbeResult> {
  const connection = new ProbeConnection(connect({ host, port, noDelay: true }), timeoutMs);
  let isReachable = false;
  try {
    const [kind] = await connection.read();
    // A server that is at its connection limit sends an error instead of the greeting.
    if (kind === PACKET.error) return { isReachable: true };
    if (kind !== PACKET.greeting) throw new Error("the response is not from MySQL");
    isReachable = true;
    connection.timer.refresh();
    await logInAndQuit(connection, login);
    return { isReachable };
  } catch (cause) {
    const error = connection.failure ?? getErrorMessage(cause);
    return isReachable ? { isReachable, loginError: error } : { isReachable, error };
  } finally {
    connection.close();
  }
}

async function logInAndQuit(connection: ProbeConnection, login: MysqlProbeLogin): Promise<void> {
  const header = Buffer.alloc(32);
  header.writeUInt32LE(CAPABILITIES, 0);
  header.writeUInt32LE(MAX_PACKET_BYTES, 4);
  header.writeUInt8(UTF8MB4_GENERAL_CI, 8);
  connection.write(header);
  await connection.startTls(login.certificate);
  connection.write(
    Buffer.concat([
      header,
      Buffer.from(`${login.username}\0`),
      Buffer.of(EMPTY_SCRAMBLE.length),
      EMPTY_SCRAMBLE,
      Buffer.from("caching_sha2_password\0"),
    ]),
  );
  for (let count = 0; count < MAX_LOGIN_RESPONSES; count += 1) {
    const response = await connection.read();
    if (response[0] === PACKET.ok) return connection.quit();
    // The error's text is left out, because the server is not trusted with the status.
    if (response[0] === PACKET.error) throw new Error(`MySQL error ${response.readUInt16LE(1)}`);
    if (response[0] === PACKET.switchAuthentication) connection.write(EMPTY_SCRAMBLE);
    else if (response.equals(PASSWORD_REQUEST)) connection.write(Buffer.from(`${login.password}\0`));
    else break;
  }
  throw new Error("the server's response is unexpected");
}

class ProbeConnection {
  /** The first socket error or timeout, which explains the failure of the pending read. */
  failure: string | undefined;
  readonly timer: NodeJS.Timeout;
  private readonly timeout = new AbortController();
  private sequence = 0;

  constructor(
    private socket: Socket,
    timeoutMs: number,
  ) {
    this.recordErrors();
    this.timer = setTimeout(() => {
      const what = this.socket.connecting ? "the connection attempt" : "the wait for MySQL's response";
      this.failure ??= `${what} timed out`;
      this.timeout.abort();
      this.socket.destroy();
    }, timeoutMs);
  }

  async read(): Promise<Buffer> {
    const header = await readSocketBytes(this.socket, 4);
    const length = header.readUIntLE(0, 3);
    if (length > MAX_PACKET_BYTES) throw new Error("the response is not from MySQL");
    this.sequence = header.readUInt8(3) + 1;
    return readSocketBytes(this.socket, length);
  }

  write(payload: Buffer): void {
    const header = Buffer.of(0, 0, 0, this.sequence++);
    header.writeUIntLE(payload.length, 0, 3);
    this.socket.write(Buffer.concat([header, payload]));
  }

  async startTls(expectedCertificate: string): Promise<void> {
    // The comparison below replaces the verification of the chain.
    const secure = connectTls({ socket: this.socket, rejectUnauthorized: false });
    this.socket = secure;
    this.recordErrors();
    await once(secure, "secureConnect", { signal: this.timeout.signal });
    if (!secure.getPeerX509Certificate()?.raw.equals(new X509Certificate(expectedCertificate).raw))
      throw new Error("the server's certificate is not the one in the cluster's Secret");
  }

  /** Waits for the server to close the connection, because a reset could count in `Aborted_clients`. */
  async quit(): Promise<void> {
    this.sequence = 0;
    this.write(COM_QUIT);
    await this.read().catch(() => undefined);
  }

  close(): void {
    clearTimeout(this.timer);
    this.socket.destroy();
  }

  private recordErrors(): void {
    this.socket.on("error", (error: NodeJS.ErrnoException) => (this.failure ??= error.code ?? error.message));
  }
}
