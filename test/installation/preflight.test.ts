/**
 * Runs the preflight checks against a real API server, with the controller's permissions in one namespace
 * only, and under the example policies.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { KubeConfig } from "@kubernetes/client-node";
import { loadAll } from "js-yaml";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { ObservedInstance } from "../../capabilities/core/cluster/instance";
import type { ReconcileContext } from "../../capabilities/core/reconciler/context";
import { dryRunWorkload } from "../../capabilities/core/restarts/preflight/admission";
import { checkReplacement } from "../../capabilities/core/restarts/preflight/check";
import { HttpKubeClient } from "../../lib/kube/client";
import { findPersistentApiRejection } from "../../lib/kube/errors";
import type { KubeObject, Pod, StatefulSet } from "../../lib/kube/objects";
import config from "../../package.json";
import { startApiServer, type TestApiServer } from "../kit/apiserver/start";
import { ClusterTestHarness } from "../kit/controller/clusterHarness";
import { buildSampleCluster, buildSampleMemberStatus } from "../kit/controller/fakes";
import { waitUntil } from "../kit/waits";

const RBAC = "rbac.authorization.k8s.io";
const ACCOUNT = { kind: "ServiceAccount", name: "pepr-porpoise-watcher", namespace: "pepr-system" };

let api: TestApiServer;
let admin: HttpKubeClient;
let controller: HttpKubeClient;
let namespaces = 0;

const create = (kind: string, metadata: KubeObject["metadata"], rest: object = {}) =>
  admin.apply({ apiVersion: "v1", kind, metadata, ...rest });

beforeAll(async () => {
  api = await startApiServer({ admissionPlugins: ["OwnerReferencesPermissionEnforcement"] });
  admin = api.createClient();
  const policies = readFileSync(join(__dirname, "../../examples/policies/controller.yaml"), "utf8");
  for (const policy of loadAll(policies)) await admin.apply(policy as KubeObject);
  await create("Namespace", { name: ACCOUNT.namespace });
  await create("ServiceAccount", { name: ACCOUNT.name, namespace: ACCOUNT.namespace });
  await create("ClusterRole", { name: "controller" }, { apiVersion: `${RBAC}/v1`, rules: config.pepr.rbac });
  const token = await api.kubectl("create", "token", ACCOUNT.name, "-n", ACCOUNT.namespace);
  const kubeconfig = new KubeConfig();
  kubeconfig.loadFromFile(api.kubeconfig);
  kubeconfig.users = kubeconfig.users.map(({ name }) => ({ name, token: token.trim() }));
  controller = new HttpKubeClient(kubeconfig);
}, 180_000);

afterAll(() => api?.stop());

/** Stores the objects that the controller builds for a single instance, and returns its StatefulSet. */
async function applyCluster(namespace: string, spec: object): Promise<StatefulSet> {
  const harness = new ClusterTestHarness();
  harness.kube.put(buildSampleCluster({ instances: 1, ...spec }));
  await harness.reconcile();
  for (const kind of ["ServiceAccount", "Secret", "ConfigMap", "StatefulSet"])
    for (const object of harness.kube.all(kind))
      await admin.apply({ ...object, metadata: { name: object.metadata.name, namespace } });
  return harness.kube.all("StatefulSet")[0];
}

/** Returns a new namespace with a scheduled instance pod. */
async function startInstance(): Promise<string> {
  const namespace = `team-${++namespaces}`;
  await create("Namespace", {
    name: namespace,
    labels: { "pod-security.kubernetes.io/enforce": "restricted" },
  });
  const roleRef = { apiGroup: RBAC, kind: "ClusterRole", name: "controller" };
  await create(
    "RoleBinding",
    { name: "controller", namespace },
    { apiVersion: `${RBAC}/v1`, roleRef, subjects: [ACCOUNT] },
  );
  const { metadata, spec } = (await applyCluster(namespace, {})).spec!.template;
  const volumes = [
    ...spec!.volumes!,
    { name: "data", persistentVolumeClaim: { claimName: "data-shop-0-0" } },
  ];
  const owner = {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    name: "shop-0",
    uid: "1",
    controller: true,
    blockOwnerDeletion: true,
  };
  await create(
    "Pod",
    { name: "shop-0-0", namespace, labels: metadata?.labels, ownerReferences: [owner] },
    { spec: { ...spec, volumes, nodeName: "a" } },
  );
  return namespace;
}

async function check(namespace: string, spec: object, options = {}) {
  await applyCluster(namespace, spec);
  const instance: ObservedInstance = {
    name: "shop-0",
    isInSpec: true,
    kind: "voter",
    group: "",
    pod: { node: "a", terminating: false, revision: "old", startupOptions: {} },
    target: { revision: "new", isRevisionObserved: true, options },
    member: buildSampleMemberStatus("shop-0"),
  };
  const cluster = buildSampleCluster({ instances: 1, ...spec });
  const context = {
    kube: controller,
    cluster,
    name: "shop",
    namespace,
    now: new Date(),
    members: { all: [instance] },
  };
  return checkReplacement(context as unknown as ReconcileContext, instance);
}

