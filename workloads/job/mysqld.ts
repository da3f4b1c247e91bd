/**
 * A small temporary mysqld that is reachable only through a socket and exits with the Job. It opens another
 * server's data without grant tables, so the Job needs none of that server's passwords.
 */
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { createPool, type Connection, type Pool } from "mysql2/promise";
import { UNKNOWN_ACCOUNT_ERRORS } from "../../api/mysql/loginErrors";
import type { BackupJobConfig } from "../../api/wire/backups";
import { getErrorMessage } from "../../utils/errorMessage";
import { summariseStartFailure } from "../../api/wire/startFailure";
import { installFileRules } from "../../lib/keyring/fileRules";
import { KeyringManager, type MemberEncryptionConfig } from "../../lib/keyring/manager";
import { buildEncryptionOptions } from "../../lib/keyring/options";
import { isDatadirEncrypted } from "../../lib/keyring/volume";
import { createIoActivityProbe, waitWhileActive } from "./activity";
import { selectTemporaryFolder, type PlainFilePolicy } from "./plainFiles";
import type { JobProgressTracker } from "./progress";
import { isDataOption } from "../../api/mysql/dataOptions";
import { DEFAULT_SQL_MODE } from "../../api/mysql/initialData";
import { quoteString } from "../../api/mysql/quote";
import { buildTimeZoneStatements, SELECT_ANY_TIME_ZONE } from "../../api/mysql/timeZones";

export interface JobMysqldConfig {
  /** mysqld and its leading arguments. */
  readonly command: readonly string[];
  /** Kills every mysqld started with this configuration. */
  readonly signal: AbortSignal;
  /** The account to connect as. Defaults to `root` without a password. */
  readonly account?: { readonly user: string; readonly password: string };
  /** Set for an encrypted cluster, so that no data is written in plain text. */
  readonly encryption?: MemberEncryptionConfig;
  /** A memory-backed folder for temporary files and tables. Without it, they are on disk. */
  readonly temporaryFolder?: string | undefined;
  /** The statements come from the user, and could create a plain table in the `mysql` database. */
  readonly runsUserSql?: boolean;
  /** Receives the progress of checks of the server's tables and pages. */
  readonly progress?: JobProgressTracker;
  /** Replaces START_IDLE_MS in tests. */
  readonly startIdleMs?: number;
}

export const buildJobMysqldConfig = (
  config: Pick<BackupJobConfig, "mysqld"> & PlainFilePolicy,
  signal: AbortSignal,
  progress?: JobProgressTracker,
): JobMysqldConfig => ({
  command: config.mysqld ?? ["mysqld"],
  signal,
  progress,
  ...(config.encryption && { encryption: config.encryption, temporaryFolder: selectTemporaryFolder(config) }),
});

export type JobMysqldOptions = Readonly<Record<string, string>>;
export type SqlResultRow = Readonly<Record<string, unknown>>;
export type SqlQueryFunction = (statement: string) => Promise<readonly SqlResultRow[]>;

/** Keeps mysqld within the Job's total of 512 MiB. */
const LOW_MEMORY_OPTIONS: JobMysqldOptions = {
  innodb_buffer_pool_size: "64M",
  innodb_redo_log_capacity: "32M",
  max_connections: "10",
  table_open_cache: "200",
  table_definition_cache: "400",
  // All pods on a node share one limit on asynchronous I/O requests, and members need them more.
  innodb_use_native_aio: "OFF",
  // No Job reads these statistics, and the first two grow with the number of tables.
  performance_schema_max_table_instances: "0",
  performance_schema_max_table_handles: "0",
  performance_schema_digests_size: "0",
  performance_schema_error_size: "0",
  performance_schema_events_statements_history_size: "0",
  performance_schema_events_statements_history_long_size: "0",
  performance_schema_accounts_size: "0",
  performance_schema_hosts_size: "0",
  performance_schema_users_size: "0",
};

const ONE_YEAR_SECONDS = "31536000";
/** A session may wait for a slow store, or stay idle for hours while another one copies a large table. */
const SESSION_TIMEOUT_OPTIONS: JobMysqldOptions = {
  wait_timeout: ONE_YEAR_SECONDS,
  net_write_timeout: ONE_YEAR_SECONDS,
};

