/**
 * The clients of an incident: writers of unique IDs, and clients whose history is checked for
 * linearizability.
 */
import type { ResultSetHeader, RowDataPacket } from "mysql2/promise";
import type { Random } from "../../testkit/random";
import { sleep } from "../../testkit/waits";
import type { Cluster } from "./cluster";
import { hadNoEffect, ClientConnection, connectVia, type Connect } from "./endpoint";
import type { Operation } from "./history";
import type { Server } from "./loads";
import { errorText } from "../../testkit/errors";

export const TABLES = [
  "CREATE TABLE IF NOT EXISTS app.ids (incident INT, writer INT, seq INT, server INT, PRIMARY KEY (incident, writer, seq))",
  "CREATE TABLE IF NOT EXISTS app.registers (k INT PRIMARY KEY, v VARCHAR(40) NOT NULL)",
  "CREATE TABLE IF NOT EXISTS app.lists (k INT PRIMARY KEY, v TEXT NOT NULL)",
];

/** An incident's keys start at its number times this value, so no two incidents share a key. */
export const KEYS = 1_000;
const REGISTERS = 2;
/** A longer list would make every later check slower. */
const APPENDS_MAX = 80;
const EASY_MS = 100;
/** With Group Replication, commits cost three times as much and outages are long. */
const GROUP_MS = 40;
/** Models an application with a short statement timeout. */
const STATEMENT_MS = 2_000;

const nowNs = (): number => Math.round(performance.now() * 1_000_000);

/** Runs statements sequentially until it is stopped. */
abstract class Client {
  /** The number of occurrences of each error message. */
  readonly errors = new Map<string, number>();
  protected readonly toPrimary: ClientConnection;
  private running = true;
  private retryMs = 10;
  private readonly done: Promise<void>;

  constructor(
    connect: Connect,
    private pauseMs: number,
  ) {
    this.toPrimary = new ClientConnection(connect);
    // Defer the loop, because subclass fields are initialised after this constructor returns.
    this.done = Promise.resolve().then(() => this.loop());
  }

  /** Sets the pause between statements and after errors. */
  pace(ms: number): void {
    this.pauseMs = this.retryMs = ms;
  }

  async stop(): Promise<void> {
    this.running = false;
    await this.done;
    this.toPrimary.drop();
  }

  protected abstract once(): Promise<void>;

  private async loop(): Promise<void> {
    while (this.running) {
      try {
        await this.once();
        await sleep(this.pauseMs);
      } catch (error) {
        const text = errorText(error);
        this.errors.set(text, (this.errors.get(text) ?? 0) + 1);
        this.toPrimary.drop();
        await sleep(this.retryMs);
      }
    }
  }
}

/** Inserts each ID once. */
export class Writer extends Client {
  /** The sequence numbers of the acknowledged inserts. */
  readonly acknowledged: number[] = [];
  /** The monotonic time of each acknowledgement, in milliseconds. */
  readonly times: number[] = [];
  unknown = 0;
  private seq = 0;

  constructor(
    private readonly of: { readonly incident: number; readonly writer: number; readonly connect: Connect },
  ) {
    super(of.connect, 8);
  }

  protected async once(): Promise<void> {
    const connection = await this.toPrimary.open();
    const seq = ++this.seq;
    const sql = "INSERT INTO app.ids VALUES (?, ?, ?, @@server_id)";
    try {
      await connection.query({ sql, values: [this.of.incident, this.of.writer, seq], timeout: STATEMENT_MS });
      this.acknowledged.push(seq);
      this.times.push(performance.now());
    } catch (error) {
      if (!hadNoEffect(error)) this.unknown++;
      throw error;
    }
  }
}

export interface Recorder {
  readonly incident: number;
  readonly client: number;
  readonly connect: Connect;
  readonly random: Random;
  readonly history: Operation[];
}

type Asked = Pick<Operation, "object" | "key" | "kind" | "value" | "expected">;
type Told = Pick<Operation, "value" | "found">;

/** A client that records each statement with its start time, end time and result. */
abstract class Recording extends Client {
  constructor(protected readonly by: Recorder) {
    super(by.connect, 15);
  }

  /** Runs a statement and appends it to the history, unless it is known to have had no effect. */
  protected async record(
    asked: Asked,
    sql: string,
    values: readonly unknown[],
    tell: (answer: unknown) => Told,
  ): Promise<void> {
    const connection = await this.toPrimary.open();
    const base = { found: false, ...asked, client: this.by.client, call: nowNs() };
    try {
      const [answer] = await connection.query({ sql, values: [...values], timeout: STATEMENT_MS });
      this.by.history.push({ ...base, ...tell(answer), unknown: false, return: nowNs() });
    } catch (error) {
      if (!hadNoEffect(error)) this.by.history.push({ ...base, unknown: true, return: 0 });
      throw error;
    }
  }

  protected fresh(): string {
    return `${this.by.client}.${++this.count}`;
  }
  private count = 0;
}

const firstValue = (answer: unknown): string => String((answer as RowDataPacket[])[0]?.["v"] ?? "");

/** Reads, writes and compare-and-swaps a few registers. An unwritten register contains "". */
export class RegisterClient extends Recording {
  private last = "";

