/** Backs up a cluster under load to a volume and to S3, and bootstraps a new cluster from each backup. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect } from "vitest";
import type { MySQLBackup } from "../../../../api/kinds/mysqlbackup";
import { SANDBOX_NETWORK } from "../../../../sandbox/config";
import { applyManifests } from "../../../../sandbox/kube";
import { WRITE_LOAD_TABLE } from "../../../kit/clients/member";
import { WriteLoadGenerator } from "../../../kit/clients/writers";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { waitForHealthyCluster, readCluster, type ClusterRef } from "../../../kit/cluster/read";
import {
  createBackupAndWait,
  countTableRows,
  deleteBackup,
  createBackupClaim,
  queryPrimary,
  RESTORE_TIMEOUT_MS,
} from "../../support/backups";
import {
  waitForClusterMembers,
  listInstanceNames,
  readPrimaryStatus,
  patchClusterSpec,
} from "../../support/members";
import { waitForOperationSuccess, buildOperationManifest } from "../../support/operations";
import {
  kubectlInNamespace,
  E2E_NAMESPACE,
  clusterTest,
  LIGHT_WRITE_LOAD,
  HEALTHY_TIMEOUT_MS,
} from "../../support/sharedCluster";
import { TEST_STORE_CREDENTIALS, startS3Server, type ObjectStoreServer } from "../../../kit/stores/servers";

const LEDGER: ClusterRef = { namespace: E2E_NAMESPACE, name: "ledger" };
const ROWS = 2_000;
const KEYS = {
  AWS_ACCESS_KEY_ID: TEST_STORE_CREDENTIALS.id,
  AWS_SECRET_ACCESS_KEY: TEST_STORE_CREDENTIALS.key,
};

let s3: ObjectStoreServer;
let directory: string;

const stores = () => [
  { name: "disk", pvc: { claimName: "ledger-backups", path: "mysql" } },
  {
    name: "away",
    secretName: "ledger-s3",
    s3: {
      bucket: "backups",
      prefix: "e2e",
      endpoint: `http://${SANDBOX_NETWORK.host}:${s3.port}`,
      pathStyle: true,
    },
  },
];

const backUpTo = (store: string): Promise<MySQLBackup> =>
  createBackupAndWait(`ledger-${store}`, { cluster: LEDGER.name, store });

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "porpoise-backups-"));
  s3 = await startS3Server(directory, undefined, SANDBOX_NETWORK.host);
  await createBackupClaim("ledger-backups");
  await applyManifests([
    {
      apiVersion: "v1",
      kind: "Secret",
      stringData: KEYS,
      metadata: { name: "ledger-s3", namespace: E2E_NAMESPACE },
    },
  ]);
  await applyCluster(LEDGER, { backup: { stores: stores() } });
  await waitForHealthyCluster(LEDGER, { deadlineMs: HEALTHY_TIMEOUT_MS });
}, 600_000);

afterAll(async () => {
  for (const name of ["ledger-disk", "ledger-away"]) await deleteBackup(name);
  for (const name of ["from-disk", "from-away", "from-final", LEDGER.name])
    await deleteCluster({ namespace: E2E_NAMESPACE, name });
  await s3?.child.stop();
  rmSync(directory, { recursive: true, force: true });
}, 600_000);

describe("physical backups", () => {
  const backupsByStore: Record<string, MySQLBackup> = {};
  /** The row count when each backup started. The backup must contain at least these rows. */
  const before: Record<string, number> = {};

  clusterTest(
    "backups to a volume and to S3 do not block commits",
    async () => {
      await queryPrimary(LEDGER, "CREATE TABLE entries (id INT PRIMARY KEY, note VARCHAR(40))");
      const numbers = Array.from({ length: ROWS }, (_, id) => `(${id}, 'entry ${id}')`);
      await queryPrimary(LEDGER, `INSERT INTO entries VALUES ${numbers.join()}`);
      const writers = await WriteLoadGenerator.start(LEDGER, { ...LIGHT_WRITE_LOAD, writers: 1 });
      try {
        for (const store of ["disk", "away"]) {
          before[store] = await countTableRows(LEDGER, WRITE_LOAD_TABLE);
          backupsByStore[store] = await backUpTo(store);
          expect(await countTableRows(LEDGER, WRITE_LOAD_TABLE)).toBeGreaterThan(before[store]);
        }
      } finally {
        await writers.stop();
      }
      const { members = [] } = (await readCluster(LEDGER))?.status ?? {};
      const replicas = members.filter(({ role }) => role === "replica").map(({ name }) => name);
      for (const { status } of Object.values(backupsByStore)) {
        expect(status).toMatchObject({ verified: true });
        expect(replicas).toContain(status?.source);
      }
    },
    LEDGER,
  );

  clusterTest(
    "a replica is rebuilt from the latest backup and catches up from the primary",
    async () => {
      const { name: primary } = await readPrimaryStatus(LEDGER);
      const replica = listInstanceNames(LEDGER, 3).find((name) => name !== primary) ?? "";
      const rebuild = { instances: [replica], from: "backup" };
      const spec = { cluster: LEDGER.name, type: "rebuild", rebuild, timeout: "20m" };
      await applyManifests(buildOperationManifest("refill", spec));
      const { status } = await waitForOperationSuccess("refill", RESTORE_TIMEOUT_MS);
      expect(status?.result).toBe(
        `Rebuilt ${replica} from backup ledger-away and the primary's binary logs.`,
      );
      await waitForHealthyCluster(LEDGER, { deadlineMs: HEALTHY_TIMEOUT_MS });
      expect(await countTableRows(LEDGER, "entries")).toBe(ROWS);
    },
    LEDGER,
  );

  clusterTest(
    "the final backup of a deleted cluster contains its last rows",
    async () => {
      await patchClusterSpec(LEDGER, { deletion: { finalBackup: true, volumes: "delete" } });
      await queryPrimary(LEDGER, "INSERT INTO entries VALUES (-2, 'the last one')");
      await deleteCluster(LEDGER, RESTORE_TIMEOUT_MS);
      const final = "porpoise.dev/final-backup-of";
      const left = await kubectlInNamespace("get", "mysqlbackup", "-l", final, "-o", "name");
      const backup = left.trim().split("/")[1] ?? "";
      expect(backup).toMatch(/^ledger-final-\d{12}$/);
      const ref = { namespace: E2E_NAMESPACE, name: "from-final" };
      await applyCluster(ref, { instances: 1, bootstrap: { restore: { backup } } });
      await waitForClusterMembers(ref, { members: listInstanceNames(ref, 1) }, RESTORE_TIMEOUT_MS);
      expect(await countTableRows(ref, "entries")).toBe(ROWS + 1);
      await deleteBackup(backup);
    },
    LEDGER,
  );

  // The source cluster has been deleted by the time these tests run.
  const testRestore = (name: string, spec: () => object) =>
    clusterTest(
      `the restored cluster ${name} has every row`,
      async () => {
        const ref = { namespace: E2E_NAMESPACE, name };
        await applyCluster(ref, spec());
        await waitForHealthyCluster(ref, { deadlineMs: RESTORE_TIMEOUT_MS });
        expect(await countTableRows(ref, "entries")).toBe(ROWS);
        expect(await countTableRows(ref, WRITE_LOAD_TABLE)).toBeGreaterThanOrEqual(
          before[name.slice(5)] ?? Infinity,
        );
        // The cluster accepts writes with the credentials from its own Secrets.
        await queryPrimary(ref, "INSERT INTO entries VALUES (-1, 'after the restore')");
        expect(await countTableRows(ref, "entries")).toBe(ROWS + 1);
      },
      { namespace: E2E_NAMESPACE, name },
    );

  testRestore("from-disk", () => ({ bootstrap: { restore: { backup: "ledger-disk" } } }));
  testRestore("from-away", () => ({
    backup: { stores: stores() },
    bootstrap: { restore: { store: "away", path: backupsByStore["away"]?.status?.path ?? "" } },
  }));
});
