/** Tests, against a real API server, how a new cluster's objects are created without being read first. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildClusterLabels } from "../../api/kinds/labels";
import { KubeObjectApplier } from "../../lib/kube/apply";
import { toObjectRef } from "../../lib/kube/objects";
import { buildNumberedCluster, isOperatorRequest, TestInstallation } from "../kit/apiserver/installation";
import { waitUntil } from "../kit/waits";

const namespace = "bench-0";
let installation: TestInstallation;

beforeAll(async () => {
  installation = await TestInstallation.start(2);
});

afterAll(() => installation?.stop());

test("creates each object with one request, and does not look for those of disabled features", async () => {
  const before = installation.sampleUsage();
  await installation.kube.create(buildNumberedCluster(0));
  await installation.waitForCompletedCreation(1, 90_000);
  const calls = installation.listApiCalls(before, installation.sampleUsage(), isOperatorRequest);
  const listVerbs = (resource: string) =>
    calls
      .filter(({ objectRef }) => objectRef?.namespace === namespace && objectRef.resource === resource)
      .map(({ verb }) => verb);
  for (const resource of ["configmaps", "roles", "rolebindings", "serviceaccounts", "poddisruptionbudgets"])
    expect(listVerbs(resource), resource).toEqual(["patch"]);
  expect(["deployments", "networkpolicies"].flatMap(listVerbs)).toEqual([]);
});

test("leaves unrelated objects with the names of a new cluster unchanged", async () => {
  const { kube } = installation;
  const build = (apiVersion: string, kind: string, name: string, fields = {}) => ({
    apiVersion,
    kind,
    metadata: { name, namespace },
    ...fields,
  });
  const objects = [
    build("v1", "Service", "shop-1-primary", { spec: { ports: [{ port: 80 }] } }),
    build("v1", "ConfigMap", "shop-1-config"),
    build("v1", "ServiceAccount", "shop-1"),
    build("rbac.authorization.k8s.io/v1", "Role", "shop-1"),
    build("policy/v1", "PodDisruptionBudget", "shop-1", { spec: { minAvailable: 1 } }),
  ];
  const stored = await Promise.all(objects.map((object) => kube.create(object)));
  await kube.create(buildNumberedCluster(1));
  await waitUntil("the conflict to be reported", async () =>
    (await installation.listClusters()).some(({ status }) =>
      status?.conditions?.some(({ reason }) => reason === "NameTaken"),
    ),
  );
  expect(await Promise.all(objects.map((object) => kube.get(toObjectRef(object))))).toEqual(stored);
});

test("a later apply removes a field that the object was created with", async () => {
  const applier = new KubeObjectApplier(installation.kube, Date.now);
  const metadata = { name: "fields", namespace, labels: buildClusterLabels("other", "config") };
  const build = (data: object) => ({ apiVersion: "v1", kind: "ConfigMap", metadata, data });
  await applier.applyAll([build({ kept: "1", removed: "2" })], { expectsAbsent: true });
  await applier.applyAll([build({ kept: "1" })], { expectsAbsent: true });
  expect(await installation.kube.get(toObjectRef(build({})))).toHaveProperty("data", { kept: "1" });
});