  protected async once(): Promise<void> {
    const { random, incident } = this.by;
    const key = incident * KEYS + Math.floor(random() * REGISTERS);
    const object = "register";
    const choice = random();
    if (choice < 0.5) {
      const asked: Asked = { object, key, kind: "read", value: "", expected: "" };
      return this.record(asked, "SELECT v FROM app.registers WHERE k = ?", [key], (answer) => {
        this.last = firstValue(answer);
        return { value: this.last, found: false };
      });
    }
    const value = this.fresh();
    if (choice < 0.85 || this.last === "") {
      const sql = "INSERT INTO app.registers VALUES (?, ?) ON DUPLICATE KEY UPDATE v = VALUES(v)";
      return this.record({ object, key, kind: "write", value, expected: "" }, sql, [key, value], () => ({
        value,
        found: false,
      }));
    }
    const expected = this.last;
    const sql = "UPDATE app.registers SET v = ? WHERE k = ? AND v = ?";
    return this.record(
      { object, key, kind: "cas", value, expected },
      sql,
      [value, key, expected],
      (answer) => ({
        value,
        found: (answer as ResultSetHeader).affectedRows === 1,
      }),
    );
  }
}

/** Appends to a list and reads the entire list. */
export class ListClient extends Recording {
  private appended = 0;

  protected async once(): Promise<void> {
    const { random, incident, client } = this.by;
    const key = incident * KEYS + 100 + Math.floor(this.appended / APPENDS_MAX);
    const object = "list";
    if (random() < 0.5) {
      const asked: Asked = { object, key, kind: "read", value: "", expected: "" };
      const tell = (answer: unknown): Told => ({ value: firstValue(answer), found: false });
      return this.record(asked, "SELECT v FROM app.lists WHERE k = ?", [key], tell);
    }
    this.appended++;
    const value = `${client}:${this.appended}`;
    const sql = "INSERT INTO app.lists VALUES (?, ?) ON DUPLICATE KEY UPDATE v = CONCAT(v, ',', VALUES(v))";
    return this.record({ object, key, kind: "append", value, expected: "" }, sql, [key, value], () => ({
      value,
      found: false,
    }));
  }
}

/** Starts three register clients and two list clients. */
export function recorders(
  by: Omit<Recorder, "client" | "connect">,
  connect: (client: number) => Connect,
): readonly Recording[] {
  const of = (client: number): Recorder => ({ ...by, client, connect: connect(client) });
  return [
    ...[1, 2, 3].map((client) => new RegisterClient(of(client))),
    ...[4, 5].map((client) => new ListClient(of(client))),
  ];
}

/** Reads every object once more: otherwise a write that was lost at the end would go unnoticed. */
export async function lastReads(
  history: Operation[],
  incident: number,
  primary: Pick<Server, "sql">,
): Promise<void> {
  const objects = { register: "registers", list: "lists" } as const;
  for (const object of ["register", "list"] as const) {
    const call = Math.round(performance.now() * 1_000_000);
    const range = `k >= ${incident * KEYS} AND k < ${(incident + 1) * KEYS}`;
    const rows = await primary.sql(`SELECT k, v FROM app.${objects[object]} WHERE ${range}`);
    const held = new Map(rows.map((row) => [Number(row["k"]), String(row["v"])]));
    const keys = new Set(history.filter((operation) => operation.object === object).map(({ key }) => key));
    for (const key of keys) {
      const read = { object, key, kind: "read", value: held.get(key) ?? "", expected: "" } as const;
      const told = { client: 0, found: false, unknown: false, call };
      history.push({ ...read, ...told, return: Math.round(performance.now() * 1_000_000) });
    }
  }
}

/** All clients of an incident. */
export class IncidentClients {
  readonly history: Operation[] = [];
  readonly writers: readonly Writer[];
  private readonly recording: readonly Recording[];

  constructor(cluster: Cluster, incident: number, random: Random) {
    const connect = (at: number): Connect => connectVia(cluster, at % 2 === 0 ? "agents" : "published");
    this.writers = [0, 1, 2, 3].map((writer) => new Writer({ incident, writer, connect: connect(writer) }));
    this.recording = recorders({ incident, random, history: this.history }, connect);
    if (cluster.isGroup) this.pace(GROUP_MS);
  }

  get acknowledged(): number {
    return this.writers.reduce((sum, { acknowledged }) => sum + acknowledged.length, 0);
  }

  /** Returns the sorted monotonic times of all acknowledged writes, in milliseconds. */
  times(): number[] {
    return this.writers.flatMap(({ times }) => times).sort((a, b) => a - b);
  }

  errors(): Record<string, number> {
    const all: Record<string, number> = {};
    for (const { errors } of [...this.writers, ...this.recording])
      for (const [text, count] of errors) all[text] = (all[text] ?? 0) + count;
    return all;
  }

  easeOff(): void {
    this.pace(EASY_MS);
  }

  private pace(ms: number): void {
    for (const client of [...this.writers, ...this.recording]) client.pace(ms);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.writers, ...this.recording].map((client) => client.stop()));
  }
}
