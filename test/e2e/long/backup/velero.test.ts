/** Runs the commands of docs/velero.md with Velero itself. It needs `VELERO` and `VELERO_AWS_PLUGIN`. */
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { CSI_STORAGE_CLASSES, startCsiDriver } from "../../../../sandbox/csi";
import { applyManifests, kubectl } from "../../../../sandbox/kube";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { canLogIn, waitForPassword } from "../../../drills/accounts";
import { buildResource, listBackups, runWaitingKubectl } from "../../../drills/backups";
import { BASE_SPEC } from "../../../drills/drillCluster";
import { applyCluster, deleteNamespace, ensureNamespace } from "../../../kit/cluster/create";
import { readCluster, waitForHealthyCluster, type ClusterRef } from "../../../kit/cluster/read";
import { IS_VELERO_AVAILABLE, startVelero } from "../../../kit/velero";
import { countTableRows, queryPrimary, RESTORE_TIMEOUT_MS } from "../../support/backups";
import { runInUserShell } from "../../changes/userShell";
import { patchClusterSpec } from "../../support/members";

const ORIGINAL: ClusterRef = { namespace: "retail", name: "shop" };
const COPY: ClusterRef = { ...ORIGINAL, namespace: "retail-copy" };
const DIRECTORY = join(CHECKOUT_ROOT, "out", "velero");
const storageClass = CSI_STORAGE_CLASSES.growing;
const SPEC = {
  instances: 1,
  resources: BASE_SPEC.resources,
  config: BASE_SPEC.config,
  failover: BASE_SPEC.failover,
  storage: { size: "2Gi", storageClass },
  backup: { stores: [{ name: "main", pvc: { claimName: "backups" } }] },
};

const PAGE = readFileSync(join(CHECKOUT_ROOT, "docs/velero.md"), "utf8").replace(/\\\n\s*/g, "");
const COMMANDS = PAGE.match(/(?<=^ *)(velero|kubectl) .*/gm) ?? [];

/** Runs the page's first command that contains `subcommand`, with the changes that the reader would make. */
function runFromPage(
  subcommand: string,
  namespace: string,
  adapt = (command: string) => command,
): Promise<string> {
  const command = COMMANDS.find((one) => one.includes(subcommand));
  if (command === undefined) throw new Error(`docs/velero.md has no command with "${subcommand}"`);
  return runInUserShell([adapt(command)], { namespace, directory: DIRECTORY });
}

/** Velero exits with 0 even if a backup or restore fails. */
async function runVelero(subcommand: string, adapt?: (command: string) => string): Promise<void> {
  expect(await runFromPage(subcommand, "default", adapt)).toContain("completed with status: Completed");
}

async function takeBackup(namespace: string, name: string): Promise<string> {
  await applyManifests([buildResource("MySQLBackup", { name, namespace })]);
  await runWaitingKubectl(namespace, "wait", `mysqlbackup/${name}`, "--for=jsonpath={.status.endTime}");
  const { status } = (await listBackups(namespace)).find(({ metadata }) => metadata.name === name) ?? {};
  expect(status?.phase, JSON.stringify(status?.conditions)).toBe("Succeeded");
  return status?.path ?? "";
}

const waitForPhase = (namespace: string, object: string, phase: string): Promise<string> =>
  runWaitingKubectl(namespace, "wait", object, `--for=jsonpath={.status.phase}=${phase}`);

