import { expect, test } from "vitest";
import { parseKubernetesVersionOverride, renderKubernetesGoMod } from "./kubernetesVersion";

test.each([
  ["", undefined],
  ["1.34.2", undefined],
  ["v1.34.2", undefined],
  ["1.30.14", "1.30.14"],
  [" v1.30.14\n", "1.30.14"],
])("KUBERNETES=%j selects the version override %s", (requested, version) => {
  expect(parseKubernetesVersionOverride("1.34.2", requested)).toBe(version);
});

test.each(["1.30", "latest", "1.30.14-rc.0", "2.0.0"])("rejects KUBERNETES=%s", (requested) => {
  expect(() => parseKubernetesVersionOverride("1.34.2", requested)).toThrow(`got "${requested}"`);
});

test("the generated go.mod pins all Kubernetes modules to one version", () => {
  const module = renderKubernetesGoMod("1.30.14");
  expect(module).toContain("require k8s.io/kubernetes v1.30.14\n");
  expect(module).toContain("\tk8s.io/client-go => k8s.io/client-go v0.30.14\n");
});
