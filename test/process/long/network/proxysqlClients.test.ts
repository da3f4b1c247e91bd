/**
 * Tests ProxySQL's pool, logins and listeners in front of a cluster with the default connection limit. Runs
 * only if `PROXYSQL` is the path of a ProxySQL binary.
 */
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { connect as connectTcp } from "node:net";
import { join } from "node:path";
import type { Connection, ConnectionOptions, ResultSetHeader, RowDataPacket } from "mysql2/promise";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { buildProxyPoolIntent } from "../../../../api/plan/proxyPool";
import { PROXY_PORTS, type ProxyAccount } from "../../../../api/wire/proxy";
import { PROXY_CONTAINER_NAME } from "../../../../capabilities/network/proxy/kind";
import { proxysqlKind } from "../../../../capabilities/network/proxy/proxysql/pod";
import { ProxysqlAdminConnection } from "../../../../workloads/proxy/proxysql/admin";
import { createTestCa, writeCertificates } from "../../../kit/certificates";
import { TestProcessGroup } from "../../../kit/monitoring/processes";
import {
  LOOPBACK_PORTS,
  LoopbackCluster,
  TEST_MYSQL_ACCOUNTS,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import {
  PROXYSQL_BINARY_PATH,
  startProxysqlPod,
  waitForProxysqlReady,
  type ProxysqlPod,
} from "../../../kit/proxy/proxysql";
import { runHostCommand } from "../../../../scripts/lib/run";
import { waitUntil } from "../../../kit/waits";
import { PROXY_TEST_TIMEOUT_MS, waitForWritableCluster } from "../../../kit/proxy/scenarios";
import { startRelaxedCluster } from "../../../kit/loopback/steps";
import { openConnection } from "../../../kit/process/query";

const SUBNET = 161;
const WAIT_MS = 15_000;
const { username: user, password, database } = TEST_MYSQL_ACCOUNTS.app;
const APP: ProxyAccount = { name: user, passwords: [password] };
const ssl = { rejectUnauthorized: false };

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let processes: TestProcessGroup;
let podCount = 0;
const clients: Connection[] = [];

type PodOptions = Omit<Parameters<typeof startProxysqlPod>[2], "host">;

async function launchPod(options: PodOptions): Promise<ProxysqlPod> {
  podCount += 1;
  const pod = await startProxysqlPod(processes, cluster, {
    ...options,
    host: `127.0.${SUBNET}.${100 + podCount}`,
  });
  await pod.writeAccounts([APP]);
  return pod;
}

async function startPod(options: PodOptions = {}): Promise<ProxysqlPod> {
  const pod = await launchPod(options);
  await waitForProxysqlReady(pod);
  return pod;
}

async function connect({ host }: ProxysqlPod, options: ConnectionOptions = {}): Promise<Connection> {
  const client = await openConnection({
    host,
    port: PROXY_PORTS.write,
    user,
    password,
    database,
    ...options,
  });
  clients.push(client);
  return client;
}

async function selectValue(client: Connection, expression: string): Promise<unknown> {
  const [[row]] = await client.query<RowDataPacket[]>(`SELECT ${expression} AS value`);
  return row?.["value"];
}

async function queryAdmin({ runDirectory }: ProxysqlPod, sql: string): Promise<unknown[]> {
  const admin = await ProxysqlAdminConnection.connect(runDirectory);
  const rows = await admin.query(sql).finally(() => admin.close());
  return rows.flatMap((row) => Object.values(row));
}

/** Runs the statements on all clients at once, and returns the distinct errors. */
async function runBurst(all: readonly Connection[], ...statements: string[]): Promise<string[]> {
  const results = await Promise.allSettled(
    all.map(async (client) => {
      for (const sql of statements) await client.query(sql);
    }),
  );
  return [
    ...new Set(results.flatMap((result) => (result.status === "rejected" ? String(result.reason) : []))),
  ];
}

const connectMany = (pods: readonly ProxysqlPod[], perPod: number, options?: ConnectionOptions) =>
  Promise.all(pods.flatMap((pod) => Array.from({ length: perPod }, () => connect(pod, options))));

const waitForPoolSize = (pod: ProxysqlPod, size: number) =>
  expect
    .poll(() => queryAdmin(pod, "SELECT max_connections FROM runtime_mysql_servers"), { timeout: WAIT_MS })
    .toEqual([size, size, size].map(String));

describe.runIf(PROXYSQL_BINARY_PATH !== undefined)("ProxySQL", () => {
  beforeAll(async () => {
    processes = await TestProcessGroup.createTemporary("proxysql");
    const config = { max_connections: "100" };
    cluster = await startRelaxedCluster({ subnet: SUBNET, config });
    await cluster.putIntent(buildProxyPoolIntent({ proxy: { type: "proxysql" } }));
    primary = await waitForWritableCluster(cluster);
  }, PROXY_TEST_TIMEOUT_MS);
  afterEach(async () => {
    for (const client of clients.splice(0)) client.destroy();
    await processes.close();
  });
  afterAll(async () => {
    await cluster?.close();
    await processes.removeDirectory();
  });

  test(
    "serves 2,000 mostly idle clients, queues their burst and leaves room for direct clients",
    async () => {
      const pods = await Promise.all([startPod(), startPod()]);
      for (let batch = 0; batch < 40; batch += 1) {
        const driverSetup =
          "/* a driver */SELECT  @@session.auto_increment_increment AS step, @@max_allowed_packet";
        expect(await runBurst(await connectMany(pods, 25, { ssl }), driverSetup)).toEqual([]);
      }
      expect(clients).toHaveLength(2_000);
      expect(await runBurst(clients, "BEGIN", "SELECT SLEEP(0.02)", "COMMIT")).toEqual([]);
      const [peak] = await primary.sql("SHOW GLOBAL STATUS LIKE 'Max_used_connections'");
      const status = await readFile(`/proc/${pods[0].proxysql.pid}/status`, "utf8");
      console.log("2,000 clients through ProxySQL", peak, /VmHWM.*/.exec(status)?.[0]);
      for (let count = 0; count < 30; count += 1) clients.push(await primary.connect());
    },
    PROXY_TEST_TIMEOUT_MS,
  );

  test("queues the bursts of two accounts that share the pool", async () => {
    await primary.sql("CREATE USER second@'%' IDENTIFIED BY 'two'");
    const second = { user: "second", password: "two", database: "information_schema" };
    const pods = await Promise.all([startPod(), startPod()]);
    for (const pod of pods) {
      await pod.writeAccounts([APP, { name: second.user, passwords: [second.password] }]);
      await waitUntil("the second account", () => connect(pod, second).then(() => true));
    }
    const groups = [await connectMany(pods, 100), await connectMany(pods, 100, second)];
    for (const group of [...groups, ...groups, ...groups, groups.flat()])
      expect(await runBurst(group, "SELECT SLEEP(0.1)")).toEqual([]);
  });

  test("resizes the pool when MySQL or the proxies are scaled, and keeps open transactions", async () => {
    const pod = await startPod();
    await waitForPoolSize(pod, 33);
    const client = await connect(pod);
    await client.query("BEGIN");
    await cluster.putIntent({ poolingProxies: 3, onlineConfig: { max_connections: "200" } });
    await waitForPoolSize(pod, 50);
    await cluster.putIntent({ poolingProxies: 2, onlineConfig: {} });
    await waitForPoolSize(pod, 33);
    await client.query("COMMIT");
  });

  test("keeps each session's user variables and last insert ID", async () => {
    const pod = await startPod();
    const [first, second] = [await connect(pod), await connect(pod)];
    await first.query("SELECT @@port, @mine := 7");
    expect(await selectValue(second, "@mine")).toBeNull();
    expect(await selectValue(first, "@mine")).toBe(7);
    const [third, fourth] = [await connect(pod), await connect(pod)];
    const [{ insertId }] = await third.query<ResultSetHeader>("INSERT INTO knocks VALUES ()");
    await fourth.query("INSERT INTO knocks VALUES ()");
    expect(await selectValue(third, "1 + LAST_INSERT_ID()")).toBe(insertId + 1);
  });

  test("accepts both passwords during a rotation, and only the new one afterwards", async () => {
    const pod = await startPod();
    const logIn = async (password: string, options: ConnectionOptions = {}) =>
      selectValue(
        await connect(pod, { user: "rotated", password, database: "information_schema", ...options }),
        "CURRENT_USER()",
      );
    const next = `it's "néw"; --  /* x */`;
    await primary.sql("CREATE USER rotated@'%' IDENTIFIED BY 'old'");
    await primary.sql(
      `ALTER USER rotated@'%' IDENTIFIED BY '${next.replace("'", "''")}' RETAIN CURRENT PASSWORD`,
    );
    await pod.writeAccounts([{ name: "rotated", passwords: ["old", next] }]);
    await waitUntil("the account", () => logIn("old").then(() => true), WAIT_MS);
    for (const valid of ["old", next])
      for (const options of [{}, { ssl }]) expect(await logIn(valid, options)).toBe("rotated@%");
    await pod.writeAccounts([{ name: "rotated", passwords: [next] }]);
    await expect
      .poll(() => logIn("old").catch((error: unknown) => error), { timeout: WAIT_MS })
      .toMatchObject({ errno: 1045 });
    expect(await logIn(next)).toBe("rotated@%");
  });

  test("enforces the cluster's TLS rules", async () => {
    const tls12 = { ssl: { ...ssl, maxVersion: "TLSv1.2" } };
    const [lenient, strict] = await Promise.all([
      startPod(),
      startPod({ tlsRules: { required: true, minVersion: "1.3" } }),
    ]);
    expect(await selectValue(await connect(lenient, tls12), "1")).toBe(1);
    expect(await selectValue(await connect(strict, { ssl }), "1")).toBe(1);
    await expect(connect(strict)).rejects.toMatchObject({ errno: 1045 });
    await expect(connect(strict, tls12)).rejects.toThrow();
  });

  test("listens on both address families in a dual-stack pod, and has no admin port", async () => {
    const pod = await startPod({ isDualStack: true });
    for (const host of [pod.host, "::1"]) {
      expect(await selectValue(await connect(pod, { host }), "@@super_read_only")).toBe(0);
      expect(
        await selectValue(await connect(pod, { host, port: PROXY_PORTS.read }), "@@super_read_only"),
      ).toBe(1);
    }
    const listeners = (await runHostCommand("ss", ["-Hltnp"]))
      .split("\n")
      .filter((line) => line.includes(`pid=${pod.proxysql.pid},`))
      .map((line) => line.split(/\s+/)[3]);
    const expected = [pod.host, "[::1]"].flatMap((host) =>
      [3306, 3307, 3308].map((port) => `${host}:${port}`),
    );
    expect(new Set(listeners)).toEqual(new Set(expected));
  });

  test("announces the same character set as MySQL", async () => {
    const readAnnouncedCollation = async (host: string, port: number): Promise<number | undefined> => {
      const socket = connectTcp(port, host);
      const [greeting] = (await once(socket, "data")) as [Buffer];
      socket.destroy();
      const endOfVersion = greeting.indexOf(0, 5);
      return greeting[endOfVersion + 16];
    };
    const pod = await startPod();
    expect(await readAnnouncedCollation(pod.host, PROXY_PORTS.write)).toBe(
      await readAnnouncedCollation(primary.host, LOOPBACK_PORTS.mysql),
    );
  });

  test("lets a transaction finish in a terminating pod, and serves a late client", async () => {
    const pod = await startPod();
    const client = await connect(pod);
    await client.query("BEGIN");
    pod.sidecar.kill("SIGTERM");
    await client.query("SELECT SLEEP(6)");
    // The kubelet stops ProxySQL as soon as the sidecar has finished.
    expect(pod.sidecar.exitCode).toBeNull();
    await (await connect(pod)).end();
    await client.query("COMMIT");
    await client.end();
    await waitUntil("the sidecar to exit", () => pod.sidecar.exitCode === 0, WAIT_MS);
  });

  test("lets proxy.config replace a default", async () => {
    const pod = await launchPod({ proxy: { config: "connect_timeout_server=2000" } });
    const sql =
      "SELECT variable_value FROM runtime_global_variables WHERE variable_name='mysql-connect_timeout_server'";
    await expect.poll(() => queryAdmin(pod, sql), { timeout: WAIT_MS }).toEqual(["2000"]);
  });

  test.each([
    ["wait_timeout==5", "syntax error"],
    ["no_such_variable=5", "has no variable no_such_variable"],
    ["query_retries_on_failure=1", "duplicate setting name"],
  ])("reports the line %s of proxy.config", async (config, problem) => {
    const pod = await launchPod({ proxy: { config } });
    await waitUntil(
      "a container to exit",
      () => (pod.proxysql.exitCode ?? pod.sidecar.exitCode) !== null,
      WAIT_MS,
    );
    const readLog = (name: string) => readFile(join(processes.directory, `${name}-${pod.host}.log`), "utf8");
    const [proxysql, sidecar] = [await readLog("proxysql"), await readLog("guide")];
    const message = proxysqlKind.findConfigError(
      (name) => (name === PROXY_CONTAINER_NAME ? proxysql : sidecar),
      { config },
    );
    expect(message).toMatch(new RegExp(`^line 1 of spec.proxy.config.*${problem}`));
  });

  // This test is last, because the members read the same certificate files.
  test("serves a renewed certificate without closing sessions", async () => {
    const pod = await startPod();
    const client = await connect(pod, { ssl });
    const authority = await createTestCa("next CA");
    const verified = { ssl: { ca: authority.certificate } };
    await expect(connect(pod, verified)).rejects.toThrow();
    const pair = await authority.issue(["shop"], Object.values(cluster.hosts));
    await writeCertificates(join(cluster.directory, "tls"), pair, authority.certificate);
    await waitUntil("the new certificate", () => connect(pod, verified).then(() => true), WAIT_MS);
    expect(await selectValue(client, "1")).toBe(1);
  });
});
