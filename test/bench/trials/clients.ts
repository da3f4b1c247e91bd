/** Runs the clients of one cluster. A single process serves all trials and is idle between them. */
import type { ChildProcess } from "node:child_process";
import { closeSync, existsSync, openSync, readFileSync, readSync, rmSync } from "node:fs";
import { createInterface } from "node:readline";
import { MYSQL_PORT } from "../../../api/wire/agent";
import type { WriterTotals, WriterProcessSettings, WriterAssignment } from "../../kit/clients/client";
import {
  parseConnectionEvents,
  parseWriteLog,
  type WriterConnectionEvent,
  type WriteLogEntry,
} from "../../kit/clients/outage";
import { getClientHost } from "../../kit/clients/host";
import { awaitWithTimeout, waitFor } from "../../kit/waits";
import { prepareWriteLogPath } from "../../kit/clients/writers";
import type { ClientConnectionOptions } from "./trialCluster";

const DAY_MS = 24 * 3600_000;

/**
 * Timeouts are short and vary between clients, so that the result reflects the cluster and not one timeout:
 * 100 to 300 ms for TCP, and 0.5 to 1 s for a statement. Logins get longer, because 32 concurrent logins
 * saturate two cores.
 */
const CLIENT_TIMING = {
  reachTimeoutMs: 200,
  connectTimeoutMs: 1000,
  statementTimeoutMs: 1000,
  pauseMs: 10,
} as const;

/** Applies to all clients together. At a higher rate, their CPU usage would distort the result. */
const MAX_RETRIES_PER_SECOND = 200;

/**
 * OpenSSL's default order. Logins dominate switchover time and cost 50% more on a machine that prefers P-384.
 * CURVES=auto uses the machine's order.
 */
const TLS_CURVES = "X25519:P-256:P-521:P-384";

/** Replaces the sandbox's Service, for a cluster that runs on this machine's loopback addresses. */
export interface DirectClientAccess {
  readonly hosts: readonly string[];
  readonly startClient: () => ChildProcess;
}

export class FailoverTrialClients {
  private errorText = "";
  private readonly totals: WriterTotals[] = [];
  private assignmentCount = 0;
  private logTail: LogTail | undefined;
  private readonly child: ChildProcess;

  /** Starts the client process, which stays idle until the first run. */
  constructor(
    target: ClientConnectionOptions,
    readonly port: number = MYSQL_PORT,
    direct?: DirectClientAccess,
  ) {
    const { host, ...access } = target;
    const idle: WriterAssignment = { run: "rest", writers: 0, log: "/dev/null" };
    const settings: WriterProcessSettings = {
      ...CLIENT_TIMING,
      ...access,
      ...idle,
      hosts: direct?.hosts ?? [host],
      port,
      curves: process.env["CURVES"] || TLS_CURVES,
      logsConnections: true,
      maxMs: DAY_MS,
    };
    this.child = (direct ?? getClientHost()).startClient();
    this.child.stderr?.on("data", (chunk: Buffer) => (this.errorText += chunk.toString()));
    this.child.stdin?.on("error", () => undefined); // The failure is reported through the exit code.
    if (this.child.stdout) {
      createInterface({ input: this.child.stdout }).on("line", (line) => {
        if (line.startsWith("{")) this.totals.push(JSON.parse(line) as WriterTotals);
      });
    }
    this.send(settings);
  }

  /** Starts a run and waits until each writer has an acknowledged commit. Throws on timeout. */
  async startRun(
    run: string,
    writers: number,
    deadlineMs = 30_000,
    load: Pick<WriterAssignment, "pauseMs" | "pool"> = {},
  ): Promise<void> {
    const log = prepareWriteLogPath(run);
    this.logTail = new LogTail(log);
    this.send({ run, writers, log, retryMs: (writers * 1000) / MAX_RETRIES_PER_SECOND, ...load });
    this.assignmentCount++;
    await waitFor("every writer's first commit", { deadlineMs, intervalMs: 25 }, () => {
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
  entries(): readonly WriteLogEntry[] {
    if (this.child.exitCode !== null)
      throw new Error(`the client process exited: ${this.errorText.slice(0, 500)}`);
    return this.logTail?.read() ?? [];
  }

  connections(): readonly WriterConnectionEvent[] {
    return this.logTail?.connections() ?? [];
  }

  /** Waits for a commit acknowledged after `since`, in epoch milliseconds. */
  waitForCommit(since: number, deadlineMs: number): Promise<WriteLogEntry> {
    return waitFor("an acknowledged write", { deadlineMs, intervalMs: 10 }, () => {
      const found = [...this.entries()]
        .slice(-64)
        .reverse()
        .find(({ outcome, at }) => outcome === "ok" && at > since);
      return found ? { value: found } : `none since ${new Date(since).toISOString()}`;
    });
  }

  /** Stops the run and waits for its last statement to finish. */
  async stopRun(): Promise<WriterTotals> {
    this.send({ run: "rest", writers: 0, log: "/dev/null" });
    const assignmentCount = ++this.assignmentCount;
    const totals = await waitFor("the writers to stop", { deadlineMs: 15_000, intervalMs: 10 }, () => {
      const found = this.totals[assignmentCount - 1];
      return found ? { value: found } : "some writers are still running";
    });
    return totals;
  }

  /** The log is no longer needed once the data has been verified. */
  deleteLog(): void {
    this.logTail?.remove();
  }

  async end(): Promise<void> {
    const exited = new Promise((done) => this.child.once("exit", done));
    this.child.stdin?.end();
    if (this.child.exitCode !== null) return;
    await awaitWithTimeout(15_000, exited).catch(() => this.child.kill("SIGKILL"));
  }

  private send(what: WriterProcessSettings | WriterAssignment): void {
    this.child.stdin?.write(`${JSON.stringify(what)}\n`);
  }
}

/** Reads a growing log incrementally. Rereading all of it would use more CPU than the clients do. */
class LogTail {
  private offset = 0;
  private partialLine = "";
  private readonly entries: WriteLogEntry[] = [];
  private readonly events: WriterConnectionEvent[] = [];

  constructor(private readonly path: string) {}

  read(): readonly WriteLogEntry[] {
    if (!existsSync(this.path)) return this.entries;
    const text = this.partialLine + this.readAppendedText();
    const end = text.lastIndexOf("\n") + 1;
    this.partialLine = text.slice(end);
    this.entries.push(...parseWriteLog(text.slice(0, end)));
    this.events.push(...parseConnectionEvents(text.slice(0, end)));
    return this.entries;
  }

  connections(): readonly WriterConnectionEvent[] {
    this.read();
    return this.events;
  }

  remove(): void {
    rmSync(this.path, { force: true });
  }

  private readAppendedText(): string {
    if (this.offset === 0) {
      const whole = readFileSync(this.path);
      this.offset = whole.length;
      return whole.toString();
    }
    const file = openSync(this.path, "r");
    try {
      const chunks: string[] = [];
      const buffer = Buffer.alloc(65_536);
      for (let read = -1; read !== 0;) {
        read = readSync(file, buffer, 0, buffer.length, this.offset);
        this.offset += read;
        chunks.push(buffer.toString("latin1", 0, read)); // The log is ASCII, so no character is split.
      }
      return chunks.join("");
    } finally {
      closeSync(file);
    }
  }
}
