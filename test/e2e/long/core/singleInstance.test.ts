/** Tests a single-instance cluster whose volumes are deleted with it. */
import { expect } from "vitest";
import { readCluster, type ClusterRef } from "../../../kit/cluster/read";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { kubectl } from "../../../../sandbox/kube";
import { waitForRemainingObjects } from "../../leftovers";
import { E2E_NAMESPACE, clusterTest, HEALTHY_TIMEOUT_MS } from "../../sharedCluster";

const LONER: ClusterRef = { namespace: E2E_NAMESPACE, name: "loner" };

clusterTest(
  "a single-instance cluster becomes Ready and leaves no objects behind when deleted",
  async () => {
    await applyCluster(LONER, { instances: 1, deletion: { volumes: "delete" } });
    const ready = ["wait", "mysqlcluster/loner", "--for=condition=Ready", "--timeout=180s"];
    await kubectl(["-n", E2E_NAMESPACE, ...ready], { timeoutMs: HEALTHY_TIMEOUT_MS + 10_000 });
    const conditions = (await readCluster(LONER))?.status?.conditions ?? [];
    const tolerant = conditions.find(({ type }) => type === "FaultTolerant");
    expect(tolerant).toMatchObject({ status: "False", reason: "SingleInstance" });
    await deleteCluster(LONER);
    await waitForRemainingObjects(LONER, []);
  },
  LONER,
);
