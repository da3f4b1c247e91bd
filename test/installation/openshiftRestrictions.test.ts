/**
 * Runs the controller and an agent's publisher with their real permissions against an API server that is as
 * strict as OpenShift's. Changing an object's owner requires permission to delete it
 * (OwnerReferencesPermissionEnforcement). Writing a pod address to an EndpointSlice requires an extra
 * permission (RestrictedEndpointsAdmission, simulated by a policy).
 */
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { PublishEndpointsRequest } from "../../api/wire/publish";
import { API_VERSION } from "../../api/kinds/names";
import { ConditionalSliceWriter } from "../../agent/routing/publish/conditionalWrite";
import { createKubePublishTarget, type EndpointPublishTarget } from "../../agent/routing/publish";
import type { HttpKubeClient } from "../../lib/kube/client";
import type { KubeObject, KubeObjectRef } from "../../lib/kube/objects";
import type { EndpointSlice } from "../../capabilities/network/services/staleEndpoint";
import { getPkiFilePaths } from "../../sandbox/pki";
import { startOperatorProcesses, type OperatorProcesses } from "../kit/apiserver/module";
import { startApiServerWithCrds, runKubectlWithConfig, type TestApiServer } from "../kit/apiserver/start";
import { waitUntil } from "../kit/waits";

/** Allows for a busy machine and the 30 s resync interval. */
const TIMEOUT_MS = 150_000;
const eventually = (description: string, condition: () => boolean | Promise<boolean>) =>
  waitUntil(description, condition, TIMEOUT_MS);
const namespace = "retail";

const POLICY = {
  apiVersion: "admissionregistration.k8s.io/v1",
  kind: "ValidatingAdmissionPolicy",
  metadata: { name: "restricted-endpoints" },
  spec: {
    matchConstraints: {
      resourceRules: [
        {
          apiGroups: ["discovery.k8s.io"],
          apiVersions: ["v1"],
          resources: ["endpointslices"],
          operations: ["CREATE", "UPDATE"],
        },
      ],
    },
    validations: [
      {
        expression: [
          "!has(object.endpoints) || object.endpoints == null || size(object.endpoints) == 0 ||",
          "authorizer.group('discovery.k8s.io').resource('endpointslices').subresource('restricted')",
          ".namespace(request.namespace).name(object.metadata.name).check('create').allowed()",
        ].join(" "),
        message: "endpoint address is not allowed",
      },
    ],
  },
};
const BINDING = {
  apiVersion: POLICY.apiVersion,
  kind: "ValidatingAdmissionPolicyBinding",
  metadata: POLICY.metadata,
  spec: { policyName: POLICY.metadata.name, validationActions: ["Deny"] },
};

let api: TestApiServer;
let kube: HttpKubeClient;
let porpoise: OperatorProcesses;
let publishTarget: EndpointPublishTarget;
let writer: ConditionalSliceWriter;

const shop = {
  apiVersion: API_VERSION,
  kind: "MySQLCluster",
  metadata: { name: "shop", namespace },
  spec: {},
};
const refTo = (apiVersion: string, kind: string, name: string): KubeObjectRef => ({
  apiVersion,
  kind,
  namespace,
  name,
});
const sliceRef = (name: string): KubeObjectRef => refTo("discovery.k8s.io/v1", "EndpointSlice", name);

beforeAll(async () => {
  api = await startApiServerWithCrds({ admissionPlugins: ["OwnerReferencesPermissionEnforcement"] });
  kube = api.createClient();
  await kube.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
  for (const object of [POLICY, BINDING]) await kube.apply(object);
  await untilRestricted();
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsController: true });
  kube = api.createClient(); // The API server has closed the idle connections.
  await kube.apply(shop);
  const binding = refTo("rbac.authorization.k8s.io/v1", "RoleBinding", "shop");
  await eventually("the pods' RoleBinding", async () => (await kube.get(binding)) !== undefined);
  publishTarget = await createTargetForAccount("shop");
  writer = new ConditionalSliceWriter(publishTarget.slices);
}, 600_000);

afterAll(async () => {
  publishTarget?.close();
  await porpoise?.stop();
  await api?.stop();
});

/** A policy takes effect shortly after it is stored. */
async function untilRestricted(): Promise<void> {
  const account = "bystander";
  await api.kubectl("-n", namespace, "create", "serviceaccount", account);
  const grant = ["create", "role", account, "--verb=create", "--resource=endpointslices.discovery.k8s.io"];
  await api.kubectl("-n", namespace, ...grant);
  const bind = ["create", "rolebinding", account, `--role=${account}`];
  await api.kubectl("-n", namespace, ...bind, `--serviceaccount=${namespace}:${account}`);
  const slice = JSON.stringify({
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: { name: "probe", namespace },
    addressType: "IPv4",
    endpoints: [{ addresses: ["10.0.0.1"] }],
  });
  const as = `--as=system:serviceaccount:${namespace}:${account}`;
  const refused = () =>
    runKubectlWithConfig(api.kubeconfig, ["create", "--dry-run=server", as, "-f", "-"], slice).then(
      () => false,
      (error: unknown) => String(error).includes("endpoint address is not allowed"),
    );
  await eventually("the policy", refused);
}

