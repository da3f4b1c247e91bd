/**
 * Measures how fast a one-instance cluster and plain replicas apply the same backlog, one after another. All
 * run the same MySQL version, read over TLS, and write a binary log with full durability.
 */
import { join } from "node:path";
import type { Connection, RowDataPacket } from "mysql2/promise";
import { EXTERNAL_SERVER_ID } from "../../../api/wire/externalServer";
import { connectAsApplication, LoopbackCluster } from "../../kit/process/cluster";
import { TESTED_MYSQL_SERIES } from "../../kit/process/mysqlPackage";
import { RELAXED_FAILOVER_TIMING } from "../../kit/process/options";
import { startReplicationLinkProcess } from "../../kit/process/siteLink";
import { sleep } from "../../kit/waits";
import { ExternalTestServer } from "../../kit/migration/externalServer";
import { copyWithPorpoise, SOURCE, type CopyRequest } from "./copiers";
import { measureProcessUsage, type ProcessUsage } from "./processUsage";

const LINK_PORT = SOURCE.port + 1;
const WRITERS = 8;
/** MySQL's default, and what Porpoise uses for an external source. */
const PLAIN_REPLICA_WORKERS = [4, 16];
const INNODB_OPTIONS = { innodb_buffer_pool_size: "256M", innodb_redo_log_capacity: "256M" };
const POLL_INTERVAL_MS = 50;
const TIMEOUT_MS = 180_000;

const SCHEMA = [
  "CREATE DATABASE app",
  "CREATE TABLE app.payments (id INT AUTO_INCREMENT PRIMARY KEY, account INT, note VARCHAR(200), KEY (account))",
  "CREATE TABLE app.balances (account INT PRIMARY KEY, amount INT)",
];
const CREATE_WRITER = `CREATE PROCEDURE app.pay(remaining INT) WHILE remaining > 0 DO
  SET @account = FLOOR(RAND() * 10000), remaining = remaining - 1;
  START TRANSACTION;
  INSERT INTO app.payments (account, note) VALUES (@account, REPEAT('n', 180));
  INSERT INTO app.balances VALUES (@account, 1) ON DUPLICATE KEY UPDATE amount = amount + 1;
  COMMIT;
END WHILE`;

interface Replica {
  readonly name: string;
  connect(): Promise<Connection>;
  /** Starts replication, and returns a function that stops it. */
  resume(): Promise<() => unknown>;
  close(): Promise<void>;
}

export interface CatchUpOptions {
  readonly server: ExternalTestServer;
  readonly request: Omit<CopyRequest, "dataset">;
  readonly transactions: number;
  readonly rounds: number;
  report(name: string, transactionsPerSecond: number, usage: ProcessUsage): void;
}

export async function measureCatchUpRates(options: CatchUpOptions): Promise<void> {
  const { server, request, rounds } = options;
  const perWriter = Math.ceil(options.transactions / WRITERS);
  await server.run([...SCHEMA, CREATE_WRITER]);
  const replicas: Replica[] = [];
  try {
    for (const workers of PLAIN_REPLICA_WORKERS) replicas.push(await startPlainReplica(options, workers));
    replicas.push(await startCluster(request));
    for (let round = 0; round < rounds; round += 1) {
      await Promise.all(Array.from({ length: WRITERS }, () => server.run([`CALL app.pay(${perWriter})`])));
      const before = round * perWriter * WRITERS;
      const last = before + perWriter * WRITERS;
      for (const replica of replicas) await measureReplica(replica, before, last, options);
      replicas.push(...replicas.splice(0, 1));
    }
  } finally {
    for (const replica of replicas) await replica.close();
  }
}

async function measureReplica(
  replica: Replica,
  before: number,
  last: number,
  options: CatchUpOptions,
): Promise<void> {
  const stop = await replica.resume();
  try {
    // The time to connect is not part of the rate.
    const first = await waitForPayment(replica, before + 1);
    const usage = await measureProcessUsage(() => waitForPayment(replica, last));
    options.report(replica.name, (last - first) / usage.seconds, usage);
  } finally {
    await stop();
  }
}

/** @returns the highest ID that the replica has */
async function waitForPayment(replica: Replica, id: number): Promise<number> {
  let connection: Connection | undefined;
  try {
    for (const deadline = Date.now() + TIMEOUT_MS; Date.now() < deadline; await sleep(POLL_INTERVAL_MS)) {
      connection ??= await replica.connect().catch(() => undefined);
      const result = await connection?.query<RowDataPacket[]>("SELECT MAX(id) id FROM app.payments");
      const highest = Number(result?.[0][0]?.["id"]);
      if (highest >= id) return highest;
    }
    throw new Error(`${replica.name} did not apply payment ${id} within ${TIMEOUT_MS / 1_000} s`);
  } finally {
    connection?.destroy();
  }
}

async function startPlainReplica({ server, request }: CatchUpOptions, workers: number): Promise<Replica> {
  const source = await server.connect();
  const [[executed]] = await source.query<RowDataPacket[]>("SELECT @@gtid_executed gtids");
  await source.end();
  const options = {
    ...INNODB_OPTIONS,
    server_id: workers,
    gtid_mode: "ON",
    enforce_gtid_consistency: "ON",
    replica_parallel_workers: workers,
  };
  const replica = await ExternalTestServer.start(TESTED_MYSQL_SERIES, {
    directory: join(request.scratchDirectory, `replica-${workers}`),
    port: LINK_PORT + workers,
    options: Object.entries(options).map(([name, value]) => `--${name}=${value}`),
  });
  await replica.run([
    ...SCHEMA,
    `SET GLOBAL gtid_purged='+${executed?.["gtids"]}'`,
    `CHANGE REPLICATION SOURCE TO SOURCE_HOST='${SOURCE.host}', SOURCE_PORT=${SOURCE.port}, SOURCE_SSL=1, SOURCE_AUTO_POSITION=1`,
  ]);
  return {
    name: `plain replica with ${workers} workers`,
    connect: () => replica.connect(),
    async resume() {
      await replica.run([`START REPLICA USER='${SOURCE.user}' PASSWORD='${SOURCE.password}'`]);
      return () => replica.run(["STOP REPLICA"]);
    },
    close: () => replica.close(),
  };
}

async function startCluster(request: CatchUpOptions["request"]): Promise<Replica> {
  await copyWithPorpoise({ ...request, dataset: { database: "app", rows: 0 } });
  const cluster = await LoopbackCluster.start({
    members: 1,
    restoredVolume: request.dataDirectory,
    subnet: 74,
    config: INNODB_OPTIONS,
    site: { clusterId: EXTERNAL_SERVER_ID, host: "127.0.0.1", port: LINK_PORT, begins: true },
    ...RELAXED_FAILOVER_TIMING,
  });
  const { host } = await cluster.waitForPrimary({ limitMs: TIMEOUT_MS }).catch(async (error: unknown) => {
    await cluster.close();
    throw error;
  });
  return {
    name: "Porpoise",
    connect: () => connectAsApplication(host),
    async resume() {
      const link = startReplicationLinkProcess(cluster, LINK_PORT, request.source);
      return () => link.child.kill("SIGKILL");
    },
    close: () => cluster.close(),
  };
}
