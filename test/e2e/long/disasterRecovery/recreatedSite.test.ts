/**
 * Tests docs/disaster-recovery.md, "Forced promotion after losing a site", for a site whose MySQLCluster was
 * deleted but whose volumes remain.
 */
import { afterAll, expect } from "vitest";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { waitForHealthyCluster, type ClusterRef } from "../../../kit/cluster/read";
import { waitFor } from "../../../kit/waits";
import { waitForTableRows, queryPrimary } from "../../support/backups";
import { clusterTest, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";
import {
  waitUntilReplicating,
  runPluginCommand,
  EAST_CLUSTER,
  deleteSiteClusters,
  buildSourceReference,
  readReplicaClusterStatus,
  WEST_CLUSTER,
} from "../../support/replicaClusters";

const buildSpecAllowing = (other: ClusterRef) => ({ instances: 1, allowedNamespaces: [other.namespace] });
const applyReplica = (ref: ClusterRef, source: ClusterRef): Promise<void> =>
  applyCluster(ref, { ...buildSpecAllowing(source), replicaOf: buildSourceReference(source) });

afterAll(deleteSiteClusters, 300_000);

clusterTest(
  "a lost site that is re-created on its volumes accepts no write and becomes a replica",
  async () => {
    await applyCluster(EAST_CLUSTER, buildSpecAllowing(WEST_CLUSTER));
    await waitForHealthyCluster(EAST_CLUSTER, { deadlineMs: 2 * HEALTHY_TIMEOUT_MS, instances: 1 });
    await queryPrimary(EAST_CLUSTER, "CREATE TABLE notes (id INT PRIMARY KEY)");
    await queryPrimary(EAST_CLUSTER, "INSERT INTO notes VALUES (1)");
    await applyReplica(WEST_CLUSTER, EAST_CLUSTER);
    await waitUntilReplicating(WEST_CLUSTER, 2 * HEALTHY_TIMEOUT_MS);

    await deleteCluster(EAST_CLUSTER);
    await runPluginCommand(WEST_CLUSTER, "promote", "--forced", "--accept-data-loss");
    await queryPrimary(WEST_CLUSTER, "INSERT INTO notes VALUES (2)");
    await applyReplica(EAST_CLUSTER, WEST_CLUSTER);
    let accepted = 0;
    await waitFor(
      "east to follow west",
      { deadlineMs: 2 * HEALTHY_TIMEOUT_MS, intervalMs: 250 },
      async () => {
        accepted += await queryPrimary(EAST_CLUSTER, "REPLACE INTO notes VALUES (99)").then(
          () => 1,
          () => 0,
        );
        const status = await readReplicaClusterStatus(EAST_CLUSTER);
        return accepted > 0 || status?.state === "Following"
          ? { value: undefined }
          : JSON.stringify(status ?? {});
      },
    );
    expect(accepted).toBe(0);
    await expect(queryPrimary(EAST_CLUSTER, "INSERT INTO notes VALUES (99)")).rejects.toThrow(/read-only/);
    await waitForTableRows(EAST_CLUSTER, "notes", 2);
  },
  EAST_CLUSTER,
);

clusterTest(
  "the writer, re-created from its outdated replica manifest, opens once the other site confirms it",
  async () => {
    await deleteCluster(WEST_CLUSTER);
    await applyReplica(WEST_CLUSTER, EAST_CLUSTER);
    await waitFor(
      "west to be the writer",
      { deadlineMs: 2 * HEALTHY_TIMEOUT_MS, intervalMs: 500 },
      async () => {
        const status = await readReplicaClusterStatus(WEST_CLUSTER);
        return status?.state === "Writing" ? { value: undefined } : JSON.stringify(status ?? {});
      },
    );
    await queryPrimary(WEST_CLUSTER, "INSERT INTO notes VALUES (3)");
    await waitForTableRows(EAST_CLUSTER, "notes", 3);
  },
  WEST_CLUSTER,
);