/** Disables features that a temporary server never needs. */
const ISOLATION_OPTIONS: JobMysqldOptions = {
  mysqlx: "0",
  skip_networking: "ON",
  disable_log_bin: "ON",
  event_scheduler: "OFF",
  persisted_globals_load: "OFF",
  secure_file_priv: "NULL",
  gtid_mode: "ON",
  enforce_gtid_consistency: "ON",
  // These would generate key pairs at each start, for connections that never happen.
  auto_generate_certs: "OFF",
  caching_sha2_password_auto_generate_rsa_keys: "OFF",
  loose_sha256_password_auto_generate_rsa_keys: "OFF",
};

/** Options for opening data that came from another server. */
export const COPIED_DATA_MYSQLD_OPTIONS: JobMysqldOptions = {
  skip_grant_tables: "ON",
  skip_replica_start: "ON",
};

/** Options for scratch data, which is recreated if a power failure damages it. */
export const NON_DURABLE_MYSQLD_OPTIONS: JobMysqldOptions = {
  innodb_flush_method: "nosync",
  innodb_doublewrite: "OFF",
};

const POLL_MS = 50;
/** A shutdown may take any time while it flushes the buffer pool, but only this long without any I/O. */
const SHUTDOWN_IDLE_MS = 300_000;
/** A start that does no I/O for this long has hung. */
const START_IDLE_MS = 60_000;
/**
 * If the redo records fill the buffer pool, InnoDB applies them in batches, and can deadlock for lack of a free
 * page (seen with 9.7.4). It then does so at every start, but another pool size moves the ends of the batches.
 */
const FALLBACK_POOL_SIZES = ["80M", "96M"];
const MAX_ERROR_LINES = 20;

/** Several steps of a restore need the version, and loading the binary is slow. */
const versionsByCommand = new Map<string, string>();

/** Returns the binary's version, such as "9.7.4". */
export async function readMysqldBinaryVersion({ command, signal }: JobMysqldConfig): Promise<string> {
  const known = versionsByCommand.get(command.join());
  if (known !== undefined) return known;
  const [file = "", ...leading] = command;
  const { stdout } = await promisify(execFile)(file, [...leading, "--no-defaults", "--version"], { signal });
  const version = /Ver (\d+\.\d+\.\d+)/.exec(stdout)?.[1];
  if (version === undefined)
    throw new Error(`cannot find a version number in the output of ${file} --version: ${stdout.trim()}`);
  versionsByCommand.set(command.join(), version);
  return version;
}

/**
 * Returns the command and options that load the data's keyring. Initialisation needs no keyring, because user
 * data is loaded later.
 * @throws Error if the data is encrypted and there is no key
 */
async function prepareKeyring(
  { command, encryption }: JobMysqldConfig,
  datadir: string,
  isNew: boolean,
): Promise<{ readonly command: readonly string[]; readonly options: JobMysqldOptions }> {
  if (isNew) return { command, options: {} };
  if (encryption === undefined) {
    if (await isDatadirEncrypted(datadir))
      throw new Error(
        "the data is encrypted at rest. Set spec.encryption to the key that it was encrypted with",
      );
    return { command, options: {} };
  }
  const config = await new KeyringManager({ datadir, command, encryption }).prepare();
  return { command: config.command, options: { ...config.options, ...buildEncryptionOptions(false) } };
}

/** Returns the options that put all temporary files and tables into a new folder, which is their `tmpdir`. */
async function prepareTemporaryFolder(parent: string, datadir: string): Promise<JobMysqldOptions> {
  await mkdir(parent, { recursive: true });
  const folder = await mkdtemp(join(parent, "mysqld-"));
  return {
    tmpdir: folder,
    innodb_temp_tablespaces_dir: folder,
    // This file has the undo records of temporary tables. Its path must be relative.
    innodb_temp_data_file_path: `${relative(datadir, join(folder, "ibtmp1"))}:12M:autoextend`,
  };
}

export class JobMysqld {
  readonly account: NonNullable<JobMysqldConfig["account"]>;
  private readonly errorLines: string[] = [];
  /** A pool is needed because the progress of a clone is queried on a second connection. */
  private readonly sessions: Pool;
  private readonly exitStatus: Promise<string>;
  private readonly signal: AbortSignal;
  private hasExited = false;

