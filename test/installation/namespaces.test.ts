/**
 * Deletes one of two watched namespaces while it contains a cluster. As docs/security.md promises, the
 * controller keeps running, reconciles the other namespace, and resumes when the deleted one is recreated.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import config from "../../package.json";
import { API_VERSION } from "../../api/kinds/names";
import type { HttpKube } from "../../kube/client";
import type { KubeObject } from "../../kube/objects";
import { accounts } from "../../scripts/install/accounts";
import { startModule, type Module } from "../../testkit/apiserver/module";
import { installCrds, kubeOf, startApiServer, type ApiServer } from "../../testkit/apiserver/start";
import { waitUntil, sleep } from "../../testkit/waits";

/** Allows for a busy machine, up to a minute of watch backoff, and the 30 s resync interval. */
const PATIENCE_MS = 150_000;
/** The liveness probe's limit for a resync, set shorter than the test. */
const SWEEP_LIMIT_S = 60;

let api: ApiServer;
let kube: HttpKube;
let porpoise: Module;

const space = (name: string): KubeObject => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
const shop = (namespace: string, name: string) =>
  ({ apiVersion: API_VERSION, kind: "MySQLCluster", metadata: { name, namespace }, spec: {} }) as KubeObject;

beforeAll(async () => {
  api = await startApiServer({ controllers: ["namespace-controller"] });
  kube = kubeOf(api.kubeconfig);
  await installCrds(api.kubeconfig);
  for (const name of ["retail", "web"]) await kube.apply(space(name));
  const env = { PORPOISE_NAMESPACES: "retail,web", PORPOISE_SWEEP_LIMIT_SECONDS: String(SWEEP_LIMIT_S) };
  porpoise = await startModule(api.kubeconfig, { controller: true, env });
}, 300_000);

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

const setsIn = async (namespace: string, cluster: string) =>
  (
    await kube.list({
      apiVersion: "apps/v1",
      kind: "StatefulSet",
      namespace,
      labels: { "porpoise.dev/cluster": cluster },
    })
  ).length;
const made = (namespace: string, cluster: string) =>
  waitUntil(
    `StatefulSets of ${namespace}/${cluster}`,
    async () => (await setsIn(namespace, cluster)) === 3,
    PATIENCE_MS,
  );
const monitor = async (path: string) => {
  const answer = await fetch(porpoise.metrics.replace(/metrics$/, path));
  return { status: answer.status, body: await answer.text() };
};
const refused = async (namespace: string) => {
  const { body } = await monitor("metrics");
  return new RegExp(`porpoise_namespace_refused\\{namespace="${namespace}"\\} (\\d)`).exec(body)?.[1];
};

test(
  "the controller survives the deletion and recreation of a watched namespace",
  { timeout: 600_000 },
  async () => {
    for (const namespace of ["retail", "web"]) await kube.apply(shop(namespace, "shop"));
    for (const namespace of ["retail", "web"]) await made(namespace, "shop");
    expect([await refused("retail"), await refused("web")]).toEqual(["0", "0"]);

    // Namespace deletion has no fixed order, so simulate the case where the permissions go first.
    await kube.delete({
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "RoleBinding",
      namespace: "retail",
      name: "pepr-porpoise-watcher",
    });
    await kube.delete({ apiVersion: "v1", kind: "Namespace", name: "retail" });
    await waitUntil(
      "the metric to report the denied access",
      async () => (await refused("retail")) === "1",
      PATIENCE_MS,
    );
    await kube.apply(shop("web", "other"));
    await made("web", "other");
    expect(await refused("web")).toBe("0");

    // Remove the finalizer, as docs/security.md tells the administrator to.
    const held = { apiVersion: API_VERSION, kind: "MySQLCluster", namespace: "retail", name: "shop" };
    expect((await kube.get<KubeObject>(held))?.metadata.finalizers).toEqual(["porpoise.dev/cleanup"]);
    await kube.patch(held, { metadata: { finalizers: null } });
    const gone = async () =>
      (await kube.get({ apiVersion: "v1", kind: "Namespace", name: "retail" })) === undefined;
    await waitUntil("the namespace to be deleted", gone, PATIENCE_MS);

    await sleep((SWEEP_LIMIT_S + 10) * 1_000);
    expect(await monitor("healthz")).toEqual({ status: 200, body: "ok\n" });
    expect((await monitor("readyz")).status).toBe(200);

    const { pid } = porpoise.controller!;
    await kube.apply(space("retail"));
    for (const object of accounts(config.pepr, ["retail", "web"])) await kube.apply(object);
    await kube.apply(shop("retail", "shop"));
    await made("retail", "shop");
    await waitUntil("the metric to clear", async () => (await refused("retail")) === "0", PATIENCE_MS);
    expect([porpoise.controller?.pid, porpoise.controller?.ended()]).toEqual([pid, undefined]);
  },
);
