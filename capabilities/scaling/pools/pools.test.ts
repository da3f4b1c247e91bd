import { expect, test } from "vitest";
import { MYSQLREADPOOL_KIND } from "../../../api/kinds/mysqlreadpool";
import { API_VERSION } from "../../../api/kinds/names";
import { toObjectRef } from "../../../lib/kube/objects";
import {
  ClusterTestHarness,
  createFakeControllerDependencies,
} from "../../../test/kit/controller/clusterHarness";
import { createTestReconcilers } from "../../../test/kit/controller/reconcilers";
import { ReadPoolCache, type ReadPoolObject } from "./readPoolCache";

const buildReadPool = (
  instances: number,
  more: Partial<ReadPoolObject["metadata"]> = {},
  pool = "eu",
): ReadPoolObject => ({
  apiVersion: API_VERSION,
  kind: MYSQLREADPOOL_KIND,
  metadata: { name: `shop-${pool}`, namespace: "retail", uid: "1", generation: 1, ...more },
  spec: { cluster: "shop", pool, instances },
});

async function createClusterWithPool(): Promise<{
  played: ClusterTestHarness;
  book: ReadPoolCache;
  woken: string[];
}> {
  const woken: string[] = [];
  const book = new ReadPoolCache((key) => woken.push(key));
  const played = new ClusterTestHarness();
  played.ports = {
    ...createFakeControllerDependencies(played.kube, played.agents, () => played.nowMs),
    reconcilers: createTestReconcilers({ pools: book }),
  };
  await played.createReadyCluster({ readReplicas: [{ name: "eu" }] });
  return { played, book, woken };
}

const poolOf = (played: ClusterTestHarness) => played.cluster().spec.readReplicas?.[0];
const readPool = (played: ClusterTestHarness, name = "shop-eu") =>
  played.kube.find<ReadPoolObject>(`${MYSQLREADPOOL_KIND} retail/${name}`);

test("applies the size of a MySQLReadPool to its pool and reports the status", async () => {
  const { played, book, woken } = await createClusterWithPool();
  // The harness stores defaults, but the API server does not.
  await played.kube.patch(toObjectRef(played.cluster()), { spec: { readReplicas: [{ name: "eu" }] } });
  played.kube.put(buildReadPool(3));
  book.update(buildReadPool(3));
  expect(woken).toEqual(["retail/shop"]);
  await played.run();
  expect(poolOf(played)).toEqual({ name: "eu", instances: 3 });
  await played.run();
  expect(played.listStatefulSetNames()).toContain("shop-eu-2");
  expect(readPool(played)?.status).toMatchObject({
    phase: "Scaling",
    selector: "porpoise.dev/cluster=shop,porpoise.dev/pool=eu",
  });
});

test("removes no instances when an edit of the cluster omits the pool's size", async () => {
  const { played, book } = await createClusterWithPool();
  played.kube.put(buildReadPool(2));
  book.update(buildReadPool(2));
  for (let i = 0; i < 3; i += 1) await played.run();
  played.syncStatefulSets();
  await played.run();
  played.applySpec({ readReplicas: [{ name: "eu" }] });
  for (let i = 0; i < 3; i += 1) await played.run();
  expect(poolOf(played)).toMatchObject({ instances: 2 });
  expect(played.listDeleteCalls("StatefulSet")).toEqual([]);
});

test("ignores a deleted MySQLReadPool that is still cached", async () => {
  const { played, book } = await createClusterWithPool();
  book.update(buildReadPool(3));
  await played.run();
  expect(poolOf(played)?.instances ?? 1).toBe(1);
  expect(book.listForCluster("retail/shop")).toEqual([]);
});

test("uses the older of two MySQLReadPools for one pool, and reports the conflict on the other", async () => {
  const { played, book } = await createClusterWithPool();
  const second = buildReadPool(5, { name: "other", uid: "2", creationTimestamp: "2026-11-02T00:00:00Z" });
  for (const one of [buildReadPool(2, { creationTimestamp: "2026-11-01T00:00:00Z" }), second]) {
    played.kube.put(one);
    book.update(one);
  }
  await played.run();
  expect(poolOf(played)).toMatchObject({ instances: 2 });
  expect(readPool(played, "other")?.status?.conditions?.[0]?.message).toBe(
    "MySQLReadPool shop-eu already sets the size of pool eu. Delete one of the two.",
  );
});

test("gives up its ownership of the pools, even after the MySQLReadPool has been deleted", async () => {
  const { played } = await createClusterWithPool();
  const pools = { "f:readReplicas": { 'k:{"name":"eu"}': { "f:instances": {}, "f:delay": {} } } };
  const flux = { manager: "kustomize-controller", fieldsV1: { "f:spec": pools } };
  const porpoise = (spec: object) => ({ manager: "porpoise", fieldsV1: { "f:spec": spec } });
  const managedFields = [flux, porpoise({ ...pools, "f:stopped": {} })];
  await played.kube.patch(toObjectRef(played.cluster()), { metadata: { managedFields } });
  await played.run();
  expect(played.cluster().metadata).toHaveProperty("managedFields", [flux, porpoise({ "f:stopped": {} })]);
});
