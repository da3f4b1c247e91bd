/** The Available condition requires that the primary Service routes to the primary. */
import { beforeEach, expect, test } from "vitest";
import { buildSamplePrimarySlice } from "../../../test/kit/controller/fakes";
import { SAMPLE_VOTER_NAMES, ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

const SLICE = "EndpointSlice retail/shop-primary";
const REFUSED = "slice primary: the API server answered 403: endpoint address 10.0.0.1 is not allowed";

let harness: ClusterTestHarness;

beforeEach(async () => {
  harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  expect(harness.condition("Available").status).toBe("True");
});

test("reports NotPublished with the agent's API error when the Service does not route to the primary", async () => {
  harness.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { unpublished: REFUSED });
  harness.kube.objects.delete(SLICE);
  expect(await harness.reconcile()).toEqual({ requeueAfterMs: 2_000 });
  const message = `shop-0 is the primary in term 1, but Service shop-primary does not route to it: ${REFUSED}`;
  expect(harness.condition("Available")).toEqual({ status: "False", reason: "NotPublished", message });
  expect(harness.condition("Ready")).toMatchObject({ status: "False", reason: "NotPublished" });
  harness.simulateHealthyMembers();
  expect(await harness.reconcile()).toBeUndefined();
  expect(harness.condition("Available").status).toBe("True");
  expect(harness.condition("Ready").status).toBe("True");
});

test.each([
  { name: "no endpoints", slice: { ...buildSamplePrimarySlice(), endpoints: [] } },
  { name: "null endpoints", slice: { ...buildSamplePrimarySlice(), endpoints: null } },
  { name: "another member", slice: buildSamplePrimarySlice("10.0.0.2", "shop-1-0") },
])(
  "refers to the pod's log when the slice has $name and an older agent reports no cause",
  async ({ slice }) => {
    harness.kube.put(slice);
    await harness.reconcile();
    expect(harness.condition("Available")).toMatchObject({ status: "False", reason: "NotPublished" });
    expect(harness.condition("Available").message).toMatch(
      /for the cause, run kubectl logs shop-0-0 -n retail$/,
    );
  },
);

test("stays Available if the agent cannot read the slice but the Service routes to the primary", async () => {
  harness.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { unpublished: "no answer" });
  await harness.reconcile();
  expect(harness.condition("Available").status).toBe("True");
});
