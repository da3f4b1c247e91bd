/** Abandons restores during their swap. No acknowledged row may disappear, however late a member returns. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import { kubectl } from "../../../../sandbox/kube";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { connectWithCredentials, readApplicationCredentials } from "../../../kit/clients/access";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import {
  readCluster,
  readInstancePods,
  waitForHealthyCluster,
  type ClusterRef,
} from "../../../kit/cluster/read";
import { waitUntil } from "../../../kit/waits";
import { createBackupAndWait, createBackupClaim, deleteBackup, queryPrimary } from "../../support/backups";
import { readPrimaryStatus } from "../../support/members";
import { createRestore, deleteRestore, waitForRestore, waitForRestorePhase } from "../../support/restores";
import {
  clusterTest,
  E2E_NAMESPACE,
  HEALTHY_TIMEOUT_MS,
  kubectlInNamespace,
  LIGHT_WRITE_LOAD,
  runWithWriters,
} from "../../support/sharedCluster";

const KIOSK: ClusterRef = { namespace: E2E_NAMESPACE, name: "kiosk" };
const SPEC = {
  deletion: { volumes: "retain" },
  backup: { archive: { enabled: false }, stores: [{ name: "disk", pvc: { claimName: "kiosk-backups" } }] },
};
const RESTORE = { cluster: KIOSK.name, backup: "kiosk-monday" };

const waitUntilHealthy = () => waitForHealthyCluster(KIOSK, { deadlineMs: HEALTHY_TIMEOUT_MS });

/** Afterwards, checks that every member has every acknowledged row. */
const withWriter = (run: Parameters<typeof runWithWriters>[1]): Promise<void> =>
  runWithWriters({ ref: KIOSK, instanceCount: 3, waitUntilSettled: waitUntilHealthy }, run, {
    ...LIGHT_WRITE_LOAD,
    writers: 1,
  });

const readEvents = (name: string): Promise<string> =>
  kubectlInNamespace(
    "get",
    "events",
    `--field-selector=involvedObject.name=${name}`,
    "-o",
    "jsonpath={..message}",
  );

beforeAll(async () => {
  await createBackupClaim("kiosk-backups");
  await applyCluster(KIOSK, SPEC);
  await waitUntilHealthy();
  await queryPrimary(KIOSK, "CREATE TABLE stock (id INT PRIMARY KEY, amount INT)");
  await queryPrimary(KIOSK, "INSERT INTO stock VALUES (1, 10)");
  await createBackupAndWait(RESTORE.backup, { cluster: KIOSK.name });
}, 900_000);

afterAll(async () => {
  await deleteBackup(RESTORE.backup);
  await deleteCluster(KIOSK);
}, 300_000);

/** Deletes the restoring member's pod once it has the order to swap. Returns a function that lets it return. */
async function interruptSwap(name: string): Promise<() => Promise<void>> {
  const { clusterId } = (await readCluster(KIOSK))?.status ?? {};
  await createRestore(name, RESTORE);
  const { instance = "" } = await waitForRestore(
    name,
    "to be prepared",
    ({ restoredTo }) => restoredTo !== undefined,
  );
  const { node = "" } = (await readInstancePods(KIOSK)).find((one) => one.instance === instance) ?? {};
  const uncordon = async (): Promise<void> => void (await kubectl(["uncordon", node]));
  onTestFinished(uncordon);
  await kubectl(["cordon", node]);
  const pod = resourceNames.pod(instance);
  const { swap } = await waitForRestore(
    name,
    "to order the swap",
    (status) => status.swap?.orderedTime !== undefined,
  );
  const readLog = (): Promise<string> => kubectlInNamespace("logs", pod, "-c", "mysql");
  await waitUntil("the member to store the order", async () =>
    (await readLog()).includes(swap?.clusterId ?? ""),
  );
  await kubectlInNamespace("delete", "pod", pod, "--wait=false");
  return async () => {
    expect((await readPrimaryStatus(KIOSK)).revokedClusterIds).toContain(swap?.clusterId);
    await uncordon();
    await waitUntilHealthy();
    expect(await readLog()).toContain("undid the data swap of an abandoned restore");
    expect((await readCluster(KIOSK))?.status?.clusterId).toBe(clusterId);
  };
}

