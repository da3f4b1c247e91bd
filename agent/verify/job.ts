/**
 * Compares all tables chunk by chunk, driven by the primary. The job reads for at most half of the time, and
 * stops if its progress has not been polled for a minute.
 */
import { escape } from "mysql2";
import { VERIFY_REQUEST, type VerifyReport, type VerifyRequest } from "../../api/wire/verification";
import { errorText } from "../../api/kinds/errorText";
import { messageIn } from "../../api/wire/schema";
import { sleep } from "../sleep";
import { compare, type Others, type Verdict } from "./compare";
import { endOf, inWords, lastOf, type Part } from "./parts";
import type { TableReader } from "../replication/control";
import type { LinkSession } from "../site/askLink";
import { withOutside, type Sides } from "./outside";
import { readShape, type Reader } from "./reader";
import type { TableShape } from "./shape";
import { errorNumber } from "../mysqld/session";

export interface VerificationPorts {
  readonly self: string;
  readonly reader: TableReader;
  /** Returns the members that are expected to have all of the primary's data. */
  readonly others: () => Others;
  /** Connects to the replication link, through which an external server is read. */
  readonly link?: () => Promise<LinkSession>;
  readonly leads: () => boolean;
  /** Returns monotonic milliseconds. */
  readonly now: () => number;
}

export interface VerifyRefused {
  readonly status: 400 | 409;
  readonly reason: string;
}

export interface Verification {
  handle(body: unknown): VerifyReport | VerifyRefused;
}

/**
 * Reads are timed by mysqld. The agent's clock would include waiting for a CPU, which can exceed the read
 * time on a busy machine.
 */
const BEGIN_CLOCK = "SET @porpoise_from = NOW(6)";
const READ_CLOCK = "SELECT TIMESTAMPDIFF(MICROSECOND, @porpoise_from, NOW(6)) us";

const SILENT_MS = 60_000;
/**
 * Chunks are sized so that the primary reads each for about this long. Fixed costs, namely network latency
 * and waiting for replicas, are excluded: counting them would make chunks smallest where each one costs most.
 */
const READING_MS = 250;
const ROWS = { first: 1_000, least: 1_000, most: 50_000 };
/**
 * A table that cannot be split into chunks is compared in one read, and fully locked if clients write to it.
 */
const WHOLE_MAX_BYTES = 32 * 1024 ** 2;
/** Further findings in the same table add no information. */
const FINDINGS_MAX = 5;
const LOOK_LIMIT_MS = 10_000;

const OWN = ["mysql", "sys", "performance_schema", "information_schema", "porpoise"];

const tablesIn = (databases: readonly string[] | undefined): string => {
  const some = databases ? ` AND TABLE_SCHEMA IN (${databases.map((one) => escape(one)).join(", ")})` : "";
  return `SELECT TABLE_SCHEMA db, TABLE_NAME name FROM information_schema.TABLES WHERE TABLE_TYPE = 'BASE TABLE'
    AND ENGINE = 'InnoDB' AND TABLE_SCHEMA NOT IN (${OWN.map((one) => escape(one)).join(", ")})${some}
    ORDER BY TABLE_SCHEMA, TABLE_NAME`;
};

export function createVerification(ports: VerificationPorts): Verification {
  let job: Job | undefined;
  return {
    handle(body) {
      const wanted = messageIn(VERIFY_REQUEST, body);
      if (typeof wanted === "string") return { status: 400, reason: wanted };
      if (!ports.leads()) return { status: 409, reason: `${ports.self} is not the primary` };
      if (job?.id !== wanted.id || job.isInterrupted) {
        job?.end();
        job = new Job(ports, wanted);
      }
      return job.report();
    },
  };
}

class Job {
  private state: VerifyReport;
  private askedAt: number;
  private isEnded = false;
  /** This member stopped being the primary at some point, so the job has to start again. */
  isInterrupted = false;
  /** The total time that mysqld has spent reading for this job, by its own clock. */
  private readMs = 0;
  private sides: Sides;
  private reader: Reader = {
    ask: async (statements, limitMs) => {
      const answers = await this.sides.reader.ask([BEGIN_CLOCK, ...statements, READ_CLOCK], limitMs);
      this.readMs += Number(answers.at(-1)?.[0]?.["us"] ?? 0) / 1_000;
      return answers.slice(1, -1);
    },
  };

  constructor(
    private readonly ports: VerificationPorts,
    private readonly wanted: VerifyRequest,
  ) {
    this.sides = { name: ports.self, reader: ports.reader, others: ports.others, close: () => undefined };
    const instances = [ports.self, ...ports.others().names];
    this.state = { instances, tables: 0, tablesDone: 0, rows: 0, different: [], skipped: [], done: false };
    this.askedAt = ports.now();
    void this.run()
      .then(
        () => this.note({ done: true }),
        (error: unknown) => this.note({ failure: reasonOf(error) }),
      )
      .finally(() => this.sides.close());
  }

  get id(): string {
    return this.wanted.id;
  }

  end(): void {
    this.isEnded = true;
  }

  report(): VerifyReport {
    this.askedAt = this.ports.now();
    return this.state;
  }

  private note(change: Partial<VerifyReport>): void {
    this.state = { ...this.state, ...change };
  }