/** Creates the Kubernetes client that an agent with this service account would use. */
async function createTargetForAccount(account: string): Promise<EndpointPublishTarget> {
  const directory = join(api.directory, "service-account");
  await mkdir(directory);
  const token = await api.kubectl("-n", namespace, "create", "token", account);
  await writeFile(join(directory, "token"), token);
  await writeFile(join(directory, "ca.crt"), await readFile(getPkiFilePaths(api.directory).cert("ca")));
  const { hostname: host, port } = new URL(api.url);
  const pod = { cluster: "shop", namespace, pod: "shop-0-0", podIp: "10.0.0.1", instance: "shop-0" };
  return createKubePublishTarget({
    ...pod,
    host,
    port: Number(port),
    serviceAccountDirectory: directory,
    timeoutMs: 15_000,
  });
}

const request = (service: string, term: number, instances: readonly string[]): PublishEndpointsRequest => ({
  service,
  term,
  leader: "shop-0.a",
  endpoints: instances.map((instance) => ({
    instance,
    pod: `${instance}-0`,
    ip: `10.0.0.${Number(instance.split("-")[1]) + 1}`,
  })),
});
const addresses = async (name: string): Promise<string[]> =>
  ((await kube.get<EndpointSlice>(sliceRef(name)))?.endpoints ?? []).flatMap(
    (endpoint) => endpoint.addresses,
  );

test("the primary's agent can publish its address", async () => {
  expect(await writer.write(request("primary", 1, ["shop-0"]))).toEqual({ result: "written" });
});

test("the next primary restores a missing owner reference on an EndpointSlice", async () => {
  await kube.patch(sliceRef("shop-primary"), { metadata: { ownerReferences: null } });
  await writer.refresh("primary");
  expect(await writer.write(request("primary", 2, ["shop-0"]))).toEqual({ result: "written" });
  const { metadata } = (await kube.get(sliceRef("shop-primary"))) ?? {};
  expect(metadata?.ownerReferences).toMatchObject([{ kind: "MySQLCluster", name: "shop" }]);
});

test("the controller removes only the addresses of deleted pods", async () => {
  const pod = refTo("v1", "Pod", "shop-0-0");
  const labels = { "porpoise.dev/cluster": "shop" };
  await kube.apply({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: pod.name, namespace, labels },
    spec: { nodeName: "node1", serviceAccountName: "shop", containers: [{ name: "mysql", image: "none" }] },
  } as KubeObject);
  await kube.patchStatus(pod, { phase: "Running", podIP: "10.0.0.1", podIPs: [{ ip: "10.0.0.1" }] });
  const both = request("replicas", 2, ["shop-0", "shop-1"]);
  expect(await writer.write(both)).toEqual({ result: "written" });
  expect(await writer.write(request("primary", 3, ["shop-0"]))).toEqual({ result: "written" });
  await eventually(
    "only the existing pod's address to remain",
    async () => (await addresses("shop-replicas")).join() === "10.0.0.1",
  );
  expect(await addresses("shop-primary")).toEqual(["10.0.0.1"]);
  const since = Date.now();
  await api.kubectl("-n", namespace, "delete", "pod", pod.name, "--force", "--grace-period=0");
  await eventually(
    "both Services to have no endpoints",
    async () => [...(await addresses("shop-replicas")), ...(await addresses("shop-primary"))].length === 0,
  );
  // The pod's deletion event must trigger the removal, rather than the next resync.
  expect(Date.now() - since).toBeLessThan(20_000);
});

test("a restarted controller removes the addresses of pods that were deleted while it was down", async () => {
  expect(await writer.write(request("primary", 4, ["shop-0"]))).toEqual({ result: "written" });
  await porpoise.restartController(); // This falls within the old controller's 3 s grace period.
  await eventually(
    "the Service to have no endpoints",
    async () => (await addresses("shop-primary")).length === 0,
  );
});

test("objects restored from a Kubernetes backup get their owner references back", async () => {
  const rbac = "rbac.authorization.k8s.io/v1";
  const restored = [
    refTo("v1", "ConfigMap", "shop-config"),
    refTo("v1", "ServiceAccount", "shop"),
    refTo(rbac, "Role", "shop"),
    refTo(rbac, "RoleBinding", "shop"),
    refTo("policy/v1", "PodDisruptionBudget", "shop"),
  ];
  for (const ref of restored) await kube.patch(ref, { metadata: { ownerReferences: null } });
  const ownerless = async () => {
    const found = await Promise.all(restored.map((ref) => kube.get(ref)));
    return found
      .filter((object) => object?.metadata.ownerReferences === undefined)
      .map((object) => object?.kind);
  };
  await eventually("the owner references", async () => (await ownerless()).length === 0);
});
