import { expect, test } from "vitest";
import { toObjectRef } from "../../../lib/kube/objects";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import type { ReconcileDependencies } from "./dependencies";
import { withSharedStatefulSetList } from "./sharedStatefulSetList";

const TYPE = { apiVersion: "apps/v1", kind: "StatefulSet" };
const buildSet = (name: string) => ({ ...TYPE, metadata: { name, namespace: "retail" } });
const REF = toObjectRef(buildSet("shop-0"));

test.each<[string, (dependencies: ReconcileDependencies) => Promise<unknown>]>([
  ["applyAll", ({ applier }) => applier.applyAll([buildSet("shop-2")])],
  ["apply", ({ kube }) => kube.apply(buildSet("shop-2"))],
  ["create", ({ kube }) => kube.create(buildSet("shop-2"))],
  ["patch", ({ kube }) => kube.patch(REF, {})],
  ["delete", ({ kube }) => kube.delete(REF)],
  ["release", ({ kube }) => kube.deleteAndOrphan(REF)],
])("shares the list of StatefulSets until %s is called", async (_method, write) => {
  const harness = new ClusterTestHarness();
  const dependencies = withSharedStatefulSetList(harness.dependencies);
  harness.kube.put(buildSet("shop-0"));
  const first = await dependencies.kube.list(TYPE);
  harness.kube.put(buildSet("shop-1"));
  expect(await dependencies.kube.list(TYPE)).toEqual(first);
  await write(dependencies);
  expect(await dependencies.kube.list(TYPE)).toEqual(harness.kube.all("StatefulSet"));
});
