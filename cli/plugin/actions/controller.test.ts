/** Runs the plugin and the controller against one fake API server, to check what the user sees. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import type { MySQLOperation } from "../../../api/kinds/mysqloperation";
import type { KubeObject } from "../../../lib/kube/objects";
import { AccountsTestHarness } from "../../../test/kit/controller/accountsHarness";
import {
  SUCCESSFUL_BACKUP_RESULT,
  BackupTestHarness,
  SAMPLE_BACKUP_STORES,
} from "../../../test/kit/controller/backupHarness";
import { RestoreTestHarness } from "../../../test/kit/controller/restoreHarness";
import { buildSucceededBackup } from "../../../test/kit/plugin/sampleActions";
import { SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";
import { OperationTestHarness } from "../../../test/kit/controller/operationHarness";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";

const FETCHING = { phase: "fetching", bytes: 2 ** 30, totalBytes: 2 ** 31, bytesPerSecond: 2 ** 24 } as const;

/** Adds the metadata that the API server sets on creation. */
function addServerMetadata<T extends KubeObject>(object: T, nowMs: number): T {
  const { uid = "00000001-0000", generation = 1, creationTimestamp } = object.metadata;
  const time = creationTimestamp ?? new Date(nowMs).toISOString();
  return { ...object, metadata: { ...object.metadata, uid, generation, creationTimestamp: time } };
}

describe("operations", () => {
  let harness: OperationTestHarness;
  let cli: CliTestHarness;
  /** Changes in the cluster, applied one per poll. */
  let steps: (() => void)[];

  beforeEach(async () => {
    harness = new OperationTestHarness();
    await harness.createReadyCluster();
    cli = new CliTestHarness(undefined, undefined, harness.kube);
    steps = [];
    cli.onSleep = async () => {
      steps.shift()?.();
      for (const one of harness.kube.all<MySQLOperation>("MySQLOperation")) {
        const operation = addServerMetadata(one, harness.nowMs);
        harness.kube.put(operation);
        harness.openOperations.update(operation);
      }
      await harness.reconcile();
      harness.syncStatefulSets();
    };
  });

  const nothing = (): void => undefined;

  test("switchover prints each step and the result", async () => {
    steps = [nothing, nothing, () => harness.electPrimary("shop-2", 2)];
    const { out, err, code } = await cli.runCommand("switchover", "shop", "--to=shop-2");
    expect(err.trim().split("\n")).toEqual([
      "context test",
      "Queued",
      "Running 1/2: Opening the new primary for writes: Waiting for a new primary.",
    ]);
    expect(out).toBe(
      "Switched over from shop-0 to shop-2 in term 2. Writes resumed 0.21 s after the election began.\n",
    );
    expect(code).toBe(0);
  });

  test("restart names the instance that is being restarted", async () => {
    steps = [nothing, nothing, nothing, () => harness.electPrimary("shop-1", 2)];
    const { out, err, code } = await cli.runCommand("restart", "shop");
    expect(err).toMatch(/^Running 0\/4: Restarting shop-2/m);
    expect(err).toMatch(/^Running 1\/4: Restarting shop-1/m);
    expect([out, code]).toEqual(["Restarted shop-2, shop-1, shop-0.\n", 0]);
  });

  test("stop fails with the controller's message if it is cancelled", async () => {
    steps = [
      nothing,
      nothing,
      () => harness.cancel(harness.kube.all("MySQLOperation")[0]?.metadata.name ?? ""),
    ];
    const { err, code } = await cli.runCommand("stop", "shop");
    expect(err).toMatch(/^Running 1\/2: Stopping the instances: Waiting for shop-0/m);
    expect(err).toMatch(/^error: .*ancelled/m);
    expect(code).toBe(1);
    expect(harness.cluster().spec.stopped).toBe(false);
    expect(harness.agents.members.size).toBe(SAMPLE_VOTER_NAMES.length);
  });
});

