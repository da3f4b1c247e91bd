/** Runs the trial pod of an image change on a real kubelet, for a cluster of one instance. */
import { expect } from "vitest";
import type { Pod } from "../../../../lib/kube/objects";
import { tagImageOnNodes } from "../../../../sandbox/images";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { readClusterCondition, getSandboxKubeClient, type ClusterRef } from "../../../kit/cluster/read";
import { waitUntil } from "../../../kit/waits";
import { waitForRemainingObjects } from "../../support/leftovers";
import { patchClusterSpec, readPrimaryStatus } from "../../support/members";
import { clusterTest, E2E_NAMESPACE, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";

const SOLO: ClusterRef = { namespace: E2E_NAMESPACE, name: "solo" };
const POD = { apiVersion: "v1", kind: "Pod", namespace: E2E_NAMESPACE, name: "solo-0-0" };

async function readPod(name = POD.name) {
  const pod = await getSandboxKubeClient().get<Pod>({ ...POD, name });
  const isReady = pod?.status?.containerStatuses?.[0]?.ready === true;
  return { uid: pod?.metadata.uid, image: pod?.spec?.containers[0]?.image ?? "", isReady };
}

const readCondition = (type: string) => readClusterCondition(SOLO, type);

const waitUntilStalled = () =>
  waitUntil(
    "the trial to fail",
    async () => (await readCondition("Stalled"))?.reason === "PreflightFailed",
    HEALTHY_TIMEOUT_MS,
  );

const waitUntilSettled = () =>
  waitUntil(
    "a ready cluster without a trial pod",
    async () =>
      (await readCondition("Ready"))?.status === "True" &&
      (await readCondition("Stalled"))?.status === "False" &&
      (await readPod(`${POD.name}-preflight`)).uid === undefined,
    HEALTHY_TIMEOUT_MS,
  );

async function waitForNewPod(previousUid?: string) {
  const isReplaced = () => readPod().then(({ uid, isReady }) => isReady && uid !== previousUid);
  await waitUntil("a new pod to become ready", isReplaced, HEALTHY_TIMEOUT_MS);
  return readPod();
}

clusterTest(
  "a mistyped image leaves the only instance serving, even after an eviction, and a valid tag rolls out",
  async () => {
    await applyCluster(SOLO, { instances: 1, deletion: { volumes: "delete" } });
    const original = await waitForNewPod();
    await waitUntilSettled();
    expect(await readCondition("FaultTolerant")).toMatchObject({ status: "False", reason: "SingleInstance" });
    const withTag = (tag: string) => original.image.replace(/:[^:/]*$/, `:${tag}`);

    // The image is on no node, and the policy keeps the kubelet from contacting a registry.
    await patchClusterSpec(SOLO, { image: withTag("typo"), imagePullPolicy: "Never" });
    await waitUntilStalled();
    expect((await readCondition("Stalled"))?.message).toContain(":typo cannot be pulled");
    expect(await readPod()).toEqual(original);
    expect((await readPrimaryStatus(SOLO)).ready).toBe(true);

    await getSandboxKubeClient().delete(POD, original.uid);
    const recreated = await waitForNewPod(original.uid);
    expect(recreated.image).toBe(original.image);
    await waitUntilStalled();

    await patchClusterSpec(SOLO, { image: null, imagePullPolicy: null });
    await waitUntilSettled();
    expect(await readPod()).toEqual(recreated);

    await tagImageOnNodes(original.image, withTag("other"));
    await patchClusterSpec(SOLO, { image: withTag("other") });
    expect((await waitForNewPod(recreated.uid)).image).toBe(withTag("other"));
    await waitUntilSettled();
    await deleteCluster(SOLO);
    await waitForRemainingObjects(SOLO, []);
  },
  SOLO,
);
