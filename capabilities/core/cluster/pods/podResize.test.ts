import type { V1ResourceRequirements } from "@kubernetes/client-node";
import { expect, test } from "vitest";
import { ANNOTATION } from "../../../../api/kinds/labels";
import { toCanonicalSpecJson } from "../../../../api/plan/diff";
import type { ContainerResources } from "../../../../api/plan/resize";
import type { Pod } from "../../../../lib/kube/objects";
import { evaluatePodResize } from "./podResize";

const original = { requests: { cpu: "1", memory: "1Gi" } };
const desiredResources = { requests: { ...original.requests, "ephemeral-storage": "1Gi" } };
const containers = [{ name: "mysql", resources: original }];
const pod = {
  metadata: { uid: "1", annotations: { [ANNOTATION.revision]: "old" } },
  spec: { containers },
  status: { containerStatuses: containers },
} as unknown as Pod;

test("a change of ephemeral storage outdates the pod", () => {
  const input = { pod, statefulSet: undefined, desiredResources, revision: "new" };
  expect(evaluatePodResize({ ...input, computeRevision: () => "old" })).toEqual({});
});

const DISK = { "ephemeral-storage": "1Gi" };
const MEMORY = { memory: "1Gi" };

test.each<[string, ContainerResources["limits"], ContainerResources]>([
  ["ephemeral storage", undefined, { requests: DISK, limits: DISK }],
  ["ephemeral storage beside a specified limit", MEMORY, { requests: DISK, limits: DISK }],
  ["a request for ephemeral storage", MEMORY, { requests: DISK }],
  ["a CPU limit beside a specified limit", MEMORY, { limits: { cpu: "4" } }],
])("a pod to which the platform added %s is resized in place and keeps it", (_, limits, added) => {
  const specify = (cpu: string) => ({ requests: { cpu, ...MEMORY }, ...(limits && { limits }) });
  const mutate = (cpu: string) => ({
    requests: { ...specify(cpu).requests, ...added.requests },
    limits: { ...limits, ...added.limits },
  });
  const computeRevision = (resources: ContainerResources) => toCanonicalSpecJson({ resources }) ?? "";
  const mutated = [{ name: "mysql", resources: mutate("1") }];
  const annotations = { [ANNOTATION.revision]: computeRevision(specify("1")) };
  const { pendingResize } = evaluatePodResize({
    pod: {
      metadata: { uid: "1", annotations },
      spec: { containers: mutated },
      status: { containerStatuses: mutated },
    } as unknown as Pod,
    statefulSet: undefined,
    desiredResources: specify("2") as V1ResourceRequirements,
    revision: computeRevision(specify("2")),
    computeRevision,
  });
  expect(pendingResize?.desired).toEqual(mutate("2"));
});
