/**
 * Tests examples/policies on a real API server. The policies must allow what Porpoise does and deny other
 * uses of its service accounts.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { API_VERSION } from "../../api/kinds/names";
import { buildArchiverDeployment } from "../../capabilities/backup/archive/deployment";
import { buildProxyDaemonSet } from "../../capabilities/network/proxy/daemonSet";
import { haproxyKind } from "../../capabilities/network/proxy/haproxy/pod";
import type { HttpKubeClient } from "../../lib/kube/client";
import type { KubeObject } from "../../lib/kube/objects";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { startOperatorProcesses, type OperatorProcesses } from "../kit/apiserver/module";
import { buildSampleCluster, SAMPLE_CONTROLLER_SETTINGS } from "../kit/controller/fakes";
import { startApiServerWithCrds, runKubectlWithConfig, type TestApiServer } from "../kit/apiserver/start";
import { waitUntil } from "../kit/waits";

/** Generous enough for two busy cores. */
const TIMEOUT_MS = 150_000;
const eventually = (description: string, condition: () => boolean | Promise<boolean>) =>
  waitUntil(description, condition, TIMEOUT_MS);
const namespace = "retail";
const CONTROLLER = "system:serviceaccount:pepr-system:pepr-porpoise-watcher";

let api: TestApiServer;
let kube: HttpKubeClient;
let porpoise: OperatorProcesses;

interface Workload extends KubeObject {
  readonly spec: { readonly template: { readonly spec: Readonly<Record<string, unknown>> } };
}

const examples = (name: string): KubeObject[] =>
  loadAll(readFileSync(join(CHECKOUT_ROOT, "examples", "policies", name), "utf8")) as KubeObject[];

/** Dry-runs a request with the impersonation flags. Returns "accepted" or the error. */
const dryRun = (flags: readonly string[], verb: string, object: object): Promise<string> =>
  runKubectlWithConfig(
    api.kubeconfig,
    [verb, "--dry-run=server", ...flags, "-f", "-"],
    JSON.stringify(object),
  ).then(() => "accepted", String);
const dryRunAs = (account: string, verb: string, object: object) => dryRun([`--as=${account}`], verb, object);

/** Returns a StatefulSet that the controller created, under an unused name. */
async function copyStatefulSet(): Promise<Workload> {
  const [set] = await kube.list<Workload>({ apiVersion: "apps/v1", kind: "StatefulSet", namespace });
  if (!set) throw new Error("the controller has not created a StatefulSet");
  const { apiVersion, kind, metadata, spec } = set;
  return { apiVersion, kind, metadata: { name: "shop-7", namespace, labels: metadata.labels }, spec };
}

const withPodSpec = (set: Workload, change: object): Workload => ({
  ...set,
  spec: { ...set.spec, template: { ...set.spec.template, spec: { ...set.spec.template.spec, ...change } } },
});

beforeAll(async () => {
  api = await startApiServerWithCrds();
  kube = api.createClient();
  await kube.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
  for (const file of ["tenant.yaml", "controller.yaml", "endpointslices.yaml", "accounts.yaml"])
    for (const object of examples(file)) await kube.apply(object);
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsController: true });
  kube = api.createClient(); // The API server has closed the idle connections.
  const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "probe", namespace }, type: "probe" };
  const isEnforced = async () =>
    (await dryRunAs(CONTROLLER, "create", secret)).includes("porpoise-controller-secrets");
  await eventually("the policies", isEnforced);
  const spec = { readReplicas: [{ name: "reports" }] };
  const shop = { apiVersion: API_VERSION, kind: "MySQLCluster", metadata: { name: "shop", namespace }, spec };
  await kube.apply(shop);
}, 600_000);

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

test("the example policies allow the controller to create a cluster", async () => {
  const query = { apiVersion: "apps/v1", kind: "StatefulSet", namespace };
  await eventually("its StatefulSets", async () => (await kube.list(query)).length === 4);
  expect(await dryRunAs(CONTROLLER, "create", await copyStatefulSet())).toBe("accepted");
});

