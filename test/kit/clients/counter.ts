/**
 * Detects split brain and lost commits with clients that increment one row. If two servers accepted writes,
 * or a new primary lacked commits, the same value would be returned twice.
 */
import type { Connection, ResultSetHeader } from "mysql2/promise";
import { READ_ONLY_ERROR_CODE } from "./outage";
import { WriteLoop } from "./writeLoop";

export const CREATE_COUNTER_STATEMENTS = [
  "CREATE TABLE app.counter (id INT PRIMARY KEY, n BIGINT NOT NULL)",
  "INSERT INTO app.counter VALUES (1, 0)",
] as const;
export const READ_COUNTER_SQL = "SELECT n FROM app.counter";

const INCREMENT_QUERY = { sql: "UPDATE app.counter SET n = LAST_INSERT_ID(n + 1)", timeout: 20_000 };
const PAUSE_MS = 200;

export interface CounterWorkloadClient<ClientLocation> {
  readonly location: ClientLocation;
  connect(): Promise<Connection>;
}

export class CounterWorkload<ClientLocation> {
  readonly returnedValues: { readonly value: number; readonly location: ClientLocation }[] = [];
  private readonly loops: readonly WriteLoop<Connection>[];

  constructor(clients: readonly CounterWorkloadClient<ClientLocation>[]) {
    this.loops = clients.map((client) => this.startClient(client));
  }

  get highestValue(): number {
    return this.returnedValues.reduce((highest, { value }) => Math.max(highest, value), 0);
  }

  get duplicateCount(): number {
    return this.returnedValues.length - new Set(this.returnedValues.map(({ value }) => value)).size;
  }

  async stop(): Promise<void> {
    await Promise.all(this.loops.map((loop) => loop.stop()));
  }

  private startClient({ location, connect }: CounterWorkloadClient<ClientLocation>): WriteLoop<Connection> {
    return new WriteLoop({
      connect,
      write: async (connection) => {
        const [{ insertId }] = await connection.query<ResultSetHeader>(INCREMENT_QUERY);
        this.returnedValues.push({ value: insertId, location });
        return {};
      },
      getPauseMs: () => PAUSE_MS,
      // A client stays connected to a read-only server, so that it writes as soon as that is wrongly allowed.
      keepsConnection: (attempt) =>
        attempt.outcome === "acknowledged" || attempt.code === READ_ONLY_ERROR_CODE,
    });
  }
}
