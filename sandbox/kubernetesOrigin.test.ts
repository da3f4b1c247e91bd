import { expect, test } from "vitest";
import { chooseKubernetesOrigin } from "./kubernetesOrigin";

test.each([
  [{ cached: [], hasMicromamba: true }, "conda"],
  [{ cached: [], hasMicromamba: false }, "source"],
  [{ cached: ["conda"], hasMicromamba: false }, "conda"],
  [{ cached: ["source"], hasMicromamba: true }, "source"],
  [{ cached: ["source"], hasMicromamba: true, requested: "conda" }, "conda"],
  [{ cached: ["conda"], hasMicromamba: true, requested: "source" }, "source"],
])("with %j, Kubernetes comes from %s", (facts, origin) =>
  expect(chooseKubernetesOrigin(facts)).toBe(origin),
);

test.each([
  ["sources", 'must be conda or source; got "sources"'],
  ["conda", "needs micromamba"],
])("rejects KUBERNETES_FROM=%s on a machine without micromamba", (requested, message) => {
  expect(() => chooseKubernetesOrigin({ requested, cached: [], hasMicromamba: false })).toThrow(message);
});
