/** Mistakes in Secrets that a user created before the cluster must be reported before a login fails. */
import { expect, test } from "vitest";
import type { KubeObject } from "../../../lib/kube/objects";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { SAMPLE_VOTER_NAMES, ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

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
  const w = new ClusterTestHarness();
  w.kube.put(buildUserSecret({ password: "secret" }));
  w.kube.put(buildSampleCluster());
  await w.run();
  expect(w.condition("Stalled")).toEqual({
    status: "True",
    reason: "SecretIncomplete",
    message:
      "Required keys are missing from Secret shop-app (username, database). Add them so that the pods can start.",
  });
});

test("reports a trailing line break in a user name but not in a password, and stays Ready", async () => {
  const w = new ClusterTestHarness();
  w.kube.put(buildUserSecret({ username: "app\n", password: "secret\n", database: "app" }));
  await w.createReadyCluster();
  expect(w.condition("ConfigApplied")).toMatchObject({ status: "False", reason: "Rejected" });
  expect(w.condition("ConfigApplied").message).toMatch(
    /Secret shop-app \(username\) has leading or trailing white space/,
  );
  expect(w.condition("Ready").status).toBe("True");
  expect(w.events("Refused")).toHaveLength(1);
  w.kube.put(buildUserSecret({ username: "app", password: "secret\n", database: "app" }));
  w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
  await w.run();
  expect(w.condition("ConfigApplied").status).toBe("True");
});
