/** Clients of several accounts that take every connection of a loopback server, and keep asking for more. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Connection } from "mysql2/promise";
import { LOOPBACK_PORTS, type LoopbackInstance } from "../process/cluster";
import { openConnection } from "../process/query";
import { waitUntil } from "../waits";

const PASSWORD = "tenant-pw";
/** An account's own limit overrides max_user_connections. */
const ACCOUNT_LIMITS = { tenant1: 0, tenant2: 0, tenant3: 0, tenant4: 500 };
const CLIENTS_PER_ACCOUNT = 3;
const RETRY_MS = 10;
const MAX_ATTEMPTS = 30_000;

export async function createFloodAccounts(primary: LoopbackInstance): Promise<void> {
  for (const [user, limit] of Object.entries(ACCOUNT_LIMITS))
    await primary.sql(`CREATE USER ${user} IDENTIFIED BY '${PASSWORD}' WITH MAX_USER_CONNECTIONS ${limit}`);
}

export class ConnectionFlood {
  readonly connections = new Set<Connection>();
  private rejections = 0;
  private isStopped = false;
  private readonly clients: Promise<void>[];

  /** `getHost` is asked before each attempt. */
  constructor(private readonly getHost: () => Promise<string | undefined> | string) {
    this.clients = Object.keys(ACCOUNT_LIMITS).flatMap((user) =>
      Array.from({ length: CLIENTS_PER_ACCOUNT }, () => this.keepConnecting(user)),
    );
  }

  /** Resolves once the server has rejected many further attempts with error 1040. */
  async waitUntilFull(): Promise<void> {
    const enough = this.rejections + 100;
    await waitUntil("the server to be full", () => this.rejections >= enough, 60_000);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.all(this.clients);
    for (const connection of this.connections) connection.destroy();
  }

  private async keepConnecting(user: string): Promise<void> {
    const login = {
      port: LOOPBACK_PORTS.mysql,
      user,
      password: PASSWORD,
      ssl: { rejectUnauthorized: false },
    };
    for (let attempts = 0; attempts < MAX_ATTEMPTS && !this.isStopped; attempts += 1) {
      const host = await this.getHost();
      try {
        if (host !== undefined) this.hold(await openConnection({ ...login, host }));
      } catch (error) {
        if ((error as { errno?: number }).errno === 1040) this.rejections += 1;
      }
      await sleep(RETRY_MS);
    }
  }

  private hold(connection: Connection): void {
    const forget = (): void => void this.connections.delete(connection);
    this.connections.add(connection);
    connection.on("error", forget).on("end", forget);
  }
}
