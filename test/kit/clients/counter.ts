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

export interface CounterWorkloadClient<Place> {
  readonly place: Place;
  connect(): Promise<Connection>;
}

export class CounterWorkload<Place> {
  readonly given: { readonly n: number; readonly place: Place }[] = [];
  private isCounting = true;
  private readonly counting: Promise<unknown>;

  constructor(clients: readonly CounterWorkloadClient<Place>[]) {
    this.counting = Promise.all(clients.map((client) => this.count(client)));
  }

  get highest(): number {
    return this.given.reduce((most, { n }) => Math.max(most, n), 0);
  }

  get givenTwice(): number {
    return this.given.length - new Set(this.given.map(({ n }) => n)).size;
  }

  async stop(): Promise<void> {
    this.isCounting = false;
    await this.counting;
  }

  private async count({ place, connect }: CounterWorkloadClient<Place>): Promise<void> {
    let connection: Connection | undefined;
    for (; this.isCounting; await sleep(PAUSE_MS)) {
      try {
        connection ??= await connect();
        const [{ insertId }] = await connection.query<ResultSetHeader>(INCREMENT_QUERY);
        this.given.push({ n: insertId, place });
      } catch (error) {
        if ((error as { errno?: number }).errno === READ_ONLY_ERROR) continue;
        connection?.destroy();
        connection = undefined;
      }
    }
    connection?.destroy();
  }
}
