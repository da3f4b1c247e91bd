/** Tests the affinity of pods that share a ReadWriteOnce store volume. */
import { expect, test } from "vitest";
import { buildSampleCluster, SAMPLE_CONTROLLER_SETTINGS } from "../../../test/kit/controller/fakes";
import { buildStoreOnlyJob } from "./jobs";
import { addStoreVolumeAffinity } from "./sameNode";

const place = { location: {}, singleNodeClaim: "backups" };
const term = {
  labelSelector: { matchLabels: { "porpoise.dev/claim": "backups" } },
  topologyKey: "kubernetes.io/hostname",
};
const member = {
  labelSelector: { matchLabels: { "porpoise.dev/instance": "shop-2" } },
  topologyKey: "kubernetes.io/hostname",
};

test("requires co-location with the store's other pods when the pod has no other affinity", () => {
  const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term] };
  expect(addStoreVolumeAffinity(place)).toMatchObject({ affinity: { podAffinity } });
});

test("only prefers co-location with the store's other pods when the pod must run next to a member", () => {
  const required = { requiredDuringSchedulingIgnoredDuringExecution: [member] };
  expect(addStoreVolumeAffinity(place, { podAffinity: required }).affinity?.podAffinity).toEqual({
    ...required,
    preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }],
  });
});

test("adds no affinity for a store that many nodes can mount", () => {
  expect(addStoreVolumeAffinity({ location: {} })).toEqual({});
});

const listPreferences = (spec: Parameters<typeof buildSampleCluster>[0]) =>
  addStoreVolumeAffinity(place, undefined, buildSampleCluster(spec)).affinity?.podAffinity
    ?.preferredDuringSchedulingIgnoredDuringExecution;

test("prefers a member's node, so that an in-place restore can mount a node-local store volume", () => {
  expect(listPreferences({})).toMatchObject([
    {
      podAffinityTerm: {
        labelSelector: { matchLabels: { "porpoise.dev/cluster": "shop" } },
        topologyKey: "kubernetes.io/hostname",
      },
    },
  ]);
});

test.each([
  { antiAffinity: "required" as const },
  { topologyKey: "topology.kubernetes.io/zone" },
  { nodeSelector: { pool: "backups" } },
])("does not prefer a member's node when the backup pods are placed with %o", (pod) => {
  expect(listPreferences({ backup: { job: { pod } } })).toBeUndefined();
});

test.each([
  ["omits safe-to-evict from a Job that must join another pod", place, undefined],
  ["marks any other Job as not safe to evict", { location: {} }, "false"],
])("%s", (_, store, expected) => {
  const owner = { apiVersion: "v1", kind: "Owner", name: "owner", uid: "1" };
  const input = { name: "job", namespace: "retail", labels: {}, config: {}, owner, deadlineSeconds: 1 };
  const job = buildStoreOnlyJob({ ...input, command: "list", store }, SAMPLE_CONTROLLER_SETTINGS, undefined);
  const { annotations = {} } = job.spec?.template.metadata ?? {};
  expect(annotations["cluster-autoscaler.kubernetes.io/safe-to-evict"]).toBe(expected);
  expect(annotations["karpenter.sh/do-not-disrupt"]).toBe("true");
});
