/**
 * Creates a cluster, deletes it while retaining its volumes, recreates it on them, and deletes it with its
 * volumes. The body is kept out of the test file so that the test file stays the smallest and runs last.
 */
import { expect } from "vitest";
import { resourceNames } from "../../../api/kinds/names";
import { ANNOTATION } from "../../../api/kinds/labels";
import { readSecret } from "../../kit/cluster/read";
import { deleteCluster } from "../../kit/cluster/create";
import {
  isDataConsistent,
  checkDataConsistency,
  formatConsistencyReport,
} from "../../kit/clients/consistency";
import type { ClusterStateSnapshot } from "../../kit/cluster/snapshot";
import { TESTED_MYSQL_SERIES } from "../../kit/process/mysqlPackage";
import { waitFor } from "../../kit/waits";
import { WriteLoadGenerator } from "../../kit/clients/writers";
import { waitForRemainingObjects, listClusterClaims } from "./leftovers";
import { listInstanceNames, patchClusterSpec } from "./members";
import {
  kubectlInNamespace,
  createSharedCluster,
  E2E_NAMESPACE,
  SHOP_CLUSTER,
  ensureHealthyCluster,
} from "./sharedCluster";

const ROWS = 20;

/** Writes a few rows with the current credentials from the Secret. */
async function writeRows(): Promise<WriteLoadGenerator> {
  const writers = await WriteLoadGenerator.start(SHOP_CLUSTER, { writers: 2 });
  const wait = { deadlineMs: 30_000 };
  const enough = waitFor(`${ROWS} rows acknowledged`, wait, () => {
    const rows = writers.entries().filter(({ outcome }) => outcome === "ok").length;
    return rows >= ROWS ? { value: undefined } : `${rows} rows`;
  });
  await enough.finally(() => writers.stop());
  return writers;
}

/** Checks that the cluster reports Ready in the form that Kubernetes tools expect. */
async function expectReady({ cluster, pods }: ClusterStateSnapshot): Promise<void> {
  await kubectlInNamespace("wait", "mysqlcluster/shop", "--for=condition=Ready", "--timeout=10s");
  const status = cluster?.status;
  expect(status).toMatchObject({ ready: "3/3", instances: 3, phase: "Ready" });
  expect(status?.version).toContain(TESTED_MYSQL_SERIES);
  const conditions = new Map(status?.conditions?.map(({ type, status: is }) => [type, is]));
  for (const good of ["Ready", "Available", "FaultTolerant", "Replicating"])
    expect(conditions.get(good), good).toBe("True");
  for (const bad of ["Reconciling", "Stalled"]) expect(conditions.get(bad), bad).toBe("False");
  expect(new Set(pods.map(({ node }) => node)).size, "one instance per node").toBe(3);
  const line = (await kubectlInNamespace("get", "mysql", "shop", "--no-headers")).split(/\s+/);
  expect(line.slice(0, 6)).toEqual(["shop", "raft", status?.primary, "3/3", status?.version, "Ready"]);
}

const readAppPassword = async (): Promise<string | undefined> =>
  (await readSecret(E2E_NAMESPACE, resourceNames.appSecret(SHOP_CLUSTER.name))).password;

export async function verifyClusterLifecycle(): Promise<void> {
  const first = await ensureHealthyCluster();
  await expectReady(first);
  const before = await writeRows();
  const password = await readAppPassword();

  const claims = await listClusterClaims(SHOP_CLUSTER);
  const data = listInstanceNames(SHOP_CLUSTER, 3).map(
    (name) => `persistentvolumeclaim/${resourceNames.dataVolume(name)}`,
  );
  expect(claims).toEqual(expect.arrayContaining(data));
  const keys = [resourceNames.appSecret, resourceNames.rootSecret, resourceNames.systemSecret].map(
    (getName) => `secret/${getName(SHOP_CLUSTER.name)}`,
  );
  await deleteCluster(SHOP_CLUSTER);
  await waitForRemainingObjects(SHOP_CLUSTER, [...claims, ...keys]);

  const again = await createSharedCluster("apply on retained volumes until healthy");
  const getClusterId = ({ cluster }: ClusterStateSnapshot) =>
    cluster?.metadata.annotations?.[ANNOTATION.clusterId];
  expect(again.cluster?.metadata.uid).not.toBe(first.cluster?.metadata.uid);
  expect(getClusterId(first)).toBeTruthy();
  expect(getClusterId(again)).toBe(getClusterId(first));
  expect(again.cluster?.status?.term).toBeGreaterThan(first.cluster?.status?.term ?? NaN);
  expect(await readAppPassword()).toBe(password);
  const after = await writeRows();
  const written = [before, after].map((writers) => ({ run: writers.run, entries: writers.entries() }));
  const consistency = await checkDataConsistency(SHOP_CLUSTER, written);
  expect(isDataConsistent(consistency), formatConsistencyReport(consistency)).toBe(true);

  await patchClusterSpec(SHOP_CLUSTER, { deletion: { volumes: "delete" } });
  await deleteCluster(SHOP_CLUSTER);
  await waitForRemainingObjects(SHOP_CLUSTER, []);
  for (const writers of [before, after]) writers.deleteLog();
}
