/**
 * Replays archived segments by giving them to mysqld as relay logs. The server's own applier needs half the
 * work of sending it statements. However, it silently skips missing files and transactions with its own
 * server ID, so both cases must be handled explicitly.
 */
import { randomBytes } from "node:crypto";
import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  countGtids,
  formatGtidSet,
  parseGtidSet,
  subtractGtidSet,
  type GtidSet,
} from "../../../api/mysql/gtid";
import { DISABLED_STORAGE_ENGINES } from "../../../api/mysql/initialData";
import {
  JobMysqld,
  type JobMysqldOptions,
  type JobMysqldConfig,
  type SqlResultRow,
} from "../physical/mysqld";

/** A temporary account, because the Job knows none of the passwords in the restored data. */
const ACCOUNT = "porpoise-replay";
const ACCOUNT_FILE = "account.sql";

const POLL_INTERVAL_MS = 500;
/** One idle poll is not enough, because the applier may be about to read the next transaction. */
const MAX_IDLE_POLLS = 4;

/**
 * Uses a member's applier settings (agent/mysqld/config.ts), so that the result is the same. Grant tables
 * stay enabled: without them mysqld loads no components, and a view that calls MD5() could not be created.
 */
const buildApplierOptions = (folder: string): JobMysqldOptions => ({
  skip_replica_start: "ON",
  init_file: join(folder, ACCOUNT_FILE),
  disabled_storage_engines: DISABLED_STORAGE_ENGINES,
  replica_exec_mode: "STRICT",
  replica_max_allowed_packet: "1073741824",
  replicate_ignore_table: "mysql.slave_worker_info",
  relay_log: join(folder, "log"),
  relay_log_index: join(folder, "log.index"),
  relay_log_recovery: "OFF",
  // Otherwise transactions with this server's ID are skipped silently.
  replicate_same_server_id: "ON",
  // Needed for accounts with partial revokes, and harmless if there are none.
  partial_revokes: "ON",
  // After a power failure the restore starts again. The data is on disk once mysqld has stopped.
  innodb_flush_log_at_trx_commit: "0",
  innodb_doublewrite: "OFF",
  innodb_redo_log_capacity: "256M",
});

export interface BinlogApplierOptions {
  readonly datadir: string;
  /** The folder for relay logs, which is emptied first. */
  readonly folder: string;
  /** The data format and memory options. */
  readonly options: JobMysqldOptions;
  /** Transactions that must never be applied, now or later. */
  readonly skip: GtidSet;
}

export class BinlogApplier {
  private constructor(
    private readonly server: JobMysqld,
    private readonly folder: string,
  ) {}

  static async start(program: JobMysqldConfig, input: BinlogApplierOptions): Promise<BinlogApplier> {
    const { datadir, folder, options, skip } = input;
    await rm(folder, { recursive: true, force: true });
    await mkdir(folder, { mode: 0o750 });
    const password = `Aa1-${randomBytes(16).toString("hex")}`; // The prefix satisfies password policies.
    const account = [
      `CREATE USER '${ACCOUNT}'@localhost IDENTIFIED BY '${password}';`,
      `GRANT ALL ON *.* TO '${ACCOUNT}'@localhost WITH GRANT OPTION;`,
    ];
    await writeFile(join(folder, ACCOUNT_FILE), `${account.join("\n")}\n`, { mode: 0o600 });
    const server = await JobMysqld.start({ ...program, account: { user: ACCOUNT, password } }, datadir, {
      ...options,
      ...buildApplierOptions(folder),
    });
    const applier = new BinlogApplier(server, folder);
    try {
      await rm(join(folder, ACCOUNT_FILE));
      await server.query("RESET REPLICA ALL");
      if (skip.size > 0) await server.query(`SET GLOBAL gtid_purged = '+${formatGtidSet(skip)}'`);
      return applier;
    } catch (error) {
      await server.kill();
      throw error;
    }
  }

