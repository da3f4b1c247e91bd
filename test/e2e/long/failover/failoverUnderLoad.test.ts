/** Kills the primary's mysqld on Kubernetes during each workload of test/faults/members/loads.ts. */
import { createConnection, type RowDataPacket } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect } from "vitest";
import { computeConnectionLimits } from "../../../../agent/mysqld/connections/ownConnections";
import { resourceNames } from "../../../../api/kinds/names";
import { POD_PATHS } from "../../../../api/wire/paths";
import { readApplicationCredentials, connectWithCredentials } from "../../../kit/clients/access";
import { readInstancePods, readSecret } from "../../../kit/cluster/read";
import { WRITE_LOAD_TABLE } from "../../../kit/clients/client";
import { PRIMARY_FAULT_INJECTORS, measureFaultImpact } from "../../../kit/faults/incident";
import type { InstancePodSnapshot } from "../../../kit/cluster/snapshot";
import { sleep, waitFor } from "../../../kit/waits";
import { matchesProcessName, listPodProcesses } from "../../../../sandbox/faults";
import {
  LOAD_SCHEMA_SQL,
  BACKGROUND_LOADS,
  type BackgroundLoad,
  type BackgroundLoadName,
  type LoadTargetServer,
} from "../../../faults/members/loads";
import { readPrimaryStatus, patchClusterSpec } from "../../support/members";
import { checkWriteGap } from "../../support/writeGap";
import {
  E2E_NAMESPACE,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
} from "../../support/sharedCluster";

const IDLE_CONNECTIONS = 1_000;
const LARGE_MEGABYTES = 64;

const WORKLOAD_CASES: readonly (readonly [what: string, load: BackgroundLoadName])[] = [
  ["replicas that lag by a thousand transactions", "backlog"],
  ["an open transaction", "long-transaction"],
  [`a transaction of ${LARGE_MEGABYTES} MB`, "large-transaction"],
  ["ALTER TABLE, CREATE and DROP", "ddl"],
  ["a prepared XA transaction", "xa"],
  [`${IDLE_CONNECTIONS} idle connections`, "idle-connections"],
];

/** `connect` uses the pod IP as an application does. `sql` uses the socket and the system account. */
function createServerHandle({ name, ip = "" }: InstancePodSnapshot): LoadTargetServer {
  return {
    connect: async (connectTimeout) =>
      connectWithCredentials(await readApplicationCredentials(SHOP_CLUSTER), ip, connectTimeout),
    async sql(statement) {
      const mysqld = (await listPodProcesses(`${E2E_NAMESPACE}/${name}`)).find((each) =>
        matchesProcessName(each, "mysqld"),
      );
      const { username: user, password } = await readSecret(
        E2E_NAMESPACE,
        resourceNames.systemSecret(SHOP_CLUSTER.name),
      );
      const socketPath = `/proc/${mysqld?.pid}/root${POD_PATHS.mysqlSocket}`;
      const connection = await createConnection({ socketPath, user, password });
      try {
        const [rows] = await connection.query(statement);
        return Array.isArray(rows) ? (rows as RowDataPacket[]) : [];
      } finally {
        connection.destroy();
      }
    },
  };
}

async function listServersPrimaryFirst(): Promise<readonly [LoadTargetServer, ...LoadTargetServer[]]> {
  const { name } = await readPrimaryStatus(SHOP_CLUSTER);
  const pods = await readInstancePods(SHOP_CLUSTER);
  const primary = pods.find(({ instance }) => instance === name);
  if (!primary) throw new Error(`${name} has no pod`);
  return [createServerHandle(primary), ...pods.filter((pod) => pod !== primary).map(createServerHandle)];
}

async function setMaxConnections(connections: number | null): Promise<void> {
  await patchClusterSpec(SHOP_CLUSTER, { config: { max_connections: connections } });
  if (connections === null) return;
  const limit = Number(computeConnectionLimits({ max_connections: String(connections) })["max_connections"]);
  await waitFor(
    `${connections} connections`,
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 },
    async () => {
      const queries = (await listServersPrimaryFirst()).map((server) =>
        server.sql("SELECT @@max_connections n"),
      );
      const found = (await Promise.all(queries)).map(([row]) => Number(row?.["n"]));
      return found.every((n) => n === limit) ? { value: undefined } : `there are ${found.join(", ")}`;
    },
  );
}

describe("killing the primary's mysqld leaves no partial transaction with", () => {
  beforeAll(async () => {
    await ensureHealthyCluster();
    await setMaxConnections(IDLE_CONNECTIONS + 100);
    const [primary] = await listServersPrimaryFirst();
    for (const statement of LOAD_SCHEMA_SQL) await primary.sql(statement);
  }, 2 * HEALTHY_TIMEOUT_MS);
  afterAll(() => setMaxConnections(null));

  for (const [number, [what, name]] of WORKLOAD_CASES.entries())
    clusterTest(what, () =>
      runUnderWriteLoad({}, async (writers) => {
        const { database } = await readApplicationCredentials(SHOP_CLUSTER);
        const at = Date.now();
        let load: BackgroundLoad | undefined;
        const { before, after } = await measureFaultImpact(SHOP_CLUSTER, writers, async (pod, ref) => {
          const [leader, ...replicas] = await listServersPrimaryFirst();
          const startedLoad = await BACKGROUND_LOADS[name]({
            leader,
            replicas,
            table: `${database}.${WRITE_LOAD_TABLE}`,
            incident: number,
            largeTransactionMb: LARGE_MEGABYTES,
            idleConnections: IDLE_CONNECTIONS,
          });
          load = startedLoad;
          await sleep(200);
          return {
            ...(await PRIMARY_FAULT_INJECTORS["mysqld-sigkill"](pod, ref)),
            undo: () => startedLoad.stop(),
          };
        });
        expect(after.term).toBeGreaterThan(before.term);
        const [primary] = await listServersPrimaryFirst();
        expect(await load?.verify(primary)).toEqual([]);
        checkWriteGap(`failover with ${what}`, writers, at);
      }),
    );
});
