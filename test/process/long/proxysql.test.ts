/**
 * Tests `spec.proxy.type: proxysql` with real members. Runs only if `PROXYSQL` is the path of a ProxySQL
 * binary.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createConnection, type Connection } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { PROXY_PORTS, type ProxyAccount } from "../../../api/wire/proxy";
import { bundle } from "../../../images/bundle";
import { Started } from "../../../testkit/monitoring/processes";
import { ACCOUNTS, type Cluster, type Instance } from "../../../testkit/process/cluster";
import { PROXYSQL, proxysqlReady, startProxysqlPod, type ProxysqlPod } from "../../../testkit/proxy/proxysql";
import { waitUntil } from "../../../testkit/waits";
import { connected, memberBehind, whoAnswers } from "../answering";
import { doorsOf } from "../crowd";
import { Knocking, type Door } from "../knocking";
import { crowdFailsOver, nextPrimary, opened, SLOW_MS, startCluster } from "../proxied";

const ROUNDS = Number(process.env["ROUNDS"] ?? 3);
const APP: ProxyAccount = { name: ACCOUNTS.app.username, passwords: [ACCOUNTS.app.password] };

let cluster: Cluster;
let primary: Instance;
let started: Started;
let pod: ProxysqlPod;

const through = (port: number): Door => ({ host: pod.host, port });
describe.runIf(PROXYSQL !== undefined)("ProxySQL", () => {
  beforeAll(async () => {
    await bundle();
    started = new Started(await mkdtemp(join(tmpdir(), "porpoise-proxysql-")));
    cluster = await startCluster(64);
    pod = await startProxysqlPod(started, cluster, { host: "127.0.64.100" });
    await pod.tell([APP]);
  }, SLOW_MS);
  afterAll(async () => {
    await started.close();
    await cluster?.close();
    if (process.env["KEEP"] === undefined) await rm(started.directory, { recursive: true });
  });

  test(
    "starts alongside MySQL and routes to the first primary automatically",
    async () => {
      await proxysqlReady(pod);
      primary = await opened(cluster);
      expect(await whoAnswers(cluster, through(PROXY_PORTS.write))).toBe(primary.name);
      expect(await whoAnswers(cluster, through(PROXY_PORTS.read))).not.toBe(primary.name);
    },
    2 * SLOW_MS,
  );

  test("splits statements on port 3308 and keeps a transaction on the primary", async () => {
    const connection = await connected(through(PROXY_PORTS.split));
    expect(await memberBehind(cluster, connection)).not.toBe(primary.name);
    for (const begin of ["START TRANSACTION", "BEGIN"]) {
      await connection.query(begin);
      expect(await memberBehind(cluster, connection)).toBe(primary.name);
      await connection.query("INSERT INTO knocks VALUES ()");
      await connection.query("COMMIT");
    }
    connection.destroy();
  });

  test("applies the port routing rules to a new account", async () => {
    await primary.sql("CREATE USER fresh@'%' IDENTIFIED BY 'one'");
    await pod.tell([APP, { name: "fresh", passwords: ["one"] }]);
    const login = (port: number, password = "one"): Promise<Connection> =>
      createConnection({ ...through(port), user: "fresh", password });
    await waitUntil("the new account to reach a replica", async () => {
      const connection = await login(PROXY_PORTS.read).catch(() => undefined);
      const name = connection && (await memberBehind(cluster, connection).catch(() => undefined));
      connection?.destroy();
      return name !== undefined && name !== primary.name;
    });
  });

  test("rejects no known account after ProxySQL or its sidecar restarts", async () => {
    pod.guide.kill("SIGKILL");
    expect(await whoAnswers(cluster, through(PROXY_PORTS.write))).toBe(primary.name);
    pod.startGuide();
    await proxysqlReady(pod);
    pod.proxysql.kill("SIGKILL");
    await waitUntil("ProxySQL to exit", async () => !(await pod.isReady()));
    pod.startProxysql();
    await waitUntil("ProxySQL to route to the primary again", async () => {
      const name = await whoAnswers(cluster, through(PROXY_PORTS.write)).catch((error: unknown) => {
        expect(String(error)).not.toMatch(/denied/);
        return undefined;
      });
      return name === primary.name;
    });
  });

  test(
    "causes no errors for clients that are between statements during a switchover",
    async () => {
      for (let round = 0; round < ROUNDS; round += 1) {
        primary = await cluster.settled({ limitMs: SLOW_MS });
        const { term } = await primary.status();
        const writers = new Knocking(async () => through(PROXY_PORTS.write));
        await writers.begun();
        const answer = await primary.ask("POST", "/v1/transfer", { reason: "a test" });
        expect(answer.status).toBe(200);
        await nextPrimary(cluster, term);
        await writers.written(20);
        const found = await writers.stop();
        console.log("switchover through ProxySQL", found);
        expect(found).toMatchObject({ misled: 0, errors: {} });
      }
    },
    ROUNDS * SLOW_MS,
  );

  test(
    "misroutes no write when the primary's mysqld is killed",
    async () => {
      for (let round = 0; round < ROUNDS; round += 1) {
        primary = await cluster.settled({ limitMs: SLOW_MS });
        const { term } = await primary.status();
        const writers = new Knocking(async () => through(PROXY_PORTS.write));
        await writers.begun();
        process.kill(await primary.mysqldPid(), "SIGKILL");
        await nextPrimary(cluster, term);
        await writers.written(20);
        const found = await writers.stop();
        console.log("SIGKILL through ProxySQL", found);
        expect(found.misled).toBe(0);
      }
    },
    ROUNDS * SLOW_MS,
  );

  test(
    "leaves none of 337 connections per port on the wrong member after a failover",
    () => crowdFailsOver(cluster, pod.host, doorsOf("proxysql")),
    2 * SLOW_MS,
  );
});