  private constructor(
    private readonly child: ChildProcess,
    private readonly runDirectory: string,
    private readonly temporaryDirectory: string,
    { signal, account = { user: "root", password: "" } }: JobMysqldConfig,
  ) {
    this.signal = signal;
    this.account = account;
    this.sessions = createPool({ socketPath: this.socket, ...account, connectionLimit: 3 });
    // The Job's statements must mean the same under a source's sql_mode, such as NO_BACKSLASH_ESCAPES.
    this.sessions.pool.on("connection", (session) => {
      session.query(`SET SESSION sql_mode='${DEFAULT_SQL_MODE}'`, () => undefined);
    });
    this.exitStatus = new Promise((resolve) => {
      // Aborting a running process also emits "error", before the process has exited.
      child.on("error", (error) => (child.pid === undefined ? resolve(error.message) : undefined));
      child.once("close", (code, exitSignal) => resolve(exitSignal === null ? `code ${code}` : exitSignal));
    });
    void this.exitStatus.then(() => (this.hasExited = true));
    if (child.stderr)
      createInterface({ input: child.stderr }).on("line", (line) => {
        if (line.includes("[ERROR]") && this.errorLines.length < MAX_ERROR_LINES) this.errorLines.push(line);
      });
  }

  /** Creates an empty data directory whose `root` account has no password. */
  static async initialise(
    config: JobMysqldConfig,
    datadir: string,
    options: JobMysqldOptions,
  ): Promise<void> {
    await mkdir(datadir, { recursive: true, mode: 0o750 });
    const server = await JobMysqld.spawn(config, datadir, { ...options, initialize_insecure: "ON" });
    const exitStatus = await server.exitStatus;
    await server.cleanUp();
    if (exitStatus !== "code 0")
      throw server.buildError("mysqld failed to initialise its data directory", exitStatus);
  }

  /** Resolves when mysqld accepts queries. Crash recovery may take a long time, and is restarted if it hangs. */
  static async start(
    config: JobMysqldConfig,
    datadir: string,
    options: JobMysqldOptions,
  ): Promise<JobMysqld> {
    const server = await JobMysqld.startProcess(config, datadir, options);
    const { default_time_zone: zone } = options;
    try {
      if (zone !== undefined) await server.setTimeZone(zone);
      return server;
    } catch (error) {
      await server.kill();
      throw error;
    }
  }

  /** The data may be older than the contents of its time zone tables, which an agent loads without logging them. */
  private async setTimeZone(zone: string): Promise<void> {
    if ((await this.query(SELECT_ANY_TIME_ZONE)).length === 0)
      for (const statement of buildTimeZoneStatements()) await this.query(statement);
    // The pool has only one session so far.
    await this.query(`SET GLOBAL time_zone=${quoteString(zone)}, SESSION time_zone=${quoteString(zone)}`);
  }

  private static async startProcess(
    config: JobMysqldConfig,
    datadir: string,
    options: JobMysqldOptions,
  ): Promise<JobMysqld> {
    let server = await JobMysqld.spawn(config, datadir, options);
    for (const size of FALLBACK_POOL_SIZES) {
      if (await server.waitUntilReady(config.startIdleMs ?? START_IDLE_MS)) return server;
      await server.kill();
      server = await JobMysqld.spawn(config, datadir, { innodb_buffer_pool_size: size, ...options });
    }
    // A very slow volume looks like a hang, so only the Job's own stall detection ends the last attempt.
    await server.waitUntilReady(Infinity);
    return server;
  }

  private static async spawn(
    config: JobMysqldConfig,
    datadir: string,
    options: JobMysqldOptions,
  ): Promise<JobMysqld> {
    const { signal } = config;
    signal.throwIfAborted();
    const isNew = "initialize_insecure" in options;
    const { command, options: keyringOptions } = await prepareKeyring(config, datadir, isNew);
    const [file = "", ...leading] = command;
    // The name is short because a socket path is limited to 107 characters.
    const runDirectory = await mkdtemp(join(tmpdir(), "copy-"));
    const { temporaryFolder } = config;
    const temporaryOptions =
      temporaryFolder === undefined || isNew ? {} : await prepareTemporaryFolder(temporaryFolder, datadir);
    const all = {
      ...LOW_MEMORY_OPTIONS,
      ...ISOLATION_OPTIONS,
      sql_mode: DEFAULT_SQL_MODE,
      ...options,
      ...SESSION_TIMEOUT_OPTIONS,
      ...keyringOptions,
      datadir,
      tmpdir: runDirectory,
      ...temporaryOptions,
      socket: join(runDirectory, "s"),
    };
    const args = Object.entries(all)
      // Only a running server can resolve a named time zone.
      .filter(([name]) => name !== "default_time_zone")
      // A data option may come from another series.
      .map(([name, value]) => `--${isDataOption(name) ? "loose-" : ""}${name.replaceAll("_", "-")}=${value}`);
    const fixedArgs = [`--pid-file=${join(runDirectory, "pid")}`, "--log-error-verbosity=1"];
    const hasFileRules = config.runsUserSql === true && temporaryFolder !== undefined && !isNew;
    const child = spawn(file, [...leading, "--no-defaults", ...args, ...fixedArgs], {
      env: { ...process.env, ...(hasFileRules && installFileRules(runDirectory)) },
      stdio: ["ignore", "ignore", "pipe"],
      signal,
      killSignal: "SIGKILL",
    });
    return new JobMysqld(child, runDirectory, all.tmpdir, config);
  }