clusterTest(
  "a member that returns after its MySQLRestore was deleted undoes the swap",
  () =>
    withWriter(async (writer) => {
      const bringMemberBack = await interruptSwap("deleted");
      await deleteRestore("deleted");
      await writer.waitForCommit(Date.now(), HEALTHY_TIMEOUT_MS);
      await bringMemberBack();
      await writer.waitForCommit(Date.now(), HEALTHY_TIMEOUT_MS);
      expect(await readEvents("deleted")).toContain("No data swap was committed");
    }),
  KIOSK,
);

clusterTest(
  "a member that returns after the cluster was re-created on its volumes undoes the swap",
  () =>
    withWriter(async () => {
      const bringMemberBack = await interruptSwap("orphaned");
      await deleteCluster(KIOSK);
      const { conditions } = await waitForRestorePhase("orphaned", "Failed");
      expect(conditions?.[0]?.message).toContain("No data swap was committed");
      await deleteRestore("orphaned");
      await applyCluster(KIOSK, SPEC);
      await waitUntil(
        "a primary",
        async () => (await readCluster(KIOSK))?.status?.primary !== undefined,
        HEALTHY_TIMEOUT_MS,
      );
      // The new Service has another address and certificate, so it needs its own writer.
      await withWriter(async (writer) => {
        await bringMemberBack();
        await writer.waitForCommit(Date.now(), HEALTHY_TIMEOUT_MS);
      });
    }),
  KIOSK,
);

clusterTest(
  "a database restore that is deleted while it waits for a lock swaps nothing",
  async () => {
    const { name } = await readPrimaryStatus(KIOSK);
    const { ip = "" } = (await readInstancePods(KIOSK)).find(({ instance }) => instance === name) ?? {};
    const session = await connectWithCredentials(await readApplicationCredentials(KIOSK), ip, 5_000);
    onTestFinished(() => session.destroy());
    await session.query("BEGIN");
    await session.query("UPDATE stock SET amount = 11");
    await createRestore("locked", { ...RESTORE, databases: ["app"] });
    await waitForRestore("locked", "to be loaded", ({ restoredTo }) => restoredTo !== undefined);
    await waitUntil(
      "the swap's Job to run",
      async () => /^take-locked.* Running/m.test(await kubectlInNamespace("get", "pods")),
      HEALTHY_TIMEOUT_MS,
    );
    await deleteRestore("locked");
    await waitUntil(
      "the cancellation",
      async () => (await readEvents("locked")).includes("No data swap was committed"),
      HEALTHY_TIMEOUT_MS,
    );
    await session.query("COMMIT");
    expect(await queryPrimary(KIOSK, "SELECT amount FROM stock")).toEqual([{ amount: 11 }]);
  },
  KIOSK,
);

clusterTest(
  "the manual's command dumps the data from before an in-place restore",
  async () => {
    await queryPrimary(KIOSK, "UPDATE stock SET amount = 12");
    await createRestore("early", RESTORE);
    const { instance = "" } = await waitForRestorePhase("early", "AwaitingConclusion");
    await waitUntilHealthy();
    expect(await queryPrimary(KIOSK, "SELECT amount FROM stock")).toEqual([{ amount: 10 }]);
    await deleteRestore("early");
    const manual = await readFile(join(CHECKOUT_ROOT, "docs/restore.md"), "utf8");
    const [, script = ""] = /sh -c '([^']+)' > app\.sql/.exec(manual) ?? [];
    const dump = await kubectlInNamespace(
      "exec",
      resourceNames.pod(instance),
      "-c",
      "mysql",
      "--",
      "sh",
      "-c",
      script,
    );
    expect(dump).toContain("VALUES (1,12)");
  },
  KIOSK,
);
