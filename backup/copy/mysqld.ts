/**
 * A small temporary mysqld that is reachable only through a socket and exits with the Job. It opens another
 * server's data without grant tables, so the Job needs none of that server's passwords.
 */
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { createPool, type Connection, type Pool } from "mysql2/promise";
import type { BackupConfig } from "../../api/wire/backups";
import { errorText } from "../../api/kinds/errorText";
import { startFailure } from "../../api/wire/startFailure";
import { KeyringKeeper, type Encryption } from "../../keyring/keeper";
import { encryptionOptions } from "../../keyring/options";
import { isEncrypted } from "../../keyring/volume";

export interface Program {
  /** mysqld and its leading arguments. */
  readonly command: readonly string[];
  /** Kills every mysqld started with this configuration. */
  readonly signal: AbortSignal;
  /** The account to connect as. Defaults to `root` without a password. */
  readonly account?: { readonly user: string; readonly password: string };
  /** Set for an encrypted cluster, so that no data is written in plain text. */
  readonly encryption?: Encryption;
}

export const programOf = (
  { mysqld = ["mysqld"], encryption }: Pick<BackupConfig, "mysqld" | "encryption">,
  signal: AbortSignal,
): Program => ({ command: mysqld, signal, ...(encryption && { encryption }) });

export type Options = Readonly<Record<string, string>>;
export type Row = Readonly<Record<string, unknown>>;

/** Keeps mysqld within the Job's total of 512 MiB. */
const SMALL: Options = {
  innodb_buffer_pool_size: "64M",
  innodb_redo_log_capacity: "32M",
  max_connections: "10",
  table_open_cache: "200",
  table_definition_cache: "400",
  // All pods on a node share one limit on asynchronous I/O requests, and members need them more.
  innodb_use_native_aio: "OFF",
};

/** Disables features that a temporary server never needs. */
const QUIET: Options = {
  mysqlx: "0",
  skip_networking: "ON",
  disable_log_bin: "ON",
  event_scheduler: "OFF",
  persisted_globals_load: "OFF",
  secure_file_priv: "NULL",
  gtid_mode: "ON",
  enforce_gtid_consistency: "ON",
  // These would generate four key pairs at each start, for connections that never happen.
  auto_generate_certs: "OFF",
  caching_sha2_password_auto_generate_rsa_keys: "OFF",
};

/** Options for opening data that came from another server. */
export const FOREIGN_DATA: Options = { skip_grant_tables: "ON", skip_replica_start: "ON" };

/** Options for scratch data, which is recreated if a power failure damages it. */
export const PASSING: Options = { innodb_flush_method: "nosync", innodb_doublewrite: "OFF" };

const POLL_MS = 50;
const ACCESS_DENIED = 1045;
/** Enough time to flush a small buffer pool to a busy disk. */
const STOP_MS = 300_000;
const COMPLAINTS_MAX = 20;

/** Returns the binary's version, such as "9.7.4". */
export async function versionOf({ command: [file = "", ...leading], signal }: Program): Promise<string> {
  const { stdout } = await promisify(execFile)(file, [...leading, "--no-defaults", "--version"], { signal });
  const version = /Ver (\d+\.\d+\.\d+)/.exec(stdout)?.[1];
  if (version === undefined)
    throw new Error(`cannot find a version number in the output of ${file} --version: ${stdout.trim()}`);
  return version;
}

/**
 * Returns the command and options that load the data's keyring. Initialisation needs no keyring, because user
 * data is loaded later.
 * @throws Error if the data is encrypted and there is no key
 */
async function frameOf(
  { command, encryption }: Program,
  datadir: string,
  isNew: boolean,
): Promise<{ readonly command: readonly string[]; readonly options: Options }> {
  if (isNew) return { command, options: {} };
  if (encryption === undefined) {
    if (await isEncrypted(datadir))
      throw new Error(
        "the data is encrypted at rest. Set spec.encryption to the key that it was encrypted with",
      );
    return { command, options: {} };
  }
  const program = await new KeyringKeeper({ datadir, command, encryption }).prepare();
  return { command: program.command, options: { ...program.options, ...encryptionOptions(false) } };
}

export class Mysqld {
  private readonly complaints: string[] = [];
  /** A pool is needed because the progress of a clone is queried on a second connection. */
  private readonly sessions: Pool;
  private readonly ended: Promise<string>;
  private readonly signal: AbortSignal;
  private isGone = false;

  private constructor(
    private readonly child: ChildProcess,
    private readonly run: string,
    { signal, account = { user: "root", password: "" } }: Program,
  ) {
    this.signal = signal;
    this.sessions = createPool({ socketPath: this.socket, ...account, connectionLimit: 3 });
    this.ended = new Promise((resolve) => {
      // Aborting a running process also emits "error", before the process has exited.
      child.on("error", (error) => (child.pid === undefined ? resolve(error.message) : undefined));
      child.once("close", (code, by) => resolve(by === null ? `code ${code}` : by));
    });
    void this.ended.then(() => (this.isGone = true));
    if (child.stderr)
      createInterface({ input: child.stderr }).on("line", (line) => {
        if (line.includes("[ERROR]") && this.complaints.length < COMPLAINTS_MAX) this.complaints.push(line);
      });
  }

