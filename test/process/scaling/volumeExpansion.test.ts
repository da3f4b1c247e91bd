/**
 * Checks the Kubernetes behaviour that volume expansion relies on, with a real API server and controllers:
 * which sizes a claim accepts, how it reports a rejection, and that a pod and its volume outlive their
 * StatefulSet.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildClusterMembers } from "../../../capabilities/core/cluster/members/members";
import type { ObservedInstance } from "../../../capabilities/core/cluster/instance";
import { buildStatefulSet } from "../../../capabilities/scaling/instances/statefulset";
import type { ReconcileContext } from "../../../capabilities/core/reconciler/context";
import type { ObservedClusterState } from "../../../capabilities/core/reconciler/observed";
import { reconcileStorage } from "../../../capabilities/scaling/storage/reconcile";
import type { VolumeClaim } from "../../../capabilities/scaling/storage/volume";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import type { HttpKubeClient } from "../../../lib/kube/client";
import { toObjectRef, type KubeObject, type Pod, type StatefulSet } from "../../../lib/kube/objects";
import {
  buildSampleMemberStatus,
  buildSampleCluster,
  SAMPLE_CONTROLLER_SETTINGS,
} from "../../kit/controller/fakes";
import { createKubeClientFromFile, startApiServer, type TestApiServer } from "../../kit/apiserver/start";
import { waitUntil } from "../../kit/waits";

let api: TestApiServer;
let kube: HttpKubeClient;

const NAME = "shop-0";
const at = (apiVersion: string, kind: string, name: string) => ({
  apiVersion,
  kind,
  name,
  namespace: "retail",
});
const CLAIM = at("v1", "PersistentVolumeClaim", `data-${NAME}-0`);
const SET = at("apps/v1", "StatefulSet", NAME);
const POD = at("v1", "Pod", `${NAME}-0`);

beforeAll(async () => {
  const controllers = [
    "statefulset-controller",
    "garbage-collector-controller",
    "persistentvolumeclaim-protection-controller",
  ];
  api = await startApiServer({ controllers });
  kube = createKubeClientFromFile(api.kubeconfig);
  const meta = (name: string) => ({ metadata: { name } });
  await kube.apply({ apiVersion: "v1", kind: "Namespace", ...meta("retail") });
  const account = { name: resourceNames.serviceAccount("shop"), namespace: "retail" };
  await kube.apply({ apiVersion: "v1", kind: "ServiceAccount", metadata: account });
  for (const name of ["growing", "fixed"]) {
    const own = { provisioner: "none", allowVolumeExpansion: name === "growing" };
    await kube.apply({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", ...meta(name), ...own });
  }
}, 180_000);
afterAll(() => api?.stop());

/** Applies the controller's StatefulSet without its owner reference, because the owner does not exist. */
async function applySet(spec: MySQLClusterSpec): Promise<void> {
  const cluster = buildSampleCluster(spec);
  const [kind, group] = ["voter", ""] as const;
  const input = {
    cluster,
    member: { name: NAME, kind, group, ordinal: 0, delay: "0s" },
    options: {},
    settings: SAMPLE_CONTROLLER_SETTINGS,
  };
  const built = buildStatefulSet(input, await kube.get<StatefulSet>(SET));
  const { ownerReferences: _, ...metadata } = built.metadata;
  // There is no node, so no pod starts or needs a service account token.
  await kube.apply(JSON.parse(JSON.stringify({ ...built, metadata })) as KubeObject);
}

const claim = async (): Promise<VolumeClaim | undefined> => kube.get<VolumeClaim>(CLAIM);

/** Sets the claim's capacity as a storage driver would. */
async function setCapacity(storage: string): Promise<void> {
  await kube.patchStatus(CLAIM, { phase: "Bound", accessModes: ["ReadWriteOnce"], capacity: { storage } });
}

async function reconcile(spec: MySQLClusterSpec): Promise<Partial<ObservedClusterState>> {
  const cluster = buildSampleCluster(spec);
  const quorum = { voters: 3, needed: 2, alive: 3 };
  const instance: ObservedInstance = {
    name: NAME,
    isInSpec: true,
    kind: "voter",
    group: "",
    target: { revision: "a", isRevisionObserved: true },
    pod: { uid: "u", terminating: false, phase: "Running" },
    member: buildSampleMemberStatus(NAME, { role: "primary", quorum }),
  };
  const observed = { instances: [instance] };
  const members = buildClusterMembers(cluster, [instance]);
  const context = { cluster, kube, name: "shop", namespace: "retail", observed, members, disruption: {} };
  return reconcileStorage(context as unknown as ReconcileContext);
}

test("expands a claim and can lower a size that the storage driver rejected", async () => {
  await applySet({ storage: { size: "1Gi", storageClass: "growing" } });
  await waitUntil("the claim", async () => (await claim()) !== undefined, 30_000);
  await setCapacity("1Gi");
  const spec = { storage: { size: "3Gi", storageClass: "growing" } };
  expect((await reconcile(spec)).volumes?.[0]?.waitsFor).toBe("the storage driver to expand the volume");
  expect((await claim())?.spec?.resources?.requests?.["storage"]).toBe("3Gi");
  await kube.patchStatus(CLAIM, { allocatedResourceStatuses: { storage: "ControllerResizeInfeasible" } });
  expect((await reconcile(spec)).volumes?.[0]?.isStuck).toBe(true);
  await reconcile({ storage: { size: "2Gi", storageClass: "growing" } });
  expect((await claim())?.spec?.resources?.requests?.["storage"]).toBe("2Gi");
  await kube.patchStatus(CLAIM, { allocatedResourceStatuses: null });
  await setCapacity("2Gi");
});

test("a pod and its volume outlive their StatefulSet and are adopted by its replacement", async () => {
  await waitUntil("the pod", async () => (await kube.get(POD)) !== undefined, 30_000);
  const [pod, volume, set] = [await kube.get<Pod>(POD), await claim(), await kube.get<StatefulSet>(SET)];
  const spec = { storage: { size: "2Gi", storageClass: "growing" } };
  await reconcile(spec);
  await waitUntil("the StatefulSet to go", async () => (await kube.get(SET)) === undefined, 30_000);
  await applySet(spec);
  await waitUntil("another owner", async () => {
    const next = await kube.get<StatefulSet>(SET);
    const owner = (await kube.get<Pod>(POD))?.metadata.ownerReferences?.[0]?.uid;
    return next !== undefined && next.metadata.uid !== set?.metadata.uid && owner === next.metadata.uid;
  });
  expect((await kube.get<Pod>(POD))?.metadata.uid).toBe(pod?.metadata.uid);
  expect((await claim())?.metadata.uid).toBe(volume?.metadata.uid);
  expect((await claim())?.metadata.deletionTimestamp).toBeUndefined();
  const next = await kube.get<StatefulSet>(SET);
  expect(next?.spec?.volumeClaimTemplates?.[0]?.spec?.resources?.requests?.["storage"]).toBe("2Gi");
  expect(next && toObjectRef(next).name).toBe(NAME);
});
