/** Runs the clients of one cluster. A single process serves all trials and is idle between them. */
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
 * Timeouts are short and vary between clients, so that the result reflects the cluster and not one timeout:
 * 100 to 300 ms for TCP, and 0.5 to 1 s for a statement. Logins get longer, because 32 concurrent logins
 * saturate two cores.
 */
const IMPATIENT = {
  reachTimeoutMs: 200,
  connectTimeoutMs: 1000,
  statementTimeoutMs: 1000,
  pauseMs: 10,
} as const;

/** Applies to all clients together. At a higher rate, their CPU usage would distort the result. */
const TRIES_PER_SECOND = 200;

/**
 * OpenSSL's default order. Logins dominate switchover time and cost 50% more on a machine that prefers P-384.
 * CURVES=auto uses the machine's order.
 */
const CURVES = "X25519:P-256:P-521:P-384";

export class TrialClients {
  private errorText = "";
  private readonly totals: ClientTotals[] = [];
  private assignments = 0;
  private tail: LogTail | undefined;
  private readonly child: ChildProcess;

  /** Starts the client process, which stays idle until the first run. */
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
    this.child.stdin?.on("error", () => undefined); // The failure is reported through the exit code.
    if (this.child.stdout) {
      createInterface({ input: this.child.stdout }).on("line", (line) => {
        if (line.startsWith("{")) this.totals.push(JSON.parse(line) as ClientTotals);
      });
    }
    this.send(settings);
  }

  /** Starts a run and waits until each writer has an acknowledged commit. Throws on timeout. */
  async begin(run: string, writers: number, deadlineMs = 30_000): Promise<void> {
    const log = logOf(run);
    this.tail = new LogTail(log);
    this.send({ run, writers, log, retryMs: (writers * 1000) / TRIES_PER_SECOND });
    this.assignments++;
    await waitFor("every writer's first commit", { deadlineMs, everyMs: 25 }, () => {
      const wrote = new Set(
        this.entries()
          .filter(({ outcome }) => outcome === "ok")
          .map(({ writer }) => writer),
      );
      return wrote.size === writers
        ? { value: undefined }
        : `${wrote.size} of ${writers} writers have committed`;
    });
  }

  /** Returns this run's write results so far. Throws if the client process has exited. */
  entries(): readonly Entry[] {
    if (this.child.exitCode !== null)
      throw new Error(`the client process exited: ${this.errorText.slice(0, 500)}`);
    return this.tail?.read() ?? [];
  }

  connections(): readonly ConnectionEvent[] {
    return this.tail?.connections() ?? [];
  }

  /** Waits for a commit acknowledged after `since`, in epoch milliseconds. */
  awaitOk(since: number, deadlineMs: number): Promise<Entry> {
    return waitFor("an acknowledged write", { deadlineMs, everyMs: 10 }, () => {
      const found = [...this.entries()]
        .slice(-64)
        .reverse()
        .find(({ outcome, at }) => outcome === "ok" && at > since);
      return found ? { value: found } : `none since ${new Date(since).toISOString()}`;
    });
  }

  /** Stops the run and waits for its last statement to finish. */
  async rest(): Promise<ClientTotals> {
    this.send({ run: "rest", writers: 0, log: "/dev/null" });
    const wanted = ++this.assignments;
    const totals = await waitFor("the writers to stop", { deadlineMs: 15_000, everyMs: 10 }, () => {
      const found = this.totals[wanted - 1];
      return found ? { value: found } : "some writers are still running";
    });
    return totals;
  }

  /** The log is no longer needed once the data has been verified. */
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

/** Reads a growing log incrementally. Rereading all of it would use more CPU than the clients do. */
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
        pieces.push(buffer.toString("latin1", 0, read)); // The log is ASCII, so no character is split.
      }
      return pieces.join("");
    } finally {
      closeSync(file);
    }
  }
}
