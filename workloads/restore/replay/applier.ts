/**
 * Replays archived segments by giving them to mysqld as relay logs. The server's own applier needs half the
 * work of sending it statements. However, it silently skips missing files and transactions with its own
 * server ID, so both cases must be handled explicitly.
 */
import { randomBytes } from "node:crypto";
import { mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { formatGtidSet, parseGtidSet, type GtidSet } from "../../../api/mysql/gtid";
import { DISABLED_STORAGE_ENGINES } from "../../../api/mysql/initialData";
import {
  JobMysqld,
  type JobMysqldOptions,
  type JobMysqldConfig,
  type SqlQueryFunction,
} from "../../job/mysqld";
import { waitUntilApplied } from "./applierProgress";
import { RelayLogFolder } from "./relayLogFolder";

/** A temporary account, because the Job knows none of the passwords in the restored data. */
const ACCOUNT = "porpoise-replay";
const ACCOUNT_FILE = "account.sql";

/**
 * Uses a member's applier settings (agent/mysqld/config/config.ts), so that the result is the same. Grant tables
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
  // A batch may have to be applied a second time.
  relay_log_purge: "OFF",
  // The replication status tables work without instruments.
  performance_schema_instrument: "%=OFF",
  performance_schema_consumer_global_instrumentation: "OFF",
  // Otherwise transactions with this server's ID are skipped silently.
  replicate_same_server_id: "ON",
  // The source accepted every table, possibly in a session that had turned this check off.
  innodb_strict_mode: "OFF",
  // After a power failure the restore starts again. The data is on disk once mysqld has stopped.
  innodb_flush_log_at_trx_commit: "0",
  innodb_doublewrite: "OFF",
  innodb_redo_log_capacity: "256M",
});

/**
 * Saves the update of the applier's position in every transaction, but accepts only row events. MySQL has this
 * mode since 8.0.27.
 */
const GTID_ONLY_CHANNEL = "/*!80027 , SOURCE_AUTO_POSITION = 1, REQUIRE_ROW_FORMAT = 1, GTID_ONLY = 1 */";
const ANY_FORMAT_CHANNEL = ", SOURCE_AUTO_POSITION = 0 /*!80027 , REQUIRE_ROW_FORMAT = 0, GTID_ONLY = 0 */";

interface RelayLogBatch {
  readonly files: readonly string[];
  readonly gtids: GtidSet;
  onProgress(applied: number): void;
}

async function renameFiles(from: readonly string[], to: readonly string[]): Promise<void> {
  for (const [index, file] of from.entries()) await rename(file, to[index] as string);
}

export interface BinlogApplierOptions {
  readonly datadir: string;
  /** The folder for relay logs, which is emptied first. */
  readonly relayLogFolder: string;
  /** The source's data options, and the memory options. */
  readonly options: JobMysqldOptions;
  /** Transactions that must never be applied. The data keeps them, so a restart needs none. */
  readonly skipGtids: GtidSet;
}

export class BinlogApplier {
  private constructor(
    public server: JobMysqld,
    readonly logs: RelayLogFolder,
  ) {}

  static async start(mysqld: JobMysqldConfig, input: BinlogApplierOptions): Promise<BinlogApplier> {
    const { datadir, relayLogFolder, options, skipGtids } = input;
    await rm(relayLogFolder, { recursive: true, force: true });
    await mkdir(relayLogFolder, { mode: 0o750 });
    const password = `Aa1-${randomBytes(16).toString("hex")}`; // The prefix satisfies password policies.
    const account = [
      `CREATE USER '${ACCOUNT}'@localhost IDENTIFIED BY '${password}';`,
      `GRANT ALL ON *.* TO '${ACCOUNT}'@localhost WITH GRANT OPTION;`,
    ];
    await writeFile(join(relayLogFolder, ACCOUNT_FILE), `${account.join("\n")}\n`, { mode: 0o600 });
    const server = await JobMysqld.start({ ...mysqld, account: { user: ACCOUNT, password } }, datadir, {
      ...options,
      ...buildApplierOptions(relayLogFolder),
    });
    try {
      await rm(join(relayLogFolder, ACCOUNT_FILE));
      await server.query("RESET REPLICA ALL");
      // Data that is discarded after any failure needs no crash recovery. The setting is stored with the data.
      await server.query("ALTER INSTANCE DISABLE INNODB REDO_LOG");
      if (skipGtids.size > 0) await server.query(`SET GLOBAL gtid_purged = '+${formatGtidSet(skipGtids)}'`);
      return new BinlogApplier(server, await RelayLogFolder.forServer(relayLogFolder, mysqld, datadir));
    } catch (error) {
      await server.kill();
      throw error;
    }
  }

  /**
   * Applies these files and removes them. They must be in `logs`, and not be named `log.*`.
   * @param gtids all transactions in the files
   * @param onProgress receives the fraction that has been applied
   * @throws Error with MySQL's message, which names the transaction
   */
  async apply(
    files: readonly string[],
    gtids: GtidSet,
    onProgress: (applied: number) => void,
  ): Promise<void> {
    const batch = { files: files.map((file) => this.logs.locate(file)), gtids, onProgress };
    // A privileged session can log statements, which the fast channel rejects. The second attempt skips the
    // transactions that the first one applied.
    const failure =
      (await this.runChannel(GTID_ONLY_CHANNEL, batch)) && (await this.runChannel(ANY_FORMAT_CHANNEL, batch));
    if (failure !== undefined) throw new Error(failure);
    for (const file of files) await this.logs.remove(file);
  }

  /** @returns why the batch was not applied completely */
  private async runChannel(settings: string, batch: RelayLogBatch): Promise<string | undefined> {
    const [server, relayLogFolder] = [this.server, this.logs.path];
    const { files } = batch;
    await server.query(
      `CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'archive.invalid', SOURCE_USER = 'none' ${settings}`,
    );
    // A GTID-only channel cannot be pointed at a file, so the files replace empty relay logs of its own. It
    // keeps the first and the last.
    for (let count = 0; count <= files.length; count += 1) await server.query("FLUSH RELAY LOGS");
    const index = await readFile(join(relayLogFolder, "log.index"), "utf8");
    const logs = index
      .trimEnd()
      .split("\n")
      .slice(-files.length - 1, -1);
    await renameFiles(files, logs);
    await server.query("START REPLICA SQL_THREAD");
    const failure = await waitUntilApplied(this.query, {
      ...batch,
      canResume: settings === ANY_FORMAT_CHANNEL,
    });
    await server.query("STOP REPLICA");
    await renameFiles(logs, files);
    await server.query("RESET REPLICA ALL");
    for (const name of await readdir(relayLogFolder))
      if (name.startsWith("log.")) await rm(join(relayLogFolder, name));
    return failure;
  }

  readonly query: SqlQueryFunction = (statement) => this.server.query(statement);

  /** Continues on a new mysqld with the same keyring, because some options cannot be changed at run time. */
  async restart(mysqld: JobMysqldConfig, input: BinlogApplierOptions): Promise<void> {
    await this.stop();
    this.server = (await BinlogApplier.start(mysqld, input)).server;
  }

  /** Shuts down cleanly so that the data needs no recovery. */
  async stop(): Promise<void> {
    await this.server.query("ALTER INSTANCE ENABLE INNODB REDO_LOG");
    await this.storeExecutedGtids();
    await this.server.query(`DROP USER IF EXISTS '${ACCOUNT}'@localhost`);
    await this.server.stop();
    await rm(this.logs.path, { recursive: true, force: true });
  }

  /**
   * Without a binary log, MySQL does not store the GTID of a statement that changes nothing and follows an XA
   * transaction on the same worker. It merges overlapping rows of this table when it starts.
   */
  private async storeExecutedGtids(): Promise<void> {
    const [row] = await this.query("SELECT @@GLOBAL.gtid_executed gtids");
    for (const [source, intervals] of parseGtidSet(String(row?.["gtids"]))) {
      const [uuid, tag = ""] = source.split(":");
      for (const [first, last] of intervals)
        await this.query(
          `INSERT INTO mysql.gtid_executed VALUES ('${uuid}', ${first}, ${last} /*!80300 , '${tag}' */)
            ON DUPLICATE KEY UPDATE interval_end = ${last}`,
        );
    }
  }

  /** Cleans up after a failure. Does nothing after `stop`. */
  async kill(): Promise<void> {
    await this.server.kill();
    await rm(this.logs.path, { recursive: true, force: true });
  }
}
