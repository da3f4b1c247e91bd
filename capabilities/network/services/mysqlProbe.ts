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
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { PacketConnection } from "../../../lib/mysqlProtocol/connection";
import { FULL_AUTHENTICATION_REQUEST, parseErrorPacket } from "../../../lib/mysqlProtocol/messages";
import { combineCapabilities, MYSQL_COMMAND, RESPONSE } from "../../../lib/mysqlProtocol/packets";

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

const CAPABILITIES = combineCapabilities("protocol41", "tls", "secureConnection", "pluginAuth");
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
    if (kind === RESPONSE.error) return { isReachable: true };
    if (kind !== RESPONSE.greeting) throw new Error("the response is not from MySQL");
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
    if (response[0] === RESPONSE.ok) return connection.quit();
    // The error's text is left out, because the server is not trusted with the status.
    if (response[0] === RESPONSE.error) throw new Error(`MySQL error ${parseErrorPacket(response).errno}`);
    if (response[0] === RESPONSE.switchAuthentication) connection.write(EMPTY_SCRAMBLE);
    else if (response.equals(FULL_AUTHENTICATION_REQUEST))
      connection.write(Buffer.from(`${login.password}\0`));
    else break;
  }
  throw new Error("the server's response is unexpected");
}

function checkLength(length: number): void {
  if (length > MAX_PACKET_BYTES) throw new Error("the response is not from MySQL");
}

class ProbeConnection extends PacketConnection {
  /** The first socket error or timeout, which explains the failure of the pending read. */
  failure: string | undefined;
  readonly timer: NodeJS.Timeout;
  private readonly timeout = new AbortController();

  constructor(socket: Socket, timeoutMs: number) {
    super(socket, { checkLength });
    this.recordErrors();
    this.timer = setTimeout(() => {
      const what = this.socket.connecting ? "the connection attempt" : "the wait for MySQL's response";
      this.failure ??= `${what} timed out`;
      this.timeout.abort();
      this.socket.destroy();
    }, timeoutMs);
  }

  write(payload: Buffer): void {
    this.socket.write(this.frame(payload));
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
    this.sequenceId = 0;
    this.write(Buffer.of(MYSQL_COMMAND.quit));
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
