/** Deletes a scheduled cluster with its volume, and applies the same manifest again, as GitOps would. */
import { afterAll, beforeAll, expect } from "vitest";
import { LABEL } from "../../../../api/kinds/labels";
import type { MySQLBackup } from "../../../../api/kinds/mysqlbackup";
import { API_VERSION } from "../../../../api/kinds/names";
import { applyManifests, kubectl, kubectlJson } from "../../../../sandbox/kube";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { waitForHealthyCluster, type ClusterRef } from "../../../kit/cluster/read";
import { waitFor } from "../../../kit/waits";
import { createBackupAndWait, createBackupClaim, RESTORE_TIMEOUT_MS } from "../../support/backups";
import { clusterTest, E2E_NAMESPACE as namespace, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";

const LEDGER: ClusterRef = { namespace, name: "ledger" };
const SELECTION = ["-n", namespace, "-l", `${LABEL.cluster}=${LEDGER.name}`];

async function createLedger(): Promise<void> {
  await applyCluster(LEDGER, {
    instances: 1,
    deletion: { volumes: "delete" },
    backup: { stores: [{ name: "disk", pvc: { claimName: "ledger-backups" } }], archive: { enabled: false } },
  });
  await waitForHealthyCluster(LEDGER, { deadlineMs: HEALTHY_TIMEOUT_MS, instances: 1 });
}

const waitForBackups = (description: string, isDone: (backups: readonly MySQLBackup[]) => boolean) =>
  waitFor(description, { deadlineMs: RESTORE_TIMEOUT_MS, intervalMs: 2_000 }, async () => {
    const { items } = await kubectlJson<{ items: MySQLBackup[] }>(["get", "mysqlbackups", ...SELECTION]);
    return isDone(items) ? { value: items } : items.map(({ metadata }) => metadata.name).join(", ");
  });

beforeAll(async () => {
  await createBackupClaim("ledger-backups");
  await createLedger();
  const spec = { cluster: LEDGER.name, schedule: "0 0 1 1 *", keep: { last: 1 } };
  const metadata = { name: "ledger", namespace };
  await applyManifests([{ apiVersion: API_VERSION, kind: "MySQLBackupSchedule", metadata, spec }]);
}, 600_000);

afterAll(async () => {
  await kubectl(["-n", namespace, "delete", "mysqlbackupschedule", "ledger", "--ignore-not-found"]);
  await kubectl(["delete", "mysqlbackups", ...SELECTION]);
  await deleteCluster(LEDGER);
}, 300_000);

clusterTest(
  "a re-created cluster is backed up at once, and its predecessor's last backup outlives its expiry",
  async () => {
    const spec = { cluster: LEDGER.name, expires: "1s" };
    await createBackupAndWait("ledger-older", spec);
    const { status = {} } = await createBackupAndWait("ledger-real", spec);
    expect(Date.parse(status.dataTime ?? "")).toBeGreaterThan(Date.parse(status.startTime ?? ""));
    expect(Date.parse(status.dataTime ?? "")).toBeLessThan(Date.parse(status.endTime ?? ""));
    await waitForBackups("the older backup to expire", (all) => all.length === 1);

    await deleteCluster(LEDGER);
    await createLedger();
    const backups = await waitForBackups(
      "a backup of the new history",
      (all) => all.filter((one) => one.status?.phase === "Succeeded").length === 2,
    );
    const real = backups.find(({ metadata }) => metadata.name === "ledger-real");
    expect(real?.status?.keptBecause).toContain("It is kept until you delete it.");
  },
  LEDGER,
);
