/** Tests a scale-in that removes the instance on which an in-place restore is preparing its data. */
import { afterAll, expect } from "vitest";
import type { MySQLRestore } from "../../../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../../../api/kinds/names";
import { applyManifests } from "../../../../sandbox/kube";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { getSandboxKubeClient, readInstancePods, waitForHealthyCluster } from "../../../kit/cluster/read";
import { waitFor } from "../../../kit/waits";
import {
  createBackupAndWait,
  createBackupClaim,
  deleteBackup,
  queryPrimary,
  RESTORE_TIMEOUT_MS,
  waitForTableRows,
} from "../../support/backups";
import { clusterTest, E2E_NAMESPACE, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";

const KIOSK = { namespace: E2E_NAMESPACE, name: "kiosk" };
const RESTORE = { apiVersion: API_VERSION, kind: "MySQLRestore", ...KIOSK };
const POLLING = { deadlineMs: RESTORE_TIMEOUT_MS, intervalMs: 500 };

const waitForPhase = (phase: string) =>
  waitFor(`the restore to be ${phase}`, POLLING, async () => {
    const { status } = (await getSandboxKubeClient().get<MySQLRestore>(RESTORE)) ?? {};
    return status?.phase === phase ? { value: status } : JSON.stringify(status ?? {});
  });

afterAll(async () => {
  await getSandboxKubeClient().delete(RESTORE);
  await deleteBackup(KIOSK.name);
  await deleteCluster(KIOSK);
}, 300_000);

clusterTest(
  "a restore and a scale-in that removes the restoring instance both finish",
  async () => {
    const kube = getSandboxKubeClient();
    const backup = {
      stores: [{ name: "disk", pvc: { claimName: KIOSK.name } }],
      archive: { enabled: false },
    };
    await applyCluster(KIOSK, {});
    await waitForHealthyCluster(KIOSK, { deadlineMs: HEALTHY_TIMEOUT_MS });
    // The restore chooses the instance on the node of the store's volume.
    const node = (await readInstancePods(KIOSK)).find(({ instance }) => instance === "kiosk-2")?.node;
    await createBackupClaim(KIOSK.name);
    const annotations = { "volume.kubernetes.io/selected-node": node };
    await kube.patch(
      { apiVersion: "v1", kind: "PersistentVolumeClaim", ...KIOSK },
      { metadata: { annotations } },
    );
    await applyCluster(KIOSK, { backup });
    await queryPrimary(KIOSK, "CREATE TABLE sales (id INT PRIMARY KEY)");
    await queryPrimary(KIOSK, "INSERT INTO sales VALUES (1), (2), (3)");
    await createBackupAndWait(KIOSK.name, { cluster: KIOSK.name, from: "primary" });
    await queryPrimary(KIOSK, "DELETE FROM sales");

    const spec = { cluster: KIOSK.name, backup: KIOSK.name, confirm: KIOSK.name };
    await applyManifests([{ apiVersion: API_VERSION, kind: RESTORE.kind, metadata: KIOSK, spec }]);
    expect((await waitForPhase("Preparing")).instance).not.toBe("kiosk-0");
    await applyCluster(KIOSK, { backup, instances: 1 });
    await waitForPhase("AwaitingConclusion");
    await kube.patch(RESTORE, { spec: { conclude: "accept" } });
    await waitForPhase("Accepted");

    await waitFor("the scale-in", POLLING, async () => {
      const names = (await readInstancePods(KIOSK)).map(({ instance }) => instance).join();
      return names === "kiosk-0" ? { value: names } : names;
    });
    await waitForTableRows(KIOSK, "sales", 3);
  },
  KIOSK,
);
