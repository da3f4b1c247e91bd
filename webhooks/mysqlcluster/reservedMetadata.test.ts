import { expect, test } from "vitest";
import { formatValidationProblem } from "../../api/kinds/problem";
import { rejectReservedMetadata, type UserSuppliedMetadata } from "./reservedMetadata";

const review = (metadata: UserSuppliedMetadata): string[] =>
  rejectReservedMetadata(metadata, ["spec", "inheritedMetadata"]).map(formatValidationProblem);

test.each<[UserSuppliedMetadata, string]>([
  [
    { labels: { chart: "stack-1.0.0+abc" } },
    "spec.inheritedMetadata.labels.chart: is not a valid label value; got stack-1.0.0+abc. Use up to 63",
  ],
  [{ labels: { team: "retail-" } }, "is not a valid label value"],
  [{ labels: { "cost centre": "1" } }, "is not a valid key"],
  [{ labels: { "Example.com/team": "a" } }, "is not a valid key"],
  [{ labels: { ["k".repeat(64)]: "a" } }, "is not a valid key"],
  [{ annotations: { "a/b/c": "" } }, "is not a valid key"],
])("rejects the metadata %j, which Kubernetes would refuse", (metadata, message) => {
  expect(review(metadata)).toEqual([expect.stringContaining(message)]);
});

test("accepts prefixed keys, empty label values and any annotation value", () => {
  const labels = { "helm.sh/chart": "stack-1.0.0_abc", Tier: "", x: "v".repeat(63) };
  expect(review({ labels, annotations: { "Example.com/Note": "1.0.0+abc, or later" } })).toEqual([]);
});
