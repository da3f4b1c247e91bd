/** Tests `kubectl rollout restart` with the real kubectl and StatefulSet controller, and simulated pods. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { TestInstallation, buildNumberedCluster } from "../../../kit/apiserver/installation";
import type { KubeObject } from "../../../../lib/kube/objects";
import { runKubectlWithConfig } from "../../../kit/apiserver/start";
import { waitUntil, sleep } from "../../../kit/waits";

let installation: TestInstallation;
const { metadata } = buildNumberedCluster(0);
const namespace = metadata.namespace ?? "";

beforeAll(async () => {
  installation = await TestInstallation.start(1);
  await installation.kube.apply(buildNumberedCluster(0));
  await installation.waitForReadyClusters(1, 120_000);
}, 300_000);

afterAll(() => installation?.stop());

/** Returns pod UIDs by name. */
async function pods(): Promise<Readonly<Record<string, string | undefined>>> {
  const found = await installation.kube.list<KubeObject>({ apiVersion: "v1", kind: "Pod", namespace });
  return Object.fromEntries(found.map((pod) => [pod.metadata.name, pod.metadata.uid]));
}

test("kubectl rollout restart recreates only the selected replica's pod, exactly once", async () => {
  const before = await pods();
  const [name, pod] = [`${metadata.name}-2`, `${metadata.name}-2-0`];
  await runKubectlWithConfig(installation.api.kubeconfig, [
    "-n",
    namespace,
    "rollout",
    "restart",
    `statefulset/${name}`,
  ]);
  const isNew = async () => {
    const uid = (await pods())[pod];
    return uid !== undefined && uid !== before[pod];
  };
  await waitUntil("another pod", isNew, 60_000);
  await installation.waitForReadyClusters(1, 60_000);
  const after = await pods();
  // The controller resyncs within 30 s.
  await sleep(35_000);
  expect(await pods()).toEqual(after);
  expect({ ...after, [pod]: before[pod] }).toEqual(before);
});
