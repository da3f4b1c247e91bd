/**
 * Creates a cluster, deletes it while retaining its volumes, recreates it on them, and deletes it with its
 * volumes. The body is kept out of the test file so that the test file stays the smallest and runs last.
 */
import { expect } from "vitest";
import { names } from "../../api/kinds/names";
import { ANNOTATION } from "../../api/kinds/labels";
import { readSecret } from "../../testkit/cluster/read";
import { deleteCluster } from "../../testkit/cluster/create";
import { isGood, verdict, verdictText } from "../../testkit/clients/verdict";
import type { View } from "../../testkit/cluster/view";
import { waitFor } from "../../testkit/waits";
import { Writers } from "../../testkit/clients/writers";
import { kubectl } from "../../sandbox/kube";
import { awaitLeft, claimsOf } from "./leftovers";
import { instancesOf, patchSpec } from "./members";
import { makeShop, NAMESPACE, SHOP, wholeShop } from "./shop";

const ROWS = 20;

/** Writes a few rows with the current credentials from the Secret. */
async function write(): Promise<Writers> {
  const writers = await Writers.start(SHOP, { writers: 2 });
  const wait = { deadlineMs: 30_000 };
  const enough = waitFor(`${ROWS} rows acknowledged`, wait, () => {
    const rows = writers.entries().filter(({ outcome }) => outcome === "ok").length;
    return rows >= ROWS ? { value: undefined } : `${rows} rows`;
  });
  await enough.finally(() => writers.stop());
  return writers;
}

/** Checks that the cluster reports Ready in the form that Kubernetes tools expect. */
async function expectReady({ cluster, pods }: View): Promise<void> {
  await kubectl(["-n", NAMESPACE, "wait", "mysqlcluster/shop", "--for=condition=Ready", "--timeout=10s"]);
  const status = cluster?.status;
  expect(status).toMatchObject({ ready: "3/3", instances: 3, phase: "Ready" });
  const conditions = new Map(status?.conditions?.map(({ type, status: is }) => [type, is]));
  for (const good of ["Ready", "Available", "FaultTolerant", "Replicating"])
    expect(conditions.get(good), good).toBe("True");
  for (const bad of ["Reconciling", "Stalled"]) expect(conditions.get(bad), bad).toBe("False");
  expect(new Set(pods.map(({ node }) => node)).size, "one instance per node").toBe(3);
  const line = (await kubectl(["-n", NAMESPACE, "get", "mysql", "shop", "--no-headers"])).split(/\s+/);
  expect(line.slice(0, 6)).toEqual(["shop", "raft", status?.primary, "3/3", status?.version, "Ready"]);
}

const passwordNow = async (): Promise<string | undefined> =>
  (await readSecret(NAMESPACE, names.appSecret(SHOP.name))).password;

export async function wholeLifecycle(): Promise<void> {
  const first = await wholeShop();
  await expectReady(first);
  const before = await write();
  const password = await passwordNow();

  const claims = await claimsOf(SHOP);
  const data = instancesOf(SHOP, 3).map((name) => `persistentvolumeclaim/${names.dataVolume(name)}`);
  expect(claims).toEqual(expect.arrayContaining(data));
  const keys = [names.appSecret, names.rootSecret, names.systemSecret].map((of) => `secret/${of(SHOP.name)}`);
  await deleteCluster(SHOP);
  await awaitLeft(SHOP, [...claims, ...keys]);

  const again = await makeShop("apply on retained volumes until healthy");
  const idOf = ({ cluster }: View) => cluster?.metadata.annotations?.[ANNOTATION.clusterId];
  expect(again.cluster?.metadata.uid).not.toBe(first.cluster?.metadata.uid);
  expect(idOf(first)).toBeTruthy();
  expect(idOf(again)).toBe(idOf(first));
  expect(again.cluster?.status?.term).toBeGreaterThan(first.cluster?.status?.term ?? NaN);
  expect(await passwordNow()).toBe(password);
  const after = await write();
  const written = [before, after].map((writers) => ({
    run: writers.run,
    entries: writers.entries(),
  }));
  const judged = await verdict(SHOP, written);
  expect(isGood(judged), verdictText(judged)).toBe(true);

  await patchSpec(SHOP, { deletion: { volumes: "delete" } });
  await deleteCluster(SHOP);
  await awaitLeft(SHOP, []);
  for (const writers of [before, after]) writers.forget();
}
