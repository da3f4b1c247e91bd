/** Mistakes in Secrets that a user created before the cluster must be reported before a login fails. */
import { expect, test } from "vitest";
import type { KubeObject } from "../../../lib/kube/objects";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

const buildUserSecret = (data: Record<string, string>) =>
  ({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "shop-app", namespace: "retail" },
    data: Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, Buffer.from(value).toString("base64")]),
    ),
  }) as KubeObject;

test("reports Stalled when a Secret is missing a key that the pods need", async () => {
  const harness = new ClusterTestHarness();
  harness.kube.put(buildUserSecret({ password: "secret" }));
  await harness.createCluster();
  expect(harness.condition("Stalled")).toEqual({
    status: "True",
    reason: "SecretIncomplete",
    message:
      "Required keys are missing from Secret shop-app (username, database). Add them so that the pods can start.",
  });
});

test("reports a trailing line break in a user name but not in a password, and stays Ready", async () => {
  const harness = new ClusterTestHarness();
  harness.kube.put(buildUserSecret({ username: "app\n", password: "secret\n", database: "app" }));
  await harness.createReadyCluster();
  expect(harness.condition("ConfigApplied")).toMatchObject({ status: "False", reason: "Rejected" });
  expect(harness.condition("ConfigApplied").message).toMatch(
    /Secret shop-app \(username\) has leading or trailing white space/,
  );
  expect(harness.condition("Ready").status).toBe("True");
  expect(harness.events("Refused")).toHaveLength(1);
  harness.kube.put(buildUserSecret({ username: "app", password: "secret\n", database: "app" }));
  harness.simulateHealthyMembers();
  await harness.reconcile();
  expect(harness.condition("ConfigApplied").status).toBe("True");
});
