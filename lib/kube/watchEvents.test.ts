import { expect, test } from "vitest";
import { ANNOTATION } from "../../api/kinds/labels";
import { createJobPodChangeFilter } from "./watchEvents";

const pod = (phase: string, progress: number, annotations: Readonly<Record<string, string>>) => ({
  kind: "Pod",
  metadata: {
    name: "one",
    namespace: "retail",
    annotations: { ...annotations, "porpoise.dev/progress": String(progress) },
  },
  status: { phase },
});

test("a Job pod triggers a reconcile on a phase change but not on progress, and other pods always do", () => {
  const jobAnnotations = { [ANNOTATION.job]: "{}" };
  const needsReconcile = createJobPodChangeFilter();
  const pods = [
    pod("Running", 1, jobAnnotations),
    pod("Running", 2, jobAnnotations),
    pod("Succeeded", 3, jobAnnotations),
  ];
  expect(pods.map(needsReconcile)).toEqual([true, false, true]);
  expect([pod("Running", 1, {}), pod("Running", 2, {})].map(needsReconcile)).toEqual([true, true]);
});
