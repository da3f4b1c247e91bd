import { expect, test } from "vitest";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { Pod, StatefulSet } from "../../../lib/kube/objects";
import { evaluatePodResize } from "./podResize";

const original = { requests: { cpu: "1", memory: "1Gi" } };
const wanted = { requests: { ...original.requests, "ephemeral-storage": "1Gi" } };
const containers = [{ name: "mysql", resources: original }];
const pod = {
  metadata: { uid: "1", annotations: { [ANNOTATION.revision]: "old" } },
  spec: { containers },
  status: { containerStatuses: containers },
} as unknown as Pod;

test.each([
  ["outdates the pod when it is first seen", original, {}, "old"],
  ["still outdates the pod later", wanted, { [ANNOTATION.ephemeralStorageChanged]: "true" }, "old"],
  ["restarts nothing if an earlier release left it unapplied", wanted, {}, "new"],
])("a change of ephemeral storage %s", (_, resources, annotations, expected) => {
  const template = { spec: { containers: [{ name: "mysql", resources }] } };
  const existing = { metadata: { annotations }, spec: { template } } as unknown as StatefulSet;
  const state = evaluatePodResize({ pod, existing, wanted, revision: "new", revisionWith: () => "old" });
  expect(state.revision ?? "old").toBe(expected);
});
