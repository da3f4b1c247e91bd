/**
 * While admission is down, requests that are exempt from it succeed (cli/install/webhooks.ts) and all
 * others fail. The test uses a real API server with the installed webhook configurations.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { API_VERSION } from "../../api/kinds/names";
import type { HttpKubeClient } from "../../lib/kube/client";
import type { KubeObject } from "../../lib/kube/objects";
import { startOperatorProcesses, type OperatorProcesses } from "../kit/apiserver/module";
import { startApiServerWithCrds, createKubeClientFromFile, type TestApiServer } from "../kit/apiserver/start";
import { buildSampleManifests } from "./support";

let api: TestApiServer;
let porpoise: OperatorProcesses;
let admin: HttpKubeClient;
let controller: HttpKubeClient;

const FINALIZER = "porpoise.dev/cleanup";
const ref = (name: string) => ({ apiVersion: API_VERSION, kind: "MySQLCluster", namespace: "retail", name });
const patch = (as: HttpKubeClient, name: string, change: object) => as.patch<KubeObject>(ref(name), change);

beforeAll(async () => {
  api = await startApiServerWithCrds();
  admin = api.createClient();
  await api.kubectl("create", "namespace", "retail");
  const manifests = buildSampleManifests();
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsWebhooks: true, manifests });
  controller = createKubeClientFromFile(porpoise.kubeconfig, "porpoise");
  for (const name of ["shop", "leaving"])
    await admin.apply({ ...buildCluster(name), spec: {} } as KubeObject);
  await admin.apply({ ...buildCluster("guarded"), spec: { deletion: { protect: true } } } as KubeObject);
  await porpoise.stop();
}, 180_000);

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

function buildCluster(name: string, namespace = "retail"): KubeObject {
  return { apiVersion: API_VERSION, kind: "MySQLCluster", metadata: { name, namespace } };
}

describe("with no admission pod", () => {
  test("a user's change is rejected instead of skipping validation", async () => {
    await expect(patch(admin, "shop", { spec: { instances: 5 } })).rejects.toThrow("failed calling webhook");
    await expect(admin.apply(buildCluster("new"))).rejects.toThrow("failed calling webhook");
    await expect(admin.delete(ref("shop"))).rejects.toThrow("failed calling webhook");
  });

  test("the controller can still write metadata and status", async () => {
    const stored = await patch(controller, "shop", {
      metadata: { annotations: { "porpoise.dev/initialised": "true" } },
    });
    expect(stored.metadata.annotations).toMatchObject({ "porpoise.dev/initialised": "true" });
    await controller.patchStatus(ref("shop"), { phase: "Ready" });
  });

  test("any user can remove the finalizers of an object that is being deleted", async () => {
    const gone = await patch(controller, "leaving", { metadata: { finalizers: [FINALIZER] } });
    expect(gone.metadata.finalizers).toEqual([FINALIZER]);
    await controllerDeletes("leaving");
    expect((await admin.get<KubeObject>(ref("leaving")))?.metadata.deletionTimestamp).toBeDefined();
    await patch(admin, "leaving", { metadata: { finalizers: [] } });
    expect(await admin.get(ref("leaving"))).toBeUndefined();
  });

  test("deletion protection can be turned off on a cluster that is already being deleted", async () => {
    await controllerDeletes("guarded");
    const freed = await patch(admin, "guarded", { spec: { deletion: { protect: false } } });
    expect(freed.metadata).toMatchObject({ finalizers: [FINALIZER] });
    expect(freed.metadata.deletionTimestamp).toBeDefined();
  });

  test("requests in kube-system are not blocked", async () => {
    await admin.apply(buildCluster("new", "kube-system"));
    await admin.delete({ ...ref("new"), namespace: "kube-system" });
  });
});

/** Deletes as the controller, which bypasses admission. The added group supplies the permission to delete. */
async function controllerDeletes(name: string): Promise<void> {
  const account = "system:serviceaccount:pepr-system:pepr-porpoise-watcher";
  const who = ["--as", account, "--as-group", "system:masters"];
  await api.kubectl("-n", "retail", "delete", "mysqlcluster", name, "--wait=false", ...who);
}
