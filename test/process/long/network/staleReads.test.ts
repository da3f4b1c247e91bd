/** Checks what the clients of a read Service see when a replica's applier is blocked, or the replica is cut off. */
import { connect } from "node:net";
import { createConnection, createPool, type Connection, type Pool } from "mysql2/promise";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { readEndpointSliceFile } from "../../../../agent/routing/publish";
import { EXPORTER_USERNAME } from "../../../../api/wire/metrics";
import { PROXY_PORTS } from "../../../../api/wire/proxy";
import { createMemberNetworks, getInstanceLink, testInNamespace } from "../../../kit/faults/namespaces";
import { healPartition, partitionFromPeers } from "../../../kit/faults/network";
import { startRelaxedCluster } from "../../../kit/loopback/steps";
import { TestProcessGroup } from "../../../kit/monitoring/processes";
import { LoopbackAccountsController } from "../../../kit/process/accountsController";
import { LOOPBACK_PORTS, type LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { startGroupCluster } from "../../../kit/process/groupCluster";
import { APPLICATION_LOGIN } from "../../../kit/process/podSetup";
import { TwoSiteHarness } from "../../../kit/process/twoSites";
import { HAPROXY_PACKAGES } from "../../../kit/proxy/packages";
import { startProxyPod, waitForProxyReady } from "../../../kit/proxy/processes";
import { waitForWritableCluster } from "../../../kit/proxy/scenarios";
import { waitUntil } from "../../../kit/waits";

const WATCHER = { user: "watcher", password: "watcher-pw" };
const EXPORTER = { user: EXPORTER_USERNAME, password: "exporter-pw", database: undefined };
const READ = "SELECT n, @@server_id server FROM app.counter";
const PROXY_HOST = "127.0.0.100";

beforeAll(() => HAPROXY_PACKAGES.install());

const until = (what: string, check: () => Promise<boolean>) => waitUntil(what, check, 60_000);

interface Scene {
  readonly cluster: LoopbackCluster;
  readonly primary: LoopbackInstance;
  readonly replica: LoopbackInstance;
  readonly other: LoopbackInstance;
}

async function prepare(cluster: LoopbackCluster, primary: LoopbackInstance): Promise<Scene> {
  await cluster.putIntent({ maxLagMs: 2_000 });
  for (const statement of [
    "CREATE TABLE app.counter (id INT PRIMARY KEY, n INT)",
    "CREATE ROLE observer",
    "GRANT PROCESS ON *.* TO observer",
    "CREATE USER watcher IDENTIFIED BY 'watcher-pw'",
    "GRANT SELECT ON app.* TO watcher",
    "GRANT observer TO watcher",
    `CREATE USER ${EXPORTER.user} IDENTIFIED BY '${EXPORTER.password}'`,
    `GRANT PROCESS ON *.* TO ${EXPORTER.user}`,
    "INSERT INTO app.counter VALUES (1, 0)",
  ])
    await primary.sql(statement);
  const [replica, other] = cluster.instances.filter((one) => one !== primary);
  if (!replica || !other) throw new Error("the cluster needs two replicas");
  const scene = { cluster, primary, replica, other };
  await waitForRecovery(scene);
  return scene;
}

const readService = async ({ cluster }: Pick<Scene, "cluster">, service = "replicas"): Promise<string[]> =>
  (await readEndpointSliceFile(cluster.publishDirectory, service))?.endpoints.map(({ ip }) => ip) ?? [];

async function waitForRecovery(scene: Scene): Promise<void> {
  const n = await increment(scene);
  for (const replica of [scene.replica, scene.other])
    await until(`${replica.name} to serve fresh data`, async () => {
      const isListed = (await readService(scene)).includes(replica.host);
      return isListed && (await readOnce(replica)) === n;
    });
}

async function increment({ primary }: Pick<Scene, "primary">): Promise<number> {
  await primary.sql("UPDATE app.counter SET n = n + 1");
  return Number((await primary.sql(READ))[0]?.["n"]);
}

type Address = { readonly host: string; readonly port?: number };

async function logIn({ host, port = LOOPBACK_PORTS.mysql }: Address, login = {}): Promise<Connection> {
  const ssl = { rejectUnauthorized: false };
  const connection = await createConnection({ host, port, ssl, ...APPLICATION_LOGIN, ...login });
  connection.on("error", () => undefined);
  onTestFinished(() => connection.destroy());
  return connection;
}

const read = (client: Connection | Pool, sql = READ): Promise<number | "failed"> =>
  client.query(sql).then(
    ([rows]) => Number((rows as { n: number }[])[0]?.n),
    () => "failed",
  );

async function readOnce(address: Address, login = {}): Promise<number | "failed"> {
  const connection = await logIn(address, login).catch(() => undefined);
  const result = connection ? await read(connection) : "failed";
  connection?.destroy();
  return result;
}

/** Unlike a query, this does not make the connection busy. */
const waitForClose = (connection: Connection): Promise<unknown> =>
  new Promise((resolve) => connection.once("error", resolve).once("end", resolve));

/** Returns a function that releases the applier. The lock's holder must survive the move of the readers. */
async function blockApplier(replica: LoopbackInstance): Promise<() => void> {
  const holder = await logIn(replica);
  await holder.query("LOCK TABLES app.counter READ");
  return () => holder.destroy();
}

/** Opens a pool of four connections that are spread over both replicas, through the Service or the proxy. */
async function openPool(scene: Scene, proxy?: Address) {
  let endpoints = await readService(scene);
  let opened = 0;
  const stream = () =>
    proxy
      ? connect(proxy.port ?? 0, proxy.host)
      : connect(LOOPBACK_PORTS.mysql, endpoints[(opened += 1) % endpoints.length]);
  const ssl = { rejectUnauthorized: false };
  const pool = createPool({ ...APPLICATION_LOGIN, ssl, connectionLimit: 4, stream });
  onTestFinished(() => pool.end().catch(() => undefined));
  /** Reads on every connection of the pool. */
  const readAll = async (): Promise<{ n: number; server: number }[]> => {
    endpoints = await readService(scene);
    const taken = await Promise.allSettled([1, 2, 3, 4].map(() => pool.getConnection()));
    const rows = taken.map(async (one) => {
      if (one.status === "rejected") throw one.reason;
      const [result] = await one.value.query(READ).finally(() => one.value.release());
      return result as { n: number; server: number }[];
    });
    return (await Promise.all(rows)).flat();
  };
  await until("the pool to use both replicas", async () => {
    if (new Set((await readAll()).map(({ server }) => server)).size === 2) return true;
    (await pool.getConnection()).destroy();
    return false;
  });
  return {
    waitFor: (n: number) =>
      until(`all connections of the pool to read ${n}`, async () =>
        (await readAll()).every((row) => row.n === n),
      ),
  };
}

async function expectBlockedReplicaLosesReaders(scene: Scene, proxy?: Address): Promise<void> {
  const { replica, other, cluster } = scene;
  const pools = [await openPool(scene), ...(proxy ? [await openPool(scene, proxy)] : [])];
  const [bystander, watcher, exporter, dump] = [
    await logIn(other),
    await logIn(replica, WATCHER),
    await logIn(replica, EXPORTER),
    await logIn(replica, { connectAttributes: { program_name: "mysqldump" } }),
  ];
  const [busy, report, snapshot, uncommitted] = [
    await logIn(replica),
    await logIn(replica),
    await logIn(replica),
    await logIn(replica),
  ];
  await exporter.query("DO GET_LOCK('report', 0)");
  const reported = read(report, "SELECT GET_LOCK('report', 120) n");
  await snapshot.query("START TRANSACTION WITH CONSISTENT SNAPSHOT");
  await uncommitted.query("SET transaction_isolation = 'READ-COMMITTED', autocommit = 0");
  const old = await read(uncommitted);
  const closed = Promise.all([uncommitted, watcher].map(waitForClose));
  const release = await blockApplier(replica);
  const n = await increment(scene);

  await until("a client without pauses to be disconnected", async () => {
    const reads = await Promise.all(Array.from({ length: 50 }, () => read(busy, "SELECT SLEEP(0.02) n")));
    return reads.includes("failed");
  });
  await closed;
  for (const pool of pools) await pool.waitFor(n);
  expect(await readService(scene)).toEqual([other.host]);
  expect((await replica.status()).staleReaders).toBe("moved");
  expect(await readOnce(replica)).toBe("failed");
  await until("a monitor to be admitted", async () => (await readOnce(replica, WATCHER)) === old);
  expect([await read(dump), await read(snapshot), await read(bystander)]).toEqual([old, old, n]);

  const finished = Promise.all([report, snapshot].map(waitForClose));
  await exporter.query("DO RELEASE_LOCK('report')");
  expect(await reported).toBe(1);
  await snapshot.query("COMMIT");
  await finished;

  await cluster.putIntent({ onlineConfig: { init_connect: "SET @greeted = 1" } });
  const readInitConnect = async () =>
    String((await replica.sql("SELECT @@init_connect value"))[0]?.["value"]);
  await until("the user's init_connect", async () => (await readInitConnect()).endsWith("@greeted = 1"));
  expect(await readOnce(replica)).toBe("failed");
  release();
  await waitForRecovery(scene);
  expect(await readInitConnect()).toBe("SET @greeted = 1");
}

async function expectNoLastResort(scene: Scene, proxy: Address): Promise<void> {
  const { cluster, replica, other } = scene;
  await cluster.putIntent({ usePrimary: "never" });
  const closed = waitForClose(await logIn(replica));
  const releases = [await blockApplier(replica), await blockApplier(other)];
  const n = await increment(scene);
  await until("the read Service to be empty", async () => (await readService(scene)).length === 0);
  await closed;
  expect([await readOnce(replica), await readOnce(proxy)]).toEqual(["failed", "failed"]);
  await cluster.putIntent({ usePrimary: "fallback" });
  await until("the proxy to read from the primary", async () => (await readOnce(proxy)) === n);
  for (const release of releases) release();
  await waitForRecovery(scene);
}

async function expectWithdrawnSessionsEnd(scene: Scene, proxy: Address): Promise<void> {
  const { cluster, primary, replica, other } = scene;
  const controller = new LoopbackAccountsController(cluster);
  onTestFinished(() => controller.close());
  const grants = [
    { scope: "app.*", preset: "readOnly" as const },
    { scope: "*.*", preset: "monitor" as const },
  ];
  const createUser = async (user: string) => {
    controller.applyUser(user, { grants });
    await controller.waitUntilReady("MySQLUser", user);
    return { user, password: controller.readSecret(`${user}-mysql`)?.["password"] };
  };
  const [dropped, locked, late] = [
    await createUser("dropped"),
    await createUser("locked"),
    await createUser("late"),
  ];
  await waitForRecovery(scene);
  const ports = [proxy, { ...proxy, port: PROXY_PORTS.write }];
  const sessions = await Promise.all(ports.flatMap((port) => [logIn(port, dropped), logIn(port, locked)]));
  const bystander = await logIn(proxy);
  expect(await Promise.all(sessions.map((one) => read(one)))).not.toContain("failed");
  controller.delete("MySQLUser", "dropped");
  controller.applyUser("locked", { grants, locked: true });
  await until("the sessions through the proxy to end", async () =>
    (await Promise.all(sessions.map((one) => read(one)))).every((result) => result === "failed"),
  );
  expect(await read(bystander)).not.toBe("failed");

  const pools = [await openPool(scene), await openPool(scene, proxy)];
  const inTransaction = await logIn(replica, late);
  await inTransaction.query("START TRANSACTION WITH CONSISTENT SNAPSHOT");
  const closed = waitForClose(inTransaction);
  await partitionFromPeers(getInstanceLink(replica), [primary, other].map(getInstanceLink));
  controller.delete("MySQLUser", "late");
  const n = await increment(scene);
  for (const pool of pools) await pool.waitFor(n);
  await closed;
  expect(await readOnce(replica, late)).toBe("failed");
  expect(await replica.sql("SELECT 1 FROM mysql.user WHERE user = 'late'")).toHaveLength(1);
  await healPartition(getInstanceLink(replica));
  await waitForRecovery(scene);
}

async function expectSurvivorRefusesReaders({ primary, replica, other }: Scene): Promise<void> {
  const readers = [await logIn(replica), await logIn(replica, WATCHER), await logIn(replica, EXPORTER)];
  const closed = Promise.all(readers.map(waitForClose));
  await Promise.all([primary.kill(), other.kill()]);
  await closed;
  expect([await readOnce(replica), await readOnce(replica, WATCHER)]).toEqual(["failed", "failed"]);
  await expect(logIn(replica, EXPORTER).then((one) => one.query("SELECT 1"))).rejects.toThrow();
}

testInNamespace(
  "readers leave a stale replica whether or not a fresher member exists, also through HAProxy",
  async () => {
    const cluster = await startRelaxedCluster(await createMemberNetworks());
    const processes = await TestProcessGroup.createTemporary("haproxy");
    onTestFinished(async ({ task }) => {
      if (task.result?.state === "fail") console.log((await cluster.logTails(40)).join("\n"));
      await processes.close();
      await cluster.close();
      await processes.removeDirectory();
    });
    const scene = await prepare(cluster, await waitForWritableCluster(cluster));
    await waitForProxyReady(await startProxyPod(processes, cluster, { host: PROXY_HOST }));
    const proxy = { host: PROXY_HOST, port: PROXY_PORTS.read };
    await expectBlockedReplicaLosesReaders(scene, proxy);
    await expectNoLastResort(scene, proxy);
    await expectWithdrawnSessionsEnd(scene, proxy);
    await expectSurvivorRefusesReaders(scene);
  },
);

testInNamespace("readers leave a stale secondary of a group", async () => {
  const { cluster, primary } = await startGroupCluster();
  await expectBlockedReplicaLosesReaders(await prepare(cluster, primary));
});

testInNamespace("readers leave a stale member of a multi-primary group", async () => {
  const { cluster, primary } = await startGroupCluster();
  const scene = await prepare(cluster, primary);
  // Each member disconnects its clients once after the change of mode.
  const earlierClients = await Promise.all(cluster.instances.map((one) => logIn(one)));
  const closed = Promise.all(earlierClients.map(waitForClose));
  await cluster.putIntent({ writers: "all" });
  await closed;
  await until("all members to accept writes", async () => {
    const slice = await readEndpointSliceFile(cluster.publishDirectory, "primary");
    return slice?.endpoints.length === 3;
  });
  await waitForRecovery(scene);
  await expectBlockedReplicaLosesReaders(scene);

  await cluster.putIntent({ usePrimary: "always" });
  const isLeaderListed = async () => (await readService(scene)).includes(primary.host);
  await until("the leader to serve reads", isLeaderListed);
  const release = await blockApplier(primary);
  await increment({ primary: scene.other });
  await until("the stale leader to leave the read Service", async () => !(await isLeaderListed()));
  release();
  await until("the leader to return", isLeaderListed);
});

test("a stale pool falls back to a fresh member or is empty, unless maxLag accepts old data", async () => {
  const cluster = await startRelaxedCluster({ subnet: 170, members: 1 });
  onTestFinished(() => cluster.close());
  const primary = await waitForWritableCluster(cluster);
  await primary.sql("CREATE TABLE app.counter (id INT PRIMARY KEY, n INT)");
  await primary.sql("INSERT INTO app.counter VALUES (1, 0)");
  const pooled = await cluster.add({ role: "learner" });
  const members = cluster.intent.members.map((one) =>
    one.role === "learner" ? { ...one, pool: "reports" } : one,
  );
  await cluster.putIntent({ members, maxLagMs: 2_000 });
  const expectEndpoint = (host: string) =>
    until(
      `the pool to route to "${host}"`,
      async () => (await readService({ cluster }, "reports")).join() === host,
    );
  await expectEndpoint(pooled.host);
  await until("the pool to have the row", async () => (await readOnce(pooled)) === 0);
  const closed = waitForClose(await logIn(pooled));
  await blockApplier(pooled);
  await increment({ primary });
  await expectEndpoint(primary.host);
  await closed;
  expect(await readOnce(pooled)).toBe("failed");
  await cluster.putIntent({ usePrimary: "never" });
  await expectEndpoint("");
  await cluster.putIntent({ maxLagMs: 3_600_000 });
  await expectEndpoint(pooled.host);
  await until("the pool to serve the old row", async () => (await readOnce(pooled)) === 0);
}, 280_000);

test("a replica cluster's read Service is empty while its link is down", async () => {
  const sites = new TwoSiteHarness(171);
  onTestFinished(() => sites.close());
  await sites.start({ a: 1, b: 1 });
  const [cluster, primary] = [sites.clusters.b, await sites.leader("b")];
  const countEndpoints = async () => (await readService({ cluster })).length;
  await sites.waitUntilCaughtUp("b");
  await until("the primary to serve reads", async () => (await countEndpoints()) === 1);
  const closed = waitForClose(await logIn(primary));
  await sites.stopLink("b");
  await until("the read Service to be empty", async () => (await countEndpoints()) === 0);
  await closed;
  expect(await read(await logIn(primary), "SELECT 1 n")).toBe(1);
  await sites.link("b");
  await until("the primary to serve reads again", async () => (await countEndpoints()) === 1);
}, 280_000);
