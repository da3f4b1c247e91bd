/** Tests the affinity of pods that share a ReadWriteOnce store volume. */
import { expect, test } from "vitest";
import { addStoreVolumeAffinity } from "./sameNode";

const place = { place: {}, oneNode: "backups" };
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
  expect(addStoreVolumeAffinity(place)).toEqual({ affinity: { podAffinity } });
});

test("only prefers co-location with the store's other pods when the pod must run next to a member", () => {
  const required = { requiredDuringSchedulingIgnoredDuringExecution: [member] };
  expect(addStoreVolumeAffinity(place, { podAffinity: required }).affinity?.podAffinity).toEqual({
    ...required,
    preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }],
  });
});

test("adds no affinity for a store that many nodes can mount", () => {
  expect(addStoreVolumeAffinity({ place: {} })).toEqual({});
});
