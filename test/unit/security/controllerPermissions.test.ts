/**
 * The fake API server enforces no RBAC, so this test compares every call with the controller's permissions.
 */
import { expect, test } from "vitest";
import { buildKubeApiPath } from "../../../lib/kube/client";
import type { KubeObject, KubeObjectRef } from "../../../lib/kube/objects";
import { ClusterTestHarness, createFakeControllerDependencies } from "../../kit/controller/clusterHarness";
import config from "../../../package.json";

const VERBS: Readonly<Record<string, readonly string[]>> = {
  get: ["get"],
  list: ["list"],
  apply: ["create", "patch"],
  create: ["create"],
  patch: ["patch"],
  patchStatus: ["patch"],
  delete: ["delete"],
};

/** Returns the RBAC resource of a kind, such as "services" or "rbac.authorization.k8s.io/roles". */
function resourceOf(call: string, { apiVersion, kind }: Pick<KubeObjectRef, "apiVersion" | "kind">): string {
  const plural = buildKubeApiPath({ apiVersion, kind }).split("/").at(-1) ?? "";
  const group = apiVersion.includes("/") ? `${apiVersion.split("/")[0]}/` : "";
  return `${group}${plural}${call === "patchStatus" ? "/status" : ""}`;
}

/** Creates a simulated cluster that records its API calls in the form "get services". */
function recorded(): { readonly world: ClusterTestHarness; readonly asked: Set<string> } {
  const world = new ClusterTestHarness();
  const asked = new Set<string>();
  const kube = new Proxy(world.kube, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name);
      const verbs = VERBS[String(name)];
      if (typeof value !== "function" || verbs === undefined) return value;
      return (first: KubeObject | KubeObjectRef, ...rest: unknown[]) => {
        for (const verb of verbs) asked.add(`${verb} ${resourceOf(String(name), first)}`);
        return (value as (...all: unknown[]) => unknown).call(target, first, ...rest);
      };
    },
  });
  world.ports = createFakeControllerDependencies(kube, world.agents, () => world.nowMs);
  return { world, asked };
}

const granted = new Set(
  config.pepr.rbac.flatMap(({ apiGroups, resources, verbs }) =>
    apiGroups.flatMap((group) =>
      resources.flatMap((resource) =>
        verbs.map((verb) => `${verb} ${group === "" ? "" : `${group}/`}${resource}`),
      ),
    ),
  ),
);

test("creating, scaling, stopping and deleting a cluster uses only granted permissions", async () => {
  const { world, asked } = recorded();
  await world.createReadyCluster({ readReplicas: [{ name: "eu" }] });
  world.applySpec({ instances: 2, storage: { scaleIn: "delete" } });
  world.agents.members.delete("shop-2");
  world.simulateHealthyMembers(["shop-0", "shop-1"]);
  for (let i = 0; i < 3; i++) await world.run();
  world.applySpec({ instances: 2, stopped: true });
  await world.run();
  const { metadata } = world.cluster();
  world.kube.put({
    ...world.cluster(),
    metadata: { ...metadata, deletionTimestamp: "2026-11-21T12:00:00Z" },
  });
  for (let i = 0; i < 3; i++) await world.run();
  expect(asked.size).toBeGreaterThan(25);
  expect([...asked].filter((one) => !granted.has(one))).toEqual([]);
});