  private async turnOutside(): Promise<void> {
    const { link, self, reader } = this.ports;
    if (link === undefined) throw new Error(`${self} has no replication link to an external server`);
    this.sides = await withOutside(await link(), self, reader);
    this.reader = { ...this.reader, across: this.sides.reader.across };
    this.note({ instances: [self, this.sides.name] });
  }

  private async run(): Promise<void> {
    if (this.wanted.outside === true) await this.turnOutside();
    const [tables = []] = await this.reader.ask([tablesIn(this.wanted.databases)], LOOK_LIMIT_MS);
    this.note({ tables: tables.length });
    for (const { db, name } of tables) {
      this.note({ at: `${String(db)}.${String(name)}` });
      await this.compareTable(String(db), String(name));
      this.note({ tablesDone: this.state.tablesDone + 1 });
    }
    this.note({ at: undefined });
  }

  /** A table that is dropped or altered during the job does not stop the comparison of the others. */
  private async compareTable(database: string, table: string): Promise<void> {
    try {
      const shape = await readShape(this.reader, database, table);
      if (!shape) return;
      await (shape.key.length === 0 ? this.compareWhole(shape) : this.compareParts(shape));
    } catch (error) {
      const number = errorNumber(error);
      if (number === undefined || number === NOT_REACHED) throw error;
      if (number === NO_SUCH_TABLE) return;
      const finding = {
        table: `${database}.${table}`,
        part: "the remaining rows",
        what: `mysqld returned error ${number}`,
      };
      this.note({ skipped: [...this.state.skipped, finding] });
    }
  }

  /**
   * Splits the table only up to its current last row, so the loop ends however many rows clients add. Later
   * rows form a final chunk of their own, which needs at most a short lock.
   */
  private async compareParts(shape: TableShape): Promise<void> {
    const before = this.findings();
    const last = await this.keyIn(shape, lastOf(shape));
    let rows = ROWS.first;
    let rowsBefore = 0;
    for (let after: Part["after"]; this.findings() < before + FINDINGS_MAX;) {
      const rest = { ...(after && { after }), ...(last && { upTo: last }) };
      const upTo = after === last ? undefined : ((await this.keyIn(shape, endOf(shape, rest, rows))) ?? last);
      const part = { ...(after && { after }), ...(upTo && { upTo }) };
      const readBefore = this.readMs;
      const verdict = await this.comparePart(shape, part, rowsBefore);
      if (!upTo) return;
      rows = nextRows(rows, this.readMs - readBefore);
      rowsBefore += verdict.rows;
      after = upTo;
    }
  }

  private async keyIn({ key }: TableShape, statement: string): Promise<Part["upTo"]> {
    const [[row] = []] = await this.reader.ask([statement], LOOK_LIMIT_MS);
    return row && key.map((_, at) => String(row[`k${at}`]));
  }

  private async compareWhole(shape: TableShape): Promise<void> {
    if (shape.bytes <= WHOLE_MAX_BYTES) return void (await this.comparePart(shape, {}, 0));
    const mib = Math.round(shape.bytes / 1024 ** 2);
    const what = `the table has no usable primary key and is ${mib} MiB; such tables are compared only up to ${WHOLE_MAX_BYTES / 1024 ** 2} MiB`;
    this.note({ skipped: [...this.state.skipped, { table: nameOf(shape), part: "the whole table", what }] });
  }

  private async comparePart(shape: TableShape, part: Part, rowsBefore: number): Promise<Verdict> {
    this.assertWanted();
    const [{ now }, { others }] = [this.ports, this.sides];
    const [startedAt, readBefore] = [now(), this.readMs];
    const verdict = await compare(this.reader, others(), { shape, part });
    this.note({ rows: this.state.rows + verdict.rows });
    if (verdict.is !== "equal") {
      const where = inWords(shape, part, rowsBefore, verdict.rows);
      const finding = { table: nameOf(shape), part: where, what: verdict.what };
      const list = verdict.is === "different" ? "different" : "skipped";
      this.note({ [list]: [...this.state[list], finding] });
    }
    // The time in which the replicas were reading counts towards the pause.
    const readMs = this.readMs - readBefore;
    await sleep(Math.max(0, 2 * readMs - (now() - startedAt)));
    return verdict;
  }

  private findings(): number {
    return this.state.different.length + this.state.skipped.length;
  }

  private assertWanted(): void {
    const { leads, now, self } = this.ports;
    this.isInterrupted ||= !leads();
    if (this.isInterrupted) throw new Error(`${self} is no longer the primary`);
    if (this.isEnded || now() - this.askedAt > SILENT_MS)
      throw new Error("the verification was cancelled, or its progress was no longer being polled");
  }
}

/** Returns the row count of the next chunk, given that `rows` rows took `readMs` to read. */
export function nextRows(rows: number, readMs: number): number {
  const fit = (rows * READING_MS) / Math.max(1, readMs);
  return Math.round(Math.min(ROWS.most, Math.max(ROWS.least, fit)));
}

const nameOf = ({ database, table }: TableShape): string => `${database}.${table}`;

const NO_SUCH_TABLE = 1146;
/** The replication link returns this error when it loses the external server. */
const NOT_REACHED = 2013;

/** MySQL's error text is omitted because it could quote a row. */
function reasonOf(error: unknown): string {
  const number = errorNumber(error);
  return number === undefined || number === NOT_REACHED
    ? errorText(error)
    : `mysqld returned error ${number}`;
}
