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
function getResourceName(
  call: string,
  { apiVersion, kind }: Pick<KubeObjectRef, "apiVersion" | "kind">,
): string {
  const plural = buildKubeApiPath({ apiVersion, kind }).split("/").at(-1) ?? "";
  const group = apiVersion.includes("/") ? `${apiVersion.split("/")[0]}/` : "";
  return `${group}${plural}${call === "patchStatus" ? "/status" : ""}`;
}

/** Creates a simulated cluster that records its API calls in the form "get services". */
function createRecordingHarness(): {
  readonly harness: ClusterTestHarness;
  readonly usedPermissions: Set<string>;
} {
  const harness = new ClusterTestHarness();
  const usedPermissions = new Set<string>();
  const kube = new Proxy(harness.kube, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name);
      const verbs = VERBS[String(name)];
      if (typeof value !== "function" || verbs === undefined) return value;
      return (first: KubeObject | KubeObjectRef, ...rest: unknown[]) => {
        for (const verb of verbs) usedPermissions.add(`${verb} ${getResourceName(String(name), first)}`);
        return (value as (...all: unknown[]) => unknown).call(target, first, ...rest);
      };
    },
  });
  harness.dependencies = createFakeControllerDependencies(kube, harness.agents, () => harness.nowMs);
  return { harness, usedPermissions };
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
  const { harness, usedPermissions } = createRecordingHarness();
  await harness.createReadyCluster({ readReplicas: [{ name: "eu" }] });
  harness.applySpec({ instances: 2, storage: { scaleIn: "delete" } });
  harness.agents.members.delete("shop-2");
  harness.simulateHealthyMembers(["shop-0", "shop-1"]);
  await harness.reconcileTimes(3);
  await harness.reconcileSpec({ instances: 2, stopped: true });
  const { metadata } = harness.cluster();
  harness.kube.put({
    ...harness.cluster(),
    metadata: { ...metadata, deletionTimestamp: "2026-11-21T12:00:00Z" },
  });
  await harness.reconcileTimes(3);
  expect(usedPermissions.size).toBeGreaterThan(25);
  expect([...usedPermissions].filter((one) => !granted.has(one))).toEqual([]);
});
