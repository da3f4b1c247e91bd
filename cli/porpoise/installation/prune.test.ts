import { describe, expect, test } from "vitest";
import { FakeKube } from "../../../test/kit/controller/fakes";
import { PART_OF_PORPOISE_LABEL, type KubernetesManifest } from "../../install/manifest";
import { parseInstallOptions } from "../../install/options";
import { buildInstallManifests } from "../../install/buildManifests";
import { pruneObsoleteObjects } from "./prune";

const rbac = {
  rbac: [{ apiGroups: ["porpoise.dev"], resources: ["mysqlclusters"], verbs: ["list"] }],
  rbacAdmission: [{ apiGroups: [""], resources: ["secrets"], verbs: ["get"] }],
};
const release = (namespaces: string): KubernetesManifest[] =>
  buildInstallManifests({
    generated: [],
    crds: [],
    rbac,
    revision: "",
    options: parseInstallOptions({ PORPOISE_NAMESPACES: namespaces }),
  });

function installed(manifests: readonly KubernetesManifest[]): FakeKube {
  const kube = new FakeKube();
  manifests.forEach((manifest) => kube.put(manifest));
  return kube;
}

const keysIn = (kube: FakeKube) => [...kube.objects.keys()].sort();

describe("pruning", () => {
  test("removes the roles only in a namespace that is no longer watched", async () => {
    const kube = installed(release("retail,shop"));
    const removed = await pruneObsoleteObjects(kube, release("shop"));
    expect(removed.sort()).toEqual([
      "Role retail/pepr-porpoise",
      "Role retail/pepr-porpoise-watcher",
      "RoleBinding retail/pepr-porpoise",
      "RoleBinding retail/pepr-porpoise-watcher",
    ]);
    expect(keysIn(kube)).toEqual(keysIn(installed(release("shop"))));
  });

  test("removes the cluster-wide roles when the operator is limited to two namespaces", async () => {
    const removed = await pruneObsoleteObjects(installed(release("")), release("retail,shop"));
    expect(removed.sort()).toEqual([
      "ClusterRole pepr-porpoise",
      "ClusterRole pepr-porpoise-watcher",
      "ClusterRoleBinding pepr-porpoise",
      "ClusterRoleBinding pepr-porpoise-watcher",
    ]);
  });

  test("removes nothing if the settings are unchanged", async () => {
    expect(await pruneObsoleteObjects(installed(release("retail")), release("retail"))).toEqual([]);
  });
});

/** Other owners' objects that have Porpoise's label, its name, or both in another namespace. */
const foreign: readonly KubernetesManifest[] = [
  ["v1", "ServiceAccount", { name: "shop-ui", namespace: "retail", labels: PART_OF_PORPOISE_LABEL }],
  ["v1", "ServiceAccount", { name: "pepr-porpoise", namespace: "retail", labels: PART_OF_PORPOISE_LABEL }],
  [
    "rbac.authorization.k8s.io/v1",
    "Role",
    { name: "shop-ui", namespace: "retail", labels: PART_OF_PORPOISE_LABEL },
  ],
  ["rbac.authorization.k8s.io/v1", "ClusterRole", { name: "shop-ui", labels: PART_OF_PORPOISE_LABEL }],
  ["rbac.authorization.k8s.io/v1", "RoleBinding", { name: "pepr-porpoise", namespace: "retail" }],
  [
    "networking.k8s.io/v1",
    "NetworkPolicy",
    { name: "shop-ui", namespace: "pepr-system", labels: PART_OF_PORPOISE_LABEL },
  ],
  ["v1", "Secret", { name: "pepr-porpoise", namespace: "pepr-system", labels: PART_OF_PORPOISE_LABEL }],
].map(([apiVersion, kind, metadata]) => ({ apiVersion, kind, metadata }) as KubernetesManifest);

test("pruning keeps other owners' objects regardless of their labels", async () => {
  const kube = installed([...release("shop"), ...foreign]);
  expect(await pruneObsoleteObjects(kube, release("shop"))).toEqual([]);
  expect(kube.calls).toEqual([]);
});
