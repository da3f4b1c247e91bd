/**
 * The clients of an incident: writers of unique IDs, and clients whose history is checked for
 * linearizability.
 */
import type { ResultSetHeader, RowDataPacket } from "mysql2/promise";
import type { RandomNumberSource } from "../../kit/random";
import { sleep } from "../../kit/waits";
import type { FaultTestCluster } from "./cluster";
import {
  statementHadNoEffect,
  LazyClientConnection,
  createPrimaryConnector,
  type PrimaryConnector,
} from "./endpoint";
import type { HistoryOperation } from "./history";
import type { LoadTargetServer } from "./loads";
import { formatThrownValue } from "../../kit/errors";

export const CLIENT_SCHEMA_SQL = [
  "CREATE TABLE IF NOT EXISTS app.ids (incident INT, writer INT, seq INT, server INT, PRIMARY KEY (incident, writer, seq))",
  "CREATE TABLE IF NOT EXISTS app.registers (k INT PRIMARY KEY, v VARCHAR(40) NOT NULL)",
  "CREATE TABLE IF NOT EXISTS app.lists (k INT PRIMARY KEY, v TEXT NOT NULL)",
];

/** An incident's keys start at its number times this value, so no two incidents share a key. */
export const KEYS_PER_INCIDENT = 1_000;
const REGISTERS = 2;
/** A longer list would make every later check slower. */
const MAX_APPENDS_PER_LIST = 80;
const SLOW_PAUSE_MS = 100;
/** With Group Replication, commits cost three times as much and outages are long. */
const GROUP_PAUSE_MS = 40;
/** Models an application with a short statement timeout. */
const STATEMENT_MS = 2_000;

const nowNs = (): number => Math.round(performance.now() * 1_000_000);

/** Runs statements sequentially until it is stopped. */
abstract class Client {
  /** The number of occurrences of each error message. */
  readonly errorCounts = new Map<string, number>();
  protected readonly primaryConnection: LazyClientConnection;
  private isRunning = true;
  private retryMs = 10;
  private readonly loopFinished: Promise<void>;

  constructor(
    connect: PrimaryConnector,
    private pauseMs: number,
  ) {
    this.primaryConnection = new LazyClientConnection(connect);
    // Defer the loop, because subclass fields are initialised after this constructor returns.
    this.loopFinished = Promise.resolve().then(() => this.loop());
  }

  /** Sets the pause between statements and after errors. */
  setPause(ms: number): void {
    this.pauseMs = this.retryMs = ms;
  }

  async stop(): Promise<void> {
    this.isRunning = false;
    await this.loopFinished;
    this.primaryConnection.drop();
  }

  protected abstract runStatement(): Promise<void>;

  private async loop(): Promise<void> {
    while (this.isRunning) {
      try {
        await this.runStatement();
        await sleep(this.pauseMs);
      } catch (error) {
        const text = formatThrownValue(error);
        this.errorCounts.set(text, (this.errorCounts.get(text) ?? 0) + 1);
        this.primaryConnection.drop();
        await sleep(this.retryMs);
      }
    }
  }
}

/** Inserts each ID once. */
export class UniqueIdWriter extends Client {
  /** The sequence numbers of the acknowledged inserts. */
  readonly acknowledgedSeqs: number[] = [];
  /** The monotonic time of each acknowledgement, in milliseconds. */
  readonly ackTimesMs: number[] = [];
  unknownOutcomes = 0;
  private seq = 0;

  constructor(
    private readonly options: {
      readonly incident: number;
      readonly writer: number;
      readonly connect: PrimaryConnector;
    },
  ) {
    super(options.connect, 8);
  }

