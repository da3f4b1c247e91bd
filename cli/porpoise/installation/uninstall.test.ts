import { describe, expect, test } from "vitest";
import { describeObjectRef } from "../../../lib/kube/objects";
import { FakeKube } from "../../../test/kit/controller/fakes";
import { PART_OF_PORPOISE_LABEL } from "../../install/manifest";
import {
  listOperatorObjects,
  findUninstallBlocker,
  formatUninstallPlan,
  type InstallationInventory,
} from "./uninstall";

const installed = [{ apiVersion: "v1", kind: "Service", name: "pepr-porpoise", namespace: "pepr-system" }];
const kinds = (clusters: readonly string[], users: readonly string[] = []) => [
  { crd: "mysqlclusters.porpoise.dev", kind: "MySQLCluster", objects: clusters },
  { crd: "mysqlusers.porpoise.dev", kind: "MySQLUser", objects: users },
];
const withClusters: InstallationInventory = {
  installed,
  kinds: kinds(["retail/shop"], ["retail/api"]),
  volumes: 3,
};
const empty: InstallationInventory = { installed, kinds: kinds([]), volumes: 0 };

describe("the uninstall plan", () => {
  test("keeps clusters, volumes and CRDs", () => {
    expect(formatUninstallPlan(withClusters)).toEqual([
      "To remove: the operator (1 object)",
      "To keep: MySQLCluster retail/shop",
      "To keep: MySQLUser retail/api",
      "To keep: the MySQL pods. They keep serving and can fail over, but are not updated, repaired or deleted until Porpoise is reinstalled",
      "To keep: 3 MySQL data volumes and the Secrets",
      "To keep: the CRDs. Deleting a CRD deletes all of its objects",
    ]);
  });

  test("suggests deleting the CRDs only if they are unused", () => {
    const command = "kubectl delete crd mysqlclusters.porpoise.dev mysqlusers.porpoise.dev";
    expect(formatUninstallPlan(empty).join("\n")).toContain(command);
    expect(formatUninstallPlan(withClusters).join("\n")).not.toContain("kubectl delete crd");
  });

  test("includes the volumes of deleted clusters", () => {
    expect(formatUninstallPlan({ ...empty, volumes: 3 })).toContain(
      "To keep: 3 MySQL data volumes and the Secrets",
    );
  });

  test("is empty if Porpoise is not installed", () => {
    expect(formatUninstallPlan({ installed: [], kinds: [], volumes: 0 })).toEqual([
      "To remove: nothing, because Porpoise is not installed",
    ]);
  });
});

describe("uninstall", () => {
  test.each([
    [withClusters, undefined, "Nothing was removed: 1 cluster would keep running"],
    [{ ...withClusters, kinds: kinds(["a/b", "a/c"]) }, undefined, "Nothing was removed: 2 clusters"],
    [withClusters, "delete", 'CLUSTERS must be "keep" or unset; got delete.'],
  ])("is blocked by clusters unless they are explicitly kept (case %#)", (found, clusters, message) =>
    expect(findUninstallBlocker(found, clusters)).toContain(message),
  );

  test.each([
    [withClusters, "keep"],
    [empty, undefined],
    [{ ...empty, kinds: kinds([], ["retail/api"]) }, undefined],
  ])("proceeds if there are no clusters or they are explicitly kept (case %#)", (found, clusters) =>
    expect(findUninstallBlocker(found, clusters)).toBeUndefined(),
  );
});

test("uninstall ignores an application's objects that carry Porpoise's label", async () => {
  const kube = new FakeKube();
  const put = (apiVersion: string, kind: string, name: string, namespace?: string) =>
    kube.put({
      apiVersion,
      kind,
      metadata: { name, labels: PART_OF_PORPOISE_LABEL, ...(namespace !== undefined && { namespace }) },
    });
  for (const name of ["pepr-porpoise", "pepr-porpoise-watcher"]) {
    put("apps/v1", "Deployment", name, "pepr-system");
    put("rbac.authorization.k8s.io/v1", "Role", name, "retail");
  }
  put("rbac.authorization.k8s.io/v1", "ClusterRole", "pepr-porpoise-watcher");
  put("v1", "Secret", "shop-payment", "retail");
  put("v1", "Secret", "registry", "pepr-system");
  put("v1", "Secret", "pepr-porpoise", "pepr-system");
  put("apps/v1", "Deployment", "shop-ui", "retail");
  put("apps/v1", "Deployment", "pepr-porpoise", "retail");
  put("v1", "Service", "shop-ui", "retail");
  put("rbac.authorization.k8s.io/v1", "ClusterRole", "shop-ui");
  expect((await listOperatorObjects(kube)).map(describeObjectRef)).toEqual([
    "Deployment pepr-system/pepr-porpoise",
    "Deployment pepr-system/pepr-porpoise-watcher",
    "Role retail/pepr-porpoise",
    "Role retail/pepr-porpoise-watcher",
    "ClusterRole pepr-porpoise-watcher",
  ]);
});