describe("the controller's service account cannot create a StatefulSet", () => {
  test.each<{ name: string; change: object; expectedMessage: string }>([
    {
      name: "with a hostPath volume",
      change: { volumes: [{ name: "x", hostPath: { path: "/" } }] },
      expectedMessage: "mount",
    },
    {
      name: "with hostNetwork",
      change: { hostNetwork: true },
      expectedMessage: "may not use host namespaces",
    },
    {
      name: "with another service account",
      change: { serviceAccountName: "default" },
      expectedMessage: "a ServiceAccount with that cluster's Role",
    },
    {
      name: "with a privileged container",
      change: { containers: [{ name: "x", image: "x", securityContext: { privileged: true } }] },
      expectedMessage: "must be unprivileged",
    },
  ])("$name", async ({ change, expectedMessage }) => {
    // Replace the containers, because their mounts would refer to volumes that a case removes.
    const bare = {
      containers: [{ name: "x", image: "x", securityContext: { allowPrivilegeEscalation: false } }],
    };
    const set = withPodSpec(await copyStatefulSet(), { ...bare, initContainers: [], ...change });
    expect(await dryRunAs(CONTROLLER, "create", set)).toContain(expectedMessage);
  });

  test("in kube-system", async () => {
    const { metadata, ...set } = await copyStatefulSet();
    const elsewhere = { ...set, metadata: { ...metadata, namespace: "kube-system" } };
    expect(await dryRunAs(CONTROLLER, "create", elsewhere)).toContain("in a Kubernetes system namespace");
  });

  test("for an account that may read Secrets", async () => {
    const at = ["-n", namespace];
    await api.kubectl(...at, "create", "serviceaccount", "vault");
    await api.kubectl(...at, "create", "role", "vault", "--verb=get", "--resource=secrets");
    const bind = ["create", "rolebinding", "vault", "--role=vault", `--serviceaccount=${namespace}:vault`];
    await api.kubectl(...at, ...bind);
    const { metadata, ...set } = withPodSpec(await copyStatefulSet(), { serviceAccountName: "vault" });
    const labels = { ...metadata.labels, "porpoise.dev/cluster": "vault" };
    const posing = { ...set, metadata: { ...metadata, name: "vault-0", labels } };
    await eventually("the refusal", async () =>
      (await dryRunAs(CONTROLLER, "create", posing)).includes("must not have permission to read Secrets"),
    );
  });
});

describe("backup Jobs", () => {
  /** Returns a Job that the controller created, under an unused name. */
  async function copyJob(change: object = {}): Promise<object> {
    const [job] = await kube.list<Workload>({ apiVersion: "batch/v1", kind: "Job", namespace });
    if (!job) throw new Error("the controller has not created a Job");
    const { containers, volumes } = job.spec.template.spec;
    const spec = { restartPolicy: "Never", containers, volumes, ...change };
    const metadata = { name: "another", namespace };
    return { apiVersion: "batch/v1", kind: "Job", metadata, spec: { template: { spec } } };
  }

  test("are allowed by the example policies", async () => {
    const metadata = { name: "shared", namespace };
    const spec = { s3: { bucket: "nobody-looks", endpoint: "http://127.0.0.1:1" } };
    await kube.apply({ apiVersion: API_VERSION, kind: "MySQLBackupStore", metadata, spec } as KubeObject);
    const query = { apiVersion: "batch/v1", kind: "Job", namespace };
    await eventually("the store's health check Job", async () => (await kube.list(query)).length > 0);
    expect(await dryRunAs(CONTROLLER, "create", await copyJob())).toBe("accepted");
  });

  test.each<{ name: string; change: object; expectedMessage: string }>([
    {
      name: "with a hostPath volume",
      change: {
        containers: [{ name: "x", image: "x", securityContext: { allowPrivilegeEscalation: false } }],
        volumes: [{ name: "x", hostPath: { path: "/" } }],
      },
      expectedMessage: "may not mount hostPath volumes",
    },
    {
      name: "with hostNetwork",
      change: { hostNetwork: true },
      expectedMessage: "may not use host namespaces",
    },
    {
      name: "with privilege escalation",
      change: { containers: [{ name: "x", image: "x" }], volumes: [] },
      expectedMessage: "must be unprivileged",
    },
    {
      name: "for an account that may read Secrets",
      change: { serviceAccountName: "vault" },
      expectedMessage: "must not have permission to read Secrets",
    },
  ])("are denied $name", async ({ change, expectedMessage }) => {
    expect(await dryRunAs(CONTROLLER, "create", await copyJob(change))).toContain(expectedMessage);
  });
});