  protected async runStatement(): Promise<void> {
    const connection = await this.primaryConnection.open();
    const seq = ++this.seq;
    const sql = "INSERT INTO app.ids VALUES (?, ?, ?, @@server_id)";
    try {
      await connection.query({
        sql,
        values: [this.options.incident, this.options.writer, seq],
        timeout: STATEMENT_MS,
      });
      this.acknowledgedSeqs.push(seq);
      this.ackTimesMs.push(performance.now());
    } catch (error) {
      if (!statementHadNoEffect(error)) this.unknownOutcomes++;
      throw error;
    }
  }
}

export interface HistoryClientOptions {
  readonly incident: number;
  readonly client: number;
  readonly connect: PrimaryConnector;
  readonly random: RandomNumberSource;
  readonly history: HistoryOperation[];
}

type OperationRequest = Pick<HistoryOperation, "object" | "key" | "kind" | "value" | "expected">;
type OperationResult = Pick<HistoryOperation, "value" | "found">;

/** A client that records each statement with its start time, end time and result. */
abstract class HistoryClient extends Client {
  constructor(protected readonly options: HistoryClientOptions) {
    super(options.connect, 15);
  }

  /** Runs a statement and appends it to the history, unless it is known to have had no effect. */
  protected async record(
    request: OperationRequest,
    sql: string,
    values: readonly unknown[],
    toResult: (response: unknown) => OperationResult,
  ): Promise<void> {
    const connection = await this.primaryConnection.open();
    const base = { found: false, ...request, client: this.options.client, call: nowNs() };
    try {
      const [response] = await connection.query({ sql, values: [...values], timeout: STATEMENT_MS });
      this.options.history.push({ ...base, ...toResult(response), unknown: false, return: nowNs() });
    } catch (error) {
      if (!statementHadNoEffect(error)) this.options.history.push({ ...base, unknown: true, return: 0 });
      throw error;
    }
  }

  protected nextUniqueValue(): string {
    return `${this.options.client}.${++this.valueCount}`;
  }
  private valueCount = 0;
}

const firstValue = (response: unknown): string => String((response as RowDataPacket[])[0]?.["v"] ?? "");

/** Reads, writes and compare-and-swaps a few registers. An unwritten register contains "". */
export class RegisterClient extends HistoryClient {
  private lastReadValue = "";

  protected async runStatement(): Promise<void> {
    const { random, incident } = this.options;
    const key = incident * KEYS_PER_INCIDENT + Math.floor(random() * REGISTERS);
    const object = "register";
    const choice = random();
    if (choice < 0.5) {
      const request: OperationRequest = { object, key, kind: "read", value: "", expected: "" };
      return this.record(request, "SELECT v FROM app.registers WHERE k = ?", [key], (response) => {
        this.lastReadValue = firstValue(response);
        return { value: this.lastReadValue, found: false };
      });
    }
    const value = this.nextUniqueValue();
    if (choice < 0.85 || this.lastReadValue === "") {
      const sql = "INSERT INTO app.registers VALUES (?, ?) ON DUPLICATE KEY UPDATE v = VALUES(v)";
      return this.record({ object, key, kind: "write", value, expected: "" }, sql, [key, value], () => ({
        value,
        found: false,
      }));
    }
    const expected = this.lastReadValue;
    const sql = "UPDATE app.registers SET v = ? WHERE k = ? AND v = ?";
    return this.record(
      { object, key, kind: "cas", value, expected },
      sql,
      [value, key, expected],
      (response) => ({
        value,
        found: (response as ResultSetHeader).affectedRows === 1,
      }),
    );
  }
}

/** Appends to a list and reads the entire list. */
export class ListClient extends HistoryClient {
  private appendCount = 0;

  protected async runStatement(): Promise<void> {
    const { random, incident, client } = this.options;
    const key = incident * KEYS_PER_INCIDENT + 100 + Math.floor(this.appendCount / MAX_APPENDS_PER_LIST);
    const object = "list";
    if (random() < 0.5) {
      const request: OperationRequest = { object, key, kind: "read", value: "", expected: "" };
      const toResult = (response: unknown): OperationResult => ({
        value: firstValue(response),
        found: false,
      });
      return this.record(request, "SELECT v FROM app.lists WHERE k = ?", [key], toResult);
    }
    this.appendCount++;
    const value = `${client}:${this.appendCount}`;
    const sql = "INSERT INTO app.lists VALUES (?, ?) ON DUPLICATE KEY UPDATE v = CONCAT(v, ',', VALUES(v))";
    return this.record({ object, key, kind: "append", value, expected: "" }, sql, [key, value], () => ({
      value,
      found: false,
    }));
  }
}