test("users create reports a ready account or the error from MySQL, and revoke-password its new password", async () => {
  const harness = new AccountsTestHarness();
  const cli = new CliTestHarness(undefined, undefined, harness.kube);
  cli.onSleep = async () => {
    for (const one of harness.kube.all("MySQLUser"))
      harness.kube.put(addServerMetadata(one, harness.now.getTime()));
    await harness.reconcile();
  };
  const made = await cli.runCommand("users", "create", "api", "--database=orders");
  expect(made.out).toMatch(
    /^MySQLUser api is ready\nSecret api-mysql contains the username, password and endpoints/,
  );
  expect(harness.readSecret("api-mysql")).toMatchObject({ username: "api", database: "orders" });
  expect((await cli.runCommand("users")).out).toMatch(
    /^api +api +shop +Ready +api-mysql +readWrite on orders/m,
  );
  const { password: leaked } = harness.readSecret("api-mysql");
  expect((await cli.runCommand("users", "revoke-password", "api", "--yes")).out).toContain(
    "api-mysql has the new password",
  );
  expect(harness.readSecret("api-mysql")["password"]).not.toBe(leaked);
  harness.agents.mysqlErrorsByOwner.set("retail/web", "MySQL has an account web already.");
  const refused = await cli.runCommand("users", "create", "web", "--database=orders");
  expect(refused.err).toContain("error: MySQL has an account web already.");
  expect(refused.code).toBe(1);
});

test("backup prints its progress, size and location", async () => {
  const harness = new BackupTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  const cli = new CliTestHarness(undefined, undefined, harness.kube);
  let polls = 0;
  cli.onSleep = async () => {
    polls += 1;
    for (const one of harness.kube.all<MySQLBackup>("MySQLBackup")) {
      const backup = addServerMetadata(one, harness.nowMs);
      harness.kube.put(backup);
      harness.openBackups.update(backup);
    }
    await harness.reconcile();
    harness.startJobs();
    const [job] = harness.jobs();
    if (job && polls > 3) harness.finishJob(job.metadata.name, SUCCESSFUL_BACKUP_RESULT);
  };
  const { out, err, code } = await cli.runCommand("backup", "shop");
  expect([err.split("\n")[1], code]).toEqual(["Pending", 0]);
  expect(out).toMatch(/^Backup shop-20261121120000 completed: 1Gi, stored in s3:\/\/shop-mysql\/prod\//);
});

test("an in-place restore prints each step once and reports the Job's error", async () => {
  const harness = new RestoreTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  const cli = new CliTestHarness(undefined, undefined, harness.kube);
  const backup = buildSucceededBackup("nightly", "2026-11-21T02:30:00Z");
  const store = SAMPLE_BACKUP_STORES.stores?.[0];
  const path = `${harness.cluster().status?.clusterId}/base/x`;
  harness.kube.put({ ...backup, status: { ...backup.status, path, store } } as MySQLBackup);
  const nameOf = (): string => harness.kube.all("MySQLRestore")[0]?.metadata.name ?? "";
  const steps = [
    () => undefined,
    () => undefined,
    () => harness.startJobs(),
    () => harness.reportJobProgress(harness.getRestoreJobName(nameOf()), FETCHING),
    () =>
      harness.reportJobProgress(harness.getRestoreJobName(nameOf()), {
        ...FETCHING,
        bytes: 2 ** 30 + 2 ** 29,
      }),
    () =>
      harness.finishJob(
        harness.getRestoreJobName(nameOf()),
        { error: "x needs 3 GiB, and the volume has 1 GiB free" },
        1,
      ),
  ];
  cli.onSleep = async () => {
    for (const one of harness.kube.all<MySQLRestore>("MySQLRestore")) {
      const restore = addServerMetadata(one, harness.nowMs);
      harness.kube.put(restore);
      harness.openRestores.update(restore);
    }
    steps.shift()?.();
    await harness.reconcile();
  };
  const { err, code } = await cli.runCommand("restore", "shop", "--yes");
  expect(err.match(/fetching/g)).toHaveLength(1);
  expect(err).toContain(
    "error: Failed to prepare the restored data: x needs 3 GiB, and the volume has 1 GiB free.",
  );
  expect(code).toBe(1);
});
