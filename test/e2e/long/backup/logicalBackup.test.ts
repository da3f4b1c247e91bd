/** Initialises a cluster with SQL from a ConfigMap, dumps it to a volume and restores it to a new cluster. */
import { afterAll, expect } from "vitest";
import { applyManifests } from "../../../../sandbox/kube";
import { readApplicationCredentials, connectWithCredentials } from "../../../kit/clients/access";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { readCluster, readInstancePods, type ClusterRef } from "../../../kit/cluster/read";
import { waitFor } from "../../../kit/waits";
import {
  createBackupAndWait,
  deleteBackup,
  createBackupClaim,
  queryPrimary,
  RESTORE_TIMEOUT_MS,
} from "../../support/backups";
import { waitForClusterMembers, readPrimaryStatus } from "../../support/members";
import { E2E_NAMESPACE, clusterTest } from "../../support/sharedCluster";

const ORDERS: ClusterRef = { namespace: E2E_NAMESPACE, name: "orders" };
const COPY: ClusterRef = { namespace: E2E_NAMESPACE, name: "orders-copy" };
const DUMP = "orders-dump";

const SCHEMA = `CREATE TABLE items (id INT PRIMARY KEY, article VARCHAR(40));
INSERT INTO items VALUES (1, 'größe'), (2, 'two');
CREATE VIEW articles AS SELECT article FROM items;
CREATE EVENT forget ON SCHEDULE EVERY 1 DAY DO DELETE FROM items WHERE id < 0;
`;

const schema = (text: string) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  data: { "schema.sql": text },
  metadata: { name: "orders-schema", namespace: E2E_NAMESPACE },
});

const readStalledMessage = async (): Promise<string> => {
  const { conditions = [] } = (await readCluster(ORDERS))?.status ?? {};
  return conditions.find(({ type, status }) => type === "Stalled" && status === "True")?.message ?? "";
};

afterAll(async () => {
  for (const ref of [COPY, ORDERS]) await deleteCluster(ref);
  await deleteBackup(DUMP);
}, 300_000);

clusterTest(
  "an error in the init SQL is reported and can be fixed, and a dump restores data and accounts",
  async () => {
    await createBackupClaim("orders-dumps");
    await applyManifests([schema(SCHEMA.replace("CREATE VIEW", "CREATE VEIW"))]);
    const own = { instances: 2, deletion: { volumes: "delete" } } as const;
    const init = { database: "orders", owner: "web", sqlFrom: [{ configMap: "orders-schema" }] };
    const stores = [{ name: "disk", pvc: { claimName: "orders-dumps" } }];
    await applyCluster(ORDERS, { ...own, backup: { stores }, bootstrap: { init } });
    const stalledMessage = await waitFor(
      "MySQL's error in the Stalled condition",
      { deadlineMs: RESTORE_TIMEOUT_MS, intervalMs: 1_000 },
      async () => {
        const message = await readStalledMessage();
        return message.includes("ERROR") ? { value: message } : message;
      },
    );
    expect(stalledMessage).toMatch(/ConfigMap orders-schema, schema\.sql, line 3: ERROR 1064/);
    await applyManifests([schema(SCHEMA)]);
    await waitForClusterMembers(ORDERS, { members: ["orders-0", "orders-1"] }, RESTORE_TIMEOUT_MS);
    expect(await queryPrimary(ORDERS, "SELECT article FROM articles ORDER BY 1")).toEqual([
      { article: "größe" },
      { article: "two" },
    ]);
    const { status } = await createBackupAndWait(DUMP, {
      cluster: ORDERS.name,
      method: "dump",
      databases: ["orders"],
    });
    expect(status?.path).toMatch(/\/dump\//);
    await applyCluster(COPY, { ...own, bootstrap: { restore: { backup: DUMP } } });
    await waitForClusterMembers(COPY, { members: ["orders-copy-0", "orders-copy-1"] }, RESTORE_TIMEOUT_MS);
    // The application account keeps its name and privileges, and has the password of the copy's Secret.
    const credentials = await readApplicationCredentials(COPY);
    expect(credentials.password).not.toBe((await readApplicationCredentials(ORDERS)).password);
    const { name } = await readPrimaryStatus(COPY);
    const pod = (await readInstancePods(COPY)).find(({ instance }) => instance === name);
    const web = await connectWithCredentials(credentials, pod?.ip ?? "", 5_000);
    const [rows] = await web.query("SELECT article FROM articles ORDER BY 1");
    web.destroy();
    expect(rows).toEqual([{ article: "größe" }, { article: "two" }]);
  },
  ORDERS,
);
