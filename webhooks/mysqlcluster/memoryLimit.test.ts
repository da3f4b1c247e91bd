import { expect, test } from "vitest";
import type { MySQLCluster, MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatAdmissionDenial, formatValidationProblem } from "../../api/kinds/problem";
import { buildShopCluster } from "../../test/samples/webhookCluster";
import type { AdmissionReader } from "../common/reader";
import { protectAnnotations } from "./protectedAnnotations";
import { reviewClusterChange, validateCluster } from "./validate";

const limitedTo = (memory: string) => ({ resources: { requests: { memory }, limits: { memory } } });
const findDenial = (spec: MySQLClusterSpec, previous?: MySQLCluster) =>
  formatAdmissionDenial(reviewClusterChange(buildShopCluster(spec), previous));

test.each<[string, string, MySQLClusterSpec]>([
  ["spec", "512Mi", limitedTo("512Mi")],
  ["spec", "2048", { ...limitedTo("2048"), config: { performance_schema: false } }],
  ["spec.readReplicas[0]", "256Mi", { readReplicas: [{ name: "reports", ...limitedTo("256Mi") }] }],
  ["spec.overrides[0]", "500M", { overrides: [{ ordinals: [1], ...limitedTo("500M") }] }],
])("rejects a memory limit in %s of %s", (path, limit, spec) => {
  const denial = `${path}.resources.limits.memory: is too small: mysqld would run out of memory at startup; got ${limit}. Set 1Gi or more, or remove the limit.`;
  expect(findDenial(spec)).toBe(denial);
  expect(findDenial(spec, buildShopCluster({}))).toBe(denial);
});

test.each<MySQLClusterSpec>([
  limitedTo("768Mi"),
  { ...limitedTo("512Mi"), config: { performance_schema: false } },
  { ...limitedTo("512Mi"), version: "8.4" },
])("only warns about a small memory limit that may work: %j", (spec) => {
  expect(findDenial(spec)).toBeUndefined();
  expect(reviewClusterChange(buildShopCluster(spec)).map(formatValidationProblem)).toContainEqual(
    expect.stringContaining("advice: mysqld may run out of memory"),
  );
});

test("accepts a small memory request without a limit", () => {
  expect(findDenial({ resources: { requests: { memory: "128Mi" } } })).toBeUndefined();
});

test("an existing cluster can keep its small memory limit or return to it, but cannot lower it", async () => {
  const existing = buildShopCluster(limitedTo("512Mi"));
  expect(findDenial({ ...existing.spec, instances: 5 }, existing)).toBeUndefined();
  expect(formatAdmissionDenial(validateCluster(existing))).toBeUndefined();
  const raised = buildShopCluster(limitedTo("2Gi"));
  const annotations = await protectAnnotations(raised, existing, {}, {} as AdmissionReader);
  const stored = { ...raised, metadata: { ...raised.metadata, annotations } };
  expect(findDenial(existing.spec, stored)).toBeUndefined();
  expect(findDenial(limitedTo("256Mi"), stored)).toContain("is too small");
});
