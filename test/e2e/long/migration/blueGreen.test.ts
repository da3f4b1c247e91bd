/**
 * Changes immutable settings by promoting a replica cluster: first series and topology, then topology and
 * encryption. The last cluster is then cloned and used as a migration source. Table name case and page size
 * are changed through a logical backup.
 */
import { afterAll, beforeAll, expect } from "vitest";
import { API_VERSION } from "../../../../api/kinds/names";
import { buildMysqlSeriesImage } from "../../../kit/seriesImage";
import { killPodProcess } from "../../../../sandbox/faults";
import { loadImageArchive } from "../../../../sandbox/images";
import { applyManifests } from "../../../../sandbox/kube";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../kit/cluster/create";
import { waitForHealthyCluster, readCluster } from "../../../kit/cluster/read";
import { readPrimaryPodKey } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import {
  createBackupAndWait,
  countTableRows,
  deleteBackup,
  createBackupClaim,
  queryPrimary,
} from "../../support/backups";
import { patchClusterSpec } from "../../support/members";
import {
  kubectlInNamespace,
  E2E_NAMESPACE,
  clusterTest,
  HEALTHY_TIMEOUT_MS,
} from "../../support/sharedCluster";
import {
  waitUntilReplicating,
  switchWritableSite,
  runPluginCommand,
  buildSourceReference,
  runWithWritersOnBothSites,
} from "../../support/replicaClusters";

const ALL = ["blue", "green", "grey", "copy", "mover", "mixed", "lower"].map((name) => ({
  namespace: E2E_NAMESPACE,
  name,
}));
const [BLUE, GREEN, GREY, COPY, MOVER, MIXED, LOWER] = ALL;
const ENCRYPTED = { encryption: { keyring: { secretName: "grey-key" } } };
const waitUntilUp = (ref: typeof BLUE) =>
  waitForHealthyCluster(ref, { deadlineMs: 2 * HEALTHY_TIMEOUT_MS, instances: ref === GREEN ? 3 : 1 });

beforeAll(async () => {
  await ensureNamespace(E2E_NAMESPACE);
  await loadImageArchive(await buildMysqlSeriesImage("8.4"));
  const key = { apiVersion: "v1", kind: "Secret", metadata: { name: "grey-key", namespace: E2E_NAMESPACE } };
  await applyManifests([{ ...key, stringData: { key: "a key that nobody guesses" } }]);
  await applyCluster(BLUE, { instances: 1, version: "8.4" });
  await waitUntilUp(BLUE);
  await queryPrimary(BLUE, "CREATE TABLE notes (id INT PRIMARY KEY)");
  await queryPrimary(BLUE, "INSERT INTO notes VALUES (1), (2)");
}, 900_000);
afterAll(async () => {
  await deleteBackup("mixed").catch(() => undefined);
  await Promise.all(ALL.map((ref) => deleteCluster(ref)));
}, 300_000);

clusterTest(
  "a 9.7 group replicates from 8.4 across its own switchover and failover, and is promoted",
  async () => {
    await applyCluster(GREEN, { topology: "group", replicaOf: buildSourceReference(BLUE) });
    await waitUntilReplicating(GREEN, 2 * HEALTHY_TIMEOUT_MS);
    await waitUntilUp(GREEN);
    await runWithWritersOnBothSites(
      [
        [BLUE, 1],
        [GREEN, 3],
      ],
      async (writers) => {
        await runPluginCommand(GREEN, "switchover");
        await killPodProcess(await readPrimaryPodKey(GREEN), "mysqld");
        await waitUntilUp(GREEN);
        await expect(queryPrimary(GREEN, "INSERT INTO notes VALUES (3)")).rejects.toThrow(/read-only/);
        await switchWritableSite("from 8.4 to a group of 9.7", { from: BLUE, to: GREEN, writers });
      },
    );
    await deleteCluster(BLUE);
  },
  GREEN,
);

