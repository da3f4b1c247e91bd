/** Deletes clusters with their volumes while a client inserts rows. The archive must have every acknowledged row. */
import { afterAll, beforeAll, expect } from "vitest";
import { kubectl } from "../../../../sandbox/kube";
import { connectWithCredentials, readApplicationCredentials } from "../../../kit/clients/access";
import { applyCluster, deleteCluster, deleteNamespace } from "../../../kit/cluster/create";
import { readInstancePods, waitForHealthyCluster, type ClusterRef } from "../../../kit/cluster/read";
import { sleep, waitFor } from "../../../kit/waits";
import {
  createBackupAndWait,
  createBackupClaim,
  deleteBackup,
  queryPrimary,
  RESTORE_TIMEOUT_MS,
} from "../../support/backups";
import { readPrimaryStatus } from "../../support/members";
import {
  kubectlInNamespace,
  clusterTest,
  E2E_NAMESPACE,
  HEALTHY_TIMEOUT_MS,
} from "../../support/sharedCluster";

const CLAIM = "farewell-backups";
const RESTORED: ClusterRef = { namespace: E2E_NAMESPACE, name: "farewell-again" };
const DOOMED: ClusterRef = { namespace: "farewell", name: "doomed" };
/** No regular upload takes place during a test, so only the deletion can archive the rows. */
const backup = { stores: [{ name: "disk", pvc: { claimName: CLAIM } }], archive: { interval: "1h" } };
const INSERT_INTERVAL_MS = 100;

const CASES = [
  {
    name: "with-final",
    description: "with a final backup",
    instances: 3,
    finalBackup: true,
    cascade: "background",
  },
  {
    name: "foreground",
    description: "in the foreground",
    instances: 1,
    finalBackup: false,
    cascade: "foreground",
  },
];

beforeAll(async () => {
  await createBackupClaim(CLAIM);
});

afterAll(async () => {
  for (const name of [RESTORED.name, ...CASES.map((one) => one.name)])
    await deleteCluster({ namespace: E2E_NAMESPACE, name }, RESTORE_TIMEOUT_MS);
}, 600_000);

/** Inserts rows until the primary refuses one, and records the acknowledged ones. */
async function insertUntilClosed(ref: ClusterRef, acknowledged: number[]): Promise<void> {
  const { name } = await readPrimaryStatus(ref);
  const pod = (await readInstancePods(ref)).find(({ instance }) => instance === name);
  const connection = await connectWithCredentials(
    await readApplicationCredentials(ref),
    pod?.ip ?? "",
    5_000,
  );
  connection.on("error", () => undefined); // The next insert fails too.
  try {
    for (let id = 1; id < RESTORE_TIMEOUT_MS / INSERT_INTERVAL_MS; id++) {
      const insert = connection.query({ sql: `INSERT INTO entries VALUES (${id})`, timeout: 60_000 });
      if (!(await insert.catch(() => undefined))) return;
      acknowledged.push(id);
      await sleep(INSERT_INTERVAL_MS);
    }
  } finally {
    connection.destroy();
  }
}

for (const { name, description, instances, finalBackup, cascade } of CASES) {
  const ref = { namespace: E2E_NAMESPACE, name };
  clusterTest(
    `a cluster that is deleted ${description} under load is restored with every acknowledged row`,
    async () => {
      await applyCluster(ref, { instances, backup, deletion: { volumes: "delete", finalBackup } });
      await waitForHealthyCluster(ref, { deadlineMs: HEALTHY_TIMEOUT_MS, instances });
      await queryPrimary(ref, "CREATE TABLE entries (id INT PRIMARY KEY)");
      if (!finalBackup) await createBackupAndWait(`${name}-first`, { cluster: name });
      const uid = await kubectlInNamespace("get", "mysqlcluster", name, "-o=jsonpath={.metadata.uid}");
      const acknowledged: number[] = [];
      const inserting = insertUntilClosed(ref, acknowledged);
      await waitFor("the first rows", { deadlineMs: 60_000 }, async () =>
        acknowledged.length >= 20 ? { value: undefined } : `${acknowledged.length} rows`,
      );

      await kubectlInNamespace("delete", "mysqlcluster", name, `--cascade=${cascade}`, "--wait=false");
      await waitFor(
        `the deletion of ${name}`,
        { deadlineMs: RESTORE_TIMEOUT_MS, intervalMs: 1_000 },
        async () => {
          const left = await kubectlInNamespace(
            "get",
            "mysqlcluster",
            name,
            "--ignore-not-found",
            "-o=jsonpath={.status.phase}",
          );
          return left.trim() === "" ? { value: undefined } : left;
        },
      );
      await inserting;
      const events = await kubectlInNamespace(
        "get",
        "events",
        `--field-selector=involvedObject.uid=${uid.trim()}`,
      );
      expect(events).toContain("archived its last commits");
      expect(await kubectlInNamespace("get", "pvc", "-o=name")).not.toContain(`/data-${name}-`);

      const final = await kubectlInNamespace(
        "get",
        "mysqlbackup",
        "-l",
        `porpoise.dev/final-backup-of=${uid.trim()}`,
        "-o=name",
      );
      const base = finalBackup ? (final.trim().split("/")[1] ?? "") : `${name}-first`;
      await applyCluster(RESTORED, {
        instances: 1,
        deletion: { volumes: "delete" },
        bootstrap: { restore: { backup: base, to: { latest: true } } },
      });
      await waitForHealthyCluster(RESTORED, { deadlineMs: RESTORE_TIMEOUT_MS, instances: 1 });
      const restored = new Set((await queryPrimary(RESTORED, "SELECT id FROM entries")).map(({ id }) => id));
      expect(acknowledged.filter((id) => !restored.has(id))).toEqual([]);
      await deleteCluster(RESTORED);
      await deleteBackup(base);
    },
    ref,
  );
}

clusterTest(
  "a namespace is deleted although its cluster has finalBackup and cannot archive",
  async () => {
    // The claim does not exist in this namespace, so the archiver never starts.
    await applyCluster(DOOMED, { instances: 1, backup, deletion: { finalBackup: true } });
    await waitForHealthyCluster(DOOMED, { deadlineMs: HEALTHY_TIMEOUT_MS, instances: 1 });
    await deleteNamespace(DOOMED.namespace);
    expect(await kubectl(["get", "namespaces", "-o=name"])).not.toContain(`/${DOOMED.namespace}\n`);
  },
  DOOMED,
);
