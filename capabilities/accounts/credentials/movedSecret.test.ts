import { expect, test } from "vitest";
import type { Secret } from "../../../lib/kube/objects";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";

test("an app Secret restored from another namespace stops pointing at the original cluster", async () => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  const read = () => harness.kube.find<Secret>("Secret retail/shop-app")!;
  const expected = read();
  const data = Object.fromEntries(
    Object.keys(expected.data!).map((key) => [
      key,
      btoa(decodeSecretValue(expected, key).replace(".retail.svc", ".former.svc")),
    ]),
  );
  const annotations = { ...expected.metadata.annotations, "porpoise.dev/namespace": "former" };
  harness.kube.put({ ...expected, metadata: { ...expected.metadata, annotations }, data });
  await harness.reconcile();
  expect(decodeSecretValue(read(), "host")).toContain(".retail.svc");
  expect(read().data).toEqual(expected.data);
  expect(read().metadata.annotations?.["porpoise.dev/namespace"]).toBe("retail");
});
