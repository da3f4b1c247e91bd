/** Shared setup and scenarios for the proxy tests with real members. */
import type { Connection, RowDataPacket } from "mysql2/promise";
import { expect } from "vitest";
import { freezeInstanceProcesses } from "../applications/loopback";
import { LOOPBACK_PORTS, LoopbackCluster, type LoopbackInstance } from "../process/cluster";
import { waitUntil } from "../waits";
import { connectToEndpoint } from "./backend";
import {
  queryBackendIdentity,
  ProxyClientPool,
  connectToProxyPort,
  findMisroutedConnections,
  type ProxyPortName,
} from "./clients";
import { CREATE_RECONNECTING_WRITERS_TABLE } from "../clients/reconnectingWriters";
import { initialiseCluster, startRelaxedCluster } from "../loopback/steps";

/** Long enough for a busy machine. */
export const PROXY_TEST_TIMEOUT_MS = 240_000;
export const PROXY_TEST_CLUSTER_ID = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";
/** Not a round number, so that splitting between replicas or into batches leaves a remainder. */
const CONNECTIONS_PER_PORT = 337;

/** Starts three members at 127.0.<net>.* with a high connection limit. Does not wait for a primary. */
export const startProxyTestCluster = (subnet: number): Promise<LoopbackCluster> =>
  startRelaxedCluster({
    subnet,
    clusterId: PROXY_TEST_CLUSTER_ID,
    intentLimitMs: PROXY_TEST_TIMEOUT_MS,
    config: { max_connections: "2000" },
  });

/** Waits until the application can write to its table and log in without TLS. @returns the primary */
export async function waitForWritableCluster(cluster: LoopbackCluster): Promise<LoopbackInstance> {
  let primary = await initialiseCluster(cluster, PROXY_TEST_TIMEOUT_MS);
  const createTable = async (): Promise<boolean> => {
    // On a busy machine a new primary may already have been replaced.
    primary = await cluster.waitForPrimary({ limitMs: PROXY_TEST_TIMEOUT_MS });
    const connection = await primary.connect();
    await connection.query(CREATE_RECONNECTING_WRITERS_TABLE);
    connection.destroy();
    // If the first login overlapped the creation of the account, ALTER USER has removed it from the
    // authentication cache again, and a login without TLS needs that cache.
    (await connectToEndpoint({ host: primary.host, port: LOOPBACK_PORTS.mysql })).destroy();
    return true;
  };
  await waitUntil("the application's account", createTable, PROXY_TEST_TIMEOUT_MS);
  return primary;
}

/** Does not wait for the replicas, which on a busy machine catch up only after the writers stop. */
export const waitForNextPrimary = (cluster: LoopbackCluster, term: number): Promise<LoopbackInstance> =>
  cluster.waitForPrimary({ above: term, ready: 1, limitMs: PROXY_TEST_TIMEOUT_MS });

const readServerUuid = async (instance: LoopbackInstance): Promise<string> =>
  (await instance.status()).serverUuid ?? "";

/** Waits until new connections to the read port reach only replicas, and `count` different ones. */
export async function waitForReplicaRouting(host: string, count: number): Promise<void> {
  await waitUntil(`${count} replicas are read`, async () => {
    const attempts = await Promise.allSettled([1, 2, 3, 4].map(() => connectToProxyPort(host, "read")));
    const identities = attempts.map((one) =>
      one.status === "fulfilled" ? queryBackendIdentity(one.value, "read") : Promise.reject(one.reason),
    );
    // A connection that stayed open after another had failed would steer all later ones to the other replica.
    const found = await Promise.all(identities).finally(() => {
      for (const one of attempts) if (one.status === "fulfilled") one.value.destroy();
    });
    return found.every(({ isReplica }) => isReplica) && new Set(found.map(({ uuid }) => uuid)).size === count;
  });
}

/**
 * Freezes and then resumes the primary's node with clients on every port. A frozen node closes no
 * connections, so the proxy has to disconnect its clients.
 */
