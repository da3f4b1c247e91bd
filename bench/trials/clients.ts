/** The clients of one subject: one process for all trials, idle between them. */
import type { ChildProcess } from "node:child_process";
import { closeSync, existsSync, openSync, readFileSync, readSync, rmSync } from "node:fs";
import { createInterface } from "node:readline";
import { MYSQL_PORT } from "../../api/wire/agent";
import type { ClientTotals, ClientSettings, Assignment } from "../../testkit/clients/client";
import { parseConnections, parseLog, type ConnectionEvent, type Entry } from "../../testkit/clients/outage";
import { clientHost } from "../../testkit/clients/host";
import { limit, waitFor } from "../../testkit/waits";
import { logOf } from "../../testkit/clients/writers";
import type { Target } from "./subject";

const DAY_MS = 24 * 3600_000;

/**
 * Impatient clients with different time limits, so that the figure shows the subject and not one limit: 100
 * to 300 ms for TCP, 0.5 to 1 s for a statement. A login may take longer: 32 at once are work for two cores.
 */
const IMPATIENT = {
  reachTimeoutMs: 200,
  connectTimeoutMs: 1000,
  statementTimeoutMs: 1000,
  pauseMs: 10,
} as const;

/** Of all clients together: more would measure their own use of the CPU. */
const TRIES_PER_SECOND = 200;

/**
 * In the order of an OpenSSL that nobody has configured. Logins are most of a switchover, and on a machine
 * that puts P-384 first they cost half as much again. CURVES=auto takes the machine's.
 */
const CURVES = "X25519:P-256:P-521:P-384";

export class TrialClients {
  private errorText = "";
  private readonly totals: ClientTotals[] = [];
  private assignments = 0;
  private tail: LogTail | undefined;
  private readonly child: ChildProcess;

  /** Starts the process; it writes nothing before the first run. */
  constructor(target: Target) {
    const { host, ...access } = target;
    const idle: Assignment = { run: "rest", writers: 0, log: "/dev/null" };
    const settings: ClientSettings = {
      ...IMPATIENT,
      ...access,
      ...idle,
      hosts: [host],
      port: MYSQL_PORT,
      curves: process.env["CURVES"] || CURVES,
      logsConnections: true,
      maxMs: DAY_MS,
    };
    this.child = clientHost().startClient();
    this.child.stderr?.on("data", (chunk: Buffer) => (this.errorText += chunk.toString()));
    this.child.stdin?.on("error", () => undefined); // Its exit reports it.
    if (this.child.stdout) {
      createInterface({ input: this.child.stdout }).on("line", (line) => {
        if (line.startsWith("{")) this.totals.push(JSON.parse(line) as ClientTotals);
      });
    }
    this.send(settings);
  }

  /** Begins a run and waits until each writer has had a commit acknowledged. @throws Overdue. */
  async begin(run: string, writers: number, deadlineMs = 30_000): Promise<void> {
    const log = logOf(run);
    this.tail = new LogTail(log);
    this.send({ run, writers, log, retryMs: (writers * 1000) / TRIES_PER_SECOND });
    this.assignments++;
    await waitFor("every writer wrote", { deadlineMs, everyMs: 25 }, () => {
      const wrote = new Set(
        this.entries()
          .filter(({ outcome }) => outcome === "ok")
          .map(({ writer }) => writer),
      );
      return wrote.size === writers ? { value: undefined } : `${wrote.size} of ${writers} writers wrote`;
    });
  }

  /** The answers of this run so far. @throws when the process died. */
  entries(): readonly Entry[] {
    if (this.child.exitCode !== null) throw new Error(`the clients ended: ${this.errorText.slice(0, 500)}`);
    return this.tail?.read() ?? [];
  }

  connections(): readonly ConnectionEvent[] {
    return this.tail?.connections() ?? [];
  }

  /** Waits for a commit acknowledged after `since` (epoch, ms). */
  awaitOk(since: number, deadlineMs: number): Promise<Entry> {
    return waitFor("a write acknowledged", { deadlineMs, everyMs: 10 }, () => {
      const found = [...this.entries()]
        .slice(-64)
        .reverse()
        .find(({ outcome, at }) => outcome === "ok" && at > since);
      return found ? { value: found } : `none since ${new Date(since).toISOString()}`;
    });
  }

  /** Ends the run; returns when the last statement has ended. */
  async rest(): Promise<ClientTotals> {
    this.send({ run: "rest", writers: 0, log: "/dev/null" });
    const wanted = ++this.assignments;
    const totals = await waitFor("the writers at rest", { deadlineMs: 15_000, everyMs: 10 }, () => {
      const found = this.totals[wanted - 1];
      return found ? { value: found } : "some still write";
    });
    return totals;
  }

  /** Removes the log; nobody needs it after a good verdict. */
  forget(): void {
    this.tail?.remove();
  }

  async end(): Promise<void> {
    const gone = new Promise((done) => this.child.once("exit", done));
    this.child.stdin?.end();
    if (this.child.exitCode !== null) return;
    await limit(15_000, gone).catch(() => this.child.kill("SIGKILL"));
  }

  private send(what: ClientSettings | Assignment): void {
    this.child.stdin?.write(`${JSON.stringify(what)}\n`);
  }
}

/** Reads a growing log piece by piece: to read all of it each time would cost more CPU than the clients. */
class LogTail {
  private offset = 0;
  private rest = "";
  private readonly found: Entry[] = [];
  private readonly events: ConnectionEvent[] = [];

  constructor(private readonly path: string) {}

  read(): readonly Entry[] {
    if (!existsSync(this.path)) return this.found;
    const text = this.rest + this.more();
    const end = text.lastIndexOf("\n") + 1;
    this.rest = text.slice(end);
    this.found.push(...parseLog(text.slice(0, end)));
    this.events.push(...parseConnections(text.slice(0, end)));
    return this.found;
  }

  connections(): readonly ConnectionEvent[] {
    this.read();
    return this.events;
  }

  remove(): void {
    rmSync(this.path, { force: true });
  }

  private more(): string {
    if (this.offset === 0) {
      const whole = readFileSync(this.path);
      this.offset = whole.length;
      return whole.toString();
    }
    const file = openSync(this.path, "r");
    try {
      const pieces: string[] = [];
      const buffer = Buffer.alloc(65_536);
      for (let read = -1; read !== 0;) {
        read = readSync(file, buffer, 0, buffer.length, this.offset);
        this.offset += read;
        pieces.push(buffer.toString("latin1", 0, read)); // The log is ASCII: no character can be cut.
      }
      return pieces.join("");
    } finally {
      closeSync(file);
    }
  }
}
