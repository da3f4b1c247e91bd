/** Simulates an upgrade of the controller over a cluster whose pods release 0.6.0 created. */
import { ANNOTATION } from "../../../api/kinds/labels";
import { createFakeControllerDependencies, type ClusterTestHarness } from "./clusterHarness";

export function makePodsOlder(harness: ClusterTestHarness): void {
  const { kube, agents } = harness;
  for (const object of [...kube.all("StatefulSet"), ...kube.all("Pod")])
    kube.put(JSON.parse(JSON.stringify(object).replaceAll(ANNOTATION.release, "unrelated")) as typeof object);
  const { applier } = createFakeControllerDependencies(kube, agents, () => harness.nowMs);
  harness.dependencies = { ...harness.dependencies, applier };
}
