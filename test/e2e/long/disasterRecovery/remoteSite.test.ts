/**
 * Simulates separate Kubernetes clusters. A replica cluster knows only its source's ID, plus either an
 * address and a Secret, or a backup store.
 */
import { afterAll, beforeAll, expect } from "vitest";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { waitForHealthyCluster, readCluster, type ClusterRef } from "../../../kit/cluster/read";
import {
  waitForTableRows,
  createBackupAndWait,
  deleteBackup,
  createBackupClaim,
  queryPrimary,
} from "../../support/backups";
import { readPrimaryStatus, patchClusterSpec } from "../../support/members";
import { E2E_NAMESPACE, clusterTest, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";
import {
  linkToRemoteCluster,
  waitUntilReplicating,
  switchWritableSite,
  runPluginCommand,
  forcePromotionWithDataLoss,
  readReplicaClusterStatus,
  tryPluginCommand,
  runWithWritersOnBothSites,
} from "../../support/replicaClusters";

const [HERE, THERE, VAULT] = ["here", "there", "vault"].map((name) => ({ namespace: E2E_NAMESPACE, name }));
const STORES = [{ name: "shared", pvc: { claimName: "far-store" } }];

const readClusterId = async (ref: ClusterRef) => (await readCluster(ref))?.status?.clusterId;

beforeAll(async () => {
  await createBackupClaim("far-store");
  await applyCluster(HERE, { instances: 1, backup: { stores: STORES, archive: { interval: "5s" } } });
  await waitForHealthyCluster(HERE, { deadlineMs: HEALTHY_TIMEOUT_MS, instances: 1 });
  await queryPrimary(HERE, "CREATE TABLE notes (id INT PRIMARY KEY)");
  await applyCluster(THERE, { instances: 1, replicaOf: await linkToRemoteCluster(HERE) });
  await waitUntilReplicating(THERE);
  await patchClusterSpec(HERE, { replicaOf: await linkToRemoteCluster(THERE) });
}, 600_000);
afterAll(async () => {
  await deleteBackup("far-first").catch(() => undefined);
  await Promise.all([HERE, THERE, VAULT].map((ref) => deleteCluster(ref)));
}, 300_000);

clusterTest(
  "promote on one side alone switches to a remote site, and back again",
  async () => {
    expect((await tryPluginCommand(THERE, "promote", "--forced")).output).toContain(
      "Use a planned promotion, which loses no data",
    );
    await runWithWritersOnBothSites(
      [
        [HERE, 1],
        [THERE, 1],
      ],
      async (writers) => {
        await switchWritableSite("switchover to a remote site", { from: HERE, to: THERE, writers });
        await switchWritableSite("failback from a remote site", { from: THERE, to: HERE, writers });
      },
    );
    expect(await readReplicaClusterStatus(HERE)).toMatchObject({ state: "Writing" });
    // There were exactly two switchovers: a request that was already granted is not repeated.
    expect((await readPrimaryStatus(HERE)).site?.epoch).toBe(2);
  },
  THERE,
);

clusterTest(
  "a replica cluster replicates from the archive alone and reports its lag",
  async () => {
    await createBackupAndWait("far-first", { cluster: HERE.name });
    await queryPrimary(HERE, "INSERT INTO notes VALUES (1)");
    const replicaOf = { clusterId: await readClusterId(HERE), store: "shared" };
    await applyCluster(VAULT, {
      instances: 1,
      backup: { stores: STORES, archive: { enabled: false } },
      replicaOf,
    });
    await waitUntilReplicating(VAULT);
    await queryPrimary(HERE, "INSERT INTO notes VALUES (2)");
    await waitForTableRows(VAULT, "notes", 2);
    expect(await runPluginCommand(VAULT, "status")).toContain("Replicating from the binary log archive");
    await expect
      .poll(() => runPluginCommand(VAULT, "status"), { timeout: 60_000, interval: 1_000 })
      .toMatch(/Following, \d+ms behind: Replicating from the binary log archive\. This cluster has/);
  },
  VAULT,
);

clusterTest(
  "a returning remote site detects the forced promotion, discards unreplicated rows and becomes a replica",
  async () => {
    await forcePromotionWithDataLoss(HERE, THERE, () => queryPrimary(HERE, "INSERT INTO notes VALUES (3)"));
    await runPluginCommand(VAULT, "promote", "--forced", "--accept-data-loss");
    await queryPrimary(VAULT, "INSERT INTO notes VALUES (9)");
    await queryPrimary(THERE, "INSERT INTO notes VALUES (4), (5)");
    await runPluginCommand(HERE, "start");
    await waitUntilReplicating(HERE);
    await waitForTableRows(HERE, "notes", 4);
    expect((await readReplicaClusterStatus(HERE))?.givenUp).toMatch(/^1 transaction /);
    await runPluginCommand(HERE, "promote");
    await queryPrimary(HERE, "INSERT INTO notes VALUES (3)");
    await waitForTableRows(THERE, "notes", 5);
  },
  HERE,
);
