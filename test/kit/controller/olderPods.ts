/** Simulates an upgrade of the controller over a cluster whose pods release 0.5.0 created. */
import { POD_ENV } from "../../../api/wire/paths";
import { createFakeControllerDependencies, type ClusterTestHarness } from "./clusterHarness";

export function makePodsOlder(harness: ClusterTestHarness): void {
  const { kube, agents } = harness;
  for (const object of [...kube.all("StatefulSet"), ...kube.all("Pod")])
    kube.put(JSON.parse(JSON.stringify(object).replaceAll(POD_ENV.podUid, "UNRELATED")) as typeof object);
  const { applier } = createFakeControllerDependencies(kube, agents, () => harness.nowMs);
  harness.dependencies = { ...harness.dependencies, applier };
}
