/** Backs up a cluster under load to a volume and to S3, and bootstraps a new cluster from each backup. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect } from "vitest";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { buildTool } from "../../../sandbox/build";
import { NETWORK } from "../../../sandbox/config";
import { applyManifests, kubectl } from "../../../sandbox/kube";
import { freePorts, startChild, type Child } from "../../../testkit/apiserver/children";
import { TABLE } from "../../../testkit/clients/member";
import { Writers } from "../../../testkit/clients/writers";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../testkit/cluster/create";
import { awaitHealthy, readCluster, type ClusterRef } from "../../../testkit/cluster/read";
import { backUp, countOf, deleteBackup, makeClaim, query, RESTORE_MS } from "../backups";
import { awaitMembers, instancesOf, leaderOf, patchSpec } from "../members";
import { awaitSuccess, operationManifest } from "../operations";
import { NAMESPACE, scenario, UNHURRIED, WHOLE_MS } from "../shop";

const LEDGER: ClusterRef = { namespace: NAMESPACE, name: "ledger" };
const ROWS = 2_000;
const KEYS = { AWS_ACCESS_KEY_ID: "porpoise-e2e", AWS_SECRET_ACCESS_KEY: "a-secret-of-this-test" };

let s3: Child;
let directory: string;
let port: number;

const stores = () => [
  { name: "disk", pvc: { claimName: "ledger-backups", path: "mysql" } },
  {
    name: "away",
    secretName: "ledger-s3",
    s3: { bucket: "backups", prefix: "e2e", endpoint: `http://${NETWORK.host}:${port}`, pathStyle: true },
  },
];

const backUpTo = (store: string): Promise<MySQLBackup> =>
  backUp(`ledger-${store}`, { cluster: LEDGER.name, store });

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "porpoise-backups-"));
  mkdirSync(join(directory, "data", "backups"), { recursive: true });
  [port = 0] = await freePorts(1);
  const command = [await buildTool("versitygw"), "--quiet", "--port", `${NETWORK.host}:${port}`];
  const env = { ROOT_ACCESS_KEY: KEYS.AWS_ACCESS_KEY_ID, ROOT_SECRET_KEY: KEYS.AWS_SECRET_ACCESS_KEY };
  s3 = startChild({
    name: "versitygw",
    directory,
    env,
    command: [...command, "posix", join(directory, "data")],
  });
  await ensureNamespace(NAMESPACE);
  await makeClaim("ledger-backups");
  await applyManifests([
    {
      apiVersion: "v1",
      kind: "Secret",
      stringData: KEYS,
      metadata: { name: "ledger-s3", namespace: NAMESPACE },
    },
  ]);
  await applyCluster(LEDGER, { backup: { stores: stores() } });
  await awaitHealthy(LEDGER, { deadlineMs: WHOLE_MS });
}, 600_000);

afterAll(async () => {
  for (const name of ["ledger-disk", "ledger-away"]) await deleteBackup(name);
  for (const name of ["from-disk", "from-away", "from-final", LEDGER.name])
    await deleteCluster({ namespace: NAMESPACE, name });
  await s3?.stop();
  rmSync(directory, { recursive: true, force: true });
}, 600_000);

describe("physical backups", () => {
  const made: Record<string, MySQLBackup> = {};
  /** The row count when each backup started. The backup must contain at least these rows. */
  const before: Record<string, number> = {};

  scenario(
    "backups to a volume and to S3 do not block commits",
    async () => {
      await query(LEDGER, "CREATE TABLE entries (id INT PRIMARY KEY, note VARCHAR(40))");
      const numbers = Array.from({ length: ROWS }, (_, id) => `(${id}, 'entry ${id}')`);
      await query(LEDGER, `INSERT INTO entries VALUES ${numbers.join()}`);
      const writers = await Writers.start(LEDGER, { ...UNHURRIED, writers: 1 });
      try {
        for (const store of ["disk", "away"]) {
          before[store] = await countOf(LEDGER, TABLE);
          made[store] = await backUpTo(store);
          expect(await countOf(LEDGER, TABLE)).toBeGreaterThan(before[store]);
        }
      } finally {
        await writers.stop();
      }
      const { members = [] } = (await readCluster(LEDGER))?.status ?? {};
      const replicas = members.filter(({ role }) => role === "replica").map(({ name }) => name);
      for (const { status } of Object.values(made)) {
        expect(status).toMatchObject({ verified: true });
        expect(replicas).toContain(status?.source);
      }
    },
    LEDGER,
  );

  scenario(
    "a replica is rebuilt from the latest backup and catches up from the primary",
    async () => {
      const { name: primary } = await leaderOf(LEDGER);
      const replica = instancesOf(LEDGER, 3).find((name) => name !== primary) ?? "";
      const rebuild = { instances: [replica], from: "backup" };
      const spec = { cluster: LEDGER.name, type: "rebuild", rebuild, timeout: "20m" };
      await applyManifests(operationManifest("refill", spec));
      const { status } = await awaitSuccess("refill", RESTORE_MS);
      expect(status?.result).toBe(
        `Rebuilt ${replica} from backup ledger-away and the primary's binary logs.`,
      );
      await awaitHealthy(LEDGER, { deadlineMs: WHOLE_MS });
      expect(await countOf(LEDGER, "entries")).toBe(ROWS);
    },
    LEDGER,
  );

  scenario(
    "the final backup of a deleted cluster contains its last rows",
    async () => {
      await patchSpec(LEDGER, { deletion: { finalBackup: true, volumes: "delete" } });
      await query(LEDGER, "INSERT INTO entries VALUES (-2, 'the last one')");
      await deleteCluster(LEDGER, RESTORE_MS);
      const final = "porpoise.dev/final-backup-of";
      const left = await kubectl(["-n", NAMESPACE, "get", "mysqlbackup", "-l", final, "-o", "name"]);
      const backup = left.trim().split("/")[1] ?? "";
      expect(backup).toMatch(/^ledger-final-\d{12}$/);
      const ref = { namespace: NAMESPACE, name: "from-final" };
      await applyCluster(ref, { instances: 1, bootstrap: { restore: { backup } } });
      await awaitMembers(ref, { members: instancesOf(ref, 1) }, RESTORE_MS);
      expect(await countOf(ref, "entries")).toBe(ROWS + 1);
      await deleteBackup(backup);
    },
    LEDGER,
  );

  // The source cluster has been deleted by the time these tests run.
  const restored = (name: string, spec: () => object) =>
    scenario(
      `the restored cluster ${name} has every row`,
      async () => {
        const ref = { namespace: NAMESPACE, name };
        await applyCluster(ref, spec());
        await awaitHealthy(ref, { deadlineMs: RESTORE_MS });
        expect(await countOf(ref, "entries")).toBe(ROWS);
        expect(await countOf(ref, TABLE)).toBeGreaterThanOrEqual(before[name.slice(5)] ?? Infinity);
        // The cluster accepts writes with the credentials from its own Secrets.
        await query(ref, "INSERT INTO entries VALUES (-1, 'after the restore')");
        expect(await countOf(ref, "entries")).toBe(ROWS + 1);
      },
      { namespace: NAMESPACE, name },
    );

  restored("from-disk", () => ({ bootstrap: { restore: { backup: "ledger-disk" } } }));
  restored("from-away", () => ({
    backup: { stores: stores() },
    bootstrap: { restore: { store: "away", path: made["away"]?.status?.path ?? "" } },
  }));
});
