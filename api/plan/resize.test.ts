import { expect, test } from "vitest";
import { canResizeInPlace, type ContainerResources } from "./resize";

const requests = { cpu: "500m", memory: "1Gi" };
const all = { requests, limits: requests };
const limited = (memory: string): ContainerResources => ({ requests, limits: { memory } });

test.each<
  [what: string, was: ContainerResources, wanted: ContainerResources, inPlace: boolean, minor?: number]
>([
  ["more memory", { requests }, { requests: { ...requests, memory: "2Gi" } }, true],
  [
    "more memory before Kubernetes 1.33",
    { requests },
    { requests: { ...requests, memory: "2Gi" } },
    false,
    32,
  ],
  ["adding a limit", { requests }, limited("2Gi"), true],
  ["removing a limit", limited("2Gi"), { requests }, false],
  ["a lower memory limit", limited("2Gi"), limited("1Gi"), true, 34],
  ["a lower memory limit on Kubernetes 1.33", limited("2Gi"), limited("1Gi"), false, 33],
  ["a higher memory limit on Kubernetes 1.33", limited("2Gi"), limited("3Gi"), true, 33],
  ["class Burstable becomes Guaranteed", { requests }, all, false],
  ["class Guaranteed becomes Burstable", all, { ...all, limits: { cpu: "1", memory: "1Gi" } }, false],
  [
    "Guaranteed before and after",
    all,
    { requests: { cpu: 1, memory: "2Gi" }, limits: { cpu: "1000m", memory: "2048Mi" } },
    true,
  ],
  [
    "changed ephemeral storage",
    { requests },
    { requests: { ...requests, "ephemeral-storage": "2Gi" } },
    false,
  ],
])("decides whether a resize is possible in place: %s", (...[, was, desired, inPlace, minor]) => {
  expect(canResizeInPlace(was, desired, minor)).toBe(inPlace);
});
