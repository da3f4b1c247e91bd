/** Planned changes while the nodes keep routing to a member that has left its Service (docs/adr/0167). */
import { readFile } from "node:fs/promises";
import { connect } from "node:net";
import type { Connection } from "mysql2/promise";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { expectWritesThroughSlowSwitchover, SlowService } from "../../../kit/faults/slowService";
import { startRelaxedCluster } from "../../../kit/loopback/steps";
import {
  connectAsApplication,
  LOOPBACK_PORTS,
  type LoopbackCluster,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { openConnection } from "../../../kit/process/query";
import { waitForWritableCluster } from "../../../kit/proxy/scenarios";
import { requestSwitchover } from "../../../kit/process/switchover";
import { waitUntil } from "../../../kit/waits";

const SERVICE_HOSTS = { "shop-primary": "127.0.177.101", "shop-replicas": "127.0.177.102" };

let cluster: LoopbackCluster;
let primaryService: SlowService;
let replicasService: SlowService;

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 177, serviceHosts: SERVICE_HOSTS, sharesMysqlPort: true });
  primaryService = await SlowService.start(cluster, "primary");
  replicasService = await SlowService.start(cluster, "replicas");
  await waitForWritableCluster(cluster);
}, 300_000);
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.log((await cluster.logTails(40)).join("\n"));
});
afterAll(async () => {
  primaryService?.close();
  replicasService?.close();
  await cluster?.close();
});

const countForwardings = async ({ logFile }: LoopbackInstance): Promise<number> =>
  (await readFile(logFile, "utf8")).split("forwarding clients to the new primary").length - 1;

async function readHost(connection: Connection): Promise<string> {
  const [rows] = await connection.query("SELECT @@report_host host");
  return String((rows as { host: string }[])[0]?.host);
}

async function switchOver(former: LoopbackInstance, to?: string): Promise<LoopbackInstance> {
  const { term } = await former.status();
  await requestSwitchover(former, to);
  return cluster.waitForPrimary({ above: term, ready: 1 });
}

test("a former primary forwards nothing if the nodes are fast", async () => {
  const former = await cluster.waitForPrimary();
  await switchOver(former);
  await cluster.waitForPrimary();
  expect(await countForwardings(former)).toBe(0);
});

test("writers continue through a Service that still routes to the former primary, and never get a read-only session", async () => {
  const former = await expectWritesThroughSlowSwitchover(cluster, primaryService);
  const direct = await connectAsApplication(former.host);
  expect(await readHost(direct).finally(() => direct.destroy())).toBe(former.host);
});

test("a client is forwarded only while no account's host tells it from the former primary", async () => {
  const client = "127.0.177.200";
  const former = await cluster.waitForPrimary();
  const limited = [`barred@'${former.host}'`, `permitted@'${client}'`];
  for (const account of [...limited, "anywhere"])
    await former.sql(`CREATE USER ${account} IDENTIFIED BY 'pw'`);
  /** Returns the server that admitted the client, MySQL's error number, or "closed". */
  const logIn = (user: string): Promise<string | number> =>
    openConnection({
      stream: () => connect({ host: former.host, port: LOOPBACK_PORTS.mysql, localAddress: client }),
      ssl: { rejectUnauthorized: false },
      user,
      password: "pw",
    })
      .then((connection) => readHost(connection).finally(() => connection.destroy()))
      .catch(({ errno = 0 }: { errno?: number }) => (errno > 0 ? errno : "closed"));
  expect([await logIn("barred"), await logIn("permitted")]).toEqual([1045, former.host]);

  const before = await countForwardings(former);
  await primaryService.freezeRoutes();
  await requestSwitchover(former);
  await waitUntil("the forwarding to start", async () => (await countForwardings(former)) > before);
  const outcomes = new Set<string>();
  for (let attempt = 0; attempt < 3; attempt += 1)
    for (const user of ["barred", "permitted"]) outcomes.add(`${user}: ${await logIn(user)}`);
  expect([...outcomes]).toEqual(["barred: closed", "permitted: closed"]);

  const next = await cluster.waitForPrimary({ ready: 1 });
  await next.sql(`DROP USER ${limited.join()}`);
  await waitUntil("the client to be forwarded", async () => (await logIn("anywhere")) === next.host);
  await cluster.waitForPrimary();
});

test("a former primary serves no reads while a node routes to it, even if no client connects", async () => {
  const former = await cluster.waitForPrimary();
  await primaryService.freezeRoutes();
  await switchOver(former);
  await cluster.waitForPrimary();
  expect(primaryService.isFrozen).toBe(false);
});

test("a primary that has crashed serves no reads while a node routes to it", async () => {
  const former = await cluster.waitForPrimary();
  const { term } = await former.status();
  await primaryService.freezeRoutes();
  process.kill(await former.mysqldPid(), "SIGKILL");
  await cluster.waitForPrimary({ above: term });
  expect(primaryService.isFrozen).toBe(false);
});

test("a former primary that is still forwarding can become the primary again", async () => {
  const former = await cluster.waitForPrimary();
  const before = await countForwardings(former);
  await primaryService.freezeRoutes();
  const next = await switchOver(former);
  await waitUntil("the forwarding to start", async () => (await countForwardings(former)) > before);
  expect(await switchOver(next, former.name)).toBe(former);
  const connection = await connectAsApplication(primaryService.host);
  expect(await readHost(connection).finally(() => connection.destroy())).toBe(former.host);
  await waitUntil("the Service to sync", () => !primaryService.isFrozen);
});

test("a switchover's target keeps its readers until no node routes readers to it", async () => {
  const former = await cluster.waitForPrimary();
  const target = cluster.instances.find((one) => one !== former) as LoopbackInstance;
  await waitUntil("the target to be in the read Service", async () => {
    const connection = await connectAsApplication(replicasService.host);
    return (await readHost(connection).finally(() => connection.destroy())) === target.host;
  });
  const reader = await connectAsApplication(target.host);
  await replicasService.freezeRoutes();
  const wasFrozen = new Promise((done) => reader.on("error", () => done(replicasService.isFrozen)));
  expect(await switchOver(former, target.name)).toBe(target);
  expect(await wasFrozen).toBe(false);
});

test("a terminating primary forwards writers until no node routes to it", async () => {
  const former = await cluster.waitForPrimary();
  const writers = primaryService.startWriters();
  await writers.waitForFirstCommits();
  await primaryService.freezeRoutes();
  await former.terminate();
  expect(primaryService.isFrozen).toBe(false);
  await writers.waitForCommits(20);
  console.log(await writers.stop());
});