export async function expectProxyClientsFailOver(
  cluster: LoopbackCluster,
  host: string,
  portNames: readonly ProxyPortName[],
): Promise<void> {
  const former = await cluster.waitForPrimary({ limitMs: PROXY_TEST_TIMEOUT_MS });
  const { term } = await former.status();
  const clients = new ProxyClientPool(host, portNames, CONNECTIONS_PER_PORT);
  const expectCorrectRouting = async (primary: string): Promise<void> => {
    await clients.fill();
    const { read = {}, ...writers } = await clients.countConnections();
    expect(Object.values(writers), [...clients.errors].join("; ")).toEqual(
      portNames.slice(1).map(() => ({ [primary]: CONNECTIONS_PER_PORT })),
    );
    const onReplicas = members.filter((one) => one !== primary).map((one) => read[one] ?? 0);
    expect(onReplicas.reduce((sum, n) => sum + n)).toBe(CONNECTIONS_PER_PORT);
  };
  const members = await Promise.all(cluster.instances.map(readServerUuid));
  await waitForReplicaRouting(host, 2);
  await expectCorrectRouting(await readServerUuid(former));
  const thaw = await freezeInstanceProcesses(former);
  try {
    const primary = await readServerUuid(await waitForNextPrimary(cluster, term));
    const counts = await clients.countConnections();
    console.log("connections while the former primary is frozen", { primary, counts });
    expect(findMisroutedConnections(counts, primary)).toEqual([]);
    await waitForReplicaRouting(host, 1);
    await expectCorrectRouting(primary);
  } finally {
    thaw();
  }
  await expectCorrectRouting(
    await readServerUuid(await cluster.waitForPrimary({ limitMs: PROXY_TEST_TIMEOUT_MS })),
  );
  clients.close();
}

const COUNT_ROWS = "SELECT COUNT(*) n, @@server_uuid uuid FROM app.knocks";

const countRows = (connection: Connection) =>
  connection.query<RowDataPacket[]>({ sql: COUNT_ROWS, timeout: 20_000 }).then(
    ([[row]]) => ({ n: Number(row?.["n"]), uuid: String(row?.["uuid"]) }),
    () => undefined,
  );

/** Blocks the applier of one replica and then of both, with clients on the read and split ports. */
export async function expectNoStaleReadsThroughProxy(cluster: LoopbackCluster, host: string): Promise<void> {
  const primary = await cluster.waitForPrimary({ limitMs: PROXY_TEST_TIMEOUT_MS });
  const { maxLagMs } = cluster.intent;
  await cluster.putIntent({ maxLagMs: 2_000 });
  await using cleanUps = new AsyncDisposableStack();
  cleanUps.defer(async () => void (await cluster.putIntent({ maxLagMs })));
  const keep = (connection: Connection) => cleanUps.adopt(connection, (one) => one.destroy());
  const connect = async (portName: ProxyPortName) => keep(await connectToProxyPort(host, portName));
  const portNames = ["read", "split"] as const;
  for (const replica of cluster.instances.filter((one) => one !== primary)) {
    const uuid = await readServerUuid(replica);
    const clients: Connection[] = [];
    for (const portName of portNames)
      await waitUntil(`the ${portName} port to read from ${replica.name}`, async () => {
        const client = await connect(portName);
        clients.push(client);
        return (await countRows(client))?.uuid === uuid;
      });
    const lockHolder = keep(await replica.connect()).on("error", () => undefined);
    await lockHolder.query("LOCK TABLES app.knocks READ");
    await primary.sql("INSERT INTO app.knocks VALUES ()");
    const current = Number((await primary.sql(COUNT_ROWS))[0]?.["n"]);
    const hasMoved = async () => (await replica.status()).staleReaders === "moved";
    await waitUntil(`${replica.name} to move its readers`, hasMoved, 60_000);
    // A proxy may move a client to another member, or disconnect it.
    const listOldResults = async () =>
      (await Promise.all([...clients, ...clients].map(countRows))).filter((one) => one && one.n !== current);
    await expect.poll(listOldResults, { timeout: 5_000 }).toEqual([]);
    for (const portName of portNames) {
      await waitUntil(
        `the ${portName} port to serve reads`,
        async () => !!(await countRows(await connect(portName))),
      );
      for (let count = 0; count < 6; count += 1) clients.push(await connect(portName));
    }
    expect(await listOldResults()).toEqual([]);
    expect(Number((await replica.sql(COUNT_ROWS))[0]?.["n"])).toBeLessThan(current);
  }
}