const memory = (size: string) => ({ resources: { requests: { memory: size } } });
const getTrial = (namespace: string) =>
  admin.get<Pod>({ apiVersion: "v1", kind: "Pod", namespace, name: "shop-0-0-preflight" });

test("the example policies keep the controller from creating a privileged pod", async () => {
  const namespace = await startInstance();
  await create("Namespace", { name: namespace });
  const spec = {
    serviceAccountName: "shop",
    containers: [{ name: "x", image: "x", securityContext: { privileged: true } }],
  };
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "privileged", namespace }, spec };
  const attempt = () => controller.create(pod).then(() => "created", String);
  await waitUntil("the policy to take effect", async () =>
    (await attempt()).includes("porpoise-controller-jobs"),
  );
  expect(await attempt()).toContain("must be unprivileged");
});

test("an ordinary change passes at once, without a trial pod", async () => {
  expect(await check(await startInstance(), { pod: { labels: { team: "a" } } })).toBeUndefined();
});

test.each<[RegExp, object]>([
  [/pod.serviceAccountName: .*typo/, { serviceAccountName: "typo" }],
  [/pod.priorityClassName: .*typo/, { priorityClassName: "typo" }],
  [/pod.runtimeClassName: .*typo/, { runtimeClassName: "typo" }],
  [/violates PodSecurity/, { containerSecurityContext: { privileged: true } }],
])("reports %s", async (message, pod) => {
  expect((await check(await startInstance(), { pod }))?.problem).toMatch(message);
});

test("a quota is charged only for the difference between the two pods", async () => {
  const namespace = await startInstance();
  const hard = { "requests.memory": "2Gi", pods: "1" };
  await create("ResourceQuota", { name: "team", namespace }, { spec: { hard } });
  const used = { "requests.memory": "1Gi", pods: "1" };
  await admin.patchStatus(
    { apiVersion: "v1", kind: "ResourceQuota", name: "team", namespace },
    { hard, used },
  );
  expect((await check(namespace, memory("3Gi")))?.problem).toContain(
    "needs requests.memory 3Gi, but ResourceQuota team leaves 2Gi",
  );
  expect(await check(namespace, memory("2Gi"))).toBeUndefined();
});

test("a LimitRange rejects a large replacement and enlarges the trial pod", async () => {
  const namespace = await startInstance();
  const limits = [{ type: "Container", min: { memory: "512Mi" }, max: { memory: "2Gi" } }];
  await create("LimitRange", { name: "team", namespace }, { spec: { limits } });
  expect((await check(namespace, memory("3Gi")))?.problem).toContain("resources: the API server rejects");
  await check(namespace, { image: "other:9.7" });
  expect((await getTrial(namespace))?.spec?.containers[0]?.resources?.requests?.["memory"]).toBe("1Gi");
});

test("a trial pod is admitted at the restricted level, and its success releases the instance", async () => {
  const namespace = await startInstance();
  const run = () => check(namespace, { image: "other:9.7" }, { innodb_flush_method: "fsync" });
  expect(await run()).toEqual({ waitsFor: "the trial pod of shop-0 to finish" });
  const { metadata, spec } = (await getTrial(namespace))!;
  const containerStatuses = spec?.containers.map(({ name }) => ({
    name,
    state: { terminated: { exitCode: 0 } },
  }));
  await admin.patchStatus(
    { apiVersion: "v1", kind: "Pod", namespace, name: metadata.name },
    { containerStatuses },
  );
  expect(await run()).toBeUndefined();
});

test("an unquoted number in a sidecar's environment is a persistent rejection", async () => {
  const sidecars = [{ name: "ship", image: "ship", env: [{ name: "PORT", value: 2020 }] }];
  const error = await applyCluster(await startInstance(), { pod: { sidecars } }).catch(
    (cause: unknown) => cause,
  );
  expect(findPersistentApiRejection([error])?.message).toContain("expected string");
});

test("the dry run of a StatefulSet that exists returns the template as it would be stored", async () => {
  const namespace = await startInstance();
  const set = await applyCluster(namespace, {});
  const metadata = { name: "shop-0", namespace, labels: set.metadata.labels };
  const stored = await admin.get<StatefulSet>({
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    namespace,
    name: "shop-0",
  });
  const admitted = await dryRunWorkload({ kube: controller }, { ...set, metadata });
  expect(admitted.spec?.template).toEqual(stored?.spec?.template);
});

test("a deletion with an outdated resourceVersion fails and keeps the object", async () => {
  const ref = { apiVersion: "v1", kind: "ConfigMap", namespace: ACCOUNT.namespace, name: "changing" };
  const { uid, resourceVersion } = (await create(ref.kind, { name: ref.name, namespace: ref.namespace }))
    .metadata;
  const changed = await admin.patch(ref, { data: { key: "value" } });
  await expect(admin.delete(ref, uid, { resourceVersion })).rejects.toMatchObject({ status: 409 });
  await admin.delete(ref, uid, { resourceVersion: changed.metadata.resourceVersion });
  expect(await admin.get(ref)).toBeUndefined();
});
