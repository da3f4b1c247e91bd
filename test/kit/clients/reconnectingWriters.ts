/**
 * Writers that each commit one row after another on their own connection and reconnect as soon as it closes.
 */
import { connect as connectTcp, type Socket } from "node:net";
import type { Connection, ResultSetHeader } from "mysql2/promise";
import { waitUntil } from "../waits";
import { openConnection } from "../process/query";
import { measureLongestGapMs } from "./outage";
import { countWriteErrors, WriteLoop } from "./writeLoop";
import { APPLICATION_LOGIN } from "../process/podSetup";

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
const MISROUTED_ERRORS = /READ_ONLY|OPTION_PREVENTS|OFFLINE_MODE/;

export class ReconnectingWriters {
  private readonly loop: WriteLoop<Connection, { readonly id: number }>;

  constructor(resolveEndpoint: () => Promise<ClientEndpoint>) {
    this.loop = new WriteLoop({
      writers: WRITERS,
      connect: async () =>
        openConnection({ ...(await resolveEndpoint()), ...APPLICATION_LOGIN, connectTimeout: 15_000 }),
      write: (connection) =>
        connection
          .query<ResultSetHeader>("INSERT INTO knocks VALUES ()")
          .then(([{ insertId }]) => ({ id: insertId })),
      getPauseMs(attempt) {
        if (attempt.outcome === "acknowledged") return THINK_MS;
        return attempt.stage === "connect" ? RECONNECT_DELAY_MS : 0;
      },
    });
  }

  listAcknowledgedIds = (): number[] => this.loop.acknowledged.map(({ id }) => id);

  waitForFirstCommits = (): Promise<void> => this.waitForCommits(20);

  async waitForCommits(more: number): Promise<void> {
    const until = this.loop.acknowledged.length + more;
    await waitUntil(`${more} commits`, () => this.loop.acknowledged.length >= until, 120_000);
  }

  async stop(): Promise<WriteAvailabilityReport> {
    await this.loop.stop();
    const { acknowledged, unacknowledged } = this.loop;
    // If the first statement fails in this way, the connection was not routed to the primary.
    const misrouted = unacknowledged.filter(
      ({ stage, code }) => stage === "firstStatement" && MISROUTED_ERRORS.test(code),
    );
    return {
      gapMs: measureLongestGapMs(acknowledged) ?? 0,
      misroutedConnections: misrouted.length,
      errors: countWriteErrors(unacknowledged, "code"),
    };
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
