/**
 * The API server normalises quantities. That must not make the controller reapply a cluster in steady state.
 */
import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { parseQuantityNanos } from "../../api/kinds/quantity";
import { KubeObjectApplier, containsDesiredFields } from "./apply";
import type { KubeObject } from "./objects";
import { FakeKube } from "../../test/kit/controller/fakes";
import { ClusterTestHarness } from "../../test/kit/controller/clusterHarness";

/** Formats a quantity as Kubernetes does: an integer with the largest unit of the same family. */
function normaliseQuantity(text: string): string {
  const exact = parseQuantityNanos(text) ?? 0n;
  const units = /i$/.test(text)
    ? ["Ti", "Gi", "Mi", "Ki"].map((unit) => [unit, parseQuantityNanos(`1${unit}`) ?? 1n] as const)
    : ["G", "M", "k", "", "m"].map((unit) => [unit, parseQuantityNanos(`1${unit}`) ?? 1n] as const);
  const [unit, factor] = units.find(([, one]) => exact % one === 0n) ?? ["n", 1n];
  return `${exact / factor}${unit}`;
}

/** A fake API server that normalises quantities and drops empty strings. */
class NormalisingKube extends FakeKube {
  override async apply<T extends KubeObject>(object: T): Promise<T> {
    return super.apply(normalise(object) as T);
  }
}

function normalise(value: unknown, isQuantity = false): unknown {
  if (isQuantity && typeof value === "string") return normaliseQuantity(value);
  if (Array.isArray(value)) return value.map((one) => normalise(one));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, one]) => one !== "")
      .map(([key, one]) => {
        const isMap = ["requests", "limits"].includes(key) && typeof one === "object" && one !== null;
        const each = (map: object) =>
          Object.fromEntries(Object.entries(map).map(([name, amount]) => [name, normalise(amount, true)]));
        return [key, isMap ? each(one as object) : normalise(one, key === "divisor")];
      }),
  );
}

const resourceFieldRef = { resource: "limits.memory", containerName: "mysql", divisor: "1024Ki" };
const WRITTEN: MySQLClusterSpec = {
  resources: { requests: { cpu: 0.5, memory: "1024Mi" }, limits: { cpu: "1000m", memory: "2048Mi" } },
  storage: { size: "10240Mi" },
  pod: {
    env: [
      { name: "MEMORY", valueFrom: { resourceFieldRef } },
      { name: "EMPTY", value: "" },
    ],
  },
  readReplicas: [
    { name: "eu", resources: { requests: { cpu: "0.25", memory: "0.5Gi" } }, storage: { size: "1e10" } },
  ],
};

test("does not reapply objects whose quantities the API server has normalised", async () => {
  const harness = new ClusterTestHarness();
  const kube = new NormalisingKube();
  Object.assign(harness, { kube });
  const applier = new KubeObjectApplier(kube, () => harness.nowMs);
  harness.dependencies = { ...harness.dependencies, kube, applier };
  await harness.createReadyCluster(WRITTEN);
  for (let i = 0; i < 3; i++) {
    harness.nowMs += 30_000;
    await harness.reconcile();
  }
  kube.calls.length = 0;
  harness.nowMs += 30_000;
  await harness.reconcile();
  expect(kube.calls.filter((call) => call.startsWith("apply "))).toEqual([]);
});

test.each([
  ["0.5", "500m", true],
  ["1000m", "1", true],
  ["1024Mi", "1Gi", true],
  ["1e3", "1k", true],
  ["1G", "1Gi", false],
  ["2", "1", false],
])("compares a desired quantity of %s with a stored %s by value", (desired, stored, isSame) => {
  expect(containsDesiredFields({ requests: { cpu: stored } }, { requests: { cpu: desired } })).toBe(isSame);
  expect(containsDesiredFields({ divisor: stored }, { divisor: desired })).toBe(isSame);
});

test("compares fields that are not quantities as text", () => {
  expect(containsDesiredFields({ version: "1" }, { version: "1000m" })).toBe(false);
  expect(containsDesiredFields({ data: "x" }, { data: "" })).toBe(false);
});
