import { expect, test } from "vitest";
import { LABEL, MANAGER_NAME } from "../../../api/kinds/labels";
import { listBundleChunks, type ProgramBundle } from "../../../api/wire/packages";
import type { KubeObject } from "../../../lib/kube/objects";
import { FakeKube } from "../../../test/kit/controller/fakes";
import { PACKAGE_CACHE_TTL_MS, PackageConfigMapManager } from "./packageConfigMaps";

const DAY_MS = 86_400_000;
const agent: ProgramBundle = { name: "agent", digest: "ab".repeat(32), pieces: 1 };
const former: ProgramBundle = { name: "agent", digest: "cd".repeat(32), pieces: 1 };
const mapOf = (one: ProgramBundle): string => listBundleChunks(one)[0]?.configMap ?? "";

const podsWith = (one: ProgramBundle) => ({
  volumes: [{ name: "packages", projected: { sources: [{ configMap: { name: mapOf(one) } }] } }],
});
const set = (one: ProgramBundle, name = "shop-0"): KubeObject =>
  ({
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name, namespace: "retail" },
    spec: { template: { spec: podsWith(one) } },
  }) as KubeObject;
const pod = (one: ProgramBundle, phase: string): KubeObject => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "shop-0-0", namespace: "retail", labels: { [LABEL.managedBy]: MANAGER_NAME } },
  spec: podsWith(one),
  status: { phase },
});

function setUp() {
  const clock = { ms: DAY_MS };
  const kube = new FakeKube(() => clock.ms);
  const read = (file: string) => Buffer.from(`content of ${file}`);
  const maps = new PackageConfigMapManager(kube, { packages: [agent], read, nowMs: () => clock.ms });
  const names = () => kube.all("ConfigMap").map(({ metadata }) => metadata.name);
  const later = async (ms: number) => {
    clock.ms += ms;
    await maps.maintain();
  };
  return { kube, maps, names, later };
}

test("creates the package ConfigMaps before the workload that needs them", async () => {
  const { kube, maps, names } = setUp();
  kube.rejectedKeys.add("StatefulSet retail/shop-0");
  await expect(maps.wrapClient().apply(set(agent))).rejects.toThrow("refused by the test");
  expect(names()).toEqual([mapOf(agent)]);
  expect(kube.all("ConfigMap")).toMatchObject([
    { binaryData: { "agent-0": Buffer.from("content of agent-0").toString("base64") } },
  ]);
});

test("does not apply a workload whose package ConfigMap is rejected", async () => {
  const { kube, maps } = setUp();
  kube.create = () => Promise.reject(new Error("exceeded quota"));
  await expect(maps.wrapClient().apply(set(agent))).rejects.toThrow("exceeded quota");
  expect(kube.all("StatefulSet")).toEqual([]);
});

test("makes no extra request for an object that needs no package", async () => {
  const { kube, maps, names } = setUp();
  kube.list = () => Promise.reject(new Error("asked"));
  await maps
    .wrapClient()
    .create({ apiVersion: "v1", kind: "Secret", metadata: { name: "a", namespace: "retail" } });
  expect(names()).toEqual([]);
});

test("keeps an earlier release's packages until no template or pod refers to them", async () => {
  const { kube, maps, names, later } = setUp();
  const old = { name: mapOf(former), namespace: "retail", labels: { "porpoise.dev/package": "agent" } };
  kube.put({ apiVersion: "v1", kind: "ConfigMap", metadata: old });
  kube.put(pod(former, "Running"));
  await maps.wrapClient().apply(set(agent));
  await later(DAY_MS);
  expect(names()).toEqual([mapOf(former), mapOf(agent)]);
  kube.put(pod(agent, "Running"));
  await later(DAY_MS);
  expect(names()).toEqual([mapOf(agent)]);
  kube.objects.delete("StatefulSet retail/shop-0");
  kube.objects.delete("Pod retail/shop-0-0");
  await later(DAY_MS);
  expect(names()).toEqual([]);
});

test("recreates a deleted package ConfigMap for a pending pod", async () => {
  const { kube, maps, names, later } = setUp();
  await maps.wrapClient().apply(set(agent));
  kube.objects.delete(`ConfigMap retail/${mapOf(agent)}`);
  kube.put(pod(agent, "Pending"));
  await later(PACKAGE_CACHE_TTL_MS);
  expect(names()).toEqual([mapOf(agent)]);
});