describe.runIf(IS_VELERO_AVAILABLE)("Velero", () => {
  let removeVelero: (() => Promise<void>) | undefined;
  let password = "";
  let backupPath = "";

  async function expectRestored(ref: ClusterRef, rows: number): Promise<void> {
    await waitForHealthyCluster(ref, { instances: 1, deadlineMs: RESTORE_TIMEOUT_MS });
    expect(await countTableRows(ref, "stock")).toBe(rows);
    expect(await waitForPassword(ref.namespace)).toBe(password);
    expect(await canLogIn(ref, password)).toBe(true);
    await waitForPhase(ref.namespace, "mysqlbackup/nightly", "Succeeded");
    await takeBackup(ref.namespace, "first");
  }

  beforeAll(async () => {
    const { namespace } = ORIGINAL;
    rmSync(DIRECTORY, { recursive: true, force: true });
    mkdirSync(DIRECTORY, { recursive: true });
    await startCsiDriver();
    removeVelero = await startVelero(DIRECTORY);
    await ensureNamespace(namespace);
    const claim = {
      storageClassName: storageClass,
      accessModes: ["ReadWriteOnce"],
      resources: { requests: { storage: "1Gi" } },
    };
    await applyManifests([
      {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: "backups", namespace },
        spec: claim,
      },
      buildResource("MySQLDatabase", { name: "orders", namespace }),
      buildResource("MySQLUser", { name: "orders", namespace }),
    ]);
    await applyCluster(ORIGINAL, SPEC);
    await waitForHealthyCluster(ORIGINAL, { instances: 1, deadlineMs: RESTORE_TIMEOUT_MS });
    password = await waitForPassword(namespace);
    await queryPrimary(ORIGINAL, "CREATE TABLE stock (id INT PRIMARY KEY)");
    await queryPrimary(ORIGINAL, "INSERT INTO stock VALUES (1), (2)");
    backupPath = await takeBackup(namespace, "nightly");
    await queryPrimary(ORIGINAL, "INSERT INTO stock VALUES (3)");
  }, 1_500_000);

  afterAll(async () => {
    for (const { namespace } of [COPY, ORIGINAL]) await deleteNamespace(namespace, 300_000);
    await removeVelero?.();
  }, 900_000);

  test("brings a running cluster back from its backup store, in another namespace", async () => {
    const { namespace } = COPY;
    const toCopy = (command: string) => `${command} --namespace-mappings retail:${namespace}`;
    await runVelero("backup create");
    await runVelero("secrets,configmaps", toCopy);
    await runVelero("'!porpoise.dev/cluster'", toCopy);
    const restore = { store: "main", path: backupPath };
    await applyCluster(COPY, { ...SPEC, bootstrap: { restore } });
    await runVelero("mysqlusers", toCopy);
    await expectRestored(COPY, 2);
    await deleteNamespace(namespace, 300_000);
  });

  test("brings a deleted namespace back from the volumes of a stopped cluster", async () => {
    const { namespace } = ORIGINAL;
    const second = (command: string) => command.replace("retail-1", "retail-2");
    await applyManifests([buildResource("MySQLOperation", { name: "stop", namespace }, { type: "stop" })]);
    await waitForPhase(namespace, "mysqloperation/stop", "Succeeded");
    await waitForPhase(namespace, "mysqlcluster/shop", "Stopped");
    const clusterId = (await readCluster(ORIGINAL))?.status?.clusterId ?? "";
    await runVelero("backup create", second);
    await deleteNamespace(namespace, 300_000);

    for (const step of ["secrets,configmaps", "'!porpoise.dev/cluster'", "cluster=shop", "mysqlclusters"])
      await runVelero(step, second);
    await patchClusterSpec(ORIGINAL, { stopped: false });
    await runVelero("mysqlusers", second);
    await expectRestored(ORIGINAL, 3);
    const result = ["-n", namespace, "get", "mysqloperation/stop", "-o", "jsonpath={.status.result}"];
    expect(await kubectl(result)).toContain("not run again");
    expect((await readCluster(ORIGINAL))?.status?.backupFolder).toContain(`${clusterId}-copy-`);

    await runFromPage("adopt-backups", namespace, (one) => one.replace("<original cluster ID>", clusterId));
    const isAdopted = `--for=jsonpath={.status.path}=${backupPath}`;
    await runWaitingKubectl(namespace, "wait", "mysqlbackup/nightly", isAdopted);
  });
});
