/** The controller's probe logs in to a real primary, and leaves no trace in its error counters or its log. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { probeMysql, type MysqlProbeLogin } from "../../../../capabilities/network/services/mysqlProbe";
import {
  connectAsApplication,
  LOOPBACK_PORTS,
  LoopbackCluster,
  TEST_MYSQL_ACCOUNTS,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { createWriterTable } from "../../../kit/clients/loopbackWriters";

const MAX_CONNECTIONS = 20;
let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let certificate: string;
const connections: Connection[] = [];

beforeAll(async () => {
  const config = { max_connections: String(MAX_CONNECTIONS), log_error_verbosity: "3" };
  cluster = await LoopbackCluster.start({ subnet: 85, members: 1, ...RELAXED_FAILOVER_TIMING, config });
  primary = await cluster.waitForPrimary();
  await cluster.putIntent({ initialised: true, onlineConfig: config });
  await createWriterTable(cluster);
  certificate = readFileSync(join(cluster.directory, "tls", "tls.crt"), "utf8");
});
afterAll(async () => {
  for (const connection of connections) connection.destroy();
  await cluster.close();
});

function probe(change: Partial<MysqlProbeLogin> = {}, host = primary.host) {
  const login = { username: "porpoise_repl", password: TEST_MYSQL_ACCOUNTS.system.password, certificate };
  return probeMysql({ host, port: LOOPBACK_PORTS.mysql, login: { ...login, ...change } });
}

/** At this verbosity, MySQL also logs each session that ends without COM_QUIT. */
const readTraces = async () => [
  await primary.sql("SHOW GLOBAL STATUS LIKE 'Aborted_connects'"),
  await primary.sql("SELECT data FROM performance_schema.error_log WHERE data LIKE '%porpoise_repl%'"),
];

async function expectCleanProbes(): Promise<void> {
  const before = await readTraces();
  for (let count = 0; count < 20; count += 1) expect(await probe()).toEqual({ isReachable: true });
  expect(await readTraces()).toEqual(before);
}

test("logs in without an aborted connection or a log entry", expectCleanProbes);

test("logs in cleanly when the application has used up its connections", async () => {
  for (let count = 0; count < MAX_CONNECTIONS; count += 1)
    connections.push(await connectAsApplication(primary.host, 5_000));
  await expect(connectAsApplication(primary.host, 5_000)).rejects.toMatchObject({ errno: 1203 });
  await expectCleanProbes();
});

test("a wrong password still proves that the server is reachable", async () => {
  const before = await readTraces();
  expect(await probe({ password: "wrong" })).toEqual({ isReachable: true, loginError: "MySQL error 1045" });
  // This also shows that the other tests would notice a failed login.
  await expect.poll(readTraces, { timeout: 10_000 }).not.toEqual(before);
});

test("sends no password to a server with another certificate from the same CA", async () => {
  const other = await cluster.authority.issue(["shop"], [primary.host]);
  expect(await probe({ certificate: other.certificate })).toEqual({
    isReachable: true,
    loginError: "the server's certificate is not the one in the cluster's Secret",
  });
});

test("reports the address of an instance that does not exist", async () => {
  expect(await probe({}, cluster.hosts["shop-1"])).toEqual({ isReachable: false, error: "ECONNREFUSED" });
});
