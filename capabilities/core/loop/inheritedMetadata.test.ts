import { expect, test } from "vitest";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

const inheritedMetadata = { labels: { team: "retail" }, annotations: { "cost/center": "4711" } };

test("adds inherited metadata to every object and pod without overriding their own", async () => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster({ inheritedMetadata, pod: { labels: { team: "shop" } } });
  const others = ["MySQLCluster", "Event", "EndpointSlice", "Pod", "PersistentVolumeClaim"];
  const made = [...harness.kube.objects.values()].filter(({ kind }) => !others.includes(kind));
  expect(made.length).toBeGreaterThan(12);
  const without = made.filter(
    ({ metadata }) =>
      metadata.labels?.["team"] !== "retail" || metadata.annotations?.["cost/center"] !== "4711",
  );
  expect(without.map(({ kind, metadata }) => `${kind} ${metadata.name}`)).toEqual([]);
  const [pod] = harness.kube.all("Pod");
  expect(pod?.metadata.labels).toMatchObject({ team: "shop", "porpoise.dev/cluster": "shop" });
  expect(pod?.metadata.annotations).toMatchObject({ "cost/center": "4711" });
});