test("the archive Deployment is allowed, but not with a hostPath volume", async () => {
  const input = {
    cluster: buildSampleCluster(),
    clusterId: "5e0c0000-0000-4000-8000-000000000001",
    archiveSettings: { intervalMs: 30_000, keepMs: 86_400_000 },
    resolvedStore: { location: { nfs: { server: "nas", path: "/mysql" } } },
  };
  const made = buildArchiverDeployment(input, SAMPLE_CONTROLLER_SETTINGS);
  expect(await dryRunAs(CONTROLLER, "create", made)).toBe("accepted");
  const files = { name: "store", hostPath: { path: "/" } };
  const text = JSON.stringify(made).replace(/\{"name":"store","nfs":.*?\}\}/, JSON.stringify(files));
  expect(await dryRunAs(CONTROLLER, "create", JSON.parse(text) as object)).toContain(
    "may not mount hostPath volumes",
  );
});

test("the proxy DaemonSet is allowed, but not with a host's network", async () => {
  const certificate = { digest: "", isExternal: false, hasRsaKey: false };
  const input = { cluster: buildSampleCluster(), clusterId: "id", proxy: {}, kind: haproxyKind, certificate };
  const made = buildProxyDaemonSet(input, SAMPLE_CONTROLLER_SETTINGS);
  expect(await dryRunAs(CONTROLLER, "create", made)).toBe("accepted");
  const text = JSON.stringify(made).replace('"nodeSelector":', '"hostNetwork":true,"nodeSelector":');
  expect(await dryRunAs(CONTROLLER, "create", JSON.parse(text) as object)).toContain(
    "may not use host namespaces",
  );
});

test("the controller's service account cannot change a pod's image", async () => {
  const metadata = { name: "other", namespace };
  const pod = { apiVersion: "v1", kind: "Pod", metadata, spec: { containers: [{ name: "x", image: "x" }] } };
  await api.kubectl("-n", namespace, "create", "serviceaccount", "default").catch(() => undefined);
  await kube.apply(pod);
  const patch = ["-n", namespace, "patch", "pod", "other", "--dry-run=server", `--as=${CONTROLLER}`];
  const change = '{"spec":{"containers":[{"name":"x","image":"y"}]}}';
  await expect(api.kubectl(...patch, "-p", change)).rejects.toThrow("may not modify pods");
});

const slice = (name: string, service: string) => ({
  apiVersion: "discovery.k8s.io/v1",
  kind: "EndpointSlice",
  metadata: { name, namespace, labels: { "kubernetes.io/service-name": service } },
  addressType: "IPv4",
  endpoints: [{ addresses: ["10.0.0.1"] }],
});

