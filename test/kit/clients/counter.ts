/**
 * Detects split brain and lost commits with clients that increment one row. If two servers accepted writes,
 * or a new primary lacked commits, the same value would be returned twice.
 */
import type { Connection, ResultSetHeader } from "mysql2/promise";
import { sleep } from "../waits";

export const CREATE_COUNTER_STATEMENTS = [
  "CREATE TABLE app.counter (id INT PRIMARY KEY, n BIGINT NOT NULL)",
  "INSERT INTO app.counter VALUES (1, 0)",
] as const;
export const READ_COUNTER_SQL = "SELECT n FROM app.counter";

const INCREMENT_QUERY = { sql: "UPDATE app.counter SET n = LAST_INSERT_ID(n + 1)", timeout: 20_000 };
const PAUSE_MS = 200;
/** A client stays connected after this error, so that it writes as soon as the server wrongly allows it. */
const READ_ONLY_ERROR = 1290;

export interface CounterWorkloadClient<ClientLocation> {
  readonly location: ClientLocation;
  connect(): Promise<Connection>;
}

export class CounterWorkload<ClientLocation> {
  readonly returnedValues: { readonly value: number; readonly location: ClientLocation }[] = [];
  private isCounting = true;
  private readonly completion: Promise<unknown>;

  constructor(clients: readonly CounterWorkloadClient<ClientLocation>[]) {
    this.completion = Promise.all(clients.map((client) => this.runClient(client)));
  }

  get highestValue(): number {
    return this.returnedValues.reduce((highest, { value }) => Math.max(highest, value), 0);
  }

  get duplicateCount(): number {
    return this.returnedValues.length - new Set(this.returnedValues.map(({ value }) => value)).size;
  }

  async stop(): Promise<void> {
    this.isCounting = false;
    await this.completion;
  }

  private async runClient({ location, connect }: CounterWorkloadClient<ClientLocation>): Promise<void> {
    let connection: Connection | undefined;
    for (; this.isCounting; await sleep(PAUSE_MS)) {
      try {
        connection ??= await connect();
        const [{ insertId }] = await connection.query<ResultSetHeader>(INCREMENT_QUERY);
        this.returnedValues.push({ value: insertId, location });
      } catch (error) {
        if ((error as { errno?: number }).errno === READ_ONLY_ERROR) continue;
        connection?.destroy();
        connection = undefined;
      }
    }
    connection?.destroy();
  }
}
