/** Starts and stops the load generator process, and reads its log while it runs. */
import type { ChildProcess } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { MYSQL_PORT } from "../../../api/wire/agent";
import { resourceNames } from "../../../api/kinds/names";
import { readApplicationCredentials } from "./access";
import { readServiceIp, type ClusterRef } from "../cluster/read";
import type { WriterTotals, WriterProcessSettings } from "./client";
import { parseWriteLog, type WriteLogEntry } from "./outage";
import { getClientHost } from "./host";
import { awaitWithTimeout, waitFor } from "../waits";
import { TEST_OUTPUT_DIRECTORY } from "../command/result";

export interface WriteLoadOptions {
  /** Defaults to 8. */
  readonly writers?: number;
  /** The addresses to try in turn. Defaults to the primary Service. */
  readonly hosts?: readonly string[];
  /** The CA certificate in PEM format. Defaults to the cluster's CA. */
  readonly ca?: string;
  /** The delay between a writer's commits. Defaults to 10 ms. */
  readonly pauseMs?: number;
  /** The writers stop automatically after this time. Defaults to 30 minutes. */
  readonly maxMs?: number;
}

/**
 * Logs go to tmpfs because the sandbox nodes share the host's disk. A mysqld that is shutting down can delay
 * a log write by a second, which would be measured as an outage.
 */
const LOG_DIRECTORY = existsSync("/dev/shm")
  ? "/dev/shm/porpoise-writers"
  : join(TEST_OUTPUT_DIRECTORY, "writers");

/** Creates the log directory and returns the path of the run's log. */
export function prepareWriteLogPath(run: string): string {
  mkdirSync(LOG_DIRECTORY, { recursive: true });
  return join(LOG_DIRECTORY, `${run}.jsonl`);
}

/** Models an application with short timeouts. */
const CLIENT_DEFAULTS = { pauseMs: 10, connectTimeoutMs: 500, statementTimeoutMs: 1000 } as const;

/** Writers that run until they are stopped. */
export class WriteLoadGenerator {
  private errorText = "";
  private output = "";
  private readonly exitCode: Promise<number | null>;

  private constructor(
    /** Distinguishes this run's rows. */
    readonly run: string,
    readonly logFile: string,
    private readonly child: ChildProcess,
  ) {
    child.stdout?.on("data", (chunk: Buffer) => (this.output += chunk.toString()));
    child.stderr?.on("data", (chunk: Buffer) => (this.errorText += chunk.toString()));
    child.stdin?.on("error", () => undefined); // The exit status reports the failure.
    this.exitCode = new Promise((done) => child.once("exit", (code) => done(code)));
  }

  /** Starts the writers and waits until each has written. Throws WaitTimeoutError after 30 s. */
  static async start(ref: ClusterRef, options: WriteLoadOptions = {}): Promise<WriteLoadGenerator> {
    const { writers = 8, maxMs = 30 * 60_000, pauseMs = CLIENT_DEFAULTS.pauseMs } = options;
    const hosts = options.hosts ?? [
      await readServiceIp(ref.namespace, resourceNames.primaryService(ref.name)),
    ];
    const run = `${Date.now().toString(36)}-${process.pid.toString(36)}`;
    const log = prepareWriteLogPath(run);
    const settings: WriterProcessSettings = {
      ...CLIENT_DEFAULTS,
      ...(await readApplicationCredentials(ref)),
      ...(options.ca !== undefined && { ca: options.ca }),
      pauseMs,
      run,
      hosts,
      port: MYSQL_PORT,
      writers,
      log,
      maxMs,
    };
    const child = getClientHost().startClient();
    const started = new WriteLoadGenerator(run, log, child);
    child.stdin?.write(`${JSON.stringify(settings)}\n`);
    try {
      await started.waitForAllWriters(writers);
    } catch (cause) {
      await started.stop();
      throw cause;
    }
    return started;
  }

  /** The log so far. */
  entries(): WriteLogEntry[] {
    return existsSync(this.logFile) ? parseWriteLog(readFileSync(this.logFile, "utf8")) : [];
  }

  /** Returns all commits logged so far. */
  async readLatestEntries(): Promise<WriteLogEntry[]> {
    return this.entries();
  }

  /** Waits for a commit acknowledged after `since` (epoch, ms). */
  waitForCommit(since: number, deadlineMs: number): Promise<WriteLogEntry> {
    return waitFor("an acknowledged write", { deadlineMs }, async () => {
      this.assertRunning();
      const found = (await this.readLatestEntries()).find(
        ({ outcome, at }) => outcome === "ok" && at > since,
      );
      return found ? { value: found } : `none since ${new Date(since).toISOString()}`;
    });
  }

  private async waitForAllWriters(writers: number): Promise<void> {
    await waitFor("a write from every writer", { deadlineMs: 30_000 }, async () => {
      this.assertRunning();
      const wrote = new Set((await this.readLatestEntries()).map(({ writer }) => writer));
      return wrote.size === writers ? { value: undefined } : `${wrote.size} of ${writers} writers wrote`;
    });
  }

  private assertRunning(): void {
    if (this.child.exitCode !== null)
      throw new Error(`the load generator exited: ${this.errorText.slice(0, 500)}`);
  }

  /** Stops the writers, and kills the process if it has not exited within 15 s. */
  async stop(): Promise<WriterTotals> {
    this.child.stdin?.end();
    await awaitWithTimeout(15_000, this.exitCode).catch(() => {
      this.child.kill("SIGKILL");
      return this.exitCode;
    });
    const line = this.output.trim().split("\n").at(-1) ?? "";
    return line.startsWith("{")
      ? (JSON.parse(line) as WriterTotals)
      : { acknowledged: 0, unknown: 0, errors: {} };
  }

  /** Deletes the log, which is not needed once the consistency check has passed. */
  deleteLog(): void {
    rmSync(this.logFile, { force: true });
  }
}
