/** The default options must fit the smallest recommended memory limit, also once the buffer pool is full. */
import { expect, onTestFinished } from "vitest";
import { connectWithCredentials, readApplicationCredentials } from "../../../kit/clients/access";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { waitForHealthyCluster } from "../../../kit/cluster/read";
import { clusterTest, E2E_NAMESPACE, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";

const CLUSTER = { namespace: E2E_NAMESPACE, name: "small-limit" };
const THREADS_CLUSTER = { namespace: E2E_NAMESPACE, name: "many-threads" };
const BATCHES = 80;
const ROWS_PER_BATCH = 1_000;

async function createClusterAndConnect(ref, config = {}) {
  onTestFinished(() => deleteCluster(ref));
  const resources = { requests: { cpu: "100m", memory: "1Gi" }, limits: { memory: "1Gi" } };
  await applyCluster(ref, { instances: 1, resources, config, deletion: { volumes: "delete" } });
  const { pods } = await waitForHealthyCluster(ref, { deadlineMs: HEALTHY_TIMEOUT_MS, instances: 1 });
  return connectWithCredentials(await readApplicationCredentials(ref), pods[0]?.ip ?? "", 10_000);
}

clusterTest(
  "an instance with a limit of 1Gi stores 640 MB without running out of memory",
  async () => {
    // An OOM kill would end this connection.
    const connection = await createClusterAndConnect(CLUSTER);
    try {
      await connection.query("CREATE TABLE documents (id SERIAL PRIMARY KEY, body VARBINARY(8000))");
      for (let batch = 0; batch < BATCHES; batch++)
        await connection.query(
          `INSERT INTO documents (body)
           WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ?)
           SELECT SPACE(8000) FROM numbers`,
          [ROWS_PER_BATCH],
        );
      const [rows] = await connection.query(
        "SELECT COUNT(body) AS documents, @@innodb_buffer_pool_size >> 20 AS poolMib FROM documents",
      );
      expect(rows).toEqual([{ documents: BATCHES * ROWS_PER_BATCH, poolMib: 128 }]);
    } finally {
      connection.destroy();
    }
  },
  CLUSTER,
);

clusterTest(
  "an instance with a limit of 1Gi starts with the highest innodb_thread_concurrency",
  async () => {
    const connection = await createClusterAndConnect(THREADS_CLUSTER, { innodb_thread_concurrency: 1_000 });
    const [rows] = await connection
      .query("SELECT @@innodb_thread_concurrency AS threads, @@innodb_redo_log_capacity >> 20 AS redoMib")
      .finally(() => connection.destroy());
    expect(rows).toEqual([{ threads: 1_000, redoMib: 256 }]);
  },
  THREADS_CLUSTER,
);
