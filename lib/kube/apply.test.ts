import { expect, test } from "vitest";
import { KubeObjectApplier } from "./apply";
import type { KubeObject } from "./objects";
import { FakeKube } from "../../test/kit/controller/fakes";

const object = (kind: string, values: object = {}): KubeObject & object => ({
  apiVersion: "v1",
  kind,
  metadata: { name: "x", namespace: "n" },
  ...values,
});

test("applies a changed object, and rechecks an unchanged one after it is forgotten or expires", async () => {
  const kube = new FakeKube();
  let nowMs = 0;
  const applier = new KubeObjectApplier(kube, () => nowMs);
  const count = async (...objects: KubeObject[]) => {
    kube.calls.length = 0;
    await applier.applyAll(objects);
    return kube.calls.length;
  };
  expect(await count(object("Service"))).toBe(1);
  expect(await count(object("Service"))).toBe(0);
  expect(await count(object("Service", { spec: 1 }))).toBe(1);
  const change = (): void => kube.put({ ...kube.find<KubeObject>("Service n/x")!, spec: 2 } as KubeObject);
  change();
  expect(await count(object("Service", { spec: 1 }))).toBe(0);
  applier.forget(object("Service"));
  expect(await count(object("Service", { spec: 1 }))).toBe(1);
  change();
  nowMs = 25_001;
  expect(await count(object("Service", { spec: 1 }))).toBe(1);
  nowMs = 50_002;
  expect(await count(object("Service", { spec: 1 }))).toBe(0);
});

test("applies the remaining objects when one is rejected, and retries only the rejected one", async () => {
  const kube = new FakeKube();
  kube.rejectedKeys.add("Service n/x");
  const applier = new KubeObjectApplier(kube, () => 0);
  const objects = [object("Service"), object("ConfigMap")];
  await expect(applier.applyAll(objects)).rejects.toThrow("refused by the test");
  expect(kube.find("ConfigMap n/x")).toBeDefined();
  kube.rejectedKeys.clear();
  kube.calls.length = 0;
  await applier.applyAll(objects);
  expect(kube.calls).toEqual(["apply Service n/x"]);
});

test("applies a Role before its RoleBinding", async () => {
  const kube = new FakeKube();
  await new KubeObjectApplier(kube, () => 0).applyAll([object("RoleBinding"), object("Role")]);
  expect(kube.calls).toEqual(["apply Role n/x", "apply RoleBinding n/x"]);
});