  /** Returns false if mysqld has done no I/O for `idleMs`. @throws Error if it exits or rejects the account */
  private async waitUntilReady(idleMs: number): Promise<boolean> {
    const isActive = createIoActivityProbe(this.child.pid ?? process.pid);
    let probedAt = performance.now();
    for (;;) {
      if (this.hasExited) {
        await this.cleanUp();
        throw this.buildError("mysqld did not start", await this.exitStatus);
      }
      try {
        await this.sessions.query("DO 0");
        return true;
      } catch (error) {
        if (error instanceof Error && "errno" in error && UNKNOWN_ACCOUNT_ERRORS.includes(error.errno)) {
          await this.kill();
          throw error;
        }
      }
      if (performance.now() - probedAt >= idleMs) {
        if (!isActive()) return false;
        probedAt = performance.now();
      }
      await sleep(POLL_MS);
    }
  }

  get socket(): string {
    return join(this.runDirectory, "s");
  }

  /**
   * Runs `work` on a single connection. Once a server started without grant tables loads them, it rejects new
   * connections from the Job.
   */
  async inOneSession<T>(work: (query: SqlQueryFunction) => Promise<T>): Promise<T> {
    const session = await this.sessions.getConnection();
    try {
      return await work((statement) => this.runStatement(session, statement));
    } finally {
      session.destroy();
    }
  }

  /** @throws the server's error, or an Error with the cause if mysqld has exited */
  query(statement: string): Promise<readonly SqlResultRow[]> {
    return this.runStatement(this.sessions, statement);
  }

  private async runStatement(
    sessions: Pick<Connection, "query">,
    statement: string,
  ): Promise<readonly SqlResultRow[]> {
    try {
      const [rows] = await sessions.query(statement);
      return Array.isArray(rows) ? (rows as SqlResultRow[]) : [];
    } catch (error) {
      this.signal.throwIfAborted();
      // Server errors have a number. Any other error means that mysqld has exited.
      if (error instanceof Error && "errno" in error && Number(error.errno) > 0) throw error;
      const exitStatus = await Promise.race([this.exitStatus, sleep(1_000, getErrorMessage(error))]);
      throw this.buildError("mysqld exited unexpectedly", exitStatus);
    }
  }

  /** Shuts down cleanly so that the data needs no recovery. @throws Error if the shutdown is not clean */
  async stop(): Promise<void> {
    await this.sessions.end().catch(() => undefined);
    this.child.kill("SIGTERM");
    const isFlushing = createIoActivityProbe(this.child.pid ?? process.pid);
    const exitStatus = await waitWhileActive(this.exitStatus, isFlushing, SHUTDOWN_IDLE_MS);
    await this.kill();
    this.signal.throwIfAborted();
    if (exitStatus !== "code 0")
      throw this.buildError(
        "mysqld did not shut down cleanly",
        exitStatus ?? `it made no progress for ${SHUTDOWN_IDLE_MS / 60_000} minutes`,
      );
  }

  /** Kills mysqld and waits for it to exit. */
  async kill(): Promise<void> {
    if (!this.hasExited) this.child.kill("SIGKILL");
    await this.exitStatus;
    await this.cleanUp();
  }

  private async cleanUp(): Promise<void> {
    await this.sessions.end().catch(() => undefined);
    for (const folder of [this.runDirectory, this.temporaryDirectory])
      await rm(folder, { recursive: true, force: true });
  }

  private buildError(problem: string, exitStatus: string): Error {
    this.signal.throwIfAborted();
    // Errors logged before a SIGKILL do not explain it.
    const reason =
      exitStatus === "SIGKILL"
        ? "it was killed, possibly because it ran out of memory. Check the events of the Job's pod and node"
        : (summariseStartFailure(this.errorLines) ?? exitStatus);
    return new Error(`${problem}: ${reason}`);
  }
}
