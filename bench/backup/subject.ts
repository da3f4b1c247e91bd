/** Runs two instances and a witness with a given amount of data as local processes, without Kubernetes. */
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { connect } from "../../agent/mysqld/connect";
import type { StoreConfig } from "../../api/wire/backups";
import { backupConfig, restoreConfig, startJob, type Job } from "../../testkit/process/backupJob";
import { ACCOUNTS, Cluster, connectApp, PORTS, type Instance } from "../../testkit/process/cluster";
import { waitUntil } from "../../testkit/waits";

/** The memory settings of a 1 GiB pod, with agent timeouts that tolerate a heavily loaded machine. */
const OPTIONS = {
  config: {
    innodb_buffer_pool_size: "512M",
    innodb_redo_log_capacity: "256M",
    // Cloning the second instance is not part of the measurement.
    clone_max_data_bandwidth: "0",
  },
  timing: { heartbeatMs: 500, electionTimeoutMs: 8_000 },
  env: { PORPOISE_PEER_TIMEOUT_MS: "4000" },
};
const NET = 90;
const START_MS = 900_000;
/** Allows for cloning the second instance on a slow disk. */
const COPY_MS_PER_GIB = 300_000;

/** Faster than any disk. Otherwise the benchmark would only measure the default limit of 64 MiB/s. */
const UNLIMITED = 16 * 2 ** 30;

const ROWS = 20_000;
/** Each row holds 500 random bytes as 1,000 hexadecimal digits, so it compresses to half its size. */
const FILL = `INSERT INTO app.filler (bytes) WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS}) SELECT HEX(RANDOM_BYTES(500)) FROM n`;

export class Subject {
  private constructor(
    readonly cluster: Cluster,
    readonly primary: Instance,
    readonly replica: Instance,
  ) {}

  static async make(gib: number): Promise<Subject> {
    const cluster = await Cluster.start({ ...OPTIONS, net: NET, members: 1, template: true });
    try {
      const primary = await cluster.settled({ limitMs: START_MS });
      await cluster.putIntent({ initialised: true });
      await waitUntil("the application account to accept logins", async () => {
        (await connectApp(primary.host)).destroy();
        return true;
      });
      await fill(primary, gib);
      const replica = await cluster.add({ role: "voter" });
      const witness = await cluster.add({ role: "witness" });
      const names = [primary, replica, witness].map(({ name }) => name);
      await cluster.configured(names, START_MS + gib * COPY_MS_PER_GIB);
      return new Subject(cluster, primary, replica);
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  get store(): StoreConfig & { readonly path: string } {
    return { kind: "directory", path: join(this.cluster.directory, "store") };
  }

  /** The target directory of restores. */
  get volume(): string {
    return join(this.cluster.directory, "volume");
  }

  /** Starts a backup from the replica. `uid` has eight digits, and `unlimited` lifts the rate limit. */
  backUp(uid: string, { unlimited = false } = {}): { readonly job: Job; readonly path: string } {
    mkdirSync(this.store.path, { recursive: true });
    const limit = unlimited ? { bytesPerSecond: UNLIMITED } : {};
    const config = backupConfig(this.cluster, this.replica, { store: this.store, uid, ...limit });
    return { job: startJob(this.cluster.directory, "backup", config), path: config.path };
  }

  /** Starts a restore. With `latest`, it also replays all archived binary logs. */
  restore(path: string, { latest = false } = {}): Job {
    const to = latest ? { to: { latest } } : {};
    const config = restoreConfig(this.cluster, { store: this.store, path, data: this.volume, ...to });
    return startJob(this.cluster.directory, "restore", config);
  }

  get certificates(): string {
    return join(this.cluster.directory, "agent-tls");
  }

  get ca(): string {
    return join(this.cluster.directory, "tls/ca.crt");
  }
}

/**
 * Loads data with the binary log and redo log disabled, since each would be as large as the data. The second
 * instance receives the data by cloning.
 */
async function fill(primary: Instance, gib: number): Promise<void> {
  const { username: user, password } = ACCOUNTS.system;
  const socketPath = join(primary.directory, "run/mysqld.sock");
  if (!existsSync(socketPath)) throw new Error(`${primary.name} has no socket at ${socketPath}`);
  const connection = await connect({ socketPath, user, password });
  try {
    await connection.query("SET sql_log_bin=0");
    await connection.query("SET cte_max_recursion_depth=1000000");
    await connection.query("ALTER INSTANCE DISABLE INNODB REDO_LOG");
    await connection.query(
      "CREATE TABLE app.filler (id BIGINT AUTO_INCREMENT PRIMARY KEY, bytes VARCHAR(1000)) CHARACTER SET latin1",
    );
    for (let rows = 0; rows * 1_000 < gib * 2 ** 30; rows += ROWS) await connection.query(FILL);
    await connection.query("ALTER INSTANCE ENABLE INNODB REDO_LOG");
    await connection.query("FLUSH BINARY LOGS");
    const [logs] = await connection.query("SHOW BINARY LOGS");
    const last = (logs as { readonly Log_name: string }[]).at(-1)?.Log_name ?? "";
    await connection.query(`PURGE BINARY LOGS TO '${last}'`);
  } finally {
    connection.destroy();
  }
}

export const target = ({ primary }: Subject) => ({
  host: primary.host,
  port: PORTS.mysql,
  user: ACCOUNTS.app.username,
  password: ACCOUNTS.app.password,
  database: ACCOUNTS.app.database,
});