  /** Creates an empty data directory whose `root` account has no password. */
  static async initialise(program: Program, datadir: string, options: Options): Promise<void> {
    await mkdir(datadir, { recursive: true, mode: 0o750 });
    const server = await Mysqld.spawn(program, datadir, { ...options, initialize_insecure: "ON" });
    const how = await server.ended;
    await server.clear();
    if (how !== "code 0") throw server.failure("mysqld failed to initialise its data directory", how);
  }

  /** Resolves when mysqld accepts queries. Crash recovery may take a long time. */
  static async start(program: Program, datadir: string, options: Options): Promise<Mysqld> {
    const server = await Mysqld.spawn(program, datadir, options);
    for (;;) {
      if (server.isGone) {
        await server.clear();
        throw server.failure("mysqld did not start", await server.ended);
      }
      try {
        await server.sessions.query("DO 0");
        return server;
      } catch (error) {
        if (error instanceof Error && "errno" in error && error.errno === ACCESS_DENIED) {
          await server.kill();
          throw error;
        }
        await sleep(POLL_MS);
      }
    }
  }

  private static async spawn(program: Program, datadir: string, options: Options): Promise<Mysqld> {
    const { signal } = program;
    signal.throwIfAborted();
    const { command, options: keyed } = await frameOf(program, datadir, "initialize_insecure" in options);
    const [file = "", ...leading] = command;
    // The name is short because a socket path is limited to 107 characters.
    const run = await mkdtemp(join(tmpdir(), "copy-"));
    const all = { ...SMALL, ...QUIET, ...options, ...keyed, datadir, tmpdir: run, socket: join(run, "s") };
    const args = Object.entries(all).map(([name, value]) => `--${name.replaceAll("_", "-")}=${value}`);
    const own = [`--pid-file=${join(run, "pid")}`, "--log-error-verbosity=1"];
    const child = spawn(file, [...leading, "--no-defaults", ...args, ...own], {
      stdio: ["ignore", "ignore", "pipe"],
      signal,
      killSignal: "SIGKILL",
    });
    return new Mysqld(child, run, program);
  }

  get socket(): string {
    return join(this.run, "s");
  }

  /**
   * Runs `work` on a single connection. Once a server started without grant tables loads them, it rejects new
   * connections from the Job.
   */
  async inOneSession<T>(work: (query: Mysqld["query"]) => Promise<T>): Promise<T> {
    const session = await this.sessions.getConnection();
    try {
      return await work((statement) => this.ask(session, statement));
    } finally {
      session.destroy();
    }
  }

  /** @throws the server's error, or an Error with the cause if mysqld has exited */
  query(statement: string): Promise<readonly Row[]> {
    return this.ask(this.sessions, statement);
  }

  private async ask(sessions: Pick<Connection, "query">, statement: string): Promise<readonly Row[]> {
    try {
      const [rows] = await sessions.query(statement);
      return Array.isArray(rows) ? (rows as Row[]) : [];
    } catch (error) {
      this.signal.throwIfAborted();
      // Server errors have a number. Any other error means that mysqld has exited.
      if (error instanceof Error && "errno" in error && Number(error.errno) > 0) throw error;
      throw this.failure(
        "mysqld exited unexpectedly",
        await Promise.race([this.ended, sleep(1_000, errorText(error))]),
      );
    }
  }

  /** Shuts down cleanly so that the data needs no recovery. @throws Error if the shutdown is not clean */
  async stop(): Promise<void> {
    await this.sessions.end().catch(() => undefined);
    this.child.kill("SIGTERM");
    const timer = new AbortController();
    const late = sleep(STOP_MS, undefined, { signal: timer.signal }).catch(() => undefined);
    const how = await Promise.race([this.ended, late]);
    timer.abort();
    await this.kill();
    this.signal.throwIfAborted();
    if (how !== "code 0")
      throw this.failure(
        "mysqld did not shut down cleanly",
        how ?? `timed out after ${STOP_MS / 60_000} minutes`,
      );
  }

  /** Kills mysqld and waits for it to exit. */
  async kill(): Promise<void> {
    if (!this.isGone) this.child.kill("SIGKILL");
    await this.ended;
    await this.clear();
  }

  private async clear(): Promise<void> {
    await this.sessions.end().catch(() => undefined);
    await rm(this.run, { recursive: true, force: true });
  }

  private failure(what: string, how: string): Error {
    this.signal.throwIfAborted();
    // Errors logged before a SIGKILL do not explain it.
    const why =
      how === "SIGKILL"
        ? "it was killed, possibly because it ran out of memory. Check the events of the Job's pod and node"
        : (startFailure(this.complaints) ?? how);
    return new Error(`${what}: ${why}`);
  }
}
