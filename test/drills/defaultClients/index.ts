/**
 * Runs PyMySQL and mysql2 clients on a node's network, with TLS and otherwise the drivers' default settings.
 * Each writer reconnects after an error, but waits indefinitely for a response.
 */
import type { ChildProcess } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { resourceNames } from "../../../api/kinds/names";
import { getSandboxNode } from "../../../sandbox/config";
import { spawnInNetns } from "../../../sandbox/kube";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { runHostCommand } from "../../../scripts/lib/run";
import { readApplicationCredentials } from "../../kit/clients/access";
import { WRITE_LOAD_TABLE } from "../../kit/clients/member";
import type { WriteLogEntry } from "../../kit/clients/outage";
import { readServiceIp } from "../../kit/cluster/read";
import { TEST_CACHE_DIRECTORY } from "../../kit/process/mysqlPackage";
import type { DrillContext } from "../context";

const PYMYSQL_VERSION = "1.2.4";
const PYMYSQL_DIRECTORY = join(TEST_CACHE_DIRECTORY, `pymysql-${PYMYSQL_VERSION}`);
/** The size of a default mysql2 pool. */
const WRITERS = 10;

export const DEFAULT_CLIENT_COMMANDS = {
  PyMySQL: ["python3", join(__dirname, "pymysql_writers.py")],
  mysql2: [process.execPath, "--import", "tsx", join(__dirname, "mysql2Writers.ts")],
} as const;

export interface DefaultClientSettings {
  readonly login: Readonly<Record<"host" | "user" | "password" | "database", string>>;
  readonly ca: string;
  readonly insert: string;
  readonly run: string;
  readonly writers: number;
  readonly pauseMs: number;
  /** Ends a client that the drill failed to stop. */
  readonly maxRows: number;
}

export async function installPyMysql(): Promise<void> {
  if (existsSync(join(PYMYSQL_DIRECTORY, "pymysql"))) return;
  const pip = ["-m", "pip", "install", "--quiet", "--target", PYMYSQL_DIRECTORY];
  await runHostCommand("python3", [...pip, `PyMySQL==${PYMYSQL_VERSION}`], { timeoutMs: 300_000 });
}

export class DefaultClient {
  readonly entries: (WriteLogEntry & { readonly error?: string })[] = [];

  private constructor(
    private readonly drill: DrillContext,
    readonly driver: string,
    private readonly child: ChildProcess,
  ) {
    if (child.stdout)
      createInterface(child.stdout).on("line", (line) =>
        this.entries.push(JSON.parse(line) as WriteLogEntry),
      );
    child.stderr?.on("data", (text: Buffer) => drill.log(`${driver}: ${text.toString()}`));
    drill.cleanups.push(() => child.kill("SIGKILL"));
  }

  /** Starts one client for each driver. They connect to the proxies' Service. */
  static async startAll(drill: DrillContext, node: string): Promise<DefaultClient[]> {
    const { ca, ...account } = await readApplicationCredentials(drill.cluster);
    const host = await readServiceIp(drill.namespace, resourceNames.proxy(drill.cluster.name));
    return Object.entries(DEFAULT_CLIENT_COMMANDS).map(([driver, command]) => {
      const settings: DefaultClientSettings = {
        login: { ...account, host },
        ca,
        insert: `INSERT INTO ${WRITE_LOAD_TABLE} (run, writer, seq) VALUES (?, ?, ?)`,
        run: driver,
        writers: WRITERS,
        pauseMs: 250,
        maxRows: 5_000,
      };
      const env = { SETTINGS: JSON.stringify(settings), PYTHONPATH: PYMYSQL_DIRECTORY };
      const child = spawnInNetns(getSandboxNode(node).netns, command, { cwd: CHECKOUT_ROOT, env });
      return new DefaultClient(drill, driver, child);
    });
  }

  /** Returns each writer's commit times, in Unix milliseconds. */
  private listCommitTimes(): number[][] {
    return Array.from({ length: WRITERS }, (_, writer) =>
      this.entries.filter((entry) => entry.writer === writer && entry.outcome === "ok").map(({ at }) => at),
    );
  }

  /** Waits until every writer has committed again, and logs what the writers have seen since `sinceMs`. */
  async waitForEveryWriter(occasion: string, sinceMs: number): Promise<void> {
    const { drill, driver } = this;
    const nowMs = Date.now();
    await drill.waitUntil(`every ${driver} writer to commit ${occasion}`, async () => {
      if (this.child.exitCode !== null) return "the client has exited";
      const waiting = this.listCommitTimes().filter((times) => (times.at(-1) ?? 0) <= nowMs).length;
      return waiting === 0 || `${waiting} of ${WRITERS} writers have not`;
    });
    const gaps = this.listCommitTimes().map((all) => {
      const times = [sinceMs, ...all.filter((at) => at > sinceMs)];
      return Math.max(...times.slice(1).map((at, index) => at - (times[index] ?? at)));
    });
    const errors = this.entries.flatMap(({ at, error }) => (at > sinceMs && error ? [error] : []));
    drill.log(
      `${driver} ${occasion}: each writer's longest time without a commit was ${Math.min(...gaps)} to ${Math.max(...gaps)} ms; ${errors.length} errors ${JSON.stringify([...new Set(errors)])}`,
    );
  }

  /** Adds the client's commits to those that the drill verifies. */
  stop(): void {
    this.child.kill("SIGKILL");
    this.drill.writerLogs = [...this.drill.writerLogs, { run: this.driver, entries: this.entries }];
  }
}
