/**
 * Deletes one of two watched namespaces while it contains a cluster. As docs/security.md promises, the
 * controller keeps running, reconciles the other namespace, and resumes when the deleted one is recreated.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import config from "../../package.json";
import { API_VERSION } from "../../api/kinds/names";
import type { HttpKubeClient } from "../../lib/kube/client";
import type { KubeObject } from "../../lib/kube/objects";
import { buildOperatorRbac } from "../../cli/install/serviceAccounts";
import { startOperatorProcesses, type OperatorProcesses } from "../kit/apiserver/module";
import { startApiServerWithCrds, type TestApiServer } from "../kit/apiserver/start";
import { waitUntil, sleep } from "../kit/waits";

/** Allows for a busy machine, up to a minute of watch backoff, and the 30 s resync interval. */
const TIMEOUT_MS = 150_000;
const eventually = (description: string, condition: () => boolean | Promise<boolean>) =>
  waitUntil(description, condition, TIMEOUT_MS);
/** The liveness probe's limit for a resync, set shorter than the test. */
const SWEEP_LIMIT_S = 60;

let api: TestApiServer;
let kube: HttpKubeClient;
let porpoise: OperatorProcesses;

const buildNamespace = (name: string): KubeObject => ({
  apiVersion: "v1",
  kind: "Namespace",
  metadata: { name },
});
const shop = (namespace: string, name: string) =>
  ({ apiVersion: API_VERSION, kind: "MySQLCluster", metadata: { name, namespace }, spec: {} }) as KubeObject;

beforeAll(async () => {
  api = await startApiServerWithCrds({ controllers: ["namespace-controller"] });
  kube = api.createClient();
  for (const name of ["retail", "web"]) await kube.apply(buildNamespace(name));
  const env = { PORPOISE_NAMESPACES: "retail,web", PORPOISE_SWEEP_LIMIT_SECONDS: String(SWEEP_LIMIT_S) };
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsController: true, env });
}, 300_000);

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

const countStatefulSets = async (namespace: string, cluster: string) =>
  (
    await kube.list({
      apiVersion: "apps/v1",
      kind: "StatefulSet",
      namespace,
      labels: { "porpoise.dev/cluster": cluster },
    })
  ).length;
const waitForStatefulSets = (namespace: string, cluster: string) =>
  eventually(
    `StatefulSets of ${namespace}/${cluster}`,
    async () => (await countStatefulSets(namespace, cluster)) === 3,
  );
const monitor = async (path: string) => {
  const answer = await fetch(porpoise.metricsUrl.replace(/metrics$/, path));
  return { status: answer.status, body: await answer.text() };
};
const readRefusedMetric = async (namespace: string) => {
  const { body } = await monitor("metrics");
  return new RegExp(`porpoise_namespace_refused\\{namespace="${namespace}"\\} (\\d)`).exec(body)?.[1];
};

test("the controller survives the deletion and recreation of a watched namespace", async () => {
  for (const namespace of ["retail", "web"]) await kube.apply(shop(namespace, "shop"));
  for (const namespace of ["retail", "web"]) await waitForStatefulSets(namespace, "shop");
  expect([await readRefusedMetric("retail"), await readRefusedMetric("web")]).toEqual(["0", "0"]);

  // Namespace deletion has no fixed order, so simulate the case where the permissions go first.
  await kube.delete({
    apiVersion: "rbac.authorization.k8s.io/v1",
    kind: "RoleBinding",
    namespace: "retail",
    name: "pepr-porpoise-watcher",
  });
  await kube.delete({ apiVersion: "v1", kind: "Namespace", name: "retail" });
  await eventually(
    "the metric to report the denied access",
    async () => (await readRefusedMetric("retail")) === "1",
  );
  await kube.apply(shop("web", "other"));
  await waitForStatefulSets("web", "other");
  expect(await readRefusedMetric("web")).toBe("0");

  // Remove the finalizer, as docs/security.md tells the administrator to.
  const held = { apiVersion: API_VERSION, kind: "MySQLCluster", namespace: "retail", name: "shop" };
  expect((await kube.get<KubeObject>(held))?.metadata.finalizers).toEqual(["porpoise.dev/cleanup"]);
  await kube.patch(held, { metadata: { finalizers: null } });
  const gone = async () =>
    (await kube.get({ apiVersion: "v1", kind: "Namespace", name: "retail" })) === undefined;
  await eventually("the namespace to be deleted", gone);

  await sleep((SWEEP_LIMIT_S + 10) * 1_000);
  expect(await monitor("healthz")).toEqual({ status: 200, body: "ok\n" });
  expect((await monitor("readyz")).status).toBe(200);

  const { pid } = porpoise.controller!;
  await kube.apply(buildNamespace("retail"));
  for (const object of buildOperatorRbac(config.pepr, ["retail", "web"])) await kube.apply(object);
  await kube.apply(shop("retail", "shop"));
  await waitForStatefulSets("retail", "shop");
  await eventually("the metric to clear", async () => (await readRefusedMetric("retail")) === "0");
  expect([porpoise.controller?.pid, porpoise.controller?.getExitStatus()]).toEqual([pid, undefined]);
});
