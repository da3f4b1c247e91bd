import { expect, test } from "vitest";
import { ANNOTATION } from "../api/kinds/labels";
import { newsOfPrograms } from "./watchEvents";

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
  const program = { [ANNOTATION.job]: "{}" };
  const isNews = newsOfPrograms();
  const pods = [pod("Running", 1, program), pod("Running", 2, program), pod("Succeeded", 3, program)];
  expect(pods.map(isNews)).toEqual([true, false, true]);
  expect([pod("Running", 1, {}), pod("Running", 2, {})].map(isNews)).toEqual([true, true]);
});
