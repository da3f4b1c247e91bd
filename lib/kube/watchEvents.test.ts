import { expect, test } from "vitest";
import { ANNOTATION } from "../../api/kinds/labels";
import { createJobPodChangeFilter, createStatusUpdateFilter } from "./watchEvents";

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

test("the status update filter tells apart objects of the same name by kind and UID", () => {
  const hasChanged = createStatusUpdateFilter();
  const metadata = { namespace: "retail", name: "nightly", generation: 1, uid: "first" };
  const backup = { kind: "MySQLBackup", metadata };
  const recreated = { ...backup, metadata: { ...metadata, uid: "second" } };
  const objects = [backup, { kind: "MySQLRestore", metadata }, backup, recreated];
  expect(objects.map(hasChanged)).toEqual([true, true, false, true]);
});

test("the status update filter forgets the least recently seen object", () => {
  const objects = ["a", "b", "a", "c", "a", "b"].map((name) => ({ kind: "MySQLBackup", metadata: { name } }));
  expect(objects.map(createStatusUpdateFilter(2))).toEqual([true, true, false, true, false, true]);
});