/** Starts three register clients and two list clients. */
export function startHistoryClients(
  commonOptions: Omit<HistoryClientOptions, "client" | "connect">,
  connect: (client: number) => PrimaryConnector,
): readonly HistoryClient[] {
  const buildOptions = (client: number): HistoryClientOptions => ({
    ...commonOptions,
    client,
    connect: connect(client),
  });
  return [
    ...[1, 2, 3].map((client) => new RegisterClient(buildOptions(client))),
    ...[4, 5].map((client) => new ListClient(buildOptions(client))),
  ];
}

/** Reads every object once more: otherwise a write that was lost at the end would go unnoticed. */
export async function appendFinalReads(
  history: HistoryOperation[],
  incident: number,
  primary: Pick<LoadTargetServer, "sql">,
): Promise<void> {
  const objects = { register: "registers", list: "lists" } as const;
  for (const object of ["register", "list"] as const) {
    const call = Math.round(performance.now() * 1_000_000);
    const range = `k >= ${incident * KEYS_PER_INCIDENT} AND k < ${(incident + 1) * KEYS_PER_INCIDENT}`;
    const rows = await primary.sql(`SELECT k, v FROM app.${objects[object]} WHERE ${range}`);
    const held = new Map(rows.map((row) => [Number(row["k"]), String(row["v"])]));
    const keys = new Set(history.filter((operation) => operation.object === object).map(({ key }) => key));
    for (const key of keys) {
      const read = { object, key, kind: "read", value: held.get(key) ?? "", expected: "" } as const;
      const metadata = { client: 0, found: false, unknown: false, call };
      history.push({ ...read, ...metadata, return: Math.round(performance.now() * 1_000_000) });
    }
  }
}

/** All clients of an incident. */
export class IncidentClients {
  readonly history: HistoryOperation[] = [];
  readonly writers: readonly UniqueIdWriter[];
  private readonly historyClients: readonly HistoryClient[];

  constructor(cluster: FaultTestCluster, incident: number, random: RandomNumberSource) {
    const connect = (at: number): PrimaryConnector =>
      createPrimaryConnector(cluster, at % 2 === 0 ? "agents" : "published");
    this.writers = [0, 1, 2, 3].map(
      (writer) => new UniqueIdWriter({ incident, writer, connect: connect(writer) }),
    );
    this.historyClients = startHistoryClients({ incident, random, history: this.history }, connect);
    if (cluster.isGroup) this.setPause(GROUP_PAUSE_MS);
  }

  get acknowledgedCount(): number {
    return this.writers.reduce((sum, { acknowledgedSeqs }) => sum + acknowledgedSeqs.length, 0);
  }

  /** Returns the sorted monotonic times of all acknowledged writes, in milliseconds. */
  ackTimesMs(): number[] {
    return this.writers.flatMap(({ ackTimesMs }) => ackTimesMs).sort((a, b) => a - b);
  }

  errorCounts(): Record<string, number> {
    const all: Record<string, number> = {};
    for (const { errorCounts } of [...this.writers, ...this.historyClients])
      for (const [text, count] of errorCounts) all[text] = (all[text] ?? 0) + count;
    return all;
  }

  slowDown(): void {
    this.setPause(SLOW_PAUSE_MS);
  }

  private setPause(ms: number): void {
    for (const client of [...this.writers, ...this.historyClients]) client.setPause(ms);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.writers, ...this.historyClients].map((client) => client.stop()));
  }
}