describe("a cluster's service account", () => {
  const account = `system:serviceaccount:${namespace}:shop`;

  test.each(["shop-primary", "shop-replicas", "shop-reports"])(
    "can write the EndpointSlice %s",
    async (name) => {
      expect(await dryRunAs(account, "create", slice(name, name))).toBe("accepted");
    },
  );

  test("can write the EndpointSlice for its Service's second IP family", async () => {
    expect(await dryRunAs(account, "create", slice("shop-primary.second", "shop-primary"))).toBe("accepted");
    expect(await dryRunAs(account, "create", slice("shop-primary.second", "web"))).toContain(
      "of the same name",
    );
  });

  test("cannot write any other EndpointSlice", async () => {
    expect(await dryRunAs(account, "create", slice("web", "web"))).toContain(
      "only the EndpointSlices of that cluster's Services",
    );
  });

  test("cannot attach its EndpointSlice to another Service", async () => {
    expect(await dryRunAs(account, "create", slice("shop-primary", "web"))).toContain("of the same name");
  });
});

describe("custom service accounts for pods", () => {
  const at = ["-n", namespace];
  const buildCluster = (name: string, spec: object) => ({
    apiVersion: API_VERSION,
    kind: "MySQLCluster",
    metadata: { name, namespace },
    spec,
  });
  const cloud = { pod: { serviceAccountName: "cloud" } };
  const tenant = ["--as=ann", "--as-group=retail-developers", "--as-group=system:authenticated"];
  const dryRunAsTenant = (verb: string, object: object) => dryRun(tenant, verb, object);

  test("can be set only by users who can create pods", async () => {
    const refusal = "cloud requires permission to create pods";
    await eventually("the policy", async () =>
      (await dryRunAsTenant("create", buildCluster("web", cloud))).includes(refusal),
    );
    expect(await dryRunAsTenant("create", buildCluster("web", {}))).toBe("accepted");
    expect(
      await dryRunAsTenant("create", buildCluster("web", { readReplicas: [{ name: "eu", ...cloud }] })),
    ).toContain(refusal);
    const backup = { stores: [{ name: "main", s3: { bucket: "mysql" }, serviceAccountName: "cloud" }] };
    expect(await dryRunAsTenant("create", buildCluster("web", { backup }))).toContain(refusal);
    const store = {
      ...buildCluster("web", { s3: { bucket: "mysql" }, serviceAccountName: "cloud" }),
      kind: "MySQLBackupStore",
    };
    expect(await dryRunAsTenant("create", store)).toContain(refusal);
    await api.kubectl(...at, "create", "role", "pods", "--verb=create", "--resource=pods");
    await api.kubectl(...at, "create", "rolebinding", "pods", "--role=pods", "--user=ann");
    await eventually(
      "the permission to take effect",
      async () => (await dryRunAsTenant("create", buildCluster("web", cloud))) === "accepted",
    );
    await api.kubectl(...at, "delete", "rolebinding", "pods");
  });

  test("work under the policies and can write only their cluster's EndpointSlices", async () => {
    await api.kubectl(...at, "create", "serviceaccount", "cloud");
    const change = JSON.stringify({ spec: cloud });
    await api.kubectl(...at, "patch", "mysqlcluster", "shop", "--type=merge", "-p", change);
    const isRunBy = ({ spec }: Workload) => spec.template.spec["serviceAccountName"] === "cloud";
    const query = { apiVersion: "apps/v1", kind: "StatefulSet", namespace };
    await eventually("a StatefulSet to use the service account", async () =>
      (await kube.list<Workload>(query)).some(isRunBy),
    );
    const account = `system:serviceaccount:${namespace}:cloud`;
    expect(await dryRunAs(account, "create", slice("shop-primary", "shop-primary"))).toBe("accepted");
    expect(await dryRunAs(account, "create", slice("web", "web"))).toContain(
      "only the EndpointSlices of that cluster's Services",
    );
    // A user who cannot create pods can still change the cluster's other fields.
    await eventually(
      "the permission to be revoked",
      async () => (await dryRunAsTenant("create", buildCluster("web", cloud))) !== "accepted",
    );
    expect(await dryRunAsTenant("apply", buildCluster("shop", { ...cloud, instances: 5 }))).toBe("accepted");
  });
});
