/** Admission cannot read the Secrets that the spec refers to, so the status must report missing ones. */
import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

/** Creates a cluster whose containers are waiting with this reason. */
async function waiting(spec: MySQLClusterSpec, reason: string, message: string): Promise<ClusterTestHarness> {
  const harness = new ClusterTestHarness();
  await harness.createCluster(spec);
  harness.syncStatefulSets();
  for (const pod of harness.kube.all("Pod")) {
    const state = { waiting: { reason, message } };
    const status = { phase: "Pending", containerStatuses: [{ name: "mysql", state }] };
    harness.kube.putStatus(pod, status);
  }
  await harness.reconcile();
  return harness;
}

test("reports a missing Secret that an environment variable refers to", async () => {
  const valueFrom = { secretKeyRef: { name: "dsn", key: "url" } };
  const spec = { pod: { env: [{ name: "DSN", valueFrom }] } };
  const harness = await waiting(spec, "CreateContainerConfigError", 'secret "dsn" not found');
  expect(harness.condition("Stalled")).toEqual({
    status: "True",
    reason: "SecretIncomplete",
    message: 'shop-0: secret "dsn" not found. The pod will start automatically once you add it.',
  });
});

test("reports missing image pull Secrets when a pull fails", async () => {
  const spec = { imagePullSecrets: [{ name: "registry" }, { name: "mirror" }] };
  const harness = await waiting(spec, "ErrImagePull", "401 Unauthorized");
  const stalled = () => harness.condition("Stalled");
  expect(stalled()).toEqual({
    status: "True",
    reason: "ImagePull",
    message: "shop-0: Secrets registry, mirror in spec.imagePullSecrets do not exist. 401 Unauthorized",
  });
  const made = (name: string) => harness.kube.putAt(`Secret retail/${name}`);
  made("registry");
  await harness.reconcile();
  expect(stalled().message).toContain("Secret mirror in spec.imagePullSecrets does not exist.");
  made("mirror");
  await harness.reconcile();
  expect(stalled().message).toBe("shop-0: 401 Unauthorized");
});
