/** Tests the intent and the conditions for `spec.failover.zones`. */
import { expect, test } from "vitest";
import type { ZoneDurabilityStatus } from "../../../api/wire/memberStatus";
import { buildInstanceHostname } from "../../../api/kinds/names";
import type { Pod } from "../../../lib/kube/objects";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

const ZONE = "topology.kubernetes.io/zone";

/** Places shop-0 (the primary) and shop-1 in zone a, and shop-2 in zone b. */
async function inZones(): Promise<ClusterTestHarness> {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster({ failover: { zones: "required" } });
  for (const [n, zone] of ["a", "a", "b"].entries()) {
    const pod = harness.kube.find<Pod>(`Pod retail/shop-${n}-0`)!;
    const labels = { ...pod.metadata.labels, [ZONE]: zone };
    harness.kube.put({ ...pod, metadata: { ...pod.metadata, labels } });
  }
  await harness.reconcile();
  return harness;
}

const getSentZones = (harness: ClusterTestHarness) =>
  harness.agents.intents.get(buildInstanceHostname("shop", "shop-0", "retail"))?.at(-1)?.zones;

test("keeps the last known zone of an instance without a pod", async () => {
  const harness = await inZones();
  const zones = { rule: "required", of: { "shop-0": "a", "shop-1": "a", "shop-2": "b" } };
  expect(getSentZones(harness)).toEqual(zones);
  harness.kube.objects.delete("Pod retail/shop-2-0");
  harness.agents.members.delete("shop-2");
  await harness.reconcileTimes(3);
  expect(getSentZones(harness)).toEqual(zones);
});

test.each<[ZoneDurabilityStatus["is"], string[], available: string, message: RegExp | undefined]>([
  ["kept", ["shop-2"], "True", undefined],
  [
    "waits",
    ["shop-2"],
    "False",
    /^Writes are blocked until replication resumes on shop-2, .* outside zone a\. Set it to preferred/,
  ],
  [
    "suspended",
    ["shop-2"],
    "True",
    /^Replication to shop-2 is interrupted, so new commits are stored only in zone a/,
  ],
  [
    "begins",
    ["shop-1"],
    "True",
    /^Commits may be stored in only one zone until replication is reconfigured on shop-1/,
  ],
  ["impossible", [], "True", /^spec\.failover\.zones requests commits in two zones, but no voting instance/],
])("reports the conditions for second-zone state %s", async (is, members, available, message) => {
  const harness = await inZones();
  harness.agents.updateMember("shop-0", { secondZone: { is, members } });
  await harness.reconcile();
  expect(harness.condition("Available").status).toBe(available);
  const { reason, message: said } = harness.condition("FaultTolerant");
  expect(reason).toBe(message ? "OneZone" : "AsExpected");
  if (message) expect(said).toMatch(message);
});
