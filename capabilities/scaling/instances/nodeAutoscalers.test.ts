import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { Pod } from "../../../lib/kube/objects";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

const DO_NOT_DISRUPT = "karpenter.sh/do-not-disrupt";
const DISPOSABLE_VOLUMES = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";

async function start(spec: MySQLClusterSpec): Promise<ClusterTestHarness> {
  const harness = new ClusterTestHarness();
  const instances = ["shop-0", "shop-1", "shop-2"].slice(0, spec.instances);
  await harness.createReadyCluster(spec, spec.witness ? [...instances, "shop-witness"] : instances);
  return harness;
}

const readAnnotations = ({ kube }: ClusterTestHarness, member = "shop-0") =>
  kube.find<Pod>(`Pod retail/${member}-0`)?.metadata.annotations ?? {};

test.each<[MySQLClusterSpec, string, string | undefined]>([
  [{ instances: 1 }, "shop-0", "true"],
  [{ instances: 2 }, "shop-1", "true"],
  [{ instances: 2, witness: {} }, "shop-1", undefined],
  [{ instances: 1, readReplicas: [{ name: "eu" }] }, "shop-eu-0", undefined],
  [{ instances: 1, pod: { annotations: { [DO_NOT_DISRUPT]: "false" } } }, "shop-0", "false"],
])("in the cluster %j, do-not-disrupt of %s is %s", async (spec, member, expected) => {
  expect(readAnnotations(await start(spec), member)[DO_NOT_DISRUPT]).toBe(expected);
});

test("neither the data nor the user's emptyDir volumes are declared disposable", async () => {
  const harness = await start({
    storage: { emptyDir: {} },
    pod: { volumes: [{ name: "cache", emptyDir: {} }] },
  });
  expect(readAnnotations(harness)[DISPOSABLE_VOLUMES]).toBe("bin,run,tmp");
});

test("scaling out to three voters removes the protection from the running pod", async () => {
  const harness = await start({ instances: 1 });
  expect(readAnnotations(harness)[DISPOSABLE_VOLUMES]).toBeUndefined();
  await harness.reconcileSpec({ instances: 3 });
  expect(readAnnotations(harness)[DO_NOT_DISRUPT]).toBeUndefined();
  expect(readAnnotations(harness)[DISPOSABLE_VOLUMES]).toContain("tmp");
  expect(harness.listDeleteCalls("Pod")).toEqual([]);
});

test("an annotation that a user sets on a pod is kept", async () => {
  const harness = await start({});
  const ref = { apiVersion: "v1", kind: "Pod", namespace: "retail", name: "shop-0-0" };
  await harness.kube.patch(ref, { metadata: { annotations: { [DO_NOT_DISRUPT]: "true" } } });
  await harness.reconcile();
  expect(readAnnotations(harness)[DO_NOT_DISRUPT]).toBe("true");
});