  /**
   * Applies these files from the relay log folder and removes them.
   * @param gtids all transactions in the files
   * @param onProgress receives the fraction that has been applied
   * @throws Error with MySQL's message, which names the transaction
   */
  async apply(logs: readonly string[], gtids: GtidSet, onProgress: (applied: number) => void): Promise<void> {
    const { server, folder } = this;
    await writeFile(join(folder, "log.index"), logs.map((name) => `${join(folder, name)}\n`).join(""));
    await server.query(
      `CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'archive.invalid', SOURCE_USER = 'none', SOURCE_AUTO_POSITION = 0, RELAY_LOG_FILE = '${logs[0] ?? ""}', RELAY_LOG_POS = 4`,
    );
    await server.query("START REPLICA SQL_THREAD");
    for (let idle = 0; idle < MAX_IDLE_POLLS;) {
      const state = await this.readState();
      const remaining = subtractGtidSet(gtids, state.executed);
      onProgress(1 - countGtids(remaining) / Math.max(1, countGtids(gtids)));
      if (remaining.size === 0) return this.clear();
      if (state.failure !== undefined) throw new Error(`binary log replay failed: ${state.failure}`);
      idle = state.isIdle ? idle + 1 : 0;
      await sleep(POLL_INTERVAL_MS);
    }
    const { executed } = await this.readState();
    const remaining = subtractGtidSet(gtids, executed);
    if (remaining.size > 0)
      throw new Error(`binary log replay finished without applying ${formatGtidSet(remaining)}`);
    return this.clear();
  }

  private async readState(): Promise<ApplierState> {
    const [executed] = await this.server.query("SELECT @@GLOBAL.gtid_executed gtids");
    const [status = {}] = await this.server.query("SHOW REPLICA STATUS");
    const workers = await this.server.query(WORKERS);
    return { executed: parseGtidSet(String(executed?.["gtids"])), ...evaluateApplierStatus(status, workers) };
  }

  /** Resets the channel before removing the files, because mysqld writes to the last one while it is open. */
  private async clear(): Promise<void> {
    await this.server.query("STOP REPLICA");
    await this.server.query("RESET REPLICA ALL");
    for (const name of await readdir(this.folder)) await rm(join(this.folder, name));
  }

  /** Shuts down cleanly so that the data needs no recovery. */
  async stop(): Promise<void> {
    await this.server.query(`DROP USER IF EXISTS '${ACCOUNT}'@localhost`);
    await this.server.stop();
    await rm(this.folder, { recursive: true, force: true });
  }

  /** Cleans up after a failure. Does nothing after `stop`. */
  async kill(): Promise<void> {
    await this.server.kill();
    await rm(this.folder, { recursive: true, force: true });
  }
}

const WORKERS =
  "SELECT last_error_number number, last_error_message message, applying_transaction applying FROM performance_schema.replication_applier_status_by_worker";

interface ApplierStatus {
  /** MySQL's error message. */
  readonly failure?: string;
  /** Everything in the files was read, and nothing is being applied. */
  readonly isIdle: boolean;
}

type ApplierState = ApplierStatus & { readonly executed: GtidSet };

/** Combines `SHOW REPLICA STATUS` with the workers' status, which names the failed transaction. */
export function evaluateApplierStatus(status: SqlResultRow, workers: readonly SqlResultRow[]): ApplierStatus {
  const isIdle =
    String(status["Replica_SQL_Running_State"]).includes("has read all relay log") &&
    workers.every(({ applying }) => String(applying ?? "") === "");
  if (String(status["Replica_SQL_Running"]) === "Yes") return { isIdle };
  const worker = workers.find(({ number }) => Number(number) !== 0);
  const failure = String(worker?.["message"] ?? status["Last_SQL_Error"] ?? "");
  return { isIdle, failure: failure === "" ? "the applier stopped without an error message" : failure };
}