clusterTest(
  "an encrypted replica cluster of a group is promoted, and the plain group stops replicating",
  async () => {
    await applyCluster(GREY, {
      instances: 1,
      ...ENCRYPTED,
      acceptDifferences: ["plainFiles"],
      replicaOf: buildSourceReference(GREEN),
    });
    await waitUntilReplicating(GREY);
    await runWithWritersOnBothSites(
      [
        [GREEN, 3],
        [GREY, 1],
      ],
      async (writers) => {
        expect(await runPluginCommand(GREY, "promote")).toContain("does not replicate");
        await writers.waitForCommit(Date.now(), 30_000);
      },
      { leftBehind: GREEN },
    );
    await waitFor("the plain cluster to be refused", { deadlineMs: 60_000 }, async () => {
      const { message = "" } = (await readCluster(GREEN))?.status?.replicaOf ?? {};
      return message.includes("in plain text") ? { value: undefined } : message;
    });
    const [table] = await queryPrimary(GREY, "SHOW CREATE TABLE notes");
    expect(table?.["Create Table"]).toContain("ENCRYPTION='Y'");
    await deleteCluster(GREEN);
  },
  GREY,
);

clusterTest(
  "a clone is independent of its source, and a migration is verified and promoted",
  async () => {
    const grants = [
      {
        scope: "*.*",
        privileges: ["REPLICATION SLAVE", "SELECT", "LOCK TABLES", "SHOW VIEW", "TRIGGER", "EVENT"],
      },
    ];
    const user = {
      apiVersion: API_VERSION,
      kind: "MySQLUser",
      metadata: { name: "mover", namespace: E2E_NAMESPACE },
    };
    await applyManifests([{ ...user, spec: { cluster: GREY.name, grants, binlogAccess: "direct" } }]);
    await kubectlInNamespace("wait", "mysqluser/mover", "--for=condition=Ready", "--timeout=60s");
    const old = {
      endpoints: [{ host: `grey-primary.${E2E_NAMESPACE}.svc` }],
      secretName: "mover-mysql",
      tls: { caSecretName: "mover-mysql" },
      databases: ["app"],
      users: ["mover"],
    };
    await applyCluster(COPY, {
      instances: 1,
      ...ENCRYPTED,
      bootstrap: { clone: buildSourceReference(GREY) },
    });
    await applyCluster(MOVER, { instances: 1, ...ENCRYPTED, replicaOf: old });
    await waitUntilUp(COPY);
    await queryPrimary(COPY, "INSERT INTO notes VALUES (7), (8)");
    await waitUntilReplicating(MOVER);
    await queryPrimary(GREY, "INSERT INTO notes VALUES (3)");
    expect(await runPluginCommand(MOVER, "verify")).toContain(
      "The data is identical on mover-0, the source server",
    );
    await runPluginCommand(MOVER, "promote", "--check");
    await patchClusterSpec(GREY, { readOnly: true });
    await runPluginCommand(MOVER, "promote");
    await queryPrimary(MOVER, "INSERT INTO notes VALUES (4), (5)");
    expect([await countTableRows(COPY, "notes"), await countTableRows(MOVER, "notes")]).toEqual([4, 5]);
    await waitFor("status.replicaOf to be cleared", { deadlineMs: 30_000 }, async () =>
      (await readCluster(MOVER))?.status?.replicaOf ? "it is still set" : { value: undefined },
    );
  },
  MOVER,
);

clusterTest(
  "a replica cluster bootstrapped from a dump changes table name case and page size",
  async () => {
    await Promise.all([GREY, COPY, MOVER].map((ref) => deleteCluster(ref)));
    await createBackupClaim("mixed-dumps");
    const backup = {
      stores: [{ name: "disk", pvc: { claimName: "mixed-dumps" } }],
      archive: { enabled: false },
    };
    await applyCluster(MIXED, { instances: 1, backup });
    await waitUntilUp(MIXED);
    await queryPrimary(MIXED, "CREATE TABLE Orders (id INT PRIMARY KEY)");
    await queryPrimary(MIXED, "INSERT INTO Orders VALUES (1)");
    await createBackupAndWait("mixed", { cluster: MIXED.name, method: "dump" });
    const config = { lower_case_table_names: 1, innodb_page_size: 8192 };
    const bootstrap = { restore: { backup: "mixed" } };
    await applyCluster(LOWER, { instances: 1, config, bootstrap, replicaOf: buildSourceReference(MIXED) });
    await waitUntilReplicating(LOWER);
    await queryPrimary(MIXED, "ALTER TABLE Orders ADD Note TEXT");
    await queryPrimary(MIXED, "INSERT INTO Orders VALUES (2, 'later')");
    await runPluginCommand(LOWER, "promote");
    await queryPrimary(LOWER, "INSERT INTO ORDERS VALUES (3, 'here')");
    expect(await countTableRows(LOWER, "orders")).toBe(3);
    expect(await queryPrimary(LOWER, "SELECT @@innodb_page_size size")).toEqual([{ size: 8192 }]);
  },
  LOWER,
);
