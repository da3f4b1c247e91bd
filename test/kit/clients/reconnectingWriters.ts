/**
 * Writers that each commit one row after another on their own connection and reconnect as soon as it closes.
 */
import { connect as connectTcp, type Socket } from "node:net";
import { createConnection, type Connection } from "mysql2/promise";
import { TEST_MYSQL_ACCOUNTS } from "../process/cluster";
import { sleep, waitUntil } from "../waits";

export interface ClientEndpoint {
  readonly host: string;
  readonly port: number;
  /** Omit for an unencrypted connection. */
  readonly ssl?: { readonly rejectUnauthorized: boolean };
}

export const CREATE_RECONNECTING_WRITERS_TABLE =
  "CREATE TABLE IF NOT EXISTS app.knocks (id BIGINT AUTO_INCREMENT PRIMARY KEY)";

export interface WriteAvailabilityReport {
  /** The longest period without an acknowledged commit. */
  readonly gapMs: number;
  /** The number of new connections that were routed to a read-only or offline member. */
  readonly misroutedConnections: number;
  readonly errors: Readonly<Record<string, number>>;
}

const WRITERS = 4;
/** Pausing between commits lets replicas keep up on a busy machine. */
const THINK_MS = 50;
const RECONNECT_DELAY_MS = 5;
const { username: user, password, database } = TEST_MYSQL_ACCOUNTS.app;
const MISROUTED_ERRORS = /READ_ONLY|OPTION_PREVENTS|OFFLINE_MODE/;

export class ReconnectingWriters {
  private readonly commitTimesMs: number[] = [];
  private readonly errors: Record<string, number> = {};
  private misroutedConnections = 0;
  private isStopped = false;
  private readonly completion: Promise<unknown>;

  constructor(private readonly resolveEndpoint: () => Promise<ClientEndpoint>) {
    this.completion = Promise.all(Array.from({ length: WRITERS }, () => this.write()));
  }

  waitForFirstCommits = (): Promise<void> => this.waitForCommits(20);

  async waitForCommits(more: number): Promise<void> {
    const until = this.commitTimesMs.length + more;
    await waitUntil(`${more} commits`, async () => this.commitTimesMs.length >= until, 120_000);
  }

  async stop(): Promise<WriteAvailabilityReport> {
    this.isStopped = true;
    await this.completion;
    const gaps = this.commitTimesMs.slice(1).map((time, at) => time - (this.commitTimesMs[at] ?? time));
    return {
      gapMs: Math.round(Math.max(...gaps)),
      misroutedConnections: this.misroutedConnections,
      errors: this.errors,
    };
  }

  private async write(): Promise<void> {
    while (!this.isStopped) {
      const connection = await this.connect().catch((error: unknown) => this.countError(error));
      if (connection === undefined) await sleep(RECONNECT_DELAY_MS);
      else await this.writeUntilError(connection);
    }
  }

  private async connect(): Promise<Connection> {
    const connection = await createConnection({
      ...(await this.resolveEndpoint()),
      user,
      password,
      database,
      connectTimeout: 15_000,
    });
    connection.on("error", () => undefined);
    return connection;
  }

  private async writeUntilError(connection: Connection): Promise<void> {
    let commits = 0;
    try {
      while (!this.isStopped) {
        await connection.query("INSERT INTO knocks VALUES ()");
        this.commitTimesMs.push(performance.now());
        commits += 1;
        await sleep(THINK_MS);
      }
    } catch (error) {
      this.countError(error);
      // If the first statement fails in this way, the connection was not routed to the primary.
      if (commits === 0 && MISROUTED_ERRORS.test(getErrorCode(error))) this.misroutedConnections += 1;
    } finally {
      connection.destroy();
    }
  }

  private countError(error: unknown): undefined {
    const code = getErrorCode(error);
    this.errors[code] = (this.errors[code] ?? 0) + 1;
    return undefined;
  }

  /** Opens a socket and sends a PROXY protocol version 1 header. */
  static openProxyProtocolSocket({ host, port }: ClientEndpoint): Promise<Socket> {
    return new Promise((resolve, reject) => {
      const socket = connectTcp(port, host, () => {
        socket.write(`PROXY TCP4 192.0.2.7 ${host} 4711 ${port}\r\n`);
        resolve(socket);
      });
      socket.once("error", reject);
    });
  }
}

const getErrorCode = (error: unknown): string => String((error as { code?: string }).code ?? error);
